/* Evaluates rules and price functions. The rules run in Lua (lua/engine/rule_runner.lua), and this
 * file enforces the following invariants regardless of what they do:
 *
 * J1: Rules, price functions and scores cannot change the state. do_effect() raises an error while
 * they run.
 * J2: Rules that trigger further rules (tx:best, tx:judge) nest at most POLICY_JUDGE_DEPTH_MAX
 * deep.
 * J3: The depth counter is restored after an error, even if a script catches it. */
#include "policy/rules/rules.h"

#include <lauxlib.h>
#include <string.h>

#include "policy/vm/diagnostics.h"
#include "policy/vm/vm_values.h"

/* ---- Attributing the budget to rules ---- */

/* Updates the cost of the running rule with the instructions used since the last update. If the
 * list of costs is full and does not contain the rule, the rule replaces the cheapest entry,
 * provided that it has used more instructions than that entry. */
static void charge_running_rule(struct policy *p)
{
    struct rule_costs *c = &p->rule_state.costs;
    uint64_t used = p->sb.spent - c->running.instructions;
    c->running.instructions = p->sb.spent;
    if (used == 0 || c->running.name[0] == 0) {
        return;
    }
    size_t cheapest = 0;
    for (size_t i = 0; i < c->count; i++) {
        if (strcmp(c->list[i].name, c->running.name) == 0) {
            c->list[i].instructions += used;
            return;
        }
        cheapest = c->list[i].instructions < c->list[cheapest].instructions ? i : cheapest;
    }
    if (c->count < RULE_COSTS_MAX || c->list[cheapest].instructions < used) {
        struct rule_cost *cost = &c->list[c->count < RULE_COSTS_MAX ? c->count++ : cheapest];
        *cost = c->running;
        cost->instructions = used;
    }
}

/* Implements begin_rule(name). The Lua instructions that run from now on are counted as the cost of
 * the rule `name`. */
static int begin_rule(lua_State *L)
{
    struct policy *p = vm_of(L);
    struct rule_cost *running = &p->rule_state.costs.running;
    size_t len;
    const char *name = luaL_checklstring(L, 1, &len);
    charge_running_rule(p);
    len = len < sizeof running->name ? len : sizeof running->name - 1;
    while (len > 0 && (name[len] & 0xc0) == 0x80) { /* Do not cut a UTF-8 character in half. */
        len--;
    }
    memcpy(running->name, name, len);
    running->name[len] = 0;
    return 0;
}

/* Returns the rule that has used the most instructions in this run, or NULL if no rule has used a
 * quarter of them. */
const struct rule_cost *rules_costliest(struct policy *p)
{
    const struct rule_costs *c = &p->rule_state.costs;
    const struct rule_cost *most = NULL;
    charge_running_rule(p);
    for (size_t i = 0; i < c->count; i++) {
        most = most == NULL || c->list[i].instructions > most->instructions ? &c->list[i] : most;
    }
    return most != NULL && most->instructions >= p->sb.spent / 4 ? most : NULL;
}

/* ---- Calling Lua ---- */

/* protected_call(f, ...) works like pcall, but records the traceback of an error. */
static int protected_call(lua_State *L)
{
    luaL_checkany(L, 1);
    bool ok = diagnostics_pcall(L, lua_gettop(L) - 1, LUA_MULTRET) == LUA_OK;
    luaL_checkstack(L, 1, NULL);
    lua_pushboolean(L, ok);
    lua_insert(L, 1);
    return lua_gettop(L);
}

/* Returns a registry reference to the function `name` in the table on top. [-0, +0] */
static int ref_function(lua_State *L, const char *name)
{
    if (lua_getfield(L, -1, name) != LUA_TFUNCTION) {
        return luaL_error(L, "engine/rule_runner.lua has no function '%s'", name);
    }
    return luaL_ref(L, LUA_REGISTRYINDEX);
}

/* Connects the C code to engine/rule_runner.lua, whose module table is on top of the stack. */
void rules_open(lua_State *L)
{
    struct rule_state *rule_state = &vm_of(L)->rule_state;
    lua_pushcfunction(L, begin_rule);
    lua_setfield(L, -2, "begin_rule");
    lua_pushcfunction(L, protected_call);
    lua_setfield(L, -2, "protected_call");
    lua_pushcfunction(L, charges_order_total);
    lua_setfield(L, -2, "order_total");
    rule_state->complete = ref_function(L, "complete");
    rule_state->judge = ref_function(L, "judge");
    rule_state->filter = ref_function(L, "filter");
    rule_state->alternative = ref_function(L, "alternative");
    rule_state->charges = ref_function(L, "charges");
}

/* Calls a Lua function with `*depth` incremented, and restores `*depth` even after an error. */
void rules_call_nested(lua_State *L, int args, int results, int *depth)
{
    ++*depth;
    int status = diagnostics_pcall(L, args, results);
    --*depth;
    if (status != LUA_OK) {
        lua_error(L);
    }
}

/* Calls a rule, price or score function like lua_call(). The function cannot change the state. */
void rules_call(lua_State *L, int args, int results)
{
    struct policy *p = vm_of(L);
    if (p->rule_state.depth >= POLICY_JUDGE_DEPTH_MAX) {
        luaL_error(L,
                   "rules are nested more than %d deep: tx:best and tx:judge also run the rule "
                   "that calls them",
                   POLICY_JUDGE_DEPTH_MAX);
    }
    struct rule_cost *running = &p->rule_state.costs.running, caller = *running;
    p->rule_state.depth++;
    int status = diagnostics_pcall(L, args, results);
    p->rule_state.depth--;
    charge_running_rule(p);
    memcpy(running->name, caller.name, sizeof caller.name);
    if (status != LUA_OK) {
        lua_error(L);
    }
}

/* Sets `*judge` to whether any of the places' events has rules for requests of the kind `verb`, and
 * `*price` to whether any has a price function or charges. */
void rules_applicable(lua_State *L, const struct places *seats, enum verb verb, bool *judge,
                      bool *price)
{
    uint32_t last = 0;
    *judge = *price = false;
    for (uint32_t i = 0; i < seats->count; i++) {
        if (i == 0 || seats->place[i].event != last) {
            last = seats->place[i].event;
            const struct ruleset *set = ruleset_of(L, vm_event(L, last));
            *judge = *judge || set->has_rules[verb];
            *price = *price || set->price != LUA_NOREF || set->charges != NULL ||
                     set->charges_function != LUA_NOREF;
        }
    }
}

/* Returns true if the places include a standing area, and all such areas may be overbooked. */
bool rules_overbook(lua_State *L, const struct places *seats)
{
    bool any = false;
    for (uint32_t i = 0; i < seats->count; i++) {
        if (seats->place[i].number & PLACE_AREA) {
            if (!ruleset_of(L, vm_event(L, seats->place[i].event))->overbook) {
                return false;
            }
            any = true;
        }
    }
    return any;
}

/* ---- Evaluating rules ------------------------------------------------------------------------ */

/* Evaluates the rules for the request table at stack index `ask`, and pushes the rejection or nil.
 * If `traced` is true, a dry run reports each rule's result. */
void rules_try(lua_State *L, int ask, bool traced)
{
    struct policy *p = vm_of(L);
    ask = lua_absindex(L, ask);
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->rule_state.judge);
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
    lua_pushvalue(L, ask);
    if (traced && p->dry_run) {
        lua_rawgetp(L, LUA_REGISTRYINDEX, &p->trace);
    } else {
        lua_pushnil(L);
    }
    rules_call(L, 3, 1);
}

/* Evaluates the rules for the request table at stack index `ask`. If a rule rejects the request,
 * looks for alternative seats and raises the rejection. */
void rules_enforce(lua_State *L, int ask)
{
    struct policy *p = vm_of(L);
    ask = lua_absindex(L, ask);
    rules_try(L, ask, true);
    if (!lua_isnil(L, -1)) {
        int denial = lua_gettop(L);
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->rule_state.alternative);
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
        lua_pushvalue(L, ask);
        lua_pushvalue(L, denial);
        rules_call(L, 3, 0);
        lua_error(L);
    }
    lua_pop(L, 1);
}

/* Evaluates the `seat` rules for one seat. Pushes whether the seat is allowed and, if it is not,
 * the name of the rule that rejects it. */
void rules_try_seat(lua_State *L, int ask, uint32_t event, uint32_t seat)
{
    struct policy *p = vm_of(L);
    ask = lua_absindex(L, ask);
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->rule_state.filter);
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
    lua_pushvalue(L, ask);
    object_push_seat(L, event, seat);
    rules_call(L, 3, 2);
}

/* Raises an error because the price function returned the invalid value on top of the stack. Never
 * returns. */
static void raise_invalid_price(lua_State *L, const struct ruleset *set)
{
    char where[SANDBOX_WHERE_BYTES];
    bool text = lua_type(L, -1) == LUA_TSTRING;
    const char *value = sandbox_tostring(L, -1, NULL);
    lua_rawgeti(L, LUA_REGISTRYINDEX, set->price);
    vm_where_defined(L, -1, where);
    luaL_error(L,
               "a price function must return a nonnegative integer in minor units, but the one at "
               "%s returned %s%s%s",
               where, text ? "the string '" : "", value, text ? "'" : "");
}

/* Calls the price functions of the policy and the plugins for place `i`, and returns the price
 * multiplied by the place's count. */
static int64_t price_place(lua_State *L, int ask, const struct ruleset *set,
                           const struct places *all, uint32_t i)
{
    struct policy *p = vm_of(L);
    lua_rawgeti(L, LUA_REGISTRYINDEX, set->price);
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
    lua_pushvalue(L, ask);
    object_push_place(L, &all->place[i], all->type[i], place_data(all, i));
    rules_call(L, 3, 1);
    /* Numeric strings such as "5" are not accepted as prices. */
    int exact = lua_type(L, -1) == LUA_TNUMBER;
    lua_Integer each = exact ? lua_tointegerx(L, -1, &exact) : 0;
    if (!exact || each < 0 || each > INT64_MAX / 1000000) {
        raise_invalid_price(L, set);
    }
    lua_pop(L, 1);
    if (p->plugins.has_price) { /* engine/plugin_runner.lua validates the plugins' results. */
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->plugins.price);
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
        lua_pushvalue(L, ask);
        object_push_place(L, &all->place[i], all->type[i], place_data(all, i));
        lua_pushinteger(L, each);
        rules_call(L, 4, 1);
        each = lua_tointeger(L, -1);
        lua_pop(L, 1);
    }
    return each * all->place[i].count;
}

/* Adds the Lua methods to the table at stack index `ask`, which describes the request to rules.
 * Does nothing if the table already has them. */
static void add_ask_methods(lua_State *L, int ask)
{
    struct policy *p = vm_of(L);
    if (lua_getmetatable(L, ask)) {
        lua_pop(L, 1);
        return;
    }
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->rule_state.complete);
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
    lua_pushvalue(L, ask);
    rules_call(L, 2, 0);
}

/* Sets each place's price by calling the price function of its event, and returns the total. `ask`
 * is the stack index of the table that describes the request. */
int64_t rules_price(lua_State *L, int ask, struct places *seats)
{
    int64_t total = 0;
    ask = lua_absindex(L, ask);
    for (uint32_t i = 0; i < seats->count; i++) {
        const struct ruleset *set = ruleset_of(L, vm_event(L, seats->place[i].event));
        if (set->price != LUA_NOREF) {
            add_ask_methods(L, ask);
            seats->place[i].price = price_place(L, ask, set, seats, i);
        }
        if (total > INT64_MAX - seats->place[i].price) {
            luaL_error(L, "the price is too large");
        }
        total += seats->place[i].price;
    }
    return total;
}

/* Calls rules_price() for use with pcall. Stack index 1 is the table that describes the request,
 * and index 2 points to the places. */
static int price_entry(lua_State *L)
{
    (void)rules_price(L, 1, lua_touserdata(L, 2));
    return 0;
}

/* Prices the places like rules_price(), but pushes the rejection, or nil, instead of raising it. */
void rules_try_price(lua_State *L, int ask, struct places *seats)
{
    ask = lua_absindex(L, ask);
    lua_pushcfunction(L, price_entry);
    lua_pushvalue(L, ask);
    lua_pushlightuserdata(L, seats);
    if (lua_pcall(L, 2, 0, 0) == LUA_OK) {
        lua_pushnil(L);
        /* Rejections are tables. Any other error value is a script error or an exhausted
         * instruction budget. */
    } else if (lua_type(L, -1) != LUA_TTABLE) {
        lua_error(L);
    }
}
