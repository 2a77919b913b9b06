/* The fast path for bookings. For a few free seats, the built-in `book` and `hold`
 * (lua/commands/book.lua) only pass their arguments to tx:take. Creating and collecting the Lua
 * tables, strings and objects for that costs more than the booking itself, so this file calls the C
 * code of tx:take directly. Rules, price functions and hooks run as usual.
 *
 * The Lua code remains the definition. It handles every other call, and all calls if the command
 * may have been overridden.
 *
 * DT1: The response and effects equal those of the Lua command (see test_direct_take.c). */
#include "policy/engine/engine.h"

#include <string.h>

#include "policy/engine/loading/load.h"
#include "policy/response/response.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"

struct direct_call {
    const struct event *event;
    struct new_order order;
    struct places_storage storage;
};

/* Adds a seat argument to the order. Returns false if it is not a plain label, is not free, is a
 * duplicate, or exceeds PLACES_INLINE_MAX. */
static bool add_seat(struct store *s, struct direct_call *d, const struct call_value *v)
{
    struct places *list = &d->storage.places;
    int64_t seat = v->plain && d->event != NULL ? chart_find(d->event->chart, v->text) : -1;
    if (seat < 0 || list->count == PLACES_INLINE_MAX ||
        store_seat(s, d->event, (uint32_t)seat) != SEAT_FREE) {
        return false;
    }
    for (uint32_t i = 0; i < list->count; i++) {
        if (list->place[i].number == seat) {
            return false;
        }
    }
    list->type[list->count] = span_make(NULL, 0);
    list->place[list->count++] =
        (struct place){ .event = d->event->number, .number = (uint32_t)seat, .count = 1 };
    return true;
}

/* Copies one argument into `d`. Returns false if it needs the Lua command. */
static bool read_value(struct store *s, struct direct_call *d, const struct call_value *v)
{
    switch (v->def->type) {
    case ARG_EVENT: d->event = store_event(s, v->text); return true;
    case ARG_CUSTOMER: d->order.customer = v->text; return true;
    case ARG_SEAT: return add_seat(s, d, v);
    case ARG_DURATION:
        d->order.hold.has_duration = true;
        d->order.hold.ms = (uint64_t)v->number;
        return v->number >= 0;
    case ARG_JSON:
        d->order.metadata = v->text;
        return v->text.len <= JSON_TEXT_BYTES_MAX && v->text.data[0] == '{';
    case ARG_STRING: return true; /* tx:take reads codes directly from the call. */
    default: return false;
    }
}

static bool read_call(lua_State *L, struct direct_call *d)
{
    struct policy *p = vm_of(L);
    const struct call *call = p->call;
    bool held = strcmp(call->def->name, "hold") == 0;
    if ((!held && strcmp(call->def->name, "book") != 0) || call->dry_run ||
        !command_is_unmodified(L, call->def->name)) {
        return false;
    }
    d->event = NULL;
    d->storage.places = (struct places){ .place = d->storage.place, .type = d->storage.type };
    d->order = (struct new_order){ .places = &d->storage.places, .hold.held = held };
    for (size_t i = 0; i < call->values_count; i++) {
        if (!read_value(p->store, d, &call->values[i])) {
            return false;
        }
    }
    return d->storage.places.count > 0;
}

/* Creates the order and writes the response. Stack index 1 points to a struct new_order. */
static int take_and_respond(lua_State *L)
{
    char id[ORDER_ID_BYTES];
    take_new_order(L, lua_touserdata(L, 1), id);
    response_put_order(L, span_make(id, sizeof id));
    return 0;
}

/* Returns whether the error value on top of the stack is a TAKEN rejection. [-0, +0] */
static bool is_taken_error(lua_State *L)
{
    int top = lua_gettop(L);
    bool taken = lua_istable(L, top) && lua_getfield(L, top, "code") == LUA_TSTRING &&
                 span_is(vm_to_span(L, -1), "TAKEN");
    lua_settop(L, top);
    return taken;
}

bool direct_take(lua_State *L)
{
    struct direct_call d;
    if (!read_call(L, &d)) {
        return false;
    }
    struct store *s = vm_store(L);
    size_t mark = store_tx_mark(s);
    lua_pushcfunction(L, take_and_respond);
    lua_pushlightuserdata(L, &d.order);
    if (lua_pcall(L, 1, 0, 0) == LUA_OK) {
        return true;
    }
    if (!is_taken_error(L)) {
        lua_error(L);
    }
    /* A rule or hook raised TAKEN. Let the Lua command handle it, because it suggests other
     * seats. */
    lua_pop(L, 1);
    store_tx_undo_to(s, mark);
    return false;
}
