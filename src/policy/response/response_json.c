/* Renders orders, events and places (seats or standing tickets) as JSON directly from the store,
 * with the fields specified in docs/reference/responses.md.
 *
 * Every booking renders an order, so this must be fast. Orders are therefore written without first
 * building a Lua table. Other responses go through the json library, which calls render_object()
 * for the objects inside them. */
#include "policy/response/response_json.h"

#include <string.h>

#include "base/assert.h"
#include "base/event_time.h"
#include "base/json.h"
#include "policy/objects/orders/order_lines.h"
#include "policy/objects/places.h"
#include "policy/vm/vm_values.h"
#include "store/ledger/ledger.h"
#include "store/order_fields.h"

/* Fast output
 *
 * The generic functions in base/json.h escape every key and check whether it needs a comma. Here,
 * keys are literals that include their commas, and buffer space is reserved once for each part of
 * the order: the opening members, each seat, each price line and the closing members.
 *
 * In this file, `to` is the write position in the output buffer. It can be ahead of the buffer's
 * `len`, which is updated later. It becomes NULL when memory runs out.
 *
 * PUT_LITERAL copies a string literal to `to` and returns the position after the copy. */

#define PUT_LITERAL(to, text)    ((uint8_t *)memcpy(to, text, sizeof(text) - 1) + sizeof(text) - 1)
/* Worst-case size of a string in JSON, where one byte can become six (\u00xx). */
#define ESCAPED_BYTES_MAX(bytes) (6 * (bytes))
/* The buffer space to reserve for the keys, quotes and numbers of one part of an order's JSON, such
 * as a seat or a price line. The longest part needs about 160 bytes. */
#define PART_BYTES_MAX           256

/* Makes space for `more` bytes after the write position `to`. Returns the new write position, or
 * NULL if memory runs out. */
static uint8_t *grow_buffer(struct buf *b, uint8_t *to, size_t more)
{
    b->len = (size_t)(to - b->data);
    return buf_reserve(b, more) ? b->data + b->len : NULL;
}

/* Ensures that `more` bytes fit after the write position `to` in `b`. Returns the write position,
 * which moves if the buffer had to grow, or NULL if memory runs out. */
static inline uint8_t *reserve_space(struct buf *b, uint8_t *to, size_t more)
{
    return (size_t)(b->data + b->cap - to) >= more ? to : grow_buffer(b, to, more);
}

/* A lookup table for the bytes that a JSON string can contain without escaping. The index for the
 * byte c is (uint8_t)(c - ' '), so the table starts with the space character. The value is c
 * itself, or 0 if c must go through put_escaped(). */
static const char plain_json[256] = " !\0#$%&'()*+,-./0123456789:;<=>?"
                                    "@ABCDEFGHIJKLMNOPQRSTUVWXYZ[\0]^_"
                                    "`abcdefghijklmnopqrstuvwxyz{|}~";

/* Writes a quoted JSON string at `to`, which must have enough space, and returns the position after
 * it. */
static uint8_t *put_escaped(uint8_t *to, struct span s)
{
    /* Wrap the memory at `to` in a struct buf for json_put_string(). The capacity includes 2 bytes
     * for the quotation marks. */
    struct buf view = {
        .data = to, .len = 0, .cap = ESCAPED_BYTES_MAX(s.len) + 2, .failed = false
    };
    json_put_string(&view, s);
    ASSERT(view.data == to && !view.failed);
    return to + view.len;
}

/* Writes `s` as a quoted JSON string at `to`, which must have enough space. Returns the position
 * after the string. Falls back to put_escaped() unless every byte is plain ASCII. */
static inline uint8_t *put_text(uint8_t *to, struct span s)
{
    uint8_t *at = to;
    *at++ = '"';
    for (size_t i = 0; i < s.len; i++) {
        /* `c` is the byte itself, or 0 if the byte may need escaping. The table starts at the space
         * character, so ' ' is subtracted from the index. */
        char c = plain_json[(uint8_t)(s.data[i] - ' ')];
        if (c == 0) {
            return put_escaped(to, s);
        }
        *at++ = (uint8_t)c;
    }
    *at++ = '"';
    return at;
}

/* Writes a decimal integer at `to`, which must have enough space, and returns the position after
 * it. */
static inline uint8_t *put_number(uint8_t *to, int64_t v)
{
    if (v >= 0 && v < 10) {
        *to = (uint8_t)('0' + v);
        return to + 1;
    }
    /* 24 bytes are enough for any 64-bit integer. */
    struct buf view = { .data = to, .len = 0, .cap = 24, .failed = false };
    json_put_int(&view, v);
    return to + view.len;
}

/* Writes `s` as a JSON string at `to`, or writes null if `s` is empty. Returns the new write
 * position. */
static inline uint8_t *put_text_or_null(uint8_t *to, struct span s)
{
    return s.len > 0 ? put_text(to, s) : PUT_LITERAL(to, "null");
}

/* Writes a seat, or some tickets for a standing area, as a JSON object with "event" and "seat". If
 * `number` has the bit PLACE_AREA, it refers to a standing area, and "count" is added. "type" is
 * added if there is a ticket type. Returns the new write position, or NULL if memory runs out. */
static uint8_t *put_place(struct buf *out, uint8_t *to, struct span event_id, struct span label,
                          uint32_t number, uint32_t count, struct span type)
{
    to = reserve_space(out, to,
                       PART_BYTES_MAX + ESCAPED_BYTES_MAX(event_id.len + label.len + type.len));
    if (to == NULL) {
        return NULL;
    }
    to = PUT_LITERAL(to, "{\"event\":");
    to = put_text_or_null(to, event_id);
    to = PUT_LITERAL(to, ",\"seat\":");
    to = put_text_or_null(to, label);
    if (number & PLACE_AREA) {
        to = PUT_LITERAL(to, ",\"count\":");
        to = put_number(to, count);
    }
    if (type.len > 0) {
        to = PUT_LITERAL(to, ",\"type\":");
        to = put_text(to, type);
    }
    return PUT_LITERAL(to, "}");
}

/* Writes one line of an order's price as a JSON object at `to`. A line for tickets has a "category"
 * and possibly a "type". A line for a charge (a fee, tax or discount) has a "text" instead. Returns
 * the new write position, or NULL if memory runs out. */
static uint8_t *put_line(struct buf *out, uint8_t *to, struct store *s,
                         const struct order_line *line)
{
    struct span type = { NULL, 0 };
    if (line->type != 0) {
        type = store_name(s, line->type);
    }
    size_t text_bytes =
        line->event_id.len + line->category.len + type.len + line->text.len + line->item.len;
    to = reserve_space(out, to, PART_BYTES_MAX + ESCAPED_BYTES_MAX(text_bytes));
    if (to == NULL) {
        return NULL;
    }
    to = PUT_LITERAL(to, "{\"event\":");
    to = put_text_or_null(to, line->event_id);
    if (line->text.len > 0) {
        to = PUT_LITERAL(to, ",\"text\":");
        to = put_text(to, line->text);
    } else if (line->event_id.len > 0) { /* Write the category only if the event is known. */
        to = PUT_LITERAL(to, ",\"category\":");
        to = put_text(to, line->category);
    }
    if (line->item.len > 0) {
        to = PUT_LITERAL(to, ",\"item\":");
        to = put_text(to, line->item);
    }
    if (line->type != 0) {
        to = PUT_LITERAL(to, ",\"type\":");
        to = put_text(to, type);
    }
    to = PUT_LITERAL(to, ",\"count\":");
    to = put_number(to, line->count);
    to = PUT_LITERAL(to, ",\"price\":");
    to = put_number(to, line->each);
    to = PUT_LITERAL(to, ",\"total\":");
    to = put_number(to, line->total);
    if (line->included != 0) { /* An amount that the ticket prices already contain, such as VAT. */
        to = PUT_LITERAL(to, ",\"included\":");
        to = put_number(to, line->included);
    }
    if (line->shows_rate) {
        to = PUT_LITERAL(to, ",\"rate\":");
        to = put_number(to, line->rate);
    }
    if (line->kept) { /* The venue keeps this amount if the order is cancelled. */
        to = PUT_LITERAL(to, ",\"refundable\":false");
    }
    return PUT_LITERAL(to, "}");
}

/* Writes the order's price lines at `to`, and returns the position after them, or NULL if memory
 * runs out. put_line() reserves more buffer space than it uses, so the comma after a line always
 * fits. */
static uint8_t *put_lines(struct buf *out, uint8_t *to, struct store *s, const struct order *o)
{
    struct order_lines lines;
    order_lines(s, o, &lines);
    for (uint32_t i = 0; i < lines.count && to != NULL; i++) {
        /* Write a separating comma without a branch. For the first line (i == 0), the position is
         * not advanced, so the line overwrites the comma. */
        *to = ',';
        to = put_line(out, to + (i > 0), s, &lines.line[i]);
    }
    return to;
}

/* Writes an order's seats and standing tickets as comma-separated JSON objects at `to`. Returns the
 * position after them, or NULL if memory runs out. */
static uint8_t *put_seats(struct buf *out, uint8_t *to, struct store *s, const struct order *o)
{
    const struct event *ev = NULL;
    for (uint32_t i = 0; i < o->places_count && to != NULL; i++) {
        const struct place *p = &o->places[i];
        if (ev == NULL || ev->number != p->event) {
            ev = store_event_number(s, p->event);
        }
        struct place_names names =
            ev != NULL ? (struct place_names){ .event = ev->id, .seat = place_label(ev, p->number) }
                       : removed_place_names(s, o, i);
        /* Write a separating comma without a branch. For the first object (i == 0), the position is
         * not advanced, so the object overwrites the comma. */
        *to = ',';
        to = put_place(out, to + (i > 0), names.event, names.seat, p->number, p->count,
                       p->type != 0 ? store_name(s, p->type) : span_make(NULL, 0));
    }
    return to;
}

/* Starts an order's JSON object: writes the members "order", "status", "customer" and "expires_at",
 * and opens the list "seats". Returns the write position, or NULL if memory runs out. */
static uint8_t *put_head(struct buf *out, const struct order *o)
{
    struct span id = order_id(o), customer = order_customer(o);
    if (!buf_reserve(out, PART_BYTES_MAX + ESCAPED_BYTES_MAX(id.len + customer.len))) {
        return NULL;
    }
    uint8_t *to = out->data + out->len;
    to = PUT_LITERAL(to, "{\"order\":");
    to = put_text(to, id);
    to = PUT_LITERAL(to, ",\"status\":");
    to = put_text(to, span_of(order_status_name(o->status)));
    to = PUT_LITERAL(to, ",\"customer\":");
    to = put_text(to, customer);
    to = PUT_LITERAL(to, ",\"expires_at\":");
    to = o->expires_ms > 0 ? put_number(to, (int64_t)o->expires_ms) : PUT_LITERAL(to, "null");
    return PUT_LITERAL(to, ",\"seats\":[");
}

/* Closes an order's list "lines", and writes the JSON members "price", "currency", "metadata" and,
 * if the order has a booking time, "booked_at". Returns the new write position, or NULL if memory
 * runs out. */
static uint8_t *put_tail(struct buf *out, uint8_t *to, const struct store *s, const struct order *o)
{
    struct span metadata = order_metadata(o), currency = order_currency(s, o);
    uint64_t booked_ms = store_order_booked_ms(s, o);
    to = reserve_space(out, to, PART_BYTES_MAX + ESCAPED_BYTES_MAX(currency.len) + metadata.len);
    if (to == NULL) {
        return NULL;
    }
    to = PUT_LITERAL(to, "],\"price\":");
    to = put_number(to, o->price);
    to = PUT_LITERAL(to, ",\"currency\":");
    to = put_text_or_null(to, currency);
    to = PUT_LITERAL(to, ",\"metadata\":");
    if (metadata.len > 0) {
        to = (uint8_t *)memcpy(to, metadata.data, metadata.len) + metadata.len;
    } else {
        to = PUT_LITERAL(to, "null");
    }
    if (booked_ms > 0) {
        to = PUT_LITERAL(to, ",\"booked_at\":");
        to = put_number(to, (int64_t)booked_ms);
    }
    return to;
}

/* Writes the JSON members "paid", "balance" and, if a refund is owed, "refund_owed". The amounts
 * are those that the order had after the ledger entry `last_entry`. Returns the new write position,
 * or NULL if memory runs out. */
static uint8_t *put_money(struct buf *out, uint8_t *to, const struct store *s,
                          const struct order *o, uint32_t last_entry)
{
    struct ledger_account account = order_account_at(s, o, last_entry);
    to = reserve_space(out, to, PART_BYTES_MAX);
    if (to == NULL) {
        return NULL;
    }
    to = PUT_LITERAL(to, ",\"paid\":");
    to = put_number(to, account.paid);
    to = PUT_LITERAL(to, ",\"balance\":");
    to = put_number(to, order_balance(o, &account));
    if (account.owed > 0) {
        to = PUT_LITERAL(to, ",\"refund_owed\":");
        to = put_number(to, account.owed);
    }
    return to;
}

static void put_optional_fields(struct buf *out, const struct store *s, const struct order *o)
{
    order_put_shown_fields(out, s, o);
    if (order_items(o).len > 0) {
        json_put_key(out, "items");
        items_put_json(out, order_items(o));
    }
}

void render_order_unclosed(struct buf *out, struct store *s, const struct order *o, uint64_t index)
{
    render_order_as_of(out, s, o, index, ledger_count(s));
}

void render_order_as_of(struct buf *out, struct store *s, const struct order *o, uint64_t index,
                        uint32_t last_entry)
{
    /* `to` is the write position. It becomes NULL if memory runs out, which skips the later
     * steps. */
    uint8_t *to = put_head(out, o);
    to = to != NULL ? put_seats(out, to, s, o) : NULL;
    to = to != NULL ? reserve_space(out, to, PART_BYTES_MAX) : NULL;
    to = to != NULL ? put_lines(out, PUT_LITERAL(to, "],\"lines\":["), s, o) : NULL;
    to = to != NULL ? put_tail(out, to, s, o) : NULL;
    to = to != NULL ? put_money(out, to, s, o, last_entry) : NULL;
    if (to != NULL) {
        out->len = (size_t)(to - out->data);
    }
    /* An order in the legacy format can have fields outside its record. */
    if (o->fields_len > 0 || !order_typed(o)) {
        put_optional_fields(out, s, o);
    }
    if (index > 0 && buf_reserve(out, PART_BYTES_MAX)) {
        to = PUT_LITERAL(out->data + out->len, ",\"index\":");
        out->len = (size_t)(put_number(to, (int64_t)index) - out->data);
    }
}

void render_order(struct buf *out, struct store *s, const struct order *o, uint64_t index)
{
    render_order_unclosed(out, s, o, index);
    buf_put_u8(out, '}');
}

static void field_or_null(struct buf *out, const char *key, struct span text)
{
    if (text.len > 0) {
        json_field_string(out, key, text);
    } else {
        json_put_key(out, key);
        buf_put(out, "null", 4);
    }
}

/* Appends the JSON member "area_counts", with the places by status of all standing
 * areas together. An overbooked area counts as 0 free tickets, so it does not reduce the free
 * tickets of the others. Appends nothing if the event has no standing areas. */
static void put_area_counts(struct buf *out, struct store *s, const struct event *ev)
{
    uint32_t n = chart_areas(ev->chart);
    int64_t free = 0, held = 0, booked = 0, blocked = 0;
    for (uint32_t i = 0; i < n; i++) {
        struct area_use use = store_area(s, ev, i);
        int64_t left = chart_area(ev->chart, i).capacity - area_taken(use);
        free += left > 0 ? left : 0;
        held += use.held;
        booked += use.booked;
        blocked += use.blocked;
    }
    if (n > 0) {
        json_put_key(out, "area_counts");
        buf_put(out, "{", 1);
        json_field_int(out, "free", free);
        json_field_int(out, "held", held);
        json_field_int(out, "booked", booked);
        if (blocked > 0) {
            json_field_int(out, "blocked", blocked);
        }
        buf_put(out, "}", 1);
    }
}

/* Appends an event's start time, time zone and UTC offset as JSON members. Unknown values are
 * omitted. */
static void put_event_time(struct buf *out, const struct event *ev, const char *venue_zone)
{
    struct event_time time;
    event_time_read(ev->attributes, venue_zone, &time);
    if (time.known) {
        json_field_int(out, "starts_at", time.start_ms);
    }
    if (time.known && time.zone[0] != 0) {
        json_field_string(out, "time_zone", span_of(time.zone));
        json_field_int(out, "utc_offset_ms", time.offset_s * 1000LL);
    }
}

void render_event(struct buf *out, struct store *s, const struct event *ev, const char *venue_zone,
                  uint64_t index)
{
    buf_put(out, "{", 1);
    json_field_string(out, "event", ev->id);
    json_field_string(out, "status", span_of(ev->open ? "open" : "closed"));
    json_field_string(out, "chart", ev->chart_id);
    field_or_null(out, "ruleset", ev->ruleset);
    field_or_null(out, "currency", ev->currency);
    json_put_key(out, "attributes");
    if (ev->attributes.len > 0) {
        buf_put(out, ev->attributes.data, ev->attributes.len);
    } else {
        buf_put(out, "{}", 2);
    }
    put_event_time(out, ev, venue_zone);
    json_put_key(out, "counts");
    buf_put(out, "{", 1);
    for (int i = 0; i < SEAT_STATUS_COUNT; i++) {
        json_field_int(out, seat_status_name(i), ev->counts[i]);
    }
    buf_put(out, "}", 1);
    put_area_counts(out, s, ev);
    if (index > 0) {
        json_field_int(out, "index", (int64_t)index);
    }
    buf_put(out, "}", 1);
}

/* ---- Objects inside responses ---------------------------------------------------------------- */

/* Returns the ticket type of the Lua object at stack index `index`, which must be an OBJECT_PLACE.
 * Returns an empty span if the object has no ticket type. */
static struct span place_type(lua_State *L, int index)
{
    struct span type = { NULL, 0 };
    if (lua_getiuservalue(L, index, 1) == LUA_TSTRING) { /* User value 1 is the ticket type. */
        type = vm_to_span(L, -1);
    }
    lua_pop(L, 1); /* The object keeps the string alive. */
    return type;
}

static void render_place(struct buf *out, const struct event *ev, uint32_t number, uint32_t count,
                         struct span type)
{
    if (!buf_reserve(out, PART_BYTES_MAX)) {
        return;
    }
    uint8_t *to =
        put_place(out, out->data + out->len, ev->id, place_label(ev, number), number, count, type);
    if (to != NULL) {
        out->len = (size_t)(to - out->data);
    }
}

bool render_object_at(lua_State *L, int index, struct buf *out, uint64_t log_index)
{
    const struct object *o = lua_touserdata(L, index);
    if (lua_type(L, index) != LUA_TUSERDATA) {
        return false;
    }
    switch (o->kind) {
    case OBJECT_ORDER: render_order(out, vm_store(L), object_order(L, index), log_index); break;
    case OBJECT_EVENT:
        render_event(out, vm_store(L), object_event(L, index), vm_of(L)->venue_zone, log_index);
        break;
    case OBJECT_SEAT:
        object_check_alive(L, o);
        render_place(out, vm_event(L, o->event), o->number, o->count, span_make(NULL, 0));
        break;
    case OBJECT_AREA:
        object_check_alive(L, o);
        render_place(out, vm_event(L, o->event), o->number | PLACE_AREA, o->count,
                     span_make(NULL, 0));
        break;
    case OBJECT_PLACE:
        object_check_alive(L, o);
        render_place(out, vm_event(L, o->event), o->number, o->count, place_type(L, index));
        break;
    case OBJECT_JSON:
        lua_getiuservalue(L, index, 1); /* User value 1 is the JSON text. */
        buf_put(out, lua_tostring(L, -1), lua_rawlen(L, -1));
        lua_pop(L, 1);
        break;
    default: return false;
    }
    return true;
}

bool render_object(lua_State *L, int index, struct buf *out)
{
    return render_object_at(L, lua_absindex(L, index), out, 0);
}
