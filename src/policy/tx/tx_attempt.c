/* Implements tx:attempt and tx:used, which let a command manage its budget. */
#include <lauxlib.h>

#include "policy/objects/object.h"
#include "policy/tx/tx_methods.h"

/* tx:attempt(f, ...) calls f(...) and returns true and its results. If f fails or would exhaust the
 * budget, its effects are undone, and this returns false and the error. */
static int tx_attempt(lua_State *L)
{
    struct policy *p = vm_of(L);
    object_check_tx(L);
    luaL_checktype(L, 2, LUA_TFUNCTION);
    struct store *s = vm_store(L);
    if (p->read_only) {
        return luaL_error(L, "this command only reads: it has nothing to attempt");
    }
    size_t mark = store_tx_mark(s);
    if (sandbox_pcall(L, lua_gettop(L) - 2, POLICY_ATTEMPT_PERCENT) != LUA_OK) {
        store_tx_undo_to(s, mark);
        lua_pushboolean(L, 0);
        lua_insert(L, -2);
        return 2;
    }
    lua_pushboolean(L, 1);
    lua_replace(L, 1);
    return lua_gettop(L);
}

/* tx:used() returns the percentage of the budget that has been used. */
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
