/* Encodes and decodes the individual objects of a snapshot. */
#include <string.h>

#include "store/order_fields.h"
#include "store/snapshot/snapshot.h"

uint64_t snapshot_checksum(const void *data, size_t len, uint64_t before)
{
    return hash64_seed(data, len, before);
}

void meta_put(struct buf *out, const struct snapshot_meta *m)
{
    buf_put_u64(out, m->time_ms);
    buf_put_u64(out, m->index);
    buf_put_u64(out, m->next_serial);
    buf_put_u64(out, m->digest);
    buf_put_u32(out, m->next_event);
}

bool meta_get(struct reader *r, struct snapshot_meta *m)
{
    m->time_ms = reader_u64(r);
    m->index = reader_u64(r);
    m->next_serial = reader_u64(r);
    m->digest = reader_u64(r);
    m->next_event = reader_u32(r);
    return !r->failed && reader_left(r) == 0 && m->next_serial > 0 &&
           m->next_serial <= SERIAL_MAX && m->next_event > 0 && m->next_event <= EVENT_NUMBER_MAX;
}

void item_put_name(struct buf *out, const struct name *n)
{
    buf_put_u8(out, ITEM_NAME);
    buf_put_bytes(out, n->text, n->len);
}

void item_put_record(struct buf *out, const struct blob_object *b)
{
    buf_put_u8(out, ITEM_RECORD);
    buf_put_span(out, tree_key(&b->node));
    /* `text` holds the name followed by the value. */
    buf_put_bytes(out, b->text + b->node.key_len, b->len);
}

void item_put_kv(struct buf *out, const struct kv_node *n)
{
    buf_put_u8(out, ITEM_KV);
    buf_put_span(out, tree_key(&n->node));
    /* `text` holds the key followed by the value. */
    buf_put_bytes(out, n->text + n->node.key_len, n->value_len);
}

/* ---- Events ---- */

/* The flags of an event in a snapshot. */
#define EVENT_ITEM_OPEN 1 /* The event is open for sale. */
#define EVENT_ITEM_SOLD 2 /* The event has had an order. */

void item_put_event(struct buf *out, const struct event_object *ev)
{
    buf_put_u8(out, ITEM_EVENT);
    buf_put_varint(out, ev->pub.number);
    /* One byte holds both flags. Multiplying by a bool gives the flag's bit or 0. */
    buf_put_u8(out, (uint8_t)(ev->pub.open * EVENT_ITEM_OPEN | ev->sold * EVENT_ITEM_SOLD));
    buf_put_varint(out, ev->pub.index);
    buf_put_span(out, ev->pub.id);
    buf_put_span(out, ev->pub.chart_id);
    buf_put_span(out, ev->pub.attributes);
    buf_put_span(out, ev->pub.ruleset);
    buf_put_span(out, ev->pub.currency);
}

bool item_get_event(struct reader *r, struct event_item *out)
{
    uint64_t number = reader_varint(r);
    uint8_t flags = reader_u8(r);
    out->index = reader_varint(r);
    out->id = reader_bytes(r);
    out->chart = reader_bytes(r);
    out->attributes = reader_bytes(r);
    out->ruleset = reader_bytes(r);
    out->currency = reader_bytes(r);
    out->open = flags & EVENT_ITEM_OPEN;
    out->sold = (flags & EVENT_ITEM_SOLD) != 0;
    out->number = (uint32_t)number;
    return !r->failed && flags <= (EVENT_ITEM_OPEN | EVENT_ITEM_SOLD) && number > 0 &&
           number < EVENT_NUMBER_MAX;
}

/* Returns whether a seat or area has an entry in an ITEM_BLOCKED, and sets *value to its reason or
 * count. */
static bool blocked_value(const struct event_object *ev, uint32_t seats, uint32_t i,
                          uint32_t *value)
{
    if (i >= seats) {
        *value = ev->body->areas[i - seats].blocked;
        return *value > 0;
    }
    *value = ev->body->seats[i] & WORD_MASK; /* The name ID of the reason. */
    return word_status(ev->body->seats[i]) == SEAT_BLOCKED;
}

bool item_put_blocked(struct buf *out, const struct event_object *ev, uint32_t first, uint32_t end)
{
    uint32_t seats = chart_seats(ev->pub.chart), n = 0, value;
    for (uint32_t i = first; i < end; i++) {
        n += blocked_value(ev, seats, i, &value);
    }
    if (n == 0) {
        return false;
    }
    buf_put_u8(out, ITEM_BLOCKED);
    buf_put_varint(out, ev->pub.number);
    buf_put_varint(out, n);
    for (uint32_t i = first; i < end; i++) {
        if (blocked_value(ev, seats, i, &value)) {
            buf_put_varint(out, i);
            buf_put_varint(out, value);
        }
    }
    return true;
}

/* ---- Orders ---- */

/* The layout of an order's status byte in a snapshot. The bit ORDER_ITEM_EXTENDED is set if the
 * encoded order includes `flags`, `booked_ms` and the optional fields. Those fields need feature
 * level 3. With ORDER_ITEM_STAMPED, `stamp_distance` follows the index (feature level 9). */
#define ORDER_ITEM_STATUS_MASK  15
#define ORDER_ITEM_UNJUDGED_BIT 4
#define ORDER_ITEM_OVERBOOK_BIT 5
#define ORDER_ITEM_EXTENDED     64
#define ORDER_ITEM_STAMPED      128

void item_put_order(struct buf *out, const struct order *o, uint64_t serial)
{
    buf_put_u8(out, ITEM_ORDER);
    buf_put_varint(out, serial);
    /* One byte holds the status (bits 0 to 3) and four flags. */
    buf_put_u8(out, (uint8_t)(o->status | o->unjudged << ORDER_ITEM_UNJUDGED_BIT |
                              o->overbook << ORDER_ITEM_OVERBOOK_BIT |
                              (order_extended(o) ? ORDER_ITEM_EXTENDED : 0) |
                              (o->stamp_distance != 0 ? ORDER_ITEM_STAMPED : 0)));
    buf_put_varint(out, o->expires_ms);
    buf_put_varint(out, o->first_held_ms);
    buf_put_varint(out, o->changed_ms);
    buf_put_varint(out, o->index);
    if (o->stamp_distance != 0) {
        buf_put_varint(out, o->stamp_distance);
    }
    buf_put_svarint(out, o->price);
    buf_put_varint(out, o->policy);
    buf_put_span(out, order_id(o));
    buf_put_span(out, order_customer(o));
    buf_put_span(out, order_metadata(o));
    if (order_extended(o)) {
        buf_put_u8(out, o->flags);
        buf_put_varint(out, o->booked_ms);
        buf_put_span(out, order_fields(o));
    }
    buf_put_varint(out, o->places_count);
    for (uint32_t i = 0; i < o->places_count; i++) {
        const struct place *p = &o->places[i];
        buf_put_varint(out, p->event);
        buf_put_varint(out, p->number);
        buf_put_varint(out, p->count);
        buf_put_varint(out, p->type);
        buf_put_svarint(out, p->price);
    }
}

/* Reads a varint, and marks the reader as failed if it does not fit in 32 bits. */
static uint32_t get_u32(struct reader *r)
{
    uint64_t v = reader_varint(r);
    r->failed |= v > UINT32_MAX;
    return (uint32_t)v;
}

bool item_get_order(struct reader *r, struct order_item *out)
{
    *out = (struct order_item){ .serial = reader_varint(r) };
    uint8_t flags = reader_u8(r);
    out->status = flags & ORDER_ITEM_STATUS_MASK;
    out->unjudged = (flags >> ORDER_ITEM_UNJUDGED_BIT) & 1;
    out->overbook = (flags >> ORDER_ITEM_OVERBOOK_BIT) & 1;
    out->expires_ms = reader_varint(r);
    out->first_held_ms = reader_varint(r);
    out->changed_ms = reader_varint(r);
    out->index = reader_varint(r);
    out->stamp_distance = flags & ORDER_ITEM_STAMPED ? get_u32(r) : 0;
    out->price = reader_svarint(r);
    out->policy = get_u32(r);
    out->id = reader_bytes(r);
    out->customer = reader_bytes(r);
    out->metadata = reader_bytes(r);
    if (flags & ORDER_ITEM_EXTENDED) {
        out->flags = reader_u8(r);
        out->booked_ms = reader_varint(r);
        out->fields = reader_bytes(r);
    }
    out->places_count = get_u32(r);
    /* A held order must have an expiry time, and any other order must not have one. */
    return !r->failed && (out->stamp_distance != 0) == ((flags & ORDER_ITEM_STAMPED) != 0) &&
           order_fields_valid(out->fields, /* patch= */ false) && out->status <= ORDER_EXPIRED &&
           out->places_count <= ORDER_SEATS_MAX &&
           (out->expires_ms != 0) == (out->status == ORDER_HELD);
}

bool place_get(struct reader *r, struct place *p)
{
    p->event = get_u32(r);
    p->number = get_u32(r);
    p->count = get_u32(r);
    p->type = get_u32(r);
    p->price = reader_svarint(r);
    return !r->failed && p->count > 0 && p->count <= ORDER_SEATS_MAX;
}

/* ---- Results ---- */

/* r->key is a hash of the user and the request ID, and r->args is a hash of the request's
 * arguments. r->serial identifies up to two affected orders. */
void item_put_result(struct buf *out, const struct result_entry *r)
{
    buf_put_u8(out, ITEM_RESULT);
    for (int i = 0; i < 4; i++) {
        buf_put_u32(out, r->key[i]);
    }
    buf_put_u32(out, r->args[0]);
    buf_put_u32(out, r->args[1]);
    buf_put_varint(out, result_index(r));
    buf_put_varint(out, result_time(r));
    buf_put_u16(out, r->code);
    buf_put_varint(out, r->serial[0]);
    buf_put_varint(out, r->serial[1]);
}

bool item_get_result(struct reader *r, struct result_entry *out)
{
    memset(out, 0, sizeof *out);
    for (int i = 0; i < 4; i++) {
        out->key[i] = reader_u32(r);
    }
    out->args[0] = reader_u32(r);
    out->args[1] = reader_u32(r);
    /* To save memory, the log index and the time are each stored as 32 low and 16 high bits. */
    uint64_t index = reader_varint(r), time = reader_varint(r);
    out->index_low = (uint32_t)index;
    out->index_high = (uint16_t)(index >> 32);
    out->time_low = (uint32_t)time;
    out->time_high = (uint16_t)(time >> 32);
    out->code = reader_u16(r);
    out->serial[0] = get_u32(r);
    out->serial[1] = get_u32(r);
    return !r->failed && index >> 48 == 0 && time >> 48 == 0;
}
