/* Lets built-in Lua code compile source text with an environment of its choice. */
#include "sandbox/chunks.h"

#include "sandbox/sandbox.h"

/* Implements compile(text, name, env), which compiles `text` and returns a function whose globals
 * are the table `env`. It raises an error if the text does not compile. */
static int chunks_compile(lua_State *L)
{
    size_t len;
    const char *text = luaL_checklstring(L, 1, &len), *name = luaL_checkstring(L, 2);
    luaL_checktype(L, 3, LUA_TTABLE);
    struct error e;
    error_clear(&e);
    if (sandbox_compile(L, span_make(text, len), name, &e) != 0) {
        lua_pushstring(L, e.message);
        return lua_error(L);
    }
    lua_pushvalue(L, 3);
    (void)lua_setupvalue(L, -2, 1); /* A main chunk always has the one upvalue _ENV. */
    return 1;
}

/* Implements lock(t), which returns a read-only version of a table. */
static int chunks_lock(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_settop(L, 1);
    sandbox_lock(L);
    return 1;
}

/* Implements globals(), which returns a shallow copy of the sandbox's globals. */
static int chunks_globals(lua_State *L)
{
    enum { GLOBALS = 1, COPY = 2 };
    lua_settop(L, 0);
    lua_rawgeti(L, LUA_REGISTRYINDEX, sandbox_of(L)->globals);
    lua_newtable(L);
    for (lua_pushnil(L); lua_next(L, GLOBALS) != 0;) {
        /* copy[key] = value, keeping the key on the stack for lua_next(). */
        lua_pushvalue(L, -2);
        lua_insert(L, -2);
        lua_rawset(L, COPY);
    }
    return 1;
}

/* Calls the function in upvalue 1 with all arguments. That function returns `ok`, `value` and
 * optionally `add_location`. If `ok` is true, this wrapper returns `value`. Otherwise it raises
 * `value` as an error, prefixed with the caller's file and line if `add_location` is true. */
static int call_and_raise(lua_State *L)
{
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_insert(L, 1);
    lua_call(L, lua_gettop(L) - 1, 3);
    bool ok = lua_toboolean(L, 1), add_location = lua_toboolean(L, 3);
    lua_settop(L, 2);
    if (!ok && add_location) {
        luaL_where(L, 1);
        lua_insert(L, 2);
        lua_concat(L, 2);
    }
    return ok ? 1 : lua_error(L);
}

/* Implements raising(f), which returns a wrapper around the function `f`. If `f` returns true and a
 * value, the wrapper returns the value. If `f` returns false and a message, the wrapper raises the
 * message as an error. See call_and_raise(). */
static int chunks_raising(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TFUNCTION);
    lua_settop(L, 1);
    lua_pushcclosure(L, call_and_raise, 1);
    return 1;
}

void chunks_open(lua_State *L)
{
    static const luaL_Reg functions[] = {
        { "compile", chunks_compile }, { "lock", chunks_lock }, { "globals", chunks_globals },
        { "raising", chunks_raising }, { NULL, NULL },
    };
    luaL_newlib(L, functions);
}
