/* Builds a command's `req` table. Each argument is resolved against the store, so run(tx, req)
 * receives event, order and `Place` (seat or standing tickets) objects, and unknown ones fail with
 * NOTFOUND before any policy code runs. */
#include "policy/objects/places.h"

#include <lauxlib.h>
#include <string.h>

#include "policy/objects/orders/ticket_names.h"
#include "policy/vm/vm_values.h"
#include "store/ledger/ledger.h"

/* Remembers the last event or order among the arguments read so far. Seat labels in later arguments
 * are looked up in that event or order. */
struct context {
    const struct event *ev;
    const struct order *order;
};

/* Returns the part of an unknown ID that an error message quotes. */
static struct span quoted(struct span id)
{
    return span_make(id.data, id.len < 128 ? id.len : 128);
}

static bool has_category(const struct event *ev, struct span name)
{
    return ev != NULL && chart_find_category(ev->chart, name) >= 0;
}

/* Raises NOTFOUND unless the seat category `name` exists. It searches the event c->ev, and every
 * event for which c->order has tickets. If there is no event to search, nothing is checked. */
static void check_category(lua_State *L, struct span name, const struct context *c)
{
    const struct event *ev = c->ev;
    bool found = has_category(ev, name);
    for (uint32_t i = 0; c->order != NULL && i < c->order->places_count && !found; i++) {
        ev = store_event_number(vm_of(L)->store, c->order->places[i].event);
        found = has_category(ev, name);
    }
    if (ev != NULL && !found) {
        vm_reject_category(L, ev, name);
    }
}

/* Pushes one of a command's arguments as a Lua value, resolving events and orders to objects.
 * Remembers such an event or order in `c`, for looking up later seat arguments. [-0, +1] */
static void push_value(lua_State *L, const struct call_value *v, struct context *c)
{
    struct store *s = vm_of(L)->store;
    switch (v->def->type) {
    case ARG_INT:
    case ARG_MONEY:
    case ARG_DURATION: lua_pushinteger(L, v->number); break;
    case ARG_TIME: lua_pushinteger(L, call_time_ms(v, vm_of(L)->now_ms)); break;
    case ARG_BOOL: lua_pushboolean(L, v->number != 0); break;
    case ARG_EVENT: {
        const struct event *ev = vm_find_event(L, v->text);
        if (ev == NULL) {
            vm_reject_unknown_event(L, quoted(v->text));
            return;
        }
        c->ev = ev;
        c->order = NULL;
        object_push_event(L, ev);
        break;
    }
    case ARG_ORDER: {
        const struct order *o = store_order(s, v->text);
        if (o == NULL && v->def->or_text && ledger_newest(s, v->text) != 0) {
            vm_push_span(L, v->text);
            break;
        }
        if (o == NULL) {
            vm_reject_unknown_order(L, quoted(v->text));
            return;
        }
        c->ev = NULL;
        c->order = o;
        object_push_order(L, order_id(o));
        break;
    }
    case ARG_CATEGORY:
        check_category(L, v->text, c);
        vm_push_span(L, v->text);
        break;
    case ARG_CHART:
        if (store_chart(s, v->text) == NULL) {
            vm_rejectf(L, ERR_NOTFOUND, "there is no chart '%.*s'", SPAN_ARG(quoted(v->text)));
        }
        vm_push_span(L, v->text);
        break;
    default: vm_push_span(L, v->text); break;
    }
}

/* Returns whether two elements of the Lua list have the same user value `value`. `i` and `k` are
 * their zero-based indexes. */
static bool same_value(lua_State *L, int list, uint32_t i, uint32_t k, int value)
{
    const uint32_t at[] = { i, k };
    for (int n = 0; n < 2; n++) {
        lua_rawgeti(L, list, (lua_Integer)at[n] + 1);
        (void)lua_getiuservalue(L, -1, value);
    }
    /* The stack now ends with: entry i, its value, entry k, its value. */
    bool same = lua_rawequal(L, -3, -1) != 0;
    lua_pop(L, 4);
    return same;
}

static bool same_tickets(lua_State *L, int list, uint32_t i, uint32_t k)
{
    enum { TYPE_VALUE = 1 };
    return same_value(L, list, i, k, TYPE_VALUE) && same_value(L, list, i, k, PLACE_TICKET_VALUE);
}

static void reject_duplicate(lua_State *L, const struct object *o)
{
    struct error e;
    struct span label = place_label(vm_event(L, o->event), o->number);
    error_clear(&e);
    (void)error_set(&e, ERR_BADARG, "seat %.*s is given twice", (int)label.len, label.data);
    if (o->number & PLACE_AREA) {
        error_hint(&e, "list an area once per ticket type, with the total count");
    }
    vm_reject_seat(L, &e, label);
}

/* Raises BADARG if the Lua list of `n` entries contains a seat twice, because that is the caller's
 * mistake and not a conflict with another customer. An area may appear once per ticket type. If
 * `pairs` is true, the list alternates between the source and the destination of a move. A seat may
 * then appear once as a source and once as a destination, and an area any number of times. */
static void check_duplicates(lua_State *L, int list, uint32_t n, bool pairs)
{
    enum { SMALL_LIST_MAX = 16 }; /* A longer list needs an allocated buffer. */
    const struct object *small_buffer[SMALL_LIST_MAX];
    const struct object **seen = small_buffer;
    uint32_t step = pairs ? 2 : 1;
    if (n > SMALL_LIST_MAX) {
        seen = lua_newuserdatauv(L, n * sizeof(const struct object *), 0);
    }
    for (uint32_t i = 0; i < n; i++) {
        lua_rawgeti(L, list, (lua_Integer)i + 1);
        const struct object *o = seen[i] = lua_touserdata(L, -1);
        lua_pop(L, 1);
        bool is_area = (o->number & PLACE_AREA) != 0;
        if (is_area && pairs) {
            continue;
        }
        /* Compare this seat or area with the earlier ones. If `pairs` is true, the list alternates
         * between the source and the destination of a move. Sources are then compared only with
         * sources, and destinations only with destinations. */
        uint32_t first = pairs ? i % 2 : 0;
        for (uint32_t k = first; k < i; k += step) {
            if (seen[k]->number == o->number && seen[k]->event == o->event &&
                (!is_area || same_tickets(L, list, i, k))) {
                reject_duplicate(L, o);
            }
        }
    }
    lua_settop(L, list); /* Pops the allocated buffer, if there is one. */
}

/* Returns whether the seat argument `def` can mean a sold ticket at `index` of its list. */
static bool takes_ticket(const struct arg_def *def, uint32_t index, const struct context *c)
{
    const char *means = def->means != NULL ? def->means : "";
    if (c->order == NULL) {
        return strcmp(means, "taken_seat") == 0;
    }
    return def->pairs ? index % 2 == 0 : strcmp(means, "free_seat") != 0;
}

/* Resolves the values [i, end) of one seat argument. Pushes a list of `Place` objects (seats and
 * standing tickets), or a single such object if the argument does not repeat. [-0, +1] */
static void push_seats(lua_State *L, const struct call *call, size_t i, size_t end,
                       const struct context *c)
{
    const struct arg_def *def = call->values[i].def;
    lua_createtable(L, (int)(end - i), 0);
    struct place_list list = { .index = lua_gettop(L) };
    for (size_t k = i; k < end; k++) {
        const struct call_value *v = &call->values[k];
        if (!takes_ticket(def, list.n, c) ||
            !ticket_names_resolve(L, &list, v->text, c->ev, c->order)) {
            places_resolve(L, &list, v->text, v->plain, c->ev, c->order);
        }
    }
    /* A strictly ascending list cannot have duplicates. */
    if (!list.ascending) {
        check_duplicates(L, list.index, list.n, def->pairs);
    }
    if (!def->many) {
        if (list.n != 1) {
            vm_rejectf(L, ERR_BADARG, "%s: expected one seat, got %u", def->name, list.n);
        }
        lua_rawgeti(L, list.index, 1);
        lua_remove(L, list.index);
    }
}

static void push_name(lua_State *L, const char *name)
{
    if (strchr(name, '-') == NULL) {
        lua_pushstring(L, name);
        return;
    }
    luaL_gsub(L, name, "-", "_");
}

/* If the last positional argument is repeatable and was omitted, sets it to an empty list in the
 * `req` table on top of the stack. */
static void set_omitted_list(lua_State *L, const struct call *call)
{
    /* Find the last positional argument, which comes just before the options. If that argument is
     * repeatable (`many`), assume for now that the caller omitted it. */
    const struct arg_def *omitted = NULL;
    for (size_t i = 0; i < call->def->args_count && !call->def->args[i].option; i++) {
        omitted = call->def->args[i].many ? &call->def->args[i] : NULL;
    }
    for (size_t i = 0; omitted != NULL && i < call->values_count; i++) {
        if (call->values[i].def == omitted) {
            omitted = NULL;
        }
    }
    if (omitted != NULL) {
        push_name(L, omitted->name);
        lua_newtable(L);
        lua_rawset(L, -3);
    }
}

/* Returns the number of fields that `req` will have, so that the table is allocated only once. */
static int count_names(const struct call *call)
{
    int n = 0;
    for (size_t i = 0; i < call->values_count; i++) {
        /* The values of a repeated argument are adjacent, and share one field. */
        n += i == 0 || call->values[i].def != call->values[i - 1].def;
    }
    return n;
}

void request_table_push(lua_State *L, const struct call *call)
{
    struct context c = { NULL, NULL };
    lua_createtable(L, 0, count_names(call));
    for (size_t i = 0; i < call->values_count;) {
        const struct arg_def *def = call->values[i].def;
        /* The values [i, end) all belong to the argument `def`. */
        size_t end = i + 1;
        while (end < call->values_count && call->values[end].def == def) {
            end++;
        }
        push_name(L, def->name);
        if (def->type == ARG_SEAT) {
            push_seats(L, call, i, end, &c);
        } else if (def->many) {
            lua_createtable(L, (int)(end - i), 0);
            for (size_t k = i; k < end; k++) {
                push_value(L, &call->values[k], &c);
                lua_rawseti(L, -2, (lua_Integer)(k - i) + 1);
            }
        } else {
            push_value(L, &call->values[i], &c);
        }
        lua_rawset(L, -3);
        i = end;
    }
    set_omitted_list(L, call);
}
