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

#include "policy/rules/kept_rules.h"
#include "policy/vm/diagnostics.h"
#include "policy/vm/vm_values.h"

#define TICKET_PRICE_MAX (INT64_MAX / 1000000)

/* ---- Attributing the budget to rules ---- */

/* Updates the cost of the running rule with the instructions used since the last update. If the
 * list of costs is full and does not contain the rule, the rule replaces the cheapest entry,
 * provided that it has used more instructions than that entry. */
static void charge_running_rule(struct policy *p)
{
    struct rule_costs *c = &p->rule_state.costs;
    /* running.instructions holds the value of the instruction counter at the last update. */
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
    /* The rule is not in the list yet. Append it if there is space. Otherwise it replaces the
     * cheapest entry, if it has used more instructions than that entry. */
    if (c->count < RULE_COSTS_MAX || c->list[cheapest].instructions < used) {
        struct rule_cost *cost = &c->list[c->count < RULE_COSTS_MAX ? c->count++ : cheapest];
        *cost = c->running;
        cost->instructions = used;
    }
}

/* Implements begin_rule(name), which counts the instructions that run from now on as the cost of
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

const struct rule_cost *rules_costliest(struct policy *p)
{
    const struct rule_costs *c = &p->rule_state.costs;
    const struct rule_cost *costliest = NULL;
    charge_running_rule(p);
    for (size_t i = 0; i < c->count; i++) {
        costliest = costliest == NULL || c->list[i].instructions > costliest->instructions
                        ? &c->list[i]
                        : costliest;
    }
    return costliest != NULL && costliest->instructions >= p->sb.spent / 4 ? costliest : NULL;
}

/* ---- Calling Lua ---- */

/* protected_call(f, ...) works like pcall, but records the traceback of an error. */
static int protected_call(lua_State *L)
{
    luaL_checkany(L, 1);
    bool ok = diagnostics_pcall_above_handler(L, lua_gettop(L) - 1, LUA_MULTRET) == LUA_OK;
    luaL_checkstack(L, 1, NULL);
    lua_pushboolean(L, ok);
    lua_replace(L, 1);
    return lua_gettop(L);
}

/* limited_call(percent, f, ...) works like pcall, but f also fails once the request has used that
 * percentage of its budget. f gets its own tx.user, because it runs rules that must not affect the
 * request. */
static int limited_call(lua_State *L)
{
    lua_Integer percent = luaL_checkinteger(L, 1);
    luaL_argcheck(L, percent > 0 && percent < 100, 1, "a percentage expected");
    luaL_checktype(L, 2, LUA_TFUNCTION);
    struct user_table *user = &vm_of(L)->user_table;
    uint64_t user_epoch = user->epoch;
    lua_rawgeti(L, LUA_REGISTRYINDEX, user->ref);
    lua_replace(L, 1); /* The caller's tx.user waits in the slot of `percent`. */
    user->epoch = 0;
    bool ok = sandbox_pcall(L, lua_gettop(L) - 2, (unsigned)percent) == LUA_OK;
    luaL_checkstack(L, 1, NULL);
    lua_pushvalue(L, 1);
    lua_rawseti(L, LUA_REGISTRYINDEX, user->ref);
    user->epoch = user_epoch;
    lua_pushboolean(L, ok);
    lua_replace(L, 1);
    return lua_gettop(L);
}

/* as_rule(f, ...) calls f, which cannot change the state, and returns its results. */
static int as_rule(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TFUNCTION);
    rules_call(L, lua_gettop(L) - 1, LUA_MULTRET);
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

void rules_open(lua_State *L)
{
    struct rule_state *rule_state = &vm_of(L)->rule_state;
    lua_pushcfunction(L, begin_rule);
    lua_setfield(L, -2, "begin_rule");
    lua_pushcfunction(L, protected_call);
    lua_setfield(L, -2, "protected_call");
    lua_pushcfunction(L, limited_call);
    lua_setfield(L, -2, "limited_call");
    lua_pushcfunction(L, as_rule);
    lua_setfield(L, -2, "as_rule");
    lua_pushcfunction(L, charges_order_total);
    lua_setfield(L, -2, "order_total");
    kept_rules_open(L);
    rule_state->complete = ref_function(L, "complete");
    rule_state->judge = ref_function(L, "judge");
    rule_state->filter = ref_function(L, "filter");
    rule_state->alternative = ref_function(L, "alternative");
    rule_state->charges = ref_function(L, "charges");
}

void rules_call_nested(lua_State *L, int args, int results, int *depth)
{
    ++*depth;
    int status = diagnostics_pcall(L, args, results);
    --*depth;
    if (status != LUA_OK) {
        lua_error(L);
    }
}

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
    /* From here on, count instructions for the rule that was running before this call. */
    memcpy(running->name, caller.name, sizeof caller.name);
    if (status != LUA_OK) {
        lua_error(L);
    }
}

/* Adds the methods and the lazily computed fields to a request table that lacks them. [-0, +0] */
static void complete_ask(lua_State *L, int ask)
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

void rules_applicable(lua_State *L, const struct places *seats, enum verb verb, bool *has_rules,
                      bool *has_prices)
{
    uint32_t last = 0;
    *has_rules = *has_prices = false;
    for (uint32_t i = 0; i < seats->count; i++) {
        if (i == 0 || seats->place[i].event != last) {
            last = seats->place[i].event;
            const struct ruleset *set = ruleset_of(L, vm_event(L, last));
            *has_rules = *has_rules || set->has_rules[verb];
            *has_prices = *has_prices || set->price != LUA_NOREF || set->charges != NULL ||
                          set->charges_function != LUA_NOREF;
        }
    }
}

bool rules_overbook(lua_State *L, const struct places *seats)
{
    bool has_area = false;
    for (uint32_t i = 0; i < seats->count; i++) {
        if (seats->place[i].number & PLACE_AREA) {
            if (!ruleset_of(L, vm_event(L, seats->place[i].event))->overbook) {
                return false;
            }
            has_area = true;
        }
    }
    return has_area;
}

/* ---- Evaluating rules ------------------------------------------------------------------------ */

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
    lua_pushboolean(L, traced);
    rules_call(L, 4, 1);
}

void rules_enforce(lua_State *L, int ask)
{
    struct policy *p = vm_of(L);
    ask = lua_absindex(L, ask);
    rules_try(L, ask, /*traced=*/true); /* Pushes the rejection, or nil. */
    if (!lua_isnil(L, -1)) {
        int denial = lua_gettop(L);
        /* Call alternative(tx, ask, denial), which adds suggested seats to the rejection. */
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->rule_state.alternative);
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
        lua_pushvalue(L, ask);
        lua_pushvalue(L, denial);
        rules_call(L, 3, 0);
        lua_error(L);
    }
    lua_pop(L, 1);
}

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
    bool is_string = lua_type(L, -1) == LUA_TSTRING;
    const char *value = sandbox_tostring(L, -1, NULL);
    lua_rawgeti(L, LUA_REGISTRYINDEX, set->price);
    vm_where_defined(L, -1, where);
    luaL_error(L,
               "a price function must return a nonnegative integer in minor units, but the one at "
               "%s returned %s%s%s",
               where, is_string ? "the string '" : "", value, is_string ? "'" : "");
}

/* Calls the ruleset's price function for the seat or standing area all->place[i], and returns the
 * price of one ticket of `type`. `ask` is the stack index of the booking request. */
static int64_t call_price(lua_State *L, int ask, const struct ruleset *set,
                          const struct places *all, uint32_t i, struct span type)
{
    lua_rawgeti(L, LUA_REGISTRYINDEX, set->price);
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    lua_pushvalue(L, ask);
    object_push_place(L, &all->place[i], type, place_data(all, i));
    lua_pushliteral(L, "events");
    bool may_span_events = lua_rawget(L, ask) != LUA_TNIL;
    lua_pushliteral(L, "leaves");
    may_span_events = lua_rawget(L, ask) != LUA_TNIL || may_span_events;
    lua_pop(L, 2);
    if (may_span_events) {
        vm_push_builtin_function(L, "engine.rule_runner", "ask_for_place");
        lua_pushvalue(L, ask);
        lua_pushvalue(L, -3); /* The place. */
        lua_call(L, 2, 1);
        lua_replace(L, -3);
    }
    rules_call(L, 3, 1);
    /* Check the type first, because lua_tointegerx() would also accept a string such as "5". */
    bool is_number = lua_type(L, -1) == LUA_TNUMBER;
    int is_integer = 0;
    lua_Integer ticket_price = is_number ? lua_tointegerx(L, -1, &is_integer) : 0;
    if (!is_integer || ticket_price < 0 || ticket_price > TICKET_PRICE_MAX) {
        raise_invalid_price(L, set);
    }
    lua_pop(L, 1);
    return ticket_price;
}

/* Returns the ticket type as the policy's price function sees it. A plugin's type is none. */
static struct span type_for_policy(lua_State *L, struct span type)
{
    if (!vm_of(L)->plugins.has_price || type.len == 0) {
        return type;
    }
    vm_push_builtin_function(L, "engine.plugin_grants", "has_type");
    vm_push_span(L, type);
    lua_call(L, 1, 1);
    bool is_from_plugin = lua_toboolean(L, -1);
    lua_pop(L, 1);
    return is_from_plugin ? SPAN_EMPTY : type;
}

/* Returns today's price of one ticket of place `i` of `all`. The policy sets it, and plugins may
 * then adjust it. `ask` is the stack index of the request table. */
static int64_t todays_price(lua_State *L, int ask, const struct ruleset *set,
                            const struct places *all, uint32_t i)
{
    struct policy *p = vm_of(L);
    struct span type = type_for_policy(L, all->type[i]);
    int64_t ticket_price = call_price(L, ask, set, all, i, type);
    /* Let the plugins adjust the price. features/plugins/runner.lua validates their results, so no
     * check is needed here. */
    if (p->plugins.has_price) {
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->plugins.price);
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
        lua_pushvalue(L, ask);
        object_push_place(L, &all->place[i], all->type[i], place_data(all, i));
        lua_pushinteger(L, ticket_price);
        rules_call(L, 4, 1);
        ticket_price = lua_tointeger(L, -1);
        lua_pop(L, 1);
    }
    return ticket_price;
}

/* The argument `price_of` of engine/ended_types.lua. */
static int todays_price_entry(lua_State *L)
{
    lua_createtable(L, 1, 0);
    lua_pushvalue(L, 2);
    lua_rawseti(L, -2, 1);
    const struct places *one = places_read(L, lua_gettop(L), NULL);
    const struct ruleset *set = ruleset_of(L, vm_event(L, one->place[0].event));
    lua_pushinteger(L, set->price != LUA_NOREF ? todays_price(L, 1, set, one, 0) : 0);
    return 1;
}

static bool has_order(lua_State *L, int ask)
{
    lua_pushliteral(L, "order");
    bool found = lua_rawget(L, ask) != LUA_TNIL;
    lua_pop(L, 1);
    return found;
}

/* Like todays_price(), but an order may keep a ticket whose type is no longer sold. */
static int64_t price_ticket(lua_State *L, int ask, const struct ruleset *set,
                            const struct places *all, uint32_t i)
{
    if (all->type[i].len == 0 || !has_order(L, ask)) {
        return todays_price(L, ask, set, all, i);
    }
    vm_push_builtin_function(L, "engine.ended_types", "price");
    lua_pushvalue(L, ask);
    object_push_place(L, &all->place[i], all->type[i], place_data(all, i));
    lua_pushcfunction(L, todays_price_entry);
    rules_call(L, 3, 1);
    int64_t price = lua_tointeger(L, -1);
    lua_pop(L, 1);
    return price;
}

/* Returns the price of the standing ticket `n` of place `i`, counted from 0. Sets `*is_own` if the
 * price functions have read its answers, so that the next ticket may have another price. */
static int64_t price_standing_ticket(lua_State *L, int ask, const struct ruleset *set,
                                     const struct places *all, uint32_t i, uint32_t n, bool *is_own)
{
    int top = lua_gettop(L);
    vm_push_builtin_function(L, "engine.rule_runner", "ticket_ask");
    lua_pushvalue(L, ask);
    object_push_place(L, &all->place[i], all->type[i], place_data(all, i));
    lua_pushinteger(L, (lua_Integer)places_equal_before(all, i) + n);
    rules_call(L, 3, 2);
    int64_t price = price_ticket(L, top + 1, set, all, i);
    *is_own = lua_istable(L, top + 2) && lua_getfield(L, top + 2, "was_read") != LUA_TNIL;
    lua_settop(L, top);
    return price;
}

/* Returns the total price of place `i` of `all`, and stores the prices of its first `room` tickets
 * in `each`. */
static int64_t price_place(lua_State *L, int ask, const struct ruleset *set,
                           const struct places *all, uint32_t i, int64_t *each, uint32_t room)
{
    const struct place *p = &all->place[i];
    int64_t total = 0;
    for (uint32_t n = 0, equal; n < p->count; n += equal) {
        bool is_own = false;
        int64_t price = p->number & PLACE_AREA
                            ? price_standing_ticket(L, ask, set, all, i, n, &is_own)
                            : price_ticket(L, ask, set, all, i);
        equal = is_own ? 1 : p->count - n;
        total += price * equal;
        for (uint32_t k = n; k < n + equal && k < room; k++) {
            each[k] = price;
        }
    }
    return total;
}

int64_t rules_price(lua_State *L, int ask, struct places *seats, struct ticket_prices *tickets)
{
    int64_t total = 0;
    ask = lua_absindex(L, ask);
    const struct ruleset *set = NULL;
    uint32_t done = 0;
    for (uint32_t i = 0; i < seats->count; i++) {
        struct place *p = &seats->place[i];
        int64_t *each = tickets != NULL ? tickets->price + done : NULL;
        uint32_t room = tickets != NULL ? ORDER_SEATS_MAX - done : 0;
        room = room < p->count ? room : p->count;
        if (i == 0 || p->event != seats->place[i - 1].event) {
            set = ruleset_of(L, vm_event(L, p->event));
        }
        if (set->price != LUA_NOREF) {
            complete_ask(L, ask);
            p->price = price_place(L, ask, set, seats, i, each, room);
        } else {
            for (uint32_t k = 0; k < room; k++) {
                each[k] = p->price / p->count;
            }
        }
        for (uint32_t k = 1; k < room; k++) {
            tickets->differ |= each[k] != each[0];
        }
        done += room;
        if (total > INT64_MAX - p->price) {
            luaL_error(L, "the price is too large");
        }
        total += p->price;
    }
    return total;
}

/* Calls rules_price() for use with pcall. Stack index 1 is the table that describes the request,
 * and indexes 2 and 3 point to its other arguments. */
static int price_entry(lua_State *L)
{
    (void)rules_price(L, 1, lua_touserdata(L, 2), lua_touserdata(L, 3));
    return 0;
}

void rules_try_price(lua_State *L, int ask, struct places *seats, struct ticket_prices *tickets)
{
    ask = lua_absindex(L, ask);
    lua_pushcfunction(L, price_entry);
    lua_pushvalue(L, ask);
    lua_pushlightuserdata(L, seats);
    lua_pushlightuserdata(L, tickets);
    if (lua_pcall(L, 3, 0, 0) == LUA_OK) {
        lua_pushnil(L);
    } else if (lua_type(L, -1) != LUA_TTABLE) {
        /* The error is not a rejection, because rejections are tables. It is a script error or an
         * exhausted instruction budget, so raise it again. */
        lua_error(L);
    }
}
