/* See atomic.h. Of the atomic calls inside the innermost protected call, only the outermost one has
 * to be undone, so `unfinished` in struct policy holds just its savepoint.
 *
 * C code that catches an error with lua_pcall() undoes the whole call itself. It runs inside a
 * method of `tx` or directly in engine_run(), and both reset `unfinished`. */
#include "policy/vm/atomic.h"

#include "policy/vm/vm.h"

/* Returns the value that `unfinished` must get back when the call returns. */
static size_t begin_call(struct policy *p)
{
    size_t outer = p->unfinished;
    if (outer == ATOMIC_NONE && p->store != NULL) {
        p->unfinished = store_tx_mark(p->store);
    }
    return outer;
}

static int call_method(lua_State *L)
{
    struct policy *p = vm_of(L);
    size_t outer = begin_call(p);
    int results = lua_tocfunction(L, lua_upvalueindex(1))(L);
    p->unfinished = outer;
    return results;
}

void atomic_add_methods(lua_State *L, const luaL_Reg *methods)
{
    for (; methods->name != NULL; methods++) {
        lua_pushcfunction(L, methods->func);
        lua_pushcclosure(L, call_method, 1);
        lua_setfield(L, -2, methods->name);
    }
}

static int end_function(lua_State *L, int status, lua_KContext outer)
{
    (void)status;
    vm_of(L)->unfinished = (size_t)outer;
    return lua_gettop(L);
}

static int call_function(lua_State *L)
{
    lua_KContext outer = (lua_KContext)begin_call(vm_of(L));
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_insert(L, 1);
    lua_callk(L, lua_gettop(L) - 1, LUA_MULTRET, outer, end_function);
    return end_function(L, LUA_OK, outer);
}

int atomic_wrap(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TFUNCTION);
    lua_settop(L, 1);
    if (lua_tocfunction(L, 1) != call_method) {
        lua_pushcclosure(L, call_function, 1);
    }
    return 1;
}

/* ---- Catching errors ---- */

static size_t begin_catching(struct policy *p)
{
    size_t outer = p->unfinished;
    p->unfinished = ATOMIC_NONE;
    return outer;
}

static void end_catching(struct policy *p, size_t outer)
{
    if (p->unfinished != ATOMIC_NONE) {
        store_tx_undo_to(p->store, p->unfinished);
    }
    p->unfinished = outer;
}

int atomic_pcall(lua_State *L, int args, int results, int handler)
{
    size_t outer = begin_catching(vm_of(L));
    int status = lua_pcall(L, args, results, handler);
    end_catching(vm_of(L), outer);
    return status;
}

static int end_pcall(lua_State *L, int status, lua_KContext outer)
{
    end_catching(vm_of(L), (size_t)outer);
    if (status != LUA_OK && status != LUA_YIELD) {
        lua_pushboolean(L, 0);
        lua_replace(L, 1);
    }
    return lua_gettop(L);
}

static int base_pcall(lua_State *L)
{
    luaL_checkany(L, 1);
    lua_pushboolean(L, 1);
    lua_insert(L, 1);
    lua_KContext outer = (lua_KContext)begin_catching(vm_of(L));
    return end_pcall(L, lua_pcallk(L, lua_gettop(L) - 2, LUA_MULTRET, 0, outer, end_pcall), outer);
}

/* The level does not count the frames that atomic_wrap() has added, so that the message of a
 * wrapped function still names its caller. */
static int base_error(lua_State *L)
{
    int level = (int)luaL_optinteger(L, 2, 1);
    lua_settop(L, 1);
    if (lua_type(L, 1) != LUA_TSTRING || level <= 0) {
        return lua_error(L);
    }
    lua_Debug frame;
    for (int at = 1; at <= level && lua_getstack(L, at, &frame); at++) {
        (void)lua_getinfo(L, "f", &frame);
        level += lua_tocfunction(L, -1) == call_function && level < SANDBOX_CALLS_MAX;
        lua_pop(L, 1);
    }
    luaL_where(L, level);
    lua_insert(L, 1);
    lua_concat(L, 2);
    return lua_error(L);
}

void atomic_open(lua_State *L)
{
    lua_pushcfunction(L, base_pcall);
    sandbox_set_global(L, "pcall");
    lua_pushcfunction(L, base_error);
    sandbox_set_global(L, "error");
}
