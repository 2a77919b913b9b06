/* Reads the fields of orders from before feature level 3, and migrates those orders.
 *
 * An order in the old format keeps its charges, codes, refunds, check-ins and booking time in its
 * note, a JSON object in the key-value data. This file converts notes to typed fields, so
 * that no other code depends on the JSON form. The leader does the conversion and writes the result
 * to the Raft log.
 *
 * Policies could write to a note. Members that are unknown or malformed are therefore kept in the
 * field ORDER_NOTE_REST. */
#include "base/json.h"
#include "base/json_read.h"
#include "store/order_fields.h"
#include "store/records/records.h"

/* The maximum number of order slots that one call of store_next_untyped() examines. */
#define SCAN_SLOTS_MAX 4096

#define GUEST_PREFIX "guest-"
#define GUEST_DIGITS 32

/* The JSON member name of each field in an order's legacy note. */
static const char *const member_names[ORDER_NOTE_REST] = {
    [ORDER_CHARGES] = "charges",
    [ORDER_CODES] = "codes",
    [ORDER_REFUNDS] = "refunds",
    [ORDER_CHECK_INS] = "admitted",
};

struct span order_note_key(struct span order, char out[ORDER_NOTE_KEY_BYTES])
{
    size_t prefix = sizeof ORDER_NOTE_PREFIX - 1;
    size_t len = order.len < ID_BYTES_MAX ? order.len : ID_BYTES_MAX;
    memcpy(out, ORDER_NOTE_PREFIX, prefix);
    memcpy(out + prefix, order.data, len);
    return span_make(out, prefix + len);
}

/* ---- From a note to fields ---- */

/* One row of an order field, parsed from JSON. `texts` holds copies of the row's strings, because
 * the JSON scanner overwrites the originals. */
struct parsed_row {
    enum order_field tag;
    struct order_row row;
    struct buf texts[ORDER_COLUMNS_MAX];
};

static void set_text(struct parsed_row *p, unsigned column, struct span text)
{
    buf_clear(&p->texts[column]);
    buf_put(&p->texts[column], text.data, text.len);
    p->row.text[column] = buf_span(&p->texts[column]);
}

/* Frees the copied texts, and marks `out` as failed if one of them could not be allocated. */
static void parsed_row_free(struct parsed_row *p, struct buf *out)
{
    for (unsigned i = 0; i < ORDER_COLUMNS_MAX; i++) {
        out->failed |= p->texts[i].failed;
        buf_free(&p->texts[i]);
    }
}

/* Reads the next JSON value and sets *raw to its source text. Returns its first token. */
static enum json_token read_value(struct json_scan *scan, struct span *raw)
{
    const char *from = scan->p;
    enum json_token first = json_next(scan);
    return json_skip(scan, first, from, raw) ? first : JSON_FAILED;
}

/* Reads the next JSON value into one column of an order field's record. Returns false if the value
 * has the wrong type. */
static bool read_column(struct json_scan *scan, struct parsed_row *p, unsigned column)
{
    struct span raw;
    enum json_token token = read_value(scan, &raw);
    enum order_column_type type = order_field_def(p->tag)->columns[column].type;
    if (type == COLUMN_JSON && token != JSON_FAILED) {
        p->row.text[column] = raw;
    } else if (type == COLUMN_TEXT && token == JSON_STRING) {
        set_text(p, column, scan->text);
    } else if (type != COLUMN_TEXT && token == JSON_INT) {
        p->row.number[column] = scan->integer;
    } else {
        return false;
    }
    return true;
}

/* Reads a JSON object, whose opening brace has already been read, into p->row. Each member is
 * stored in the column of the same name, or skipped if there is no such column. Returns false if
 * the object is malformed. */
static bool read_named_columns(struct json_scan *scan, struct parsed_row *p)
{
    const struct order_column *columns = order_field_def(p->tag)->columns;
    enum json_token token;
    while ((token = json_next(scan)) == JSON_KEY) {
        unsigned i = 0;
        struct span raw;
        while (columns[i].name != NULL && !span_is(scan->text, columns[i].name)) {
            i++;
        }
        bool is_column = columns[i].name != NULL;
        bool ok = is_column ? read_column(scan, p, i) : read_value(scan, &raw) != JSON_FAILED;
        if (!ok) {
            return false;
        }
    }
    return token == JSON_OBJECT_END;
}

/* Reads a charge, [text, price, rate, event, flags], after its opening bracket. */
static bool read_charge(struct json_scan *scan, struct parsed_row *p)
{
    bool ok = true;
    for (unsigned i = CHARGE_TEXT; ok && i <= CHARGE_FLAGS; i++) {
        ok = read_column(scan, p, i);
    }
    return ok && json_next(scan) == JSON_LIST_END;
}

/* Reads one charge, refund, code or check-in from an order's legacy JSON note into p->row. `first`
 * is the element's first JSON token. Returns false if the element is malformed. */
static bool read_element(struct json_scan *scan, enum json_token first, struct parsed_row *p)
{
    p->row = (struct order_row){ 0 };
    if (p->tag == ORDER_CHARGES) {
        return first == JSON_LIST && read_charge(scan, p);
    }
    if (p->tag == ORDER_REFUNDS) {
        return first == JSON_OBJECT && read_named_columns(scan, p);
    }
    if (first != JSON_KEY) {
        return false;
    }
    /* The element is a code, "CODE":true, or a check-in, "KEY":{...}. In both cases the JSON key is
     * stored in the first column of p->row. */
    set_text(p, 0, scan->text);
    return p->tag == ORDER_CODES ? json_next(scan) == JSON_TRUE
                                 : json_next(scan) == JSON_OBJECT && read_named_columns(scan, p);
}

/* Converts `json`, one member of an order's legacy JSON note, to the binary format of the order
 * field `tag`. Appends the result to `out`. If `json` is malformed, appends nothing and returns
 * false. */
static bool convert_member(struct span json, enum order_field tag, struct buf *out)
{
    struct parsed_row p = { .tag = tag };
    struct json_scan scan;
    size_t start = out->len;
    json_scan_init(&scan, json);
    enum json_token token = json_next(&scan);
    bool ok = token == JSON_LIST || token == JSON_OBJECT;
    while (ok && (token = json_next(&scan)) != JSON_LIST_END && token != JSON_OBJECT_END) {
        ok = read_element(&scan, token, &p);
        order_row_put(out, tag, &p.row);
    }
    out->len = ok ? out->len : start; /* On failure, discard the partial output. */
    out->failed |= scan.error.code == ERR_NOMEM;
    parsed_row_free(&p, out); /* Also sets out->failed if `p` ran out of memory. */
    json_scan_free(&scan);
    return ok;
}

/* The parsed members of an order's legacy JSON note, before they are written in the order of their
 * field tags. */
struct parsed_note {
    struct buf values[ORDER_NOTE_REST];
    /* The note's unrecognized members as a JSON object, without its closing brace. */
    struct buf rest;
    uint64_t booked_ms;
};

/* Reads the value of the JSON member whose key the scanner has just returned, and stores it in
 * `note`. An unknown or malformed member is kept as JSON in note->rest. */
static void read_member(struct json_scan *scan, struct parsed_note *note)
{
    /* Find the field with this name. An unknown name gives ORDER_NOTE_REST. */
    unsigned tag = ORDER_CHARGES;
    while (tag < ORDER_NOTE_REST && !span_is(scan->text, member_names[tag])) {
        tag++;
    }
    bool is_time = span_is(scan->text, "booked_at");
    /* note->rest collects the unrecognized JSON members. Append the key now, because reading the
     * value overwrites scan->text. If the member is recognized, the key is removed again below. */
    size_t rest_len = note->rest.len;
    buf_put_u8(&note->rest, rest_len == 0 ? '{' : ',');
    json_put_string(&note->rest, scan->text);
    struct span raw;
    enum json_token first = read_value(scan, &raw);
    if (is_time && first == JSON_INT && scan->integer > 0) {
        note->booked_ms = (uint64_t)scan->integer;
    } else if (first != JSON_FAILED &&
               (tag == ORDER_NOTE_REST || !convert_member(raw, tag, &note->values[tag]))) {
        /* The member is unknown or cannot be converted, so keep it in note->rest. */
        buf_put_u8(&note->rest, ':');
        buf_put(&note->rest, raw.data, raw.len);
        return;
    }
    /* Remove the JSON key that was appended above. Its value was converted or is invalid. */
    note->rest.len = rest_len;
}

uint64_t order_note_parse(struct span json, struct buf *out)
{
    struct parsed_note note = { 0 };
    struct json_scan scan;
    json_scan_init(&scan, json);
    bool is_object = json_next(&scan) == JSON_OBJECT;
    while (is_object && json_next(&scan) == JSON_KEY) {
        read_member(&scan, &note);
    }
    for (unsigned tag = ORDER_CHARGES; tag < ORDER_NOTE_REST; tag++) {
        if (note.values[tag].len > 0) {
            buf_put_u8(out, (uint8_t)tag);
            buf_put_span(out, buf_span(&note.values[tag]));
        }
        out->failed |= note.values[tag].failed;
        buf_free(&note.values[tag]);
    }
    /* The note's unrecognized members go into the field ORDER_NOTE_REST, as one JSON object. */
    if (note.rest.len > 0) {
        size_t start = order_field_begin(out, ORDER_NOTE_REST);
        buf_put_u8(&note.rest, '}'); /* read_member() has written the opening brace. */
        order_row_put(out, ORDER_NOTE_REST,
                      &(struct order_row){ .text = { buf_span(&note.rest) } });
        order_field_end(out, start);
    }
    out->failed |= note.rest.failed || scan.error.code == ERR_NOMEM;
    buf_free(&note.rest);
    json_scan_free(&scan);
    return note.booked_ms;
}

/* ---- Guests' contact details ---- */

bool order_put_guest_contact(struct buf *out, struct span customer, struct span metadata)
{
    /* A guest's customer ID is GUEST_PREFIX followed by GUEST_DIGITS hex digits. */
    size_t prefix = sizeof GUEST_PREFIX - 1;
    if (customer.len != prefix + GUEST_DIGITS || memcmp(customer.data, GUEST_PREFIX, prefix) != 0) {
        return false;
    }
    struct parsed_row p = { .tag = ORDER_CONTACT };
    struct json_scan scan;
    json_scan_init(&scan, metadata);
    bool found = json_next(&scan) == JSON_OBJECT && read_named_columns(&scan, &p) &&
                 p.row.text[CONTACT_NAME].len + p.row.text[CONTACT_EMAIL].len > 0;
    if (found) {
        size_t start = order_field_begin(out, ORDER_CONTACT);
        order_row_put(out, ORDER_CONTACT, &p.row);
        order_field_end(out, start);
    }
    parsed_row_free(&p, out);
    json_scan_free(&scan);
    return found;
}

/* ---- Reading either form ---- */

/* Converts the details of an order from the legacy format to the current binary format, and stores
 * the result in s->converted. The details come from the order's JSON note and from the guest's
 * contact data. Returns the booking time in the note, or 0. */
static uint64_t convert_order(const struct store *s, const struct order *o)
{
    /* Casting away const is safe, because this buffer is only a cache and not part of the store's
     * state. */
    struct buf *out = &((struct store *)(uintptr_t)s)->converted;
    char key[ORDER_NOTE_KEY_BYTES];
    struct span note;
    uint64_t booked_ms = 0;
    buf_clear(out);
    if (store_kv(s, order_note_key(order_id(o), key), &note)) {
        booked_ms = order_note_parse(note, out);
    }
    (void)order_put_guest_contact(out, order_customer(o), order_metadata(o));
    return booked_ms;
}

/* Returns the newest version of order `o` if that version uses typed fields. Otherwise returns `o`.
 * The migration to typed fields deletes the order's JSON note. After that, the fields can be read
 * only from the newest version. */
static const struct order *migrated_version(const struct store *s, const struct order *o)
{
    const struct order *newest = store_order(s, order_id(o));
    return newest != NULL && order_typed(newest) ? newest : o;
}

struct span store_order_field(const struct store *s, const struct order *o, enum order_field tag)
{
    /* order_typed() is false for the legacy format. If a legacy order has been migrated in the
     * meantime, use its migrated version. */
    o = order_typed(o) ? o : migrated_version(s, o);
    /* The fields after ORDER_CONTACT have no legacy form, so they are always in the order
     * itself. */
    if (order_typed(o) || tag > ORDER_CONTACT) {
        return o->fields_len > 0 ? order_fields_find(order_fields(o), tag) : SPAN_EMPTY;
    }
    (void)convert_order(s, o);
    return s->converted.failed ? SPAN_EMPTY : order_fields_find(buf_span(&s->converted), tag);
}

bool store_order_row(const struct store *s, const struct order *o, enum order_field tag,
                     struct order_row *row)
{
    struct span value = store_order_field(s, o, tag);
    return order_row_next(tag, &value, row);
}

/* Returns the booking time of an order in the old storage format, or 0 if it has none. That format
 * stores the booking time only if the order changed after it was booked. `noted_ms` is the stored
 * time, or 0. */
static uint64_t untyped_booked_ms(const struct order *o, uint64_t noted_ms)
{
    if (o->status == ORDER_BOOKED) {
        return noted_ms != 0 ? noted_ms : o->changed_ms;
    }
    return o->status == ORDER_CANCELLED ? noted_ms : 0;
}

uint64_t store_order_booked_ms(const struct store *s, const struct order *o)
{
    if (order_typed(o)) {
        return o->booked_ms;
    }
    const struct order *newest = migrated_version(s, o);
    /* `o` is in the legacy format. If the order has since been converted to the current format, use
     * the time from that newer version. Otherwise read the time from the legacy JSON data. */
    uint64_t stored_ms = order_typed(newest) ? newest->booked_ms : convert_order(s, o);
    return untyped_booked_ms(o, stored_ms);
}

/* ---- Migration ---- */

uint64_t store_untyped_orders(const struct store *s) { return s->orders_untyped; }

const struct order *store_next_untyped(const struct store *s, uint32_t *cursor)
{
    for (int i = 0; i < SCAN_SLOTS_MAX && s->orders_untyped > 0; i++) {
        *cursor = *cursor < s->records.next - 1 ? *cursor + 1 : 1;
        const struct order *o = record_at(s, *cursor)->v;
        if (o != NULL && !order_typed(o)) {
            return o;
        }
    }
    return NULL;
}

int store_migrate_order(struct store *s, const struct order *o, struct error *e)
{
    char key[ORDER_NOTE_KEY_BYTES];
    struct span note;
    struct effect drop_note = { .kind = EFFECT_KV_SET, .id = order_note_key(order_id(o), key) };
    struct effect migrate = { .kind = EFFECT_ORDER_MIGRATE, .id = order_id(o) };
    /* Write the order's fields to s->converted, and get the booking time from the note. */
    uint64_t noted_ms = convert_order(s, o);
    migrate.time_ms = untyped_booked_ms(o, noted_ms);
    /* Tickets that were printed before the migration show only the order ID, so that ID must remain
     * valid for admission. */
    if (o->status == ORDER_BOOKED) {
        struct order_row state = { .number = { [TICKET_STATE_ID_ADMITS] = 1 } };
        size_t start = order_field_begin(&s->converted, ORDER_TICKET_STATE);
        order_row_put(&s->converted, ORDER_TICKET_STATE, &state);
        order_field_end(&s->converted, start);
    }
    migrate.fields = buf_span(&s->converted);
    if (s->converted.failed) {
        return no_memory(e);
    }
    size_t mark = store_tx_mark(s);
    int rc = store_do(s, &migrate, e);
    if (rc == 0 && store_kv(s, drop_note.id, &note)) {
        rc = store_do(s, &drop_note, e);
    }
    /* Record a booked order in the ledger as paid outside Usher, or as a sale without a payment if
     * the order was free. The entry gets the booking time if that time is in the past. Otherwise it
     * gets time_ms = 0, which means the current time. */
    if (rc == 0 && o->status == ORDER_BOOKED) {
        struct effect sale = { .kind = EFFECT_LEDGER,
                               .ledger_kind = o->price > 0 ? LEDGER_PAYMENT : LEDGER_SALE,
                               .id = migrate.id,
                               .amount = o->price > 0 ? o->price : 0,
                               .time_ms = migrate.time_ms < s->time_ms ? migrate.time_ms : 0,
                               .elsewhere = true };
        rc = store_do(s, &sale, e);
    }
    if (rc != 0) {
        store_tx_undo_to(s, mark);
    }
    return rc;
}
