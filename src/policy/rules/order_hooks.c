/* Runs order hooks. A hook's effects can trigger further hooks, up to POLICY_HOOK_DEPTH_MAX
 * deep. */
#include "policy/rules/rules.h"

#include <lauxlib.h>

/* Maximum number of rulesets whose hook runs for one order. An order may span more events than
 * this, but they rarely have that many different rulesets. */
#define ORDER_HOOKS_MAX 8

int hooks_atomic(lua_State *L, lua_CFunction f)
{
    struct policy *p = vm_of(L);
    if (!p->active.hooks || p->store == NULL || p->read_only) {
        return f(L);
    }
    size_t mark = store_tx_mark(p->store);
    lua_pushcfunction(L, f);
    lua_insert(L, 1);
    if (lua_pcall(L, lua_gettop(L) - 1, LUA_MULTRET, 0) != LUA_OK) {
        store_tx_undo_to(p->store, mark);
        return lua_error(L);
    }
    return lua_gettop(L);
}

/* Pushes the list of places that the order has lost. [-0, +1] */
static void push_removed_places(lua_State *L, int order, const struct places *removed)
{
    const struct order *o = object_order(L, order);
    if (removed != NULL) {
        places_push(L, removed);
    } else if (!order_live(o)) {
        places_push_order(L, o);
    } else {
        lua_newtable(L);
    }
}

static void run_hook(lua_State *L, const struct ruleset *set, enum hook hook, int order,
                     int removed, int other)
{
    struct policy *p = vm_of(L);
    if (p->rule_state.hook_depth >= POLICY_HOOK_DEPTH_MAX) {
        luaL_error(L, "hooks are nested more than %d deep", POLICY_HOOK_DEPTH_MAX);
    }
    lua_rawgeti(L, LUA_REGISTRYINDEX, set->hooks[hook]);
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
    lua_pushvalue(L, order);
    lua_pushvalue(L, removed);
    if (other != 0) {
        lua_pushvalue(L, other);
    }
    rules_call_nested(L, other != 0 ? 4 : 3, 0, &p->rule_state.hook_depth);
}

static bool contains_ruleset(const struct ruleset *const *list, size_t n, const struct ruleset *set)
{
    for (size_t i = 0; i < n; i++) {
        if (list[i] == set) {
            return true;
        }
    }
    return false;
}

/* Collects the order's distinct rulesets that define `hook`, and returns their number. */
static size_t collect_rulesets(lua_State *L, enum hook hook, const struct order *o,
                               const struct ruleset *out[ORDER_HOOKS_MAX])
{
    size_t n = 0;
    for (uint32_t i = 0; i < o->places_count && n < ORDER_HOOKS_MAX; i++) {
        if (i > 0 && o->places[i].event == o->places[i - 1].event) {
            continue;
        }
        const struct event *ev = store_event_number(vm_store(L), o->places[i].event);
        const struct ruleset *set = ev != NULL ? ruleset_of(L, ev) : NULL;
        if (set != NULL && set->hooks[hook] != LUA_NOREF && !contains_ruleset(out, n, set)) {
            out[n++] = set;
        }
    }
    return n;
}

void hooks_run(lua_State *L, enum hook hook, int order, const struct places *removed, int other)
{
    if (!vm_of(L)->active.hooks) {
        return;
    }
    order = lua_absindex(L, order);
    /* Collect the rulesets first, because a hook may change or delete the order. */
    const struct ruleset *sets[ORDER_HOOKS_MAX];
    size_t n = collect_rulesets(L, hook, object_order(L, order), sets);
    if (n == 0) {
        return;
    }
    push_removed_places(L, order, removed);
    int list = lua_gettop(L);
    for (size_t i = 0; i < n; i++) {
        run_hook(L, sets[i], hook, order, list, other);
    }
    lua_settop(L, list - 1);
}
