/* Determines which discount and presale codes affect a request. A policy can use a code in any way,
 * so this file runs a trial for each code: it evaluates the request again while tx:codes omits that
 * code, and compares the results. Requests without codes need no trials. */
#include "policy/tx/orders/prices/code_effects.h"

#include <lauxlib.h>
#include <string.h>

#include "policy/tx/orders/fields/field_changes.h"
#include "policy/tx/orders/order_changes.h"
#include "policy/vm/vm_values.h"

/* To find out whether a discount or presale code had an effect, the request is evaluated again
 * without that code. These trials stop once this percentage of the instruction budget is used, so
 * that they never make a valid request fail. The remaining codes are reported as applied. */
#define TRIAL_BUDGET_PERCENT 50

/* The special results of run_trial(), which otherwise returns a price. */
#define OUTCOME_REJECTED (-1)
#define OUTCOME_UNKNOWN  (-2)

/* Returns whether the client passed a discount or presale code (--code) with the current request.
 * Returns false while the command acts for a customer on a waiting list (p->serves_waiting_list).
 */
static bool has_codes(const struct policy *p)
{
    if (p->call == NULL || p->serves_waiting_list) {
        return false;
    }
    for (size_t i = 0; i < p->call->values_count; i++) {
        if (call_value_is_code(&p->call->values[i])) {
            return true;
        }
    }
    return false;
}

/* Pushes the set {code = true} of the discount and presale codes that had an effect in the current
 * call. [-0, +1] */
static void push_applied(lua_State *L)
{
    struct policy *p = vm_of(L);
    if (p->code_effects.epoch != p->epoch) {
        /* The stored set of applied codes belongs to an earlier policy call. Replace it with an
         * empty set. p->epoch identifies the current call. */
        lua_newtable(L);
        lua_rawsetp(L, LUA_REGISTRYINDEX, &p->code_effects.applied);
        p->code_effects.epoch = p->epoch;
        p->code_effects.hiding = HIDE_NO_CODES;
    }
    lua_rawgetp(L, LUA_REGISTRYINDEX, &p->code_effects.applied);
}

static void set_member(lua_State *L, int set, struct span code, bool member)
{
    vm_push_span(L, code);
    if (member) {
        lua_pushboolean(L, 1);
    } else {
        lua_pushnil(L);
    }
    lua_rawset(L, set);
}

void code_effects_hide(lua_State *L)
{
    struct code_effects *effects = &vm_of(L)->code_effects;
    if (code_effects_hiding(vm_of(L)) != HIDE_LISTED_CODES) {
        return;
    }
    int codes = lua_gettop(L), hidden = codes + 1;
    lua_rawgetp(L, LUA_REGISTRYINDEX, &effects->hidden);
    for (lua_pushnil(L); lua_next(L, hidden) != 0; lua_pop(L, 1)) {
        set_member(L, codes, vm_to_span(L, -2), false);
    }
    lua_settop(L, codes);
}

int tx_code_applied(lua_State *L)
{
    object_check_tx(L);
    struct span code = vm_check_span(L, 2, "the code");
    bool applied = lua_isnoneornil(L, 3) || lua_toboolean(L, 3);
    if (has_codes(vm_of(L))) {
        push_applied(L);
        set_member(L, lua_gettop(L), code, applied);
    }
    return 0;
}

/* ---- Trials ---------------------------------------------------------------------------------- */

static int64_t quote_total(const struct quote *q)
{
    int64_t total = charges_amounts(&q->charges, q->places->place, q->places->count, NULL);
    for (uint32_t i = 0; i < q->places->count; i++) {
        total += q->places->place[i].price;
    }
    return total;
}

/* Evaluates and prices a booking request without applying it. Call this function with pcall.
 * Argument 1 points to the request (a struct ask). Argument 2 says whether to evaluate the rules.
 * Argument 3 is the order, if any. Returns the total price, or OUTCOME_REJECTED if a rule rejects
 * the request. */
static int trial_entry(lua_State *L)
{
    enum { ASK_INDEX = 1, RUN_RULES_INDEX, ORDER_INDEX };
    struct ask ask = *(const struct ask *)lua_touserdata(L, ASK_INDEX);
    /* ask.order is an index into the caller's stack frame, so translate it to this frame. */
    ask.order = ask.order != 0 ? ORDER_INDEX : 0;
    if (lua_toboolean(L, RUN_RULES_INDEX)) {
        rules_push_ask(L, &ask);
        rules_try(L, -1, false); /* Pushes the rejection, or nil. */
        if (!lua_isnil(L, -1)) {
            lua_pushinteger(L, OUTCOME_REJECTED);
            return 1;
        }
    }
    /* Copy the seats and standing tickets, because rules_price() overwrites their prices. */
    struct places priced = *ask.seats;
    priced.place = places_new(L, priced.count)->place;
    memcpy(priced.place, ask.seats->place, priced.count * sizeof *priced.place);
    if (ask.verb == VERB_CONFIRM) {
        /* The request confirms a hold. Price the held seats as if they were being sold now. */
        ask.verb = VERB_TAKE;
        ask.gains = ask.seats; /* `gains` lists the seats that the request adds. */
    }
    struct quote quote;
    quote.places = &priced;
    rules_push_ask(L, &ask);
    (void)rules_price(L, -1, &priced, NULL);
    ask.seats = &priced;
    charges_find(L, &ask, &quote.charges);
    lua_pushinteger(L, quote_total(&quote));
    return 1;
}

/* Prices the request `ask` as if the discount and presale codes in the table `code_effects.hidden`
 * had not been given. If `rules` is true, it evaluates the rules too. Returns the total price,
 * OUTCOME_REJECTED if the policy rejects the request, or OUTCOME_UNKNOWN after an error or if too
 * little budget is left. [-0, +0] */
static int64_t run_trial(lua_State *L, const struct ask *ask, bool rules)
{
    struct policy *p = vm_of(L);
    if (sandbox_used(&p->sb) >= TRIAL_BUDGET_PERCENT) {
        return OUTCOME_UNKNOWN;
    }
    int top = lua_gettop(L);
    struct ask copy = *ask;
    lua_pushcfunction(L, trial_entry);
    lua_pushlightuserdata(L, &copy);
    lua_pushboolean(L, rules);
    /* Push the order as the third argument of trial_entry(). If there is no order yet, push a copy
     * of the top value as a placeholder. */
    lua_pushvalue(L, ask->order != 0 ? ask->order : -1);
    p->code_effects.hiding = HIDE_LISTED_CODES;
    int status = sandbox_pcall(L, 3, TRIAL_BUDGET_PERCENT);
    p->code_effects.hiding = HIDE_NO_CODES;
    int64_t outcome = OUTCOME_UNKNOWN;
    if (status == LUA_OK) {
        outcome = lua_tointeger(L, -1);
    } else if (lua_istable(L, -1)) { /* A rejection is raised as a table. */
        outcome = OUTCOME_REJECTED;
    }
    lua_settop(L, top);
    return outcome;
}

void code_effects_find(lua_State *L, const struct ask *ask, bool rules)
{
    const struct policy *p = vm_of(L);
    if (!has_codes(p) || ask->seats->count == 0) {
        return;
    }
    push_applied(L);
    /* `applied` and `hidden` are the stack indexes of two sets of codes. run_trial() evaluates the
     * request without the codes in `hidden`. It finds that set in the Lua registry. */
    int applied = lua_gettop(L), hidden = applied + 1;
    lua_newtable(L);
    lua_pushvalue(L, hidden);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &p->code_effects.hidden);
    int64_t with_all_codes = run_trial(L, ask, rules);
    /* Test each code by evaluating the request without it. If the result does not change, the code
     * is also left out when the remaining codes are tested. That way, if two codes unlock the same
     * presale, exactly one of them is reported as applied. */
    for (size_t i = p->call->values_count; i-- > 0;) {
        const struct call_value *v = &p->call->values[i];
        if (!call_value_is_code(v)) {
            continue;
        }
        set_member(L, hidden, v->text, true);
        /* If the first evaluation gave no result, assume that every code applies. */
        if (with_all_codes == OUTCOME_UNKNOWN || run_trial(L, ask, rules) != with_all_codes) {
            set_member(L, hidden, v->text, false);
            set_member(L, applied, v->text, true);
        }
    }
    lua_settop(L, applied - 1);
}

/* ---- Codes given with a confirmation --------------------------------------------------------- */

/* Applies the request's discount codes to the price of the hold `id`.
 *
 * A new price is treated like a change of seats (a "reseat"), although the seats stay the same. The
 * policy's reseat rules validate the codes, unless `rules` is false. Its reseat hooks then count
 * the uses of the codes.
 *
 * `ask` describes the booking request to the policy. The party_*() functions price a group of
 * tickets, here the hold's `seats`. This function leaves temporary values on the Lua stack. */
static void reprice_hold(lua_State *L, struct span id, struct ask *ask, struct places *seats,
                         bool rules)
{
    struct quote old_quote, new_quote; /* The hold's prices without and with the new codes. */
    if (party_quote_with_own_codes(L, ask->order, seats, /*as_move=*/false, &old_quote) != LUA_OK) {
        lua_error(L);
    }
    if (old_quote.places == NULL) {
        /* The policy returned no price for the hold as it was before the new discount codes.
         * The price difference therefore cannot be computed. */
        return;
    }
    party_quote(L, ask->order, seats, &new_quote);
    if (new_quote.places == NULL) {
        /* The policy rejected the new codes. Throw the rejection, which party_quote() pushed. */
        lua_error(L);
        return; /* Unreachable. */
    }
    if (quote_total(&old_quote) == quote_total(&new_quote)) {
        return;
    }
    if (rules) {
        ask->verb = VERB_RESEAT;
        ask->after = NULL; /* This field is the order's new status. NULL means no change. */
        rules_push_ask(L, ask);
        rules_enforce(L, -1);
    }
    /* If the new total is below the minimum (normally 0), charge the minimum. */
    party_reprice(L, id, &old_quote, &new_quote, price_adjustment(L, object_order(L, ask->order)),
                  REPRICE_CHANGE);
    field_save(L, id, ORDER_CODES, codes_encode(L, vm_order(L, id)));
    hooks_run(L, HOOK_RESEAT, ask->order, NULL, 0);
}

void code_effects_confirm(lua_State *L, struct span id, struct span metadata, bool rules)
{
    const struct policy *p = vm_of(L);
    const struct order *o = has_codes(p) ? store_order(vm_store(L), id) : NULL;
    if (o == NULL || o->status != ORDER_HELD || o->expires_ms <= p->now_ms) {
        return;
    }
    int top = lua_gettop(L);
    object_push_order(L, id);
    struct places *seats = places_of_order(L, o);
    /* Describe the request for the policy. A confirmation adds no seats, so `gains` is empty. */
    struct ask ask = { .verb = VERB_CONFIRM,
                       .after = "booked",
                       .customer = order_customer(o),
                       .metadata = metadata.len > 0 ? metadata : order_metadata(o),
                       .order = top + 1,
                       .seats = seats,
                       .gains = places_new(L, 0) };
    code_effects_find(L, &ask, rules);
    reprice_hold(L, id, &ask, seats, rules);
    lua_settop(L, top);
}
