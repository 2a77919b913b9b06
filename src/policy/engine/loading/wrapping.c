/* Connects the tables of commands to lua/engine/wrappers.lua, which makes their wrapped copies. */
#include <lauxlib.h>
#include <string.h>

#include "policy/engine/loading/load.h"
#include "policy/vm/atomic.h"
#include "policy/vm/diagnostics.h"
#include "policy/vm/vm_values.h"
#include "sandbox/blame.h"

/* Appends to `call` the values of `arg` that the Lua list on top of the stack has. [-0, +0] */
static void add_values(lua_State *L, struct call *call, const struct arg_def *arg)
{
    lua_Integer count = (lua_Integer)lua_rawlen(L, -1);
    for (lua_Integer i = 1; i <= count; i++) {
        struct error e;
        error_clear(&e);
        if (lua_rawgeti(L, -1, i) != LUA_TSTRING) {
            luaL_error(L, "a wrapper has set req.%s to a %s", arg->name, luaL_typename(L, -1));
        }
        struct call_value *v = &call->values[call->values_count++];
        *v = (struct call_value){ .def = arg, .text = vm_to_span(L, -1), .given = true };
        if (arg_check(arg, v, &e) != 0) {
            luaL_error(L, "a wrapper has set req.%s: %s", arg->name, e.message);
        }
        lua_pop(L, 1);
    }
}

/* with_values(command, { name = texts }, f, ...) returns f(...). Meanwhile, the C code that reads
 * the current call sees these values for the command's arguments of those names. */
static int with_values(lua_State *L)
{
    enum { ARG_COMMAND = 1, ARG_VALUES, ARG_FUNCTION };
    struct policy *p = vm_of(L);
    const struct call *sent = p->call;
    const struct command_def *def =
        registry_find(engine_of(p)->registry, vm_check_span(L, ARG_COMMAND, "the command"));
    if (sent == NULL || def == NULL) {
        return luaL_argerror(L, ARG_COMMAND, "the command is not running");
    }
    luaL_checktype(L, ARG_VALUES, LUA_TTABLE);
    /* The copied lists keep the texts alive, whatever `f` does with the originals. */
    size_t count = sent->values_count;
    lua_newtable(L);
    for (size_t i = 0; i < def->args_count; i++) {
        if (lua_getfield(L, ARG_VALUES, def->args[i].name) == LUA_TTABLE) {
            lua_newtable(L);
            for (lua_Integer k = 1; lua_rawgeti(L, -2, k) != LUA_TNIL; k++, count++) {
                lua_rawseti(L, -2, k);
            }
            lua_pop(L, 1);
            lua_setfield(L, -3, def->args[i].name);
        }
        lua_pop(L, 1);
    }
    lua_replace(L, ARG_VALUES);
    /* The call is a Lua value, because running out of budget abandons the C stack. */
    struct call *call = lua_newuserdatauv(L, sizeof *call + count * sizeof *call->values, 0);
    lua_insert(L, ARG_FUNCTION);
    *call = *sent;
    call->values = (struct call_value *)(call + 1);
    call->values_count = 0;
    for (size_t i = 0; i < sent->values_count; i++) {
        if (lua_getfield(L, ARG_VALUES, sent->values[i].def->name) == LUA_TNIL) {
            call->values[call->values_count++] = sent->values[i];
        }
        lua_pop(L, 1);
    }
    for (size_t i = 0; i < def->args_count; i++) {
        if (lua_getfield(L, ARG_VALUES, def->args[i].name) == LUA_TTABLE) {
            add_values(L, call, &def->args[i]);
        }
        lua_pop(L, 1);
    }
    p->call = call;
    int status = diagnostics_pcall(L, lua_gettop(L) - ARG_FUNCTION - 1, LUA_MULTRET);
    p->call = sent;
    return status == LUA_OK ? lua_gettop(L) - ARG_FUNCTION : lua_error(L);
}

/* run_wrapper(written, f, ...) returns f(...). An error in built-in code is attributed to the
 * author's function `written`, whose frame is gone after `return proceed(req)`. */
static int run_wrapper(lua_State *L)
{
    enum { ARG_WRITTEN = 1, ARG_FUNCTION };
    luaL_checktype(L, ARG_WRITTEN, LUA_TFUNCTION);
    const int status = diagnostics_pcall(L, lua_gettop(L) - ARG_FUNCTION, LUA_MULTRET);
    if (status == LUA_OK) {
        return lua_gettop(L) - ARG_WRITTEN;
    }
    if (status == LUA_ERRRUN && !vm_of(L)->sb.over) {
        blame_function(L, ARG_WRITTEN);
    }
    return lua_error(L);
}

void wrapping_open(lua_State *L)
{
    static const luaL_Reg functions[] = {
        { "atomic", atomic_wrap },
        { "run_wrapper", run_wrapper },
        { "with_values", with_values },
        { "where", builtins_where },
        { NULL, NULL },
    };
    modules_require(L, "engine.wrappers");
    luaL_newlib(L, functions);
    lua_rawgeti(L, LUA_REGISTRYINDEX, engine_of(vm_of(L))->builtin_commands);
    lua_setfield(L, -2, "built_in");
    lua_setfield(L, -2, "native");
    lua_pop(L, 1);
}

void wrapping_load(lua_State *L, struct loaded_policy *a)
{
    vm_push_builtin_function(L, "engine.wrappers", "apply");
    lua_rawgeti(L, LUA_REGISTRYINDEX, a->sets[0].ref);
    lua_call(L, 1, 1);
    bool any_wrapper = !lua_isnil(L, -1);
    int wrapped = luaL_ref(L, LUA_REGISTRYINDEX);
    if (a->any_wrapper) {
        luaL_unref(L, LUA_REGISTRYINDEX, a->wrapped);
    }
    a->wrapped = wrapped;
    a->any_wrapper = any_wrapper;
}

bool wrapping_apply(lua_State *L, const struct loaded_policy *a)
{
    if (!a->any_wrapper) {
        return false;
    }
    lua_rawgeti(L, LUA_REGISTRYINDEX, a->wrapped);
    lua_pushvalue(L, -2);
    lua_gettable(L, -2);
    bool is_wrapped = !lua_rawequal(L, -1, -3);
    lua_replace(L, -3);
    lua_pop(L, 1);
    return is_wrapped;
}
