/* Converts between an order and its copy. In a copy, a charge names its event by the position of
 * the order's first place at that event, counted from 1.
 *
 * The members of each object are sorted by name, so the text is what json.encode makes of it. The
 * marks of a retirement, which may come from an older release, rely on that. */
#include "store/order_copy.h"

#include <string.h>

#include "base/json.h"
#include "store/order_items.h"

static int64_t position_of_event(int64_t event, const struct place *places, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (places[i].event == event) {
            return (int64_t)i + 1;
        }
    }
    return 0;
}

static int64_t event_at_position(int64_t position, const struct place *places, uint32_t count)
{
    return position >= 1 && position <= count ? places[position - 1].event : 0;
}

typedef int64_t (*event_map)(int64_t from, const struct place *places, uint32_t count);

static void put_value(struct buf *out, enum order_field tag, struct span value, event_map map,
                      const struct place *places, uint32_t count)
{
    struct order_row row;
    if (tag != ORDER_CHARGES) {
        buf_put(out, value.data, value.len);
        return;
    }
    while (order_row_next(tag, &value, &row)) {
        row.number[CHARGE_EVENT] = map(row.number[CHARGE_EVENT], places, count);
        order_row_put(out, tag, &row);
    }
}

void order_copy_put_field(struct buf *out, enum order_field tag, struct span value,
                          const struct place *places, uint32_t count)
{
    size_t start = order_field_begin(out, tag);
    put_value(out, tag, value, event_at_position, places, count);
    order_field_end(out, start);
}

/* Lists the order's fields that `forget` erases, or the others, by name. Returns their number. */
static size_t list_fields(const struct store *s, const struct order *o, bool personal,
                          enum order_field tags[ORDER_FIELDS_END])
{
    size_t count = 0;
    for (enum order_field tag = ORDER_CHARGES; tag < ORDER_FIELDS_END; tag++) {
        const struct order_field_def *def = order_field_def(tag);
        if (def == NULL || tag == ORDER_REMOVED_PLACES ||
            ((def->flags & ERASED_BY_FORGET) != 0) != personal ||
            store_order_field(s, o, tag).len == 0) {
            continue;
        }
        size_t at = count++;
        for (; at > 0 && strcmp(order_field_def(tags[at - 1])->name, def->name) > 0; at--) {
            tags[at] = tags[at - 1];
        }
        tags[at] = tag;
    }
    return count;
}

static void put_fields(struct buf *out, const char *key, const struct store *s,
                       const struct order *o, bool personal)
{
    struct buf value = BUF_INIT;
    enum order_field tags[ORDER_FIELDS_END];
    json_put_key(out, key);
    buf_put_u8(out, '{');
    for (size_t i = 0, count = list_fields(s, o, personal, tags); i < count; i++) {
        buf_clear(&value);
        put_value(&value, tags[i], store_order_field(s, o, tags[i]), position_of_event, o->places,
                  o->places_count);
        out->failed |= value.failed;
        if (value.len > 0) {
            json_field_hex(out, order_field_def(tags[i])->name, buf_span(&value));
        }
    }
    buf_put_u8(out, '}');
    buf_free(&value);
}

/* `ticket` is the position of the place's first ticket in the order. */
static void put_place(struct buf *out, const struct store *s, const struct order *o,
                      const struct place *p, uint32_t ticket)
{
    const struct event *ev = store_event_number(s, p->event);
    struct span saved = order_ticket_row(store_order_field(s, o, ORDER_REMOVED_PLACES), ticket);
    uint32_t number = p->number & ~PLACE_AREA;
    bool is_area = number != p->number;
    struct order_row removed;
    (void)order_row_next(ORDER_REMOVED_PLACES, &saved, &removed);
    struct span label = removed.text[REMOVED_SEAT];
    /* An ended order keeps its numbers when its event gets a smaller chart. */
    if (ev != NULL && number < (is_area ? chart_areas(ev->chart) : chart_seats(ev->chart))) {
        label = is_area ? chart_area(ev->chart, number).name : chart_label(ev->chart, number);
    }
    json_put_comma(out);
    buf_put_u8(out, '{');
    json_field_bool(out, "area", is_area);
    json_field_int(out, "count", p->count);
    json_field_string(out, "event", ev != NULL ? ev->id : removed.text[REMOVED_EVENT]);
    json_field_string(out, "label", label);
    json_field_int(out, "price", p->price);
    json_field_string(out, "type", store_name(s, p->type));
    buf_put_u8(out, '}');
}

/* The copy's fields have the items too, but Lua cannot read those. */
static void put_items(struct buf *out, struct span items)
{
    struct sold_item item;
    json_put_key(out, "items");
    buf_put_u8(out, '[');
    while (sold_item_next(&items, &item)) {
        json_put_comma(out);
        buf_put_u8(out, '{');
        json_field_int(out, "count", item.count);
        json_field_string(out, "event", item.event);
        json_field_string(out, "item", item.id);
        buf_put_u8(out, '}');
    }
    buf_put_u8(out, ']');
}

void order_copy_put_json(struct buf *out, const struct store *s, const struct order *o)
{
    buf_put_u8(out, '{');
    json_field_int(out, "booked_at", (int64_t)store_order_booked_ms(s, o));
    json_field_string(out, "customer", order_customer(o));
    json_field_int(out, "expires_at", (int64_t)o->expires_ms);
    put_fields(out, "fields", s, o, /* personal= */ false);
    json_field_int(out, "first_held_at", (int64_t)o->first_held_ms);
    if (order_items(o).len > 0) {
        put_items(out, order_items(o));
    }
    json_field_string(out, "metadata", order_metadata(o));
    json_field_bool(out, "overbook", o->overbook);
    put_fields(out, "personal", s, o, /* personal= */ true);
    json_put_key(out, "places");
    buf_put_u8(out, '[');
    for (uint32_t i = 0, ticket = 0; i < o->places_count; ticket += o->places[i++].count) {
        put_place(out, s, o, &o->places[i], ticket);
    }
    buf_put_u8(out, ']');
    json_field_int(out, "policy", o->policy);
    json_field_int(out, "price", o->price);
    json_field_string(out, "status", span_of(order_status_name(o->status)));
    json_field_bool(out, "unjudged", o->unjudged);
    buf_put_u8(out, '}');
}
