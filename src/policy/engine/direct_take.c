/* The fast path for bookings. When a request names a few free seats, the built-in commands `book`
 * and `hold` (lua/features/orders/commands/book.lua) do nothing but pass their arguments to
 * tx:book. Creating and garbage-collecting Lua values for those arguments costs more than the
 * booking itself. This file therefore calls the C code of tx:book directly. Rules, price functions
 * and hooks run as usual.
 *
 * The Lua commands still define the behavior. They handle all other calls, such as a call with an
 * argument that this file does not know. The fast path is never used for a command that may have
 * been overridden, or that is wrapped.
 *
 * Invariant DT1: The fast path produces the same response and state changes as the Lua command (see
 * test_direct_take.c). */
#include "policy/engine/engine.h"

#include <stddef.h>
#include <string.h>

#include "base/payment_methods.h"
#include "policy/engine/loading/load.h"
#include "policy/response/response.h"
#include "policy/response/settlement.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"

struct direct_call {
    const struct event *event;
    struct new_order order;
    struct places_storage storage;
};

/* Adds the seat argument `v` to the order in `d`. Returns false if `v` is not a plain label, if the
 * seat is not free or is a duplicate, or if the order already has PLACES_INLINE_MAX seats. */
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

enum argument_role {
    ROLE_UNKNOWN,
    ROLE_EVENT,
    ROLE_CUSTOMER,
    ROLE_SEATS,
    ROLE_TTL,
    ROLE_METADATA,
    ROLE_CODE,
    ROLE_METHOD,
    ROLE_REFERENCE,
    ROLE_UNPAID,
};

/* Returns what an argument of `book` or `hold` is for, based on its name and type, or
 * ROLE_UNKNOWN. */
static enum argument_role role_of(const struct arg_def *arg)
{
    static const struct {
        const char *name;
        int type;
        enum argument_role role;
    } known[] = {
        { "event", ARG_EVENT, ROLE_EVENT },      { "customer", ARG_CUSTOMER, ROLE_CUSTOMER },
        { "seats", ARG_SEAT, ROLE_SEATS },       { "ttl", ARG_DURATION, ROLE_TTL },
        { "metadata", ARG_JSON, ROLE_METADATA }, { "code", ARG_STRING, ROLE_CODE },
        { "method", ARG_STRING, ROLE_METHOD },   { "reference", ARG_STRING, ROLE_REFERENCE },
        { "unpaid", ARG_BOOL, ROLE_UNPAID },
    };
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (arg->type == known[i].type && strcmp(arg->name, known[i].name) == 0) {
            return known[i].role;
        }
    }
    return ROLE_UNKNOWN;
}

/* Returns an array with the enum argument_role of each of the command's arguments. The array is
 * cached, so that a booking does not have to compare argument names. */
static const uint8_t *roles_of(struct direct_command *cache, const struct command_def *def)
{
    if (cache->def != def) {
        cache->def = def;
        for (size_t i = 0; i < def->args_count; i++) {
            cache->role[i] = (uint8_t)role_of(&def->args[i]);
        }
    }
    return cache->role;
}

/* Copies one argument of `book` or `hold` into `d`. Returns false if the fast path cannot handle
 * the argument, in which case the Lua command must run. */
static bool read_value(struct store *s, struct direct_call *d, enum argument_role role,
                       const struct call_value *v)
{
    switch (role) {
    case ROLE_EVENT:
        d->event = store_event(s, v->text);
        /* Leave closed events to the Lua command. A closed event may be an unpublished draft, and
         * the fast path does not check whether the user may see drafts. */
        return d->event != NULL && d->event->open;
    case ROLE_CUSTOMER: d->order.customer = v->text; return true;
    case ROLE_SEATS: return add_seat(s, d, v);
    case ROLE_TTL:
        d->order.hold.has_duration = true;
        d->order.hold.ms = (uint64_t)v->number;
        return v->number >= 0;
    case ROLE_METADATA:
        d->order.metadata = v->text;
        /* The metadata must be a JSON object. */
        return v->text.len <= JSON_TEXT_BYTES_MAX && v->text.data[0] == '{';
    case ROLE_METHOD:
        d->order.payment.method = payment_method_recorded(v->text);
        return v->text.len > 0;
    case ROLE_REFERENCE: d->order.payment.reference = v->text; return true;
    case ROLE_UNPAID: d->order.payment.unpaid = v->number != 0; return true;
    case ROLE_CODE: return true; /* tx:book itself reads discount and presale codes. */
    default: return false;
    }
}

/* Returns true if the current call is a simple built-in `hold` or `book` that can skip its Lua
 * code. In that case, `d` is filled with the order to create. */
static bool read_call(lua_State *L, struct direct_call *d)
{
    struct policy *p = vm_of(L);
    const struct call *call = p->call;
    bool is_hold = strcmp(call->def->name, "hold") == 0;
    if ((!is_hold && strcmp(call->def->name, "book") != 0) || call->dry_run ||
        call->def->args_count > DIRECT_ARGS_MAX || !command_is_unmodified(L, call->def->name)) {
        return false;
    }
    struct policy_engine *engine = engine_of(p);
    const uint8_t *roles =
        roles_of(is_hold ? &engine->direct_hold : &engine->direct_book, call->def);
    d->event = NULL;
    d->storage.places = (struct places){ .place = d->storage.place, .type = d->storage.type };
    d->order = (struct new_order){ .places = &d->storage.places, .hold.held = is_hold };
    for (size_t i = 0; i < call->values_count; i++) {
        const struct call_value *v = &call->values[i];
        /* `v->def` points into the command's array of argument definitions. */
        ptrdiff_t arg_index = v->def - call->def->args;
        if (!read_value(p->store, d, (enum argument_role)roles[arg_index], v)) {
            return false;
        }
    }
    return d->storage.places.count > 0;
}

/* Creates the order and writes the response. Stack index 1 points to a struct new_order. */
static int take_and_respond(lua_State *L)
{
    char id[ORDER_ID_BYTES];
    struct policy *p = vm_of(L);
    uint32_t before = ledger_count(p->store);
    take_new_order(L, lua_touserdata(L, 1), id);
    p->out->entries = (struct ledger_range){ before + 1, ledger_count(p->store) - before };
    struct settled_request request = { p->out->entries, p->index, NULL };
    const struct order *o = vm_order(L, span_make(id, sizeof id));
    response_put_order(L, order_id(o), settlement_of_order(L, &request, o));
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
    /* A rule or hook rejected the request with TAKEN. Undo the attempt and let the Lua command run
     * the request again, because that command adds suggestions for other seats. */
    lua_pop(L, 1);
    store_tx_undo_to(s, mark);
    return false;
}
