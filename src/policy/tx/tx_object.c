/* Creates the `tx` object, implements its fields and registers its methods. */
#include <lauxlib.h>

#include "command/permission.h"
#include "policy/objects/object.h"
#include "policy/objects/object_class.h"
#include "policy/response/response.h"
#include "policy/runs/run_guard.h"
#include "policy/search/search.h"
#include "policy/tx/orders/money/tx_entries.h"
#include "policy/tx/tx.h"
#include "policy/tx/tx_data.h"
#include "policy/vm/atomic.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"

/* Pushes the table tx.user, {name=, access=, staff_role=, guest=, roles=}. `roles` is both a list
 * and a set, as in {"x", x=true}. The table is built once per call and then cached. [-0, +1] */
static void push_user(lua_State *L)
{
    struct policy *p = vm_of(L);
    if (p->user_table.epoch == p->epoch) {
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->user_table.ref);
        return;
    }
    /* Code that acts for a customer on a waiting list runs as an anonymous client. Internal work
     * that has no user, such as the expiry of a hold, runs as an admin. */
    const struct policy_user *user = p->serves_waiting_list ? NULL : p->user;
    int anonymous_access = p->serves_waiting_list ? ACCESS_CLIENT : ACCESS_ADMIN;
    lua_createtable(L, 0, 5);
    vm_push_span(L, user != NULL ? user->name : span_make(NULL, 0));
    lua_setfield(L, -2, "name");
    lua_pushstring(L, access_name(user != NULL ? user_nearest_level(user) : anonymous_access));
    lua_setfield(L, -2, "access");
    if (user != NULL && user->staff_role != STAFF_UNSET) {
        lua_pushstring(L, staff_role_name(user->staff_role));
        lua_setfield(L, -2, "staff_role");
    }
    if (user != NULL && user->guest != NULL) {
        lua_pushboolean(L, 1);
        lua_setfield(L, -2, "guest");
    }
    lua_newtable(L);
    for (int i = 0; user != NULL && user->roles != NULL && user->roles[i] != NULL; i++) {
        lua_pushstring(L, user->roles[i]);
        lua_rawseti(L, -2, i + 1);
        lua_pushboolean(L, 1);
        lua_setfield(L, -2, user->roles[i]);
    }
    lua_setfield(L, -2, "roles");
    lua_pushvalue(L, -1);
    lua_rawseti(L, LUA_REGISTRYINDEX, p->user_table.ref);
    p->user_table.epoch = p->epoch;
}

/* Pushes the table tx.policy, {version=, name=, rules=}. `rules` lists the names of the rules in
 * the default ruleset, sets[0]. [-0, +1] */
static void push_policy(lua_State *L)
{
    const struct loaded_policy *a = &vm_of(L)->active;
    lua_createtable(L, 0, 3);
    lua_pushinteger(L, a->version);
    lua_setfield(L, -2, "version");
    lua_pushstring(L, a->name);
    lua_setfield(L, -2, "name");
    lua_newtable(L);
    int names = lua_gettop(L);
    lua_rawgeti(L, LUA_REGISTRYINDEX, a->sets[0].ref);
    if (lua_getfield(L, -1, "rules") == LUA_TTABLE) {
        int rules = lua_gettop(L);
        for (lua_Integer i = 1; lua_rawgeti(L, rules, i) == LUA_TTABLE; i++) {
            lua_getfield(L, -1, "name");
            lua_rawseti(L, names, i);
            lua_pop(L, 1);
        }
    }
    lua_settop(L, names);
    lua_json_mark_list(L);
    lua_setfield(L, -2, "rules");
}

static bool push_field(lua_State *L, int field)
{
    struct policy *p = vm_of(L);
    switch (field) {
    case FIELD_now: lua_pushinteger(L, (lua_Integer)p->now_ms); return true;
    case FIELD_index: lua_pushinteger(L, (lua_Integer)p->index); return true;
    case FIELD_dry_run: lua_pushboolean(L, p->dry_run); return true;
    case FIELD_feature_level: lua_pushinteger(L, store_feature_level(p->store)); return true;
    case FIELD_script_run:
        vm_push_span(L, p->call != NULL ? run_id_of(p->call) : span_of(""));
        return true;
    case FIELD_user: push_user(L); return true;
    case FIELD_policy: push_policy(L); return true;
    default: return false;
    }
}

/* Implements tx[key] for keys that are not methods. Upvalue 1 is a table that maps each field name
 * to its FIELD_* constant. */
static int tx_index(lua_State *L)
{
    lua_pushvalue(L, 2);
    int type = lua_rawget(L, lua_upvalueindex(1));
    (void)vm_store(L); /* Raises an error if no call is running. */
    if (type != LUA_TNUMBER) {
        return object_no_field(L, OBJECT_TX, 2);
    }
    if (!push_field(L, (int)lua_tointeger(L, -1))) {
        lua_pushnil(L);
    }
    return 1;
}

void tx_open(lua_State *L, const luaL_Reg *more)
{
    static const luaL_Reg search_methods[] = {
        { "seats_view", tx_seats_view }, { "best", tx_best },     { "near", tx_near },
        { "single", tx_single },         { "within", tx_within }, { NULL, NULL }
    };
    const luaL_Reg *const lists[] = {
        tx_read_methods,  tx_index_methods,   tx_write_methods,   tx_order_methods,
        tx_data_methods,  tx_ledger_methods,  tx_entries_methods, tx_copy_methods,
        tx_admin_methods, tx_attempt_methods, tx_codes_methods,   tx_field_methods,
        tx_job_methods,   search_methods,     tx_bill_methods,    more
    };
    struct policy *p = vm_of(L);
    /* Method lookups are frequent, so the __index of `tx` is a plain table of the methods, which
     * Lua searches without a function call. Any other key falls through to that table's own __index
     * function, tx_index(), which returns the fields of `tx`. */
    lua_newtable(L);
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        atomic_add_methods(L, lists[i]);
    }
    lua_createtable(L, 0, 1);
    object_push_field_numbers(L);
    lua_pushcclosure(L, tx_index, 1);
    lua_setfield(L, -2, "__index");
    lua_setmetatable(L, -2);
    /* Make the table of methods the __index of `tx`, and create the `tx` object itself. */
    object_class_open(L, OBJECT_TX);
    object_push_singleton(L, OBJECT_TX);
    p->tx = luaL_ref(L, LUA_REGISTRYINDEX);
    lua_newtable(L); /* A placeholder that reserves the registry slot for tx.user. */
    p->user_table.ref = luaL_ref(L, LUA_REGISTRYINDEX);
}

/* ---- Managing the budget --------------------------------------------------------------------- */

/* tx:attempt(f, ...) calls f(...), and returns true followed by f's results. The attempt fails if f
 * raises an error, or if the transaction has used POLICY_ATTEMPT_PERCENT of its budget. On failure,
 * tx:attempt undoes f's state changes and returns `false, error`. */
static int tx_attempt(lua_State *L)
{
    object_check_tx(L);
    luaL_checktype(L, 2, LUA_TFUNCTION);
    struct store *s = vm_store(L);
    size_t mark = store_tx_mark(s);
    /* The stack holds tx, f and the arguments of f. */
    if (sandbox_pcall(L, lua_gettop(L) - 2, POLICY_ATTEMPT_PERCENT) != LUA_OK) {
        store_tx_undo_to(s, mark);
        lua_pushboolean(L, 0);
        lua_insert(L, -2);
        return 2;
    }
    lua_pushboolean(L, 1);
    lua_replace(L, 1); /* Replace the argument `tx` with `true`, which becomes the first result. */
    return lua_gettop(L);
}

/* tx:used() returns how much of the call's budget has been used, in percent. This is the higher of
 * the percentages for instructions and for CPU time. */
static int tx_used(lua_State *L)
{
    object_check_tx(L);
    lua_pushinteger(L, sandbox_used(sandbox_of(L)));
    return 1;
}

const luaL_Reg tx_attempt_methods[] = {
    { "attempt", tx_attempt },
    { "used", tx_used },
    { NULL, NULL },
};
