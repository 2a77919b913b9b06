/* JSON for Lua. See lua_json.h.
 *
 * This module does not wrap lua-cjson, because that library confuses `[]` with `{}`, rounds
 * integers above 2^53, and writes keys in no fixed order. The tests compare this module with
 * lua-cjson.
 *
 * A list is a table with the list metatable. Decoding marks every list, so an empty list stays a
 * list. A null inside a list leaves a hole, which is encoded as null again. */
#include "sandbox/lua_json.h"

#include <lauxlib.h>

#include "sandbox/lua_json_parts.h"
#include "sandbox/sandbox.h"

static const char list_key; /* its address is the registry key of the list metatable */

/* ---- Lists --------------------------------------------------------------- */

/* Pushes the metatable that marks a table as a JSON list, and creates it on first use. [-0, +1] */
static void push_list_mark(lua_State *L)
{
    if (lua_rawgetp(L, LUA_REGISTRYINDEX, &list_key) == LUA_TTABLE) {
        return;
    }
    lua_pop(L, 1);
    lua_createtable(L, 0, 2);
    lua_pushliteral(L, "list");
    lua_setfield(L, -2, "__name");
    /* All lists share the metatable, so sandboxed scripts get a read-only table in its place. Their
     * setmetatable() takes that for the mark. */
    if (sandbox_is_sandboxed(L)) {
        lua_newtable(L);
        sandbox_lock(L);
        lua_setfield(L, -2, "__metatable");
    }
    lua_pushvalue(L, -1);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &list_key);
}

void lua_json_mark_list(lua_State *L)
{
    push_list_mark(L);
    lua_setmetatable(L, -2);
}

bool lua_json_is_marked(lua_State *L, int index)
{
    if (!lua_getmetatable(L, index)) {
        return false;
    }
    lua_rawgetp(L, LUA_REGISTRYINDEX, &list_key);
    bool same = lua_rawequal(L, -1, -2) != 0;
    lua_pop(L, 2);
    return same;
}

bool lua_json_stands_for_mark(lua_State *L, int index)
{
    int top = lua_gettop(L);
    index = lua_absindex(L, index);
    /* The stand-in is read-only, so the cheap first test rules out most other tables. */
    bool same = lua_getmetatable(L, index) &&
                lua_rawgetp(L, LUA_REGISTRYINDEX, &list_key) == LUA_TTABLE &&
                lua_getfield(L, -1, "__metatable") == LUA_TTABLE && lua_rawequal(L, -1, index);
    lua_settop(L, top);
    return same;
}

/* ---- The library --------------------------------------------------------- */

/* Implements json.list([t]), which marks a table so that it is encoded as an array even if it is
 * empty. */
static int l_list(lua_State *L)
{
    if (lua_isnoneornil(L, 1)) {
        lua_settop(L, 0);
        lua_newtable(L);
    }
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_settop(L, 1);
    if (lua_json_is_marked(L, 1)) {
        return 1;
    }
    if (lua_getmetatable(L, 1)) {
        return luaL_error(L, "json.list: the table has a metatable of its own");
    }
    lua_json_mark_list(L);
    return 1;
}

/* Implements json.is_list(v), which is true for a table that is marked as a list or whose raw
 * length is not 0. */
static int l_is_list(lua_State *L)
{
    lua_pushboolean(L, lua_istable(L, 1) && (lua_json_is_marked(L, 1) || lua_rawlen(L, 1) > 0));
    return 1;
}

int lua_json_open(lua_State *L, lua_json_other_cb other)
{
    static const luaL_Reg functions[] = { { "decode", lua_json_decode_function },
                                          { "list", l_list },
                                          { "is_list", l_is_list },
                                          { NULL, NULL } };
    luaL_newlib(L, functions);
    lua_json_push_encode(L, other);
    lua_setfield(L, -2, "encode");
    return 1;
}
