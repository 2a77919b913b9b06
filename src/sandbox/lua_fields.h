/* Reads and writes the fields of Lua tables, and reads strings as spans. Every function is [-0, +0]
 * and MAY_RAISE. */
#ifndef USHER_SANDBOX_LUA_FIELDS_H
#define USHER_SANDBOX_LUA_FIELDS_H

#include <lauxlib.h>

#include "base/buf.h"

/* Like luaL_checklstring(). The span is valid as long as Lua holds the string. */
static inline struct span fields_check_span(lua_State *L, int index)
{
    struct span text;
    text.data = luaL_checklstring(L, index, &text.len);
    return text;
}

/* ---- Writing to the table on top of the stack ---- */

static inline void fields_set_integer(lua_State *L, const char *key, lua_Integer value)
{
    lua_pushinteger(L, value);
    lua_setfield(L, -2, key);
}

static inline void fields_set_number(lua_State *L, const char *key, lua_Number value)
{
    lua_pushnumber(L, value);
    lua_setfield(L, -2, key);
}

static inline void fields_set_bool(lua_State *L, const char *key, bool value)
{
    lua_pushboolean(L, value);
    lua_setfield(L, -2, key);
}

/* NULL becomes nil. */
static inline void fields_set_string(lua_State *L, const char *key, const char *value)
{
    lua_pushstring(L, value);
    lua_setfield(L, -2, key);
}

static inline void fields_set_span(lua_State *L, const char *key, struct span value)
{
    lua_pushlstring(L, value.data, value.len);
    lua_setfield(L, -2, key);
}

/* ---- Reading from the table at `index` ---- */

static inline bool fields_flag(lua_State *L, int index, const char *key)
{
    lua_getfield(L, index, key);
    bool flag = lua_toboolean(L, -1);
    lua_pop(L, 1);
    return flag;
}

/* Returns 0 if the field is missing. */
static inline lua_Integer fields_integer(lua_State *L, int index, const char *key)
{
    lua_getfield(L, index, key);
    lua_Integer number = lua_tointeger(L, -1);
    lua_pop(L, 1);
    return number;
}

#endif
