/* Sets up what a policy can use when it loads: the globals policy{...}, rule{...}, deny{...} and
 * command{...}, and the built-in commands. */
#include "policy/engine/loading/load.h"

#include <lauxlib.h>

#include "base/embed.h"
#include "command/command_lua.h"
#include "policy/objects/object_class.h"
#include "policy/rules/rules.h"
#include "policy/vm/diagnostics.h"
#include "policy/vm/vm_values.h"

/* The `depth` for command_table_add() that allows one command or a flat list of commands. */
#define COMMAND_LIST_DEPTH 2

/* Implements command{...}, which returns its table argument unchanged. The table is validated here,
 * so that an error message points to the line that defines the command. */
static int define_command(lua_State *L)
{
    struct command_def *def = NULL;
    struct error e;
    error_clear(&e);
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_settop(L, 1);
    if (command_def_from_lua(L, 1, COMMAND_TRANSACTION, &def, &e) != 0) {
        return luaL_error(L, "%s", e.message);
    }
    command_def_free(def);
    lua_getfield(L, 1, "run");
    if (!lua_isfunction(L, -1)) {
        lua_getfield(L, 1, "name");
        return luaL_error(L, "command '%s' needs run = function(tx, req) ... end",
                          lua_tostring(L, -1));
    }
    lua_settop(L, 1);
    return 1;
}

/* Wraps policy{...}, rule{...} or deny{...}. Calls the Lua function in upvalue 1, and prefixes any
 * error message with the caller's file and line.
 *
 * The wrapper must be written in C, because `return policy{...}` is a tail call. A tail call to a
 * Lua function discards the caller's stack frame, and with it the line number. */
static int call_constructor(lua_State *L)
{
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_insert(L, 1);
    if (lua_pcall(L, lua_gettop(L) - 1, 1, 0) == LUA_OK) {
        return 1;
    }
    if (lua_type(L, -1) == LUA_TSTRING) {
        luaL_where(L, 1);
        lua_insert(L, -2);
        lua_concat(L, 2);
    }
    return lua_error(L);
}

/* Implements print(...). Unless printed text is being collected, as in specs and dry runs, this
 * returns at once without formatting the arguments. */
static int print_line(lua_State *L)
{
    if (!diagnostics_wanted(vm_of(L))) {
        return 0;
    }
    /* Call format(fields, ...) with the arguments of print(). The keys of the table `fields` are
     * the field names of objects such as seats, which format() needs in order to show them. */
    vm_push_builtin_function(L, "engine.print_line", "format");
    object_push_field_numbers(L);
    lua_rotate(L, 1, 2); /* Move `format` and `fields` below the arguments. */
    lua_call(L, lua_gettop(L) - 1, 1);
    diagnostics_print(vm_of(L), vm_to_span(L, -1));
    return 0;
}

int builtins_where(lua_State *L)
{
    char where[SANDBOX_WHERE_BYTES];
    luaL_checktype(L, 1, LUA_TFUNCTION);
    vm_where_defined(L, 1, where);
    lua_pushstring(L, where);
    return 1;
}

void builtins_inherit_guest(lua_State *L, int copy, int originals)
{
    int top = lua_gettop(L);
    copy = lua_absindex(L, copy);
    originals = lua_absindex(L, originals);
    /* Find the built-in command that has the same name as the policy's command, `copy`. `since` is
     * the Usher version that introduced the built-in command. The last condition pushes the
     * built-in command's `guest` table. */
    if (lua_getfield(L, copy, "guest") == LUA_TNIL &&
        lua_getfield(L, copy, "name") == LUA_TSTRING && lua_rawget(L, originals) == LUA_TTABLE &&
        lua_getfield(L, -1, "since") == LUA_TSTRING &&
        guest_declaration_is_inherited(lua_tostring(L, -1)) &&
        lua_getfield(L, -2, "guest") == LUA_TTABLE) {
        /* Set `inherited`, so that the `guest` table is not validated against the command's
         * arguments. The policy's command can have different arguments from the built-in one. */
        lua_pushboolean(L, 1);
        lua_setfield(L, -2, "inherited");
        lua_setfield(L, copy, "guest");
    }
    lua_settop(L, top);
}

static void open_commands(lua_State *L)
{
    lua_newtable(L);
    int commands = lua_gettop(L);
    for (const struct embed_file *f = embed_files; f->name != NULL; f++) {
        if (embed_feature_file(f->name, "commands/") != NULL) {
            modules_push_builtin(L, f->name);
            lua_call(L, 0, 1);
            command_table_add(L, commands, f->name, COMMAND_LIST_DEPTH);
        }
    }
    engine_of(vm_of(L))->builtin_commands = luaL_ref(L, LUA_REGISTRYINDEX);
}

static void open_constructors(lua_State *L)
{
    static const char *const names[] = { "policy", "rule", "deny", NULL };
    modules_require(L, "engine.policy");
    for (const char *const *name = names; *name != NULL; name++) {
        if (lua_getfield(L, -1, *name) != LUA_TFUNCTION) {
            luaL_error(L, "engine/policy.lua has no function '%s'", *name);
        }
        lua_pushcclosure(L, call_constructor, 1);
        sandbox_set_global(L, *name);
    }
    lua_pop(L, 1);
    lua_pushcfunction(L, define_command);
    sandbox_set_global(L, "command");
}

void builtins_open(lua_State *L)
{
    lua_pushcfunction(L, print_line);
    sandbox_set_global(L, "print");
    /* Each modules_require() call pushes the loaded module. */
    modules_require(L, "engine.print_line");
    lua_pop(L, 1);
    open_constructors(L);
    modules_require(L, "engine.rule_runner");
    lua_pushcfunction(L, builtins_where);
    lua_setfield(L, -2, "where");
    lua_pushcfunction(L, diagnostics_warn);
    lua_setfield(L, -2, "warn");
    rules_open(L);
    modules_require(L, "engine.shared_values");
    shared_values_open(L);
    lua_pop(L, 1);
    modules_require(L, "usher.rules.common");
    if (lua_getfield(L, -1, "start_of") != LUA_TFUNCTION) {
        luaL_error(L, "usher/rules/common.lua has no function 'start_of'");
    }
    vm_of(L)->event_start = luaL_ref(L, LUA_REGISTRYINDEX);
    lua_pop(L, 1);
    modules_require(L, "features.waiting_list.queue");
    if (lua_getfield(L, -1, "serve") != LUA_TFUNCTION) {
        luaL_error(L, "features/waiting_list/queue.lua has no function 'serve'");
    }
    engine_of(vm_of(L))->serve = luaL_ref(L, LUA_REGISTRYINDEX);
    lua_pop(L, 2); /* Pop the remaining modules: rule_runner and waiting_list. */
    plugins_open(L);
    vm_push_builtin_function(L, "features.assembly.start", "run");
    lua_call(L, 0, 0);
    open_commands(L);
    wrapping_open(L);
}
