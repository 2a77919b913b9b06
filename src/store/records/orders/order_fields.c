/* Declares the optional fields of orders, and encodes and decodes them. store/order_fields.h
 * specifies the format.
 *
 * Invariants
 *   1 Fields are validated before they enter the store, from an effect or from a snapshot.
 *   2 The decoders never read outside their input, even if it is malformed. */
#include "store/order_fields.h"

#include "base/json.h"

#define PERSONAL (ERASED_BY_FORGET | ERASED_BY_GIVE)

/* This table defines a storage format. The only allowed changes are adding a field and appending a
 * column, and both need a new feature level.
 * docs/reference/order-fields.md is generated from it. */
/* clang-format off */
static const struct order_field_def definitions[ORDER_FIELDS_END] = {
    /* `rate` is in thousandths of a percent, and `event` is a number or 0. See `charges.c` for
     * `flags`. `source` needs feature level 4. */
    [ORDER_CHARGES] = { "charges", SHAPE_LIST, 0, 0, {
        { "text", COLUMN_TEXT }, { "price", COLUMN_INT }, { "rate", COLUMN_INT },
        { "event", COLUMN_INT }, { "flags", COLUMN_INT }, { "source", COLUMN_TEXT } } },
    [ORDER_CODES] = { "codes", SHAPE_LIST, 0, 0, { { "code", COLUMN_TEXT } } },
    [ORDER_REFUNDS] = { "refunds", SHAPE_LIST, NOT_COPIED_BY_SPLIT | SHOWN_WITH_ORDER, 0, {
        { "at", COLUMN_INT }, { "kept", COLUMN_OPTIONAL_INT }, { "price", COLUMN_INT },
        { "seats", COLUMN_JSON } } },
    [ORDER_CHECK_INS] = { "check_ins", SHAPE_LIST, 0, 0, {
        { "place", COLUMN_TEXT }, { "at", COLUMN_INT }, { "count", COLUMN_OPTIONAL_INT },
        { "door", COLUMN_TEXT } } },
    /* The members that a policy added to the order's legacy note. */
    [ORDER_NOTE_REST] = { "note_rest", SHAPE_ROW, 0, 0, { { "members", COLUMN_JSON } } },
    [ORDER_CONTACT] = { "contact", SHAPE_ROW, PERSONAL | SHOWN_WITH_ORDER, 0, {
        { "name", COLUMN_TEXT }, { "email", COLUMN_TEXT }, { "phone", COLUMN_TEXT },
        { "language", COLUMN_TEXT } } },
    [ORDER_ANSWERS] = { "answers", SHAPE_ROW, PERSONAL | SHOWN_WITH_ORDER, 0, {
        { "answers", COLUMN_JSON } } },
    [ORDER_TICKET_DATA] = { "ticket_data", SHAPE_TICKETS, ERASED_BY_FORGET, 0, {
        { "data", COLUMN_JSON } } },
    [ORDER_TICKET_ANSWERS] = { "ticket_answers", SHAPE_TICKETS, PERSONAL | SHOWN_WITH_ORDER, 0, {
        { "answers", COLUMN_JSON } } },
    /* The names of a ticket's seat or area, written when its event is removed. */
    [ORDER_REMOVED_PLACES] = { "removed_places", SHAPE_TICKETS, 0, 0, {
        { "event", COLUMN_TEXT }, { "seat", COLUMN_TEXT }, { "category", COLUMN_TEXT },
        { "currency", COLUMN_TEXT } } },
    /* The last `serial` that the order has issued, and `id_admits` for a booking from before
     * feature level 3. See `order_tickets.h`. */
    [ORDER_TICKET_STATE] = { "ticket_state", SHAPE_ROW, NOT_COPIED_BY_SPLIT, 0, {
        { "serial", COLUMN_INT }, { "id_admits", COLUMN_OPTIONAL_INT } } },
    /* `issuer` is an order. A ticket without an issuer has the order's next serial. */
    [ORDER_TICKETS] = { "tickets", SHAPE_TICKETS, 0, 0, {
        { "issuer", COLUMN_TEXT }, { "serial", COLUMN_OPTIONAL_INT },
        { "scanned_at", COLUMN_OPTIONAL_INT }, { "door", COLUMN_TEXT } } },
    /* When the open payment attempts expire, and when the hold itself does. The attempts are in the
     * key-value data. */
    [ORDER_PAYMENT_LOCK] = { "payment_lock", SHAPE_ROW, NOT_COPIED_BY_SPLIT, 0, {
        { "expires_at", COLUMN_INT }, { "hold_expires_at", COLUMN_OPTIONAL_INT } } },
    /* The order's last `serial`, and the per-ticket rows that it lost when `event` was cancelled or
     * removed. See `lua/features/cancellations/cancelled_tickets.lua`. */
    [ORDER_CANCELLED_TICKETS] = { "cancelled_tickets", SHAPE_LIST,
        PERSONAL | NOT_COPIED_BY_SPLIT, 4, {
        { "event", COLUMN_TEXT }, { "serial", COLUMN_INT }, { "tickets", COLUMN_JSON } } },
    /* The ticket's share of each charge. See `terms.h`. */
    [ORDER_SHARES] = { "shares", SHAPE_TICKETS, 0, 4, { { "shares", COLUMN_TEXT } } },
    /* Each row is one sale of an item. See `order_items.c`. */
    [ORDER_ITEMS] = { "items", SHAPE_LIST, NOT_COPIED_BY_SPLIT, 4, {
        { "item", COLUMN_TEXT }, { "text", COLUMN_TEXT }, { "count", COLUMN_INT },
        { "price", COLUMN_INT }, { "event", COLUMN_TEXT }, { "source", COLUMN_TEXT },
        { "flags", COLUMN_INT }, { "taxes", COLUMN_TEXT } } },
    /* For an order that has had items, the currency and the ruleset that it has without tickets. */
    [ORDER_ORIGIN] = { "origin", SHAPE_ROW, NOT_COPIED_BY_SPLIT, 4, {
        { "currency", COLUMN_TEXT }, { "ruleset", COLUMN_TEXT } } },
    /* The notes from `add-note`, which only staff see. */
    [ORDER_STAFF_NOTES] = { "staff_notes", SHAPE_LIST, PERSONAL, 4, {
        { "at", COLUMN_INT }, { "text", COLUMN_TEXT }, { "user", COLUMN_TEXT } } },
    /* What a ticket that staff have changed was sold as. It counts while the ticket is as `now`
     * describes it. */
    [20] = { "sold_as", SHAPE_TICKETS, 0, 8, {
        { "event", COLUMN_TEXT }, { "category", COLUMN_TEXT }, { "type", COLUMN_TEXT },
        { "price", COLUMN_INT }, { "entry", COLUMN_INT }, { "now", COLUMN_TEXT } } },
    /* What sets the lowest fee for cancelling a ticket that has moved, and when a ticket was sold
     * if that was not with its order. */
    [21] = { "return_terms", SHAPE_TICKETS, 0, 9, {
        { "least", COLUMN_OPTIONAL_INT }, { "sold_at", COLUMN_OPTIONAL_INT },
        { "former", COLUMN_JSON } } },
    /* What `uncancel` needs to restore a cancelled booking. See
     * `lua/features/cancellations/cancelled_bookings.lua`. */
    [22] = { "cancellation", SHAPE_ROW, PERSONAL | NOT_COPIED_BY_SPLIT, 9, {
        { "part", COLUMN_JSON } } },
};
/* clang-format on */

const struct order_field_def *order_field_def(unsigned tag)
{
    return tag < ORDER_FIELDS_END && definitions[tag].name != NULL ? &definitions[tag] : NULL;
}

unsigned order_field_next(unsigned after, unsigned flags)
{
    for (unsigned tag = after + 1; tag < ORDER_FIELDS_END; tag++) {
        if (definitions[tag].name != NULL && (definitions[tag].flags & flags) == flags) {
            return tag;
        }
    }
    return 0;
}

static bool is_number(const struct order_column *column)
{
    return column->type == COLUMN_INT || column->type == COLUMN_OPTIONAL_INT;
}

/* Returns a reader for `bytes`. An empty span may have a NULL pointer, so "" is used instead to
 * avoid arithmetic on NULL. */
static struct reader reader_of(struct span bytes)
{
    const uint8_t *start = (const uint8_t *)(bytes.len > 0 ? bytes.data : "");
    return (struct reader){ start, start + bytes.len, false };
}

/* ---- Rows: the records of an order field, such as one charge or one refund ---- */

/* Decodes one record of an order field. It sets r->failed if a column is unknown, or if a column is
 * encoded although its value is zero or empty. */
static void read_row(struct reader *r, const struct order_field_def *def, struct order_row *row)
{
    *row = (struct order_row){ 0 };
    /* Bit i is set if column i is present. The loop shifts out one bit per declared column, so any
     * bit that is still set after the loop belongs to an unknown column. */
    unsigned present = reader_u8(r);
    for (unsigned i = 0; present != 0 && def->columns[i].name != NULL; i++, present >>= 1) {
        if (!(present & 1)) {
            continue;
        }
        if (is_number(&def->columns[i])) {
            row->number[i] = reader_svarint(r);
        } else {
            row->text[i] = reader_bytes(r);
        }
        r->failed |= row->number[i] == 0 && row->text[i].len == 0;
    }
    r->failed |= present != 0;
}

bool order_row_next(enum order_field tag, struct span *value, struct order_row *row)
{
    struct reader r = reader_of(*value);
    read_row(&r, &definitions[tag], row);
    *value = r.failed ? SPAN_EMPTY : (struct span){ (const char *)r.p, (size_t)(r.end - r.p) };
    return !r.failed;
}

void order_row_put(struct buf *out, enum order_field tag, const struct order_row *row)
{
    const struct order_column *columns = definitions[tag].columns;
    size_t start = out->len;
    unsigned present = 0;
    buf_put_u8(out, 0); /* A placeholder for the bit mask. */
    for (unsigned i = 0; columns[i].name != NULL; i++) {
        if (is_number(&columns[i]) && row->number[i] != 0) {
            buf_put_svarint(out, row->number[i]);
            present |= 1u << i;
        } else if (!is_number(&columns[i]) && row->text[i].len > 0) {
            buf_put_span(out, row->text[i]);
            present |= 1u << i;
        }
    }
    if (!out->failed) {
        out->data[start] = (uint8_t)present;
    }
}

void order_row_put_json(struct buf *out, enum order_field tag, const struct order_row *row)
{
    const struct order_column *columns = definitions[tag].columns;
    buf_put_u8(out, '{');
    for (unsigned i = 0; columns[i].name != NULL; i++) {
        if (columns[i].type == COLUMN_INT || row->number[i] != 0) {
            json_field_int(out, columns[i].name, row->number[i]);
        } else if (row->text[i].len > 0 && columns[i].type == COLUMN_TEXT) {
            json_field_string(out, columns[i].name, row->text[i]);
        } else if (row->text[i].len > 0) { /* COLUMN_JSON: the text is already JSON. */
            json_put_key(out, columns[i].name);
            buf_put(out, row->text[i].data, row->text[i].len);
        }
    }
    buf_put_u8(out, '}');
}

/* ---- Fields with one record per ticket ---- */

uint32_t places_tickets(const struct place *places, uint32_t count)
{
    uint32_t tickets = 0;
    for (uint32_t i = 0; i < count; i++) {
        tickets += places[i].count;
    }
    return tickets;
}

void order_tickets_read(struct span value, struct span *rows, uint32_t tickets)
{
    struct reader r = reader_of(value);
    for (uint32_t i = 0; i < tickets;) {
        uint64_t run = reader_varint(&r);
        struct span row = reader_bytes(&r);
        /* Reading past the end of the field sets r.failed and returns an empty `row`. All remaining
         * tickets then get that empty row. */
        run = r.failed ? tickets : run;
        for (; run > 0 && i < tickets; run--) {
            rows[i++] = row;
        }
    }
}

struct span order_ticket_row(struct span value, uint32_t ticket)
{
    struct reader r = reader_of(value);
    for (uint64_t tickets_read = 0; !r.failed;) {
        tickets_read += reader_varint(&r);
        struct span row = reader_bytes(&r);
        if (ticket < tickets_read) {
            return row;
        }
    }
    return SPAN_EMPTY;
}

/* Each run is a count of consecutive tickets, followed by the data that they share. Trailing
 * tickets without data are omitted. */
void order_tickets_put(struct buf *out, const struct span *rows, uint32_t tickets)
{
    while (tickets > 0 && rows[tickets - 1].len == 0) {
        tickets--;
    }
    for (uint32_t first = 0, end = 0; first < tickets; first = end) {
        while (end < tickets && span_eq(rows[end], rows[first])) {
            end++;
        }
        buf_put_varint(out, end - first);
        buf_put_span(out, rows[first]);
    }
}

/* ---- Fields ---- */

/* Reads the next field of an order, sets *value to its value and returns its tag. Returns
 * ORDER_FIELDS_END at the end of the input. For malformed input, it also returns ORDER_FIELDS_END,
 * and sets r->failed. */
static unsigned next_field(struct reader *r, struct span *value)
{
    if (r->failed || r->p == r->end) {
        return ORDER_FIELDS_END;
    }
    unsigned tag = *r->p++;
    *value = reader_bytes(r);
    r->failed |= tag >= ORDER_FIELDS_END;
    return r->failed ? ORDER_FIELDS_END : tag;
}

/* Appends the first row of `*value` as JSON, and advances `*value` past it. */
static void put_next_row(struct buf *out, enum order_field tag, struct span *value)
{
    const struct order_column *columns = definitions[tag].columns;
    struct order_row row;
    bool exists = order_row_next(tag, value, &row);
    if (columns[1].name == NULL && columns[0].type == COLUMN_JSON) {
        struct span json = row.text[0].len > 0 ? row.text[0] : span_of("{}");
        buf_put(out, json.data, json.len);
    } else if (!exists) {
        buf_put_str(out, columns[1].name != NULL ? "{}" : "null");
    } else if (columns[1].name != NULL) {
        order_row_put_json(out, tag, &row);
    } else if (is_number(&columns[0])) {
        json_put_int(out, row.number[0]);
    } else {
        json_put_string(out, row.text[0]);
    }
}

static void put_field(struct buf *out, const struct order *o, enum order_field tag,
                      struct span value)
{
    json_put_key(out, definitions[tag].name);
    if (definitions[tag].shape == SHAPE_ROW) {
        put_next_row(out, tag, &value);
        return;
    }
    buf_put_u8(out, '[');
    if (definitions[tag].shape == SHAPE_TICKETS) {
        struct span rows[ORDER_SEATS_MAX];
        uint32_t tickets = places_tickets(o->places, o->places_count);
        order_tickets_read(value, rows, tickets);
        for (uint32_t i = 0; i < tickets; i++) {
            json_put_comma(out);
            put_next_row(out, tag, &rows[i]);
        }
    }
    while (definitions[tag].shape == SHAPE_LIST && value.len > 0) {
        json_put_comma(out);
        put_next_row(out, tag, &value);
    }
    buf_put_u8(out, ']');
}

void order_put_shown_fields(struct buf *out, const struct store *s, const struct order *o)
{
    struct span value = SPAN_EMPTY;
    if (order_typed(
            o)) { /* One pass over the fields that it has, because every booking is shown. */
        struct reader r = reader_of(order_fields(o));
        for (unsigned tag; (tag = next_field(&r, &value)) < ORDER_FIELDS_END;) {
            if (definitions[tag].flags & SHOWN_WITH_ORDER) {
                put_field(out, o, tag, value);
            }
        }
        return;
    }
    for (unsigned tag = 0; (tag = order_field_next(tag, SHOWN_WITH_ORDER)) != 0;) {
        value = store_order_field(s, o, tag);
        if (value.len > 0) {
            put_field(out, o, tag, value);
        }
    }
}

struct span order_fields_find(struct span fields, enum order_field tag)
{
    struct reader r = reader_of(fields);
    struct span value = SPAN_EMPTY;
    unsigned found;
    /* The fields are sorted by tag. At the end, next_field() returns a value above every tag. */
    do {
        found = next_field(&r, &value);
    } while (found < (unsigned)tag);
    return found == (unsigned)tag ? value : SPAN_EMPTY;
}

/* Returns whether the bytes are valid rows of the order field `def`. A row is one record, such as
 * one charge. If `many` is true, there may be one or more rows. Otherwise there must be exactly
 * one. */
static bool are_rows(const struct order_field_def *def, struct span bytes, bool many)
{
    struct reader r = reader_of(bytes);
    struct order_row row;
    do {
        read_row(&r, def, &row);
    } while (many && !r.failed && r.p < r.end);
    return !r.failed && r.p == r.end;
}

/* Returns true if the bytes are a valid per-ticket value: a sequence of (ticket count, record)
 * pairs that covers at most ORDER_SEATS_MAX tickets. A count must not be 0, but a record may be
 * empty. */
static bool are_runs(const struct order_field_def *def, struct span bytes)
{
    struct reader r = reader_of(bytes);
    for (uint64_t tickets_left = ORDER_SEATS_MAX; r.p < r.end;) {
        uint64_t count = reader_varint(&r);
        struct span row = reader_bytes(&r);
        if (r.failed || count == 0 || count > tickets_left ||
            (row.len > 0 && !are_rows(def, row, /* many= */ false))) {
            return false;
        }
        tickets_left -= count;
    }
    return true;
}

/* Returns true if a nonempty value is correctly encoded for the field `def`. */
static bool is_value(const struct order_field_def *def, struct span value)
{
    return def->shape == SHAPE_TICKETS ? are_runs(def, value)
                                       : are_rows(def, value, /* many= */ def->shape == SHAPE_LIST);
}

bool order_fields_valid(struct span fields, bool patch)
{
    struct reader r = reader_of(fields);
    struct span value;
    for (unsigned last = 0, tag; (tag = next_field(&r, &value)) != ORDER_FIELDS_END; last = tag) {
        const struct order_field_def *def = order_field_def(tag);
        /* The tag must be known and greater than the previous tag. A nonempty value must be
         * well-formed. An empty value deletes the field, so it is allowed only in a patch. */
        if (def == NULL || tag <= last || !(value.len > 0 ? is_value(def, value) : patch)) {
            return false;
        }
    }
    return !r.failed && fields.len <= ORDER_FIELDS_BYTES_MAX;
}

size_t order_field_begin(struct buf *out, enum order_field tag)
{
    buf_put_u8(out, (uint8_t)tag);
    buf_put_u8(out, 0); /* Reserve one byte for the length, which suffices for most values. */
    return out->len;
}

/* Writes the value's length in front of it. The value's bytes are shifted if the length needs more
 * than one byte. */
void order_field_end(struct buf *out, size_t start)
{
    /* The length is a varint with 7 bits per byte. order_field_begin() reserved one byte for it,
     * and `extra` counts the additional bytes. */
    size_t len = out->len - start, extra = 0;
    for (size_t rest = len >> 7; rest > 0; rest >>= 7) {
        extra++;
    }
    if (!buf_reserve(out, extra)) {
        return;
    }
    if (extra > 0) {
        memmove(out->data + start + extra, out->data + start, len);
        out->len += extra;
    }
    /* Write the varint, lowest 7 bits first. 0x80 means that another byte follows. */
    for (size_t i = 0; i <= extra; i++) {
        out->data[start - 1 + i] = (uint8_t)((len >> (7 * i) & 0x7f) | (i < extra ? 0x80 : 0));
    }
}

void order_fields_merge(struct buf *out, struct span fields, struct span patch)
{
    struct reader old = reader_of(fields), new = reader_of(patch);
    struct span old_value = SPAN_EMPTY, new_value = SPAN_EMPTY;
    unsigned old_tag = next_field(&old, &old_value), new_tag = next_field(&new, &new_value);
    /* Both inputs are sorted by tag, so merge them. If both have a tag, the patch wins. */
    while (old_tag != ORDER_FIELDS_END || new_tag != ORDER_FIELDS_END) {
        unsigned tag = old_tag < new_tag ? old_tag : new_tag;
        struct span value = tag == new_tag ? new_value : old_value;
        if (value.len > 0) {
            buf_put_u8(out, (uint8_t)tag);
            buf_put_span(out, value);
        }
        if (tag == old_tag) {
            old_tag = next_field(&old, &old_value);
        }
        if (tag == new_tag) {
            new_tag = next_field(&new, &new_value);
        }
    }
}
