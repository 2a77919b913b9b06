/* Implements ticket_names.h. No message quotes a code, because a code admits its holder. */
#include "policy/objects/orders/ticket_names.h"

#include <string.h>

#include "policy/objects/orders/order_tickets.h"
#include "policy/vm/vm_values.h"
#include "store/order_fields.h"

static void reject_missing(lua_State *L, const char *owner)
{
    vm_reject_because(L, ERR_NOTFOUND, REASON_SEAT_NOT_IN_ORDER, "the %s has no such valid ticket",
                      owner);
}

/* Returns the order that has the ticket, or NULL, and sets `*position`. [-0, +0] */
static const struct order *find_ticket(lua_State *L, struct span code, uint32_t *position)
{
    luaL_checkstack(L, LUA_MINSTACK, NULL);
    lua_pushcfunction(L, tx_ticket);
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    vm_push_span(L, code);
    lua_call(L, 2, 2);
    *position = (uint32_t)lua_tointeger(L, -1);
    const struct order *o = *position > 0 ? object_order(L, -2) : NULL;
    lua_pop(L, 2);
    return o;
}

static bool has_label(const struct event *ev, struct span label)
{
    return ev != NULL &&
           (chart_find(ev->chart, label) >= 0 || chart_find_area(ev->chart, label) >= 0);
}

static bool is_label(lua_State *L, struct span label, const struct event *ev, const struct order *o)
{
    bool found = has_label(ev, label);
    for (uint32_t i = 0; o != NULL && i < o->places_count && !found; i++) {
        found = has_label(store_event_number(vm_store(L), o->places[i].event), label);
    }
    return found;
}

/* Returns the code of the ticket of `o` that a feature knows as `name`, or an empty span.
 * [-0, +1] */
static struct span push_code_of(lua_State *L, struct span name, const struct event *ev,
                                const struct order *o)
{
    luaL_checkstack(L, LUA_MINSTACK, NULL);
    if (o == NULL || o->status != ORDER_BOOKED) {
        lua_pushnil(L);
        return SPAN_EMPTY;
    }
    vm_push_builtin_function(L, "engine.order_features", "ticket_code");
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    object_push_order(L, order_id(o));
    vm_push_span(L, name);
    if (ev != NULL) {
        vm_push_span(L, ev->id);
    }
    lua_call(L, ev != NULL ? 4 : 3, 1);
    return lua_type(L, -1) == LUA_TSTRING ? vm_to_span(L, -1) : SPAN_EMPTY;
}

bool ticket_names_resolve(lua_State *L, struct place_list *list, struct span word,
                          const struct event *ev, const struct order *o)
{
    struct span code = word, type = SPAN_EMPTY;
    const char *equals = memchr(word.data, '=', word.len);
    if (equals != NULL) {
        code.len = (size_t)(equals - word.data);
        type = span_make(equals + 1, word.len - code.len - 1);
    }
    if (memchr(code.data, ':', code.len) != NULL || memchr(code.data, '*', code.len) != NULL ||
        is_label(L, code, ev, o)) {
        return false;
    }
    if (ticket_code_valid(code)) {
        vm_push_span(L, code);
    } else {
        code = push_code_of(L, code, ev, o);
    }
    if (code.len == 0) {
        lua_pop(L, 1);
        return false;
    }
    uint32_t position;
    const struct order *holder = find_ticket(L, code, &position);
    if (holder == NULL || holder->status != ORDER_BOOKED || (o != NULL && holder != o)) {
        reject_missing(L, o != NULL ? "order" : "event");
        return false;
    }
    const struct place *own = holder->places;
    for (; position > own->count; own++) {
        position -= own->count;
    }
    if (ev != NULL && ev->number != own->event) {
        reject_missing(L, "event");
    }
    if (list->n >= ORDER_SEATS_MAX) {
        vm_rejectf(L, ERR_TOOBIG, "a request can have at most %d places", ORDER_SEATS_MAX);
    }
    struct place ticket = { .event = own->event, .number = own->number, .count = 1 };
    object_push_named_ticket(L, &ticket, type, SPAN_EMPTY, lua_gettop(L));
    lua_rawseti(L, list->index, (lua_Integer)++list->n);
    lua_pop(L, 1);
    list->ascending = false;
    return true;
}

uint32_t ticket_names_position(lua_State *L, const struct order *o, int list, uint32_t i)
{
    uint32_t position = 0;
    lua_rawgeti(L, list, (lua_Integer)i + 1);
    int type = lua_getiuservalue(L, -1, PLACE_TICKET_VALUE);
    if (type == LUA_TSTRING) {
        if (find_ticket(L, vm_to_span(L, -1), &position) != o) {
            reject_missing(L, "order");
        }
    } else if (type != LUA_TNONE) {
        lua_Integer n = vm_check_integer(L, -1, "ticket");
        if (n < 1 || n > (lua_Integer)places_tickets(o->places, o->places_count)) {
            reject_missing(L, "order");
        }
        position = (uint32_t)n;
    }
    lua_pop(L, 2);
    return position;
}
