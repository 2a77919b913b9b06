/* Runs order hooks. A hook's effects can trigger further hooks, up to POLICY_HOOK_DEPTH_MAX
 * deep. */
#include "policy/rules/rules.h"

#include <lauxlib.h>
#include <string.h>

#include "policy/vm/vm_values.h"
#include "sandbox/cpu_profile.h"
#include "store/order_items.h"

/* The maximum number of distinct rulesets whose hooks run for one order. The hooks of any further
 * rulesets are skipped. An order may span many events, but they rarely use this many rulesets. */
#define ORDER_HOOKS_MAX 8

/* Pushes the list `removed`, the tickets that were removed from the order at stack index `order`.
 * If `removed` is NULL, the list depends on the order's status. A held or booked order gives an
 * empty list. Any other order gives all of its tickets. [-0, +1] */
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

void hooks_skip_split(struct policy *p, struct span from, struct span to)
{
    struct unhooked_split *split = &p->unhooked_split;
    split->epoch = p->epoch;
    split->from_len = from.len;
    split->to_len = to.len;
    memcpy(split->from, from.data, from.len);
    memcpy(split->to, to.data, to.len);
}

void hooks_keep_lines(struct policy *p, struct span id)
{
    p->rule_state.restored.epoch = p->epoch;
    p->rule_state.restored.only_items = false;
    p->rule_state.restored.id_len = id.len;
    memcpy(p->rule_state.restored.id, id.data, id.len);
}

void hooks_keep_items(struct policy *p, struct span id)
{
    hooks_keep_lines(p, id);
    p->rule_state.restored.only_items = true;
}

bool hooks_ignore_change(lua_State *L, bool is_item)
{
    const struct rule_state *state = &vm_of(L)->rule_state;
    struct span restored = span_make(state->restored.id, state->restored.id_len);
    if (state->hook_depth == 0 || state->restored.epoch != vm_of(L)->epoch ||
        (state->restored.only_items && !is_item) ||
        !span_eq(order_id(object_order(L, 2)), restored)) {
        return false;
    }
    object_push_order(L, restored);
    return true;
}

bool hooks_is_moving(const struct policy *p, struct span id)
{
    for (int i = 0; i < p->rule_state.hook_depth; i++) {
        const struct object *order = p->rule_state.moved[i];
        if (order != NULL && span_eq(id, span_make(order->id, order->id_len))) {
            return true;
        }
    }
    return false;
}

/* Pushes the order that remains after a release or a cancellation, and returns its stack index.
 * `order` is the stack index of the released or cancelled order. If no tickets remain, the function
 * pushes nothing and returns 0. */
static int push_remaining_order(lua_State *L, int order)
{
    const struct policy *p = vm_of(L);
    const struct unhooked_split *split = &p->unhooked_split;
    const struct order *o = object_order(L, order);
    /* If the current command split `o` off another order and then ended `o`, use the original
     * order. The original order has the remaining tickets. */
    if (!order_live(o) && split->epoch == p->epoch &&
        span_eq(order_id(o), span_make(split->to, split->to_len))) {
        o = store_order(p->store, span_make(split->from, split->from_len));
    }
    if (o == NULL || !order_live(o)) {
        return 0;
    }
    object_push_order(L, order_id(o));
    return lua_gettop(L);
}

/* Pops a hook's function and calls it as hook(tx, order, removed, other). `order`, `removed` and
 * `other` are stack indexes, and an index of 0 omits that argument. `removed` lists the tickets
 * that the order lost. `other` is an extra value, such as the new order of a split. [-1, +0] */
static void call_hook(lua_State *L, enum hook hook, int order, int removed, int other)
{
    struct policy *p = vm_of(L);
    if (p->rule_state.hook_depth >= POLICY_HOOK_DEPTH_MAX) {
        luaL_error(L, "hooks are nested more than %d deep", POLICY_HOOK_DEPTH_MAX);
    }
    p->rule_state.moved[p->rule_state.hook_depth] =
        hook == HOOK_RESEAT ? object_test(L, order, OBJECT_ORDER) : NULL;
    cpu_profile_hook(p->rule_state.hook_depth, hook_names[hook]);
    int function = lua_gettop(L);
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
    lua_pushvalue(L, order);
    if (removed != 0) {
        lua_pushvalue(L, removed);
    }
    if (other != 0 && hook == HOOK_RESEAT) {
        lua_pushnil(L); /* A released function for several hooks may test its fourth argument. */
    }
    if (other != 0) {
        lua_pushvalue(L, other);
    }
    rules_call_nested(L, lua_gettop(L) - function, 0, &p->rule_state.hook_depth);
}

/* Pushes one plugin's function for `hook`. The plugins that have this hook are numbered from 1, and
 * `turn` is the plugin's number. */
static void push_plugin_hook(lua_State *L, enum hook hook, size_t turn)
{
    if (vm_of(L)->rule_state.defers_hooks) {
        vm_push_builtin_function(L, "features.plugins.failed_hooks", "stand_in");
        lua_pushstring(L, hook_names[hook]);
        lua_pushinteger(L, (lua_Integer)turn);
        lua_pushinteger(L, (lua_Integer)vm_of(L)->job_hold.until_ms);
        lua_call(L, 3, 1);
        return;
    }
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->plugins.hooks[hook]);
    lua_rawgeti(L, -1, (lua_Integer)turn);
    lua_remove(L, -2);
}

/* Pushes a shallow copy of the list at stack index `list`, with the same metatable. [-0, +1] */
static void push_copy(lua_State *L, int list)
{
    int count = (int)lua_rawlen(L, list);
    lua_createtable(L, count, 0);
    for (int i = 1; i <= count; i++) {
        lua_rawgeti(L, list, i);
        lua_rawseti(L, -2, i);
    }
    if (lua_getmetatable(L, list)) {
        lua_setmetatable(L, -2);
    }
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

/* Stores in `out` the distinct rulesets of the order's events that define `hook`, and returns their
 * number. Older releases allowed an event to use a ruleset that the policy lacks. A missing ruleset
 * is skipped, so that the event's orders can still be released, cancelled or expired. */
static size_t collect_own(const struct policy *p, const struct store *s, enum hook hook,
                          const struct order *o, const struct ruleset *out[ORDER_HOOKS_MAX])
{
    size_t n = 0;
    if (o->places_count == 0) { /* The order has only items. */
        out[0] = ruleset_find(&p->active, order_origin(o).text[ORIGIN_RULESET]);
        out[0] = out[0] != NULL ? out[0] : &p->active.sets[0];
        return out[0]->hooks[hook] != LUA_NOREF ? 1 : 0;
    }
    for (uint32_t i = 0; i < o->places_count && n < ORDER_HOOKS_MAX; i++) {
        if (i > 0 && o->places[i].event == o->places[i - 1].event) {
            continue;
        }
        const struct event *ev = store_event_number(s, o->places[i].event);
        const struct ruleset *set = ev != NULL ? ruleset_find(&p->active, ev->ruleset) : NULL;
        if (set != NULL && set->hooks[hook] != LUA_NOREF && !contains_ruleset(out, n, set)) {
            out[n++] = set;
        }
    }
    return n;
}

static bool is_followed(const struct follower *follower, const struct store *s,
                        const struct order *o)
{
    char key[KV_KEY_BYTES_MAX];
    struct span id = order_id(o), value;
    size_t len = strlen(follower->prefix);
    if (len + id.len > sizeof key) {
        return false;
    }
    memcpy(key, follower->prefix, len);
    memcpy(key + len, id.data, id.len);
    return store_kv(s, span_make(key, len + id.len), &value);
}

/* Like collect_own(), with the policy's follower in front if it applies. */
static size_t collect_rulesets(const struct policy *p, const struct store *s, enum hook hook,
                               const struct order *o,
                               const struct ruleset *out[ORDER_HOOKS_MAX + 1])
{
    const struct follower *follower = &p->active.follower;
    size_t n = collect_own(p, s, hook, o, out);
    if (follower->prefix == NULL || follower->set.hooks[hook] == LUA_NOREF ||
        contains_ruleset(out, n, follower->home) || !is_followed(follower, s, o)) {
        return n;
    }
    for (size_t i = n; i > 0; i--) {
        out[i] = out[i - 1];
    }
    out[0] = &follower->set;
    return n + 1;
}

bool hooks_apply(const struct policy *p, const struct store *s, enum hook hook,
                 const struct order *o)
{
    const struct ruleset *sets[ORDER_HOOKS_MAX + 1];
    return o != NULL && hooks_exist(p, hook) &&
           (p->plugins.hooks_count[hook] > 0 || collect_rulesets(p, s, hook, o, sets) > 0);
}

/* Calls the handlers of an order hook in turns, from turn `first` to turn `last`. Turn 0 is the
 * policy's, and turn n belongs to the nth plugin that has a handler.
 *
 * `order` is the order's stack index. `removed` lists the tickets that were removed from the order.
 * `other` is the stack index of the hook's last argument, or 0 for none. For HOOK_RELEASE and
 * HOOK_CANCEL, this function replaces `other` with what remains of the order. */
static void run_turns(lua_State *L, enum hook hook, int order, const struct places *removed,
                      int other, size_t first, size_t last)
{
    /* Collect the rulesets first, because a handler may change or delete the order. */
    const struct ruleset *sets[ORDER_HOOKS_MAX + 1];
    size_t set_count =
        first == 0 ? collect_rulesets(vm_of(L), vm_store(L), hook, object_order(L, order), sets)
                   : 0;
    if (set_count == 0 && last == 0) {
        return;
    }
    int top = lua_gettop(L), removed_list = 0;
    luaL_checkstack(L, 10, NULL);
    if (hook == HOOK_RELEASE || hook == HOOK_CANCEL) {
        other = push_remaining_order(L, order);
    }
    if (hook != HOOK_BOOKED && hook != HOOK_PAY && hook != HOOK_REFUND) {
        push_removed_places(L, order, removed);
        removed_list = lua_gettop(L);
    }
    /* Skip the policy's turn if it has no handler. */
    size_t start = first == 0 && set_count == 0 ? 1 : first;
    for (size_t turn = start; turn <= last; turn++) {
        /* A handler may modify the list of removed tickets. The policy and each plugin therefore
         * get their own copy, except that the last one to run gets the original. */
        if (removed_list != 0 && turn < last) {
            push_copy(L, removed_list);
        }
        int removed_arg = removed_list != 0 ? lua_gettop(L) : 0;
        /* For the policy (turn 0), call the handler of each of the order's rulesets. For a
         * plugin, call its single handler. */
        for (size_t i = 0; i < (turn == 0 ? set_count : 1); i++) {
            if (turn == 0) {
                lua_rawgeti(L, LUA_REGISTRYINDEX, sets[i]->hooks[hook]);
            } else {
                push_plugin_hook(L, hook, turn);
            }
            call_hook(L, hook, order, removed_arg, other);
        }
        lua_settop(L, removed_list != 0 ? removed_list : top);
    }
    lua_settop(L, top);
}

void hooks_defer(lua_State *L, int arguments)
{
    struct policy *p = vm_of(L);
    p->rule_state.defers_hooks = true;
    int status = lua_pcall(L, arguments, 0, 0);
    p->rule_state.defers_hooks = false;
    if (status != LUA_OK) {
        lua_error(L);
    }
}

struct hook_participant {
    enum hook hook;
    const struct places *removed;
    size_t turn;
};

/* Runs either the policy's hook or one plugin's hook. Argument 1 points to a struct
 * hook_participant, argument 2 is the order, and argument 3 is the hook's last argument or nil. */
static int run_one_participant(lua_State *L)
{
    const struct hook_participant *one = lua_touserdata(L, 1);
    run_turns(L, one->hook, /*order=*/2, one->removed, /*other=*/lua_isnil(L, 3) ? 0 : 3,
              /*first=*/one->turn, /*last=*/one->turn);
    return 0;
}

/* Pushes run_one_participant() and its three arguments. [-0, +4] */
static void push_participant(lua_State *L, struct hook_participant *one, int order, int other)
{
    luaL_checkstack(L, 4, NULL);
    lua_pushcfunction(L, run_one_participant);
    lua_pushlightuserdata(L, one);
    lua_pushvalue(L, order);
    if (other != 0) {
        lua_pushvalue(L, other);
    } else {
        lua_pushnil(L);
    }
}

/* Like run_turns() up to the last turn, but a turn that fails is undone, and deferred if it is a
 * plugin's. */
static void run_turns_without_veto(lua_State *L, enum hook hook, int order,
                                   const struct places *removed, int other, size_t first)
{
    struct policy *p = vm_of(L);
    struct hook_participant one = { .hook = hook, .removed = removed, .turn = first };
    for (; p->active.hooks && one.turn <= p->plugins.hooks_count[hook]; one.turn++) {
        size_t mark = store_tx_mark(p->store);
        push_participant(L, &one, order, other);
        if (lua_pcall(L, 3, 0, 0) == LUA_OK) {
            continue;
        }
        store_tx_undo_to(p->store, mark);
        lua_pop(L, 1);
        if (one.turn > 0) {
            push_participant(L, &one, order, other);
            hooks_defer(L, 3);
        }
    }
}

void hooks_run(lua_State *L, enum hook hook, int order, const struct places *removed, int other)
{
    const struct policy *p = vm_of(L);
    if (!p->active.hooks) {
        return;
    }
    order = lua_absindex(L, order);
    if (hook == HOOK_REFUND) { /* Once, however many of the order's events and rulesets exist. */
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->active.sets[0].ref);
        if (lua_getfield(L, -1, "refund_to_card") == LUA_TFUNCTION) {
            call_hook(L, hook, order, /*removed=*/0, other);
        } else {
            lua_pop(L, 1);
        }
        lua_pop(L, 1);
    }
    if (hook == HOOK_REFUND && p->billing.is_forced) { /* No plugin can stop what is owed. */
        run_turns(L, hook, order, removed, other, /*first=*/0, /*last=*/0);
        run_turns_without_veto(L, hook, order, removed, other, /*first=*/1);
    } else {
        run_turns(L, hook, order, removed, other, 0, p->plugins.hooks_count[hook]);
    }
}

void hooks_run_turn(lua_State *L, enum hook hook, int order, size_t turn)
{
    run_turns(L, hook, lua_absindex(L, order), /*removed=*/NULL, /*other=*/0, /*first=*/turn,
              /*last=*/turn);
}

bool hooks_push_built_in(lua_State *L, const char *name)
{
    const struct policy *p = vm_of(L);
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->active.sets[0].ref);
    if (lua_getfield(L, -1, name) != LUA_TFUNCTION) {
        lua_pop(L, 2);
        return false;
    }
    lua_remove(L, -2);
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
    return true;
}

void hooks_free_codes(lua_State *L, int order)
{
    if (hooks_push_built_in(L, "free_codes")) {
        lua_pushvalue(L, order);
        lua_call(L, 2, 0);
    }
}

void hooks_run_without_veto(lua_State *L, enum hook hook, int order, const struct places *removed)
{
    struct policy *p = vm_of(L);
    p->billing.is_forced = true;
    if (!hooks_apply(p, p->store, hook, object_order(L, order))) {
        return;
    }
    /* Update the usage counts of the order's discount codes before the hooks run, so that a failing
     * hook cannot undo the update. */
    hooks_free_codes(L, order);
    run_turns_without_veto(L, hook, order, removed, /*other=*/0, /*first=*/0);
}

bool hooks_push_global(lua_State *L, enum hook hook, size_t turn)
{
    int policy_hook = vm_of(L)->active.sets[0].hooks[hook];
    if (turn > 0) {
        push_plugin_hook(L, hook, turn);
    } else if (policy_hook != LUA_NOREF) {
        lua_rawgeti(L, LUA_REGISTRYINDEX, policy_hook);
    }
    return turn > 0 || policy_hook != LUA_NOREF;
}
