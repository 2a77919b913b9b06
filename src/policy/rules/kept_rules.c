/* Finds the effects that change a booking, and shows Lua the state before the request. A request
 * that changes no booking with such a rule calls no Lua here. Work without a request, such as
 * expiring holds, is never reported, so it cannot be rejected. */
#include "policy/rules/kept_rules.h"

#include <lauxlib.h>
#include <string.h>

#include "base/assert.h"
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

/* without_order(order, f) calls f while the order is cancelled, and returns its result. No hook
 * runs, and f cannot change the state. It gets the list of a dry run's rule results, or nil. */
static int without_order(lua_State *L)
{
    struct policy *p = vm_of(L);
    struct store *s = vm_store(L);
    if (p->read_only || p->rule_state.depth > 0) {
        return luaL_error(L, "only a command that writes can leave out an order");
    }
    lua_settop(L, 2);
    vm_push_span(L, order_id(object_order(L, 1))); /* The effect may move the order in memory. */
    struct effect f = { .kind = EFFECT_FINISH, .id = vm_to_span(L, 3), .status = ORDER_CANCELLED };
    lua_pushvalue(L, 2);
    if (p->dry_run) {
        lua_rawgetp(L, LUA_REGISTRYINDEX, &p->trace);
    } else {
        lua_pushnil(L);
    }
    struct error e;
    error_clear(&e);
    size_t mark = store_tx_mark(s);
    if (store_do(s, &f, &e) != 0) {
        vm_reject(L, &e);
    }
    p->rule_state.depth++;
    int status = diagnostics_pcall(L, 1, 1);
    p->rule_state.depth--;
    store_tx_undo_to(s, mark);
    return status == LUA_OK ? 1 : lua_error(L);
}

void kept_rules_open(lua_State *L)
{
    lua_pushcfunction(L, without_order);
    lua_setfield(L, -2, "without_order");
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

/* Returns whether a field only records what has happened at the door or to the money. */
static bool is_record(uint8_t tag)
{
    return tag == ORDER_CHECK_INS || tag == ORDER_TICKETS || tag == ORDER_TICKET_STATE ||
           tag == ORDER_REFUNDS || tag == ORDER_PAYMENT_LOCK || tag == ORDER_SHARES;
}

/* `patch` is that of EFFECT_ORDER_FIELDS, in which an empty value counts too. */
static bool sets_details(struct span patch)
{
    struct reader r;
    reader_init(&r, patch.data, patch.len);
    while (!r.failed && reader_left(&r) > 0) {
        if (!is_record(reader_u8(&r))) {
            return true;
        }
        (void)reader_bytes(&r);
    }
    return false;
}

/* Every sale sets details of its new booking. Remembering that order spares it the call to Lua. */
static void note_sale(struct policy *p, struct span id)
{
    ASSERT(id.len <= sizeof p->rule_state.sold.id);
    p->rule_state.sold.epoch = p->epoch;
    p->rule_state.sold.id_len = id.len;
    memcpy(p->rule_state.sold.id, id.data, id.len);
}

static void report_details(lua_State *L, const struct effect *f)
{
    const struct policy *p = vm_of(L);
    bool is_sale = p->rule_state.sold.epoch == p->epoch &&
                   span_eq(f->id, span_make(p->rule_state.sold.id, p->rule_state.sold.id_len));
    if (!is_sale && changes_booking(p, f, f->id)) {
        call(L, "amending", f->id, SPAN_EMPTY);
    }
}

/* Reports the effects that only a rule with `on = "always"` needs to see. The switch has no
 * default, so that the compiler asks about each new effect. */
static void report_to_always(lua_State *L, const struct effect *f)
{
    struct policy *p = vm_of(L);
    bool is_reported = false;
    switch (f->kind) {
    case EFFECT_TAKE:
        if (f->until_ms == 0 && f->id.len <= ID_BYTES_MAX) {
            note_sale(p, f->id);
            is_reported =
                !f->unjudged && has_kept_rule(p, f->places, f->places_count,
                                              &(struct new_booking){ f->customer, false });
        }
        break;
    case EFFECT_CONFIRM: {
        const struct order *o = store_order(p->store, f->id);
        if (o != NULL && o->status != ORDER_BOOKED) {
            note_sale(p, f->id);
        }
        is_reported = o != NULL && has_kept_rule(p, o->places, o->places_count,
                                                 &(struct new_booking){ order_customer(o),
                                                                        o->status == ORDER_HELD });
        break;
    }
    case EFFECT_AMEND:
        if (f->set != 0) {
            report_details(L, f);
        }
        break;
    case EFFECT_ORDER_FIELDS:
        if (sets_details(f->fields)) {
            report_details(L, f);
        }
        break;
    /* The venue restores or erases an order, and may go on to set its details. */
    case EFFECT_REINSTATE:
    case EFFECT_ORDER_PUT:
    case EFFECT_FORGET_ORDER: kept_rules_waive(L, f->id); break;
    /* kept_rules_report() reports these to every rule that must keep holding. */
    case EFFECT_RESEAT:
    case EFFECT_FINISH:
    case EFFECT_SPLIT:
    case EFFECT_GIVE:
    /* These record money, or are the venue's. */
    case EFFECT_LEDGER:
    case EFFECT_LEDGER_COPY:
    case EFFECT_FORGET:
    case EFFECT_RETIRE:
    case EFFECT_EVENT_RECHART:
    case EFFECT_ORDER_MIGRATE:
    /* These change no booking. */
    case EFFECT_EXTEND:
    case EFFECT_ORDER_DROP:
    case EFFECT_CHART_PUT:
    case EFFECT_CHART_REMOVE:
    case EFFECT_EVENT_PUT:
    case EFFECT_EVENT_SET:
    case EFFECT_EVENT_REMOVE:
    case EFFECT_BLOCK:
    case EFFECT_UNBLOCK:
    case EFFECT_KV_SET:
    case EFFECT_RESULT:
    case EFFECT_RESULT_DROP:
    case EFFECT_POLICY_PUT:
    case EFFECT_RECORD_SET:
    case EFFECT_EMIT:
    case EFFECT_JOB:
    case EFFECT_STAMP:
    case EFFECT_TIME_BACK: break;
    }
    if (is_reported) {
        call(L, "changing", f->id, SPAN_EMPTY);
    }
}

void kept_rules_report(lua_State *L, const struct effect *f)
{
    const struct policy *p = vm_of(L);
    if (p->call == NULL) {
        return;
    }
    if (p->active.has_always) {
        report_to_always(L, f);
    }
    if (f->kind == EFFECT_RESEAT && changes_booking(p, f, f->id2)) { /* A swap's other side. */
        call(L, "changing", f->id2, SPAN_EMPTY);
    }
    bool changes_tickets = f->kind == EFFECT_RESEAT || f->kind == EFFECT_FINISH ||
                           f->kind == EFFECT_SPLIT || f->kind == EFFECT_GIVE;
    if (changes_tickets && changes_booking(p, f, f->id)) {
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
