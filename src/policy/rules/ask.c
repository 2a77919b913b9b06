/* Builds the Lua table `ask`, which describes a booking request. Rules and price functions receive
 * this table. */
#include "policy/rules/rules.h"

#include "policy/rules/request_answers.h"
#include "policy/vm/vm_values.h"

/* Returns whether the list is not empty and all its seats and standing tickets belong to one event,
 * which is the usual case. */
static bool at_one_event(const struct places *p)
{
    for (uint32_t i = 1; i < p->count; i++) {
        if (p->place[i].event != p->place[0].event) {
            return false;
        }
    }
    return p->count > 0;
}

/* Pushes a list of the events that the seats in `ask` belong to. Each event is listed once, in
 * order of first appearance. */
static void push_events(lua_State *L, const struct ask *ask)
{
    lua_newtable(L);
    int list = lua_gettop(L);
    lua_Integer n = 0;
    for (uint32_t i = 0; i < ask->seats->count; i++) {
        uint32_t event = ask->seats->place[i].event;
        bool seen = false;
        for (uint32_t k = i;
             k-- > 0 && !seen;) { /* The previous seat usually has the same event. */
            seen = ask->seats->place[k].event == event;
        }
        if (!seen) {
            object_push_event(L, vm_event(L, event));
            lua_rawseti(L, list, ++n);
        }
    }
}

/* Sets two fields of the booking request table on top of the stack: `size` (the number of tickets)
 * and `event`. A request that spans several events gets `events` instead of `event`. */
static void set_events(lua_State *L, const struct ask *ask)
{
    /* A request to join a waiting list has no seats. It gives its number of tickets in ask->size
     * and its event in ask->wait_event. */
    lua_Integer size = ask->size;
    for (uint32_t i = 0; i < ask->seats->count; i++) {
        size += ask->seats->place[i].count;
    }
    lua_pushinteger(L, size);
    lua_setfield(L, -2, "size");
    if (ask->wait_event == NULL && !at_one_event(ask->seats)) {
        push_events(L, ask);
        lua_setfield(L, -2, "events");
        return;
    }
    object_push_event(L, ask->wait_event != NULL ? ask->wait_event
                                                 : vm_event(L, ask->seats->place[0].event));
    lua_setfield(L, -2, "event");
}

/* Stores the seats and standing tickets in `p` as a list, in the field `name` of the table on top
 * of the stack. If `p` is NULL or empty, the field stays unset. The table's metatable then supplies
 * an empty list when a rule reads the field. */
static void set_places(lua_State *L, const struct places *p, const char *name)
{
    if (p != NULL && p->count > 0) {
        places_push(L, p);
        lua_setfield(L, -2, name);
    }
}

void rules_push_ask(lua_State *L, const struct ask *ask)
{
    struct policy *p = vm_of(L);
    lua_createtable(L, 0, 15); /* Preallocate room for the fields. */
    lua_pushstring(L, rule_verbs[ask->verb]);
    lua_setfield(L, -2, "verb");
    /* p->call is NULL during the server's own work, such as expiring holds or offering seats to a
     * waiting list. All such work uses the command name "expire". */
    lua_pushstring(L, p->call != NULL ? p->call->def->name : "expire");
    lua_setfield(L, -2, "command");
    if (ask->after != NULL) {
        lua_pushstring(L, ask->after);
        lua_setfield(L, -2, "after");
    }
    set_places(L, ask->seats, "seats");
    /* `seats` lists all seats of the order after the request, `gains` the seats that the request
     * adds, and `leaves` the seats that it releases. For a new order, `gains` and `seats` are the
     * same list, so build that list only once. */
    if (ask->gains == ask->seats && ask->seats->count > 0) {
        lua_getfield(L, -1, "seats");
        lua_setfield(L, -2, "gains");
    } else {
        set_places(L, ask->gains, "gains");
    }
    set_places(L, ask->leaves, "leaves");
    set_events(L, ask);
    vm_push_span(L, ask->customer);
    lua_setfield(L, -2, "customer");
    if (ask->metadata.len > 0) {
        vm_push_span(L, ask->metadata);
        lua_setfield(L, -2, "metadata");
    }
    struct span answers = ask->verb == VERB_TAKE ? answers_of_request(p) : SPAN_EMPTY;
    if (answers.len > 0) {
        vm_push_span(L, answers);
        lua_setfield(L, -2, "given_answers");
    }
    if (ask->order != 0) { /* ask->order is a stack index. */
        lua_pushvalue(L, ask->order);
        lua_setfield(L, -2, "order");
        set_places(L, ask->before, "seats_before");
    }
    if (ask->until_ms != 0) {
        lua_pushinteger(L, (lua_Integer)ask->until_ms);
        lua_setfield(L, -2, "expires_at");
    }
    if (ask->count != 0) {
        lua_pushinteger(L, ask->count);
        lua_setfield(L, -2, "count");
    }
    if (ask->exchange) {
        lua_pushboolean(L, 1);
        lua_setfield(L, -2, "exchange");
    }
    /* If the request is made for a customer on a waiting list, set the field `waiting` to the time
     * at which the customer joined the list. */
    if (p->serves_waiting_list && p->waiting_ms >= 0) {
        lua_pushinteger(L, p->waiting_ms);
        lua_setfield(L, -2, "waiting");
    }
}
