/* Finds the effects that change a booking, and shows Lua the state before the request. A request
 * that changes no booking with such a rule calls no Lua here. Work without a request, such as
 * expiring holds, is never reported, so it cannot be rejected. */
#include "policy/rules/kept_rules.h"

#include <lauxlib.h>

#include "policy/rules/rules.h"
#include "policy/vm/diagnostics.h"
#include "policy/vm/vm_values.h"
#include "store/order_fields.h"

#define MODULE "engine.kept_rules"

/* notes() returns a table that lasts for the current request. notes(true) returns nothing if the
 * request has none yet, so that it still ends without a call to Lua. */
static int notes(lua_State *L)
{
    struct policy *p = vm_of(L);
    if (!kept_rules_pending(p)) {
        if (lua_toboolean(L, 1)) {
            return 0;
        }
        lua_createtable(L, 0, 2);
        lua_pushstring(L, p->call != NULL ? p->call->def->name : "expire");
        lua_setfield(L, -2, "command");
        lua_rawsetp(L, LUA_REGISTRYINDEX, &p->rule_state.notes_epoch);
        p->rule_state.notes_epoch = p->epoch;
    }
    lua_rawgetp(L, LUA_REGISTRYINDEX, &p->rule_state.notes_epoch);
    return 1;
}

/* as_before(f) calls f while the request's effects are reverted. f cannot change the state, and
 * cannot yield, so the effects always return. */
static int as_before(lua_State *L)
{
    struct policy *p = vm_of(L);
    struct store *s = vm_store(L);
    if (p->read_only || p->rule_state.depth > 0) {
        return luaL_error(L, "only a command that writes can see the earlier state");
    }
    lua_settop(L, 1);
    store_tx_rewind_to(s, p->rule_state.request_mark);
    p->rule_state.depth++;
    int status = diagnostics_pcall(L, 0, 1);
    p->rule_state.depth--;
    store_tx_replay_from(s, p->rule_state.request_mark);
    return status == LUA_OK ? 1 : lua_error(L);
}

/* without_holds(customer, event, f, ...) calls f, which does not see the customer's holds at the
 * event, and returns its result. */
static int without_holds(lua_State *L)
{
    struct rule_state *state = &vm_of(L)->rule_state;
    struct hidden_holds outer = state->hidden;
    struct span customer = vm_check_span(L, 1, "customer");
    uint32_t event = vm_check_event(L, 2)->number;
    luaL_checktype(L, 3, LUA_TFUNCTION);
    state->hidden = (struct hidden_holds){ customer, event };
    int status = diagnostics_pcall(L, lua_gettop(L) - 3, 1);
    state->hidden = outer;
    return status == LUA_OK ? 1 : lua_error(L);
}

void kept_rules_open(lua_State *L)
{
    lua_pushcfunction(L, without_holds);
    lua_setfield(L, -2, "without_holds");
    lua_pushcfunction(L, notes);
    lua_setfield(L, -2, "notes");
    lua_pushcfunction(L, as_before);
    lua_setfield(L, -2, "as_before");
}

/* Calls the module's function `name` with `tx`, `id` and, unless it is empty, `id2`. */
static void call(lua_State *L, const char *name, struct span id, struct span id2)
{
    luaL_checkstack(L, 6, NULL);
    vm_push_builtin_function(L, MODULE, name);
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    vm_push_span(L, id);
    if (id2.len > 0) {
        vm_push_span(L, id2);
    }
    lua_call(L, id2.len > 0 ? 3 : 2, 0);
}

/* An order that is about to be booked. */
struct new_booking {
    struct span owner;
    bool is_held;
};

static bool has_other_tickets(const struct policy *p, const struct event *ev,
                              const struct place *places, uint32_t count,
                              const struct new_booking *booking)
{
    struct customer_use use = store_customer(p->store, ev, booking->owner, -1);
    uint64_t own = 0;
    for (uint32_t i = 0; booking->is_held && i < count; i++) {
        own += places[i].event == ev->number ? places_tickets(&places[i], 1) : 0;
    }
    return use.booked > 0 || use.held > own;
}

/* Returns whether one of the places is at an event with a rule that must keep holding. The rules
 * have just judged a new `booking`, so it counts only if its owner has other tickets there. */
static bool has_kept_rule(const struct policy *p, const struct place *places, uint32_t count,
                          const struct new_booking *booking)
{
    for (uint32_t i = 0; i < count; i++) {
        bool is_next = i == 0 || places[i].event != places[i - 1].event;
        const struct event *ev = is_next ? store_event_number(p->store, places[i].event) : NULL;
        const struct ruleset *set = ev != NULL ? ruleset_find(&p->active, ev->ruleset) : NULL;
        if (set == NULL) {
            continue;
        }
        if (booking == NULL ? set->own_rules.keep || p->plugins.rules.keep
                            : (set->own_rules.always || p->plugins.rules.always) &&
                                  has_other_tickets(p, ev, places, count, booking)) {
            return true;
        }
    }
    return false;
}

static bool changes_booking(const struct policy *p, const struct effect *f, struct span id)
{
    const struct order *o = id.len > 0 ? store_order(p->store, id) : NULL;
    return o != NULL && o->status == ORDER_BOOKED &&
           (has_kept_rule(p, o->places, o->places_count, NULL) ||
            has_kept_rule(p, f->places, f->places_count, NULL));
}

/* `patch` is that of EFFECT_ORDER_FIELDS, in which an empty value counts too. */
static bool sets_answers(struct span patch)
{
    struct reader r;
    reader_init(&r, patch.data, patch.len);
    while (!r.failed && reader_left(&r) > 0) {
        uint8_t tag = reader_u8(&r);
        if (tag == ORDER_ANSWERS || tag == ORDER_TICKET_ANSWERS) {
            return true;
        }
        (void)reader_bytes(&r);
    }
    return false;
}

void kept_rules_report(lua_State *L, const struct effect *f)
{
    const struct policy *p = vm_of(L);
    if (p->call == NULL) {
        return;
    }
    bool is_reported = false;
    switch (f->kind) {
    case EFFECT_TAKE:
        is_reported = p->active.has_always && f->until_ms == 0 && !f->unjudged &&
                      has_kept_rule(p, f->places, f->places_count,
                                    &(struct new_booking){ f->customer, false });
        break;
    case EFFECT_CONFIRM: {
        const struct order *o = p->active.has_always ? store_order(p->store, f->id) : NULL;
        is_reported = o != NULL && has_kept_rule(p, o->places, o->places_count,
                                                 &(struct new_booking){ order_customer(o),
                                                                        o->status == ORDER_HELD });
        break;
    }
    case EFFECT_RESEAT:
        if (changes_booking(p, f, f->id2)) { /* The other side of a swap. */
            call(L, "changing", f->id2, SPAN_EMPTY);
        }
        is_reported = changes_booking(p, f, f->id);
        break;
    case EFFECT_ORDER_FIELDS:
        if (sets_answers(f->fields) && changes_booking(p, f, f->id)) {
            call(L, "answering", f->id, SPAN_EMPTY);
        }
        break;
    case EFFECT_FINISH:
    case EFFECT_SPLIT:
    case EFFECT_GIVE: is_reported = changes_booking(p, f, f->id); break;
    default: break; /* The others change no ticket, answer or owner, or restore or erase. */
    }
    if (is_reported) {
        call(L, "changing", f->id, f->kind == EFFECT_SPLIT ? f->id2 : SPAN_EMPTY);
    }
}

void kept_rules_waive(lua_State *L, struct span id)
{
    if (vm_of(L)->call != NULL) {
        call(L, "waive", id, SPAN_EMPTY);
    }
}

int kept_rules_finish(lua_State *L)
{
    call(L, "finish", vm_of(L)->out->order, SPAN_EMPTY);
    return 0;
}
