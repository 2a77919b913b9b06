/* Implements the fields of order objects. */
#include "policy/objects/object_class.h"
#include "policy/objects/orders/field_values.h"
#include "policy/objects/orders/order_lines.h"
#include "policy/objects/orders/order_tickets.h"
#include "policy/objects/places.h"
#include "policy/vm/vm_values.h"
#include "sandbox/blame.h"
#include "sandbox/lua_json.h"
#include "store/ledger/ledger.h"

static void push_line(lua_State *L, const struct order_line *line)
{
    struct store *s = vm_store(L);
    lua_createtable(L, 0, 6);
    if (line->event_id.len > 0) {
        vm_push_span(L, line->event_id);
        lua_setfield(L, -2, "event");
    }
    if (line->text.len > 0) { /* This receipt line is a charge, such as a fee, and not a ticket. */
        vm_push_span(L, line->text);
        lua_setfield(L, -2, "text");
    } else if (line->event_id.len > 0) {
        vm_push_span(L, line->category);
        lua_setfield(L, -2, "category");
    }
    if (line->item.len > 0) {
        vm_push_span(L, line->item);
        lua_setfield(L, -2, "item");
    }
    if (line->type != 0) {
        vm_push_span(L, store_name(s, line->type));
        lua_setfield(L, -2, "type");
    }
    vm_set_integer(L, "count", line->count);
    vm_set_integer(L, "price", line->each);
    vm_set_integer(L, "total", line->total);
    if (line->included != 0) {
        vm_set_integer(L, "included", line->included);
    }
    if (line->shows_rate) {
        vm_set_integer(L, "rate", line->rate);
    }
    if (line->kept) { /* The venue keeps this amount if the order is cancelled. */
        lua_pushboolean(L, 0);
        lua_setfield(L, -2, "refundable");
    }
}

/* Pushes order.lines: the tickets grouped by event, category, ticket type and price, followed by
 * the charges. */
static void push_lines(lua_State *L, const struct order *order)
{
    struct order_lines lines;
    order_lines(vm_store(L), order, &lines);
    lua_createtable(L, (int)lines.count, 0);
    for (uint32_t i = 0; i < lines.count; i++) {
        push_line(L, &lines.line[i]);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
}

static void push_items(lua_State *L, const struct order *order)
{
    if (order_items(order).len == 0) {
        lua_newtable(L);
        lua_json_mark_list(L);
        return;
    }
    struct buf *json = &vm_of(L)->scratch;
    buf_clear(json);
    items_put_json(json, order_items(order));
    if (json->failed) {
        vm_rejectf(L, ERR_NOMEM, "out of memory for the order's items");
    }
    lua_json_decode(L, buf_span(json));
}

static bool push_text(lua_State *L, struct span text)
{
    if (text.len == 0) {
        return false;
    }
    vm_push_span(L, text);
    return true;
}

static bool push_ms(lua_State *L, uint64_t ms)
{
    if (ms == 0) {
        return false;
    }
    lua_pushinteger(L, (lua_Integer)ms);
    return true;
}

/* Returns whether the function that reads a field is in a policy or a plugin. */
static bool is_read_by_author(lua_State *L)
{
    lua_Debug reader;
    return lua_getstack(L, 1, &reader) && lua_getinfo(L, "Sl", &reader) && reader.currentline > 0 &&
           !blame_is_builtin(reader.short_src);
}

/* Handles a field that only other kinds of object have, whose name is at stack index 2. */
static bool push_foreign_field(lua_State *L, struct span id, int field)
{
    if (!is_read_by_author(L)) {
        return false;
    }
    if (field != FIELD_order) { /* Responses have the ID under that name. */
        object_no_field(L, OBJECT_ORDER, 2);
    }
    vm_push_span(L, id);
    return true;
}

/* Only `id` can be read after the order has been dropped from the store. */
bool order_field(lua_State *L, const struct object *o, int field)
{
    struct store *s = vm_store(L);
    struct span id = span_make(o->id, o->id_len);
    if (field == FIELD_id) {
        vm_push_span(L, id);
        return true;
    }
    const struct order *order = store_order(s, id);
    if (order == NULL) {
        vm_rejectf(L, ERR_NOTFOUND, "the order no longer exists");
        return false;
    }
    if (field > FIELD_STORED) {
        field_push(L, order, (enum order_field)(field - FIELD_STORED));
        return true;
    }
    switch (field) {
    case FIELD_customer: vm_push_span(L, order_customer(order)); return true;
    case FIELD_status: lua_pushstring(L, order_status_name(order->status)); return true;
    case FIELD_expires_at: return push_ms(L, order->expires_ms);
    case FIELD_first_held_at: return push_ms(L, order->first_held_ms);
    case FIELD_changed_at: return push_ms(L, order->changed_ms);
    case FIELD_booked_at: return push_ms(L, store_order_booked_ms(s, order));
    case FIELD_tickets: tickets_push(L, order); return true;
    /* A ticket has `answers` too, so that name is in FIELD_MAP. */
    case FIELD_answers: field_push(L, order, ORDER_ANSWERS); return true;
    case FIELD_seats: places_push_order(L, order); return true;
    case FIELD_lines: push_lines(L, order); return true;
    case FIELD_items: push_items(L, order); return true;
    case FIELD_price: lua_pushinteger(L, order->price); return true;
    case FIELD_paid: lua_pushinteger(L, order_account(s, order).paid); return true;
    case FIELD_refunded: lua_pushinteger(L, order_account(s, order).refunded); return true;
    case FIELD_refund_owed: lua_pushinteger(L, order_account(s, order).owed); return true;
    case FIELD_balance: {
        struct ledger_account account = order_account(s, order);
        lua_pushinteger(L, order_balance(order, &account));
        return true;
    }
    case FIELD_currency: return push_text(L, order_currency(s, order));
    case FIELD_metadata: return push_text(L, order_metadata(order));
    case FIELD_policy: lua_pushinteger(L, order->policy); return true;
    case FIELD_changed_index:
        lua_pushinteger(L, (lua_Integer)order_changed_index(order));
        return true;
    case FIELD_index: lua_pushinteger(L, (lua_Integer)order->index); return true;
    case FIELD_unjudged: lua_pushboolean(L, order->unjudged); return true;
    case FIELD_event: { /* The event of the order's first ticket. */
        const struct event *ev =
            order->places_count > 0 ? store_event_number(s, order->places[0].event) : NULL;
        if (ev == NULL) {
            return false;
        }
        object_push_event(L, ev);
        return true;
    }
    default: return push_foreign_field(L, id, field);
    }
}
