/* Records an order's booking time and refunds in its note. */
#include "policy/tx/orders/order_changes.h"

#include "policy/objects/orders/order_lines.h"
#include "policy/objects/orders/order_purchase.h"
#include "policy/vm/vm_values.h"

/* These limits keep the note within the maximum value size, because a cancellation must never fail.
 * Further seats are not listed, and further refunds are merged into the last one. */
#define SEATS_LISTED_MAX 100
#define REFUNDS_MAX      200

static void set_number(lua_State *L, const char *name, int64_t value)
{
    lua_pushinteger(L, value);
    lua_setfield(L, -2, name);
}

static void set_text(lua_State *L, const char *name, struct span text)
{
    vm_push_span(L, text);
    lua_setfield(L, -2, name);
}

/* Pushes the order's note, or an empty table if it has none. [-0, +1] */
static void push_note(lua_State *L, struct span id)
{
    notes_push(L, id);
    if (lua_isnil(L, -1)) {
        lua_pop(L, 1);
        lua_newtable(L);
    }
}

void purchase_save_booking_time(lua_State *L, struct span id)
{
    const struct order *o = store_order(vm_store(L), id);
    if (o == NULL || o->status != ORDER_BOOKED || o->changed_ms == vm_of(L)->now_ms) {
        return;
    }
    uint64_t booked_ms = o->changed_ms;
    push_note(L, id);
    if (lua_getfield(L, -1, "booked_at") != LUA_TNIL) {
        lua_pop(L, 2);
        return;
    }
    lua_pop(L, 1);
    set_number(L, "booked_at", (int64_t)booked_ms);
    notes_write(L, id);
}

struct refundable purchase_value(lua_State *L, const struct order *o)
{
    struct purchase purchase;
    order_purchase(vm_store(L), o, &purchase);
    return (struct refundable){ .booked_ms = o->status == ORDER_BOOKED ? purchase.booked_ms : 0,
                                .price = o->price,
                                .refund = order_refund(vm_store(L), o) };
}

/* Pushes the places as a list of {event=, seat=, ...}, in the same form as in responses. [-0,
 * +1] */
static void push_seats(lua_State *L, const struct places *removed)
{
    lua_createtable(L, (int)removed->count, 0);
    for (uint32_t i = 0; i < removed->count; i++) {
        const struct place *p = &removed->place[i];
        const struct event *ev = vm_event(L, p->event);
        lua_createtable(L, 0, 4);
        set_text(L, "event", ev->id);
        set_text(L, "seat", place_label(ev, p->number));
        if (p->number & PLACE_AREA) {
            set_number(L, "count", p->count);
        }
        if (removed->type[i].len > 0) {
            set_text(L, "type", removed->type[i]);
        }
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
}

static void add_number(lua_State *L, const char *name, int64_t value)
{
    lua_getfield(L, -1, name);
    value += lua_tointeger(L, -1);
    lua_pop(L, 1);
    set_number(L, name, value);
}

/* Appends and pushes a new refund, and returns true. If the list is full, pushes its last refund
 * without the seats and returns false. [-0, +1] */
static bool push_refund(lua_State *L, int list)
{
    lua_Integer n = (lua_Integer)lua_rawlen(L, list);
    if (n < REFUNDS_MAX) {
        lua_createtable(L, 0, 4);
        lua_pushvalue(L, -1);
        lua_rawseti(L, list, n + 1);
        return true;
    }
    lua_rawgeti(L, list, n);
    lua_pushnil(L);
    lua_setfield(L, -2, "seats");
    return false;
}

/* Returns the total number of seats listed in the refunds on top of the stack. */
static uint32_t count_listed_seats(lua_State *L)
{
    uint32_t n = 0;
    for (lua_Integer i = 1; lua_rawgeti(L, -1, i) == LUA_TTABLE; i++) {
        if (lua_getfield(L, -1, "seats") == LUA_TTABLE) {
            n += (uint32_t)lua_rawlen(L, -1);
        }
        lua_pop(L, 2);
    }
    lua_pop(L, 1);
    return n;
}

void purchase_save_refund(lua_State *L, struct span id, const struct refundable *before,
                          const struct places *removed)
{
    const struct order *o = store_order(vm_store(L), id);
    struct refundable now = { 0 };
    if (order_live(o)) {
        now = purchase_value(L, o);
    }
    int64_t refund = before->refund - now.refund, kept = before->price - now.price - refund;
    if (before->booked_ms == 0 || (refund == 0 && kept == 0)) {
        return;
    }
    int top = lua_gettop(L);
    push_note(L, id);
    set_number(L, "booked_at", (int64_t)before->booked_ms);
    if (lua_getfield(L, -1, "refunds") != LUA_TTABLE) {
        lua_pop(L, 1);
        lua_newtable(L);
        lua_pushvalue(L, -1);
        lua_setfield(L, top + 1, "refunds");
    }
    uint32_t listed = count_listed_seats(L);
    bool is_new = push_refund(L, top + 2);
    set_number(L, "at", (int64_t)vm_of(L)->now_ms);
    add_number(L, "price", refund);
    if (kept != 0) {
        add_number(L, "kept", kept);
    }
    if (is_new && removed != NULL && listed + removed->count <= SEATS_LISTED_MAX) {
        push_seats(L, removed);
        lua_setfield(L, -2, "seats");
    }
    lua_settop(L, top + 1);
    notes_write(L, id);
}
