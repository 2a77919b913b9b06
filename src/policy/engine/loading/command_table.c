/* Stores and looks up the Lua tables of transaction commands, and implements tx:completion. */
#include "policy/engine/loading/load.h"

#include <lauxlib.h>
#include <string.h>

#include "command/permission.h"
#include "policy/engine/engine.h"
#include "policy/objects/object.h"
#include "policy/vm/vm_values.h"

static void push_unwrapped(lua_State *L, const char *name)
{
    struct policy *p = vm_of(L);
    /* A client can write usher:NAME to call a built-in command even if a plugin or a script
     * hides it. `call->shadowed` is then true. The pointer comparison checks that `name` is the
     * command that the client called. Other lookups still find the plugin's command. */
    bool skips_plugins = p->call != NULL && p->call->shadowed && name == p->call->def->name;
    if (p->active.any_command) {
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->active.commands);
        if (lua_getfield(L, -1, name) == LUA_TTABLE) {
            return;
        }
    }
    if (p->plugins.commands != LUA_NOREF && !skips_plugins) {
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->plugins.commands);
        if (lua_getfield(L, -1, name) == LUA_TTABLE) {
            return;
        }
    }
    lua_rawgeti(L, LUA_REGISTRYINDEX, engine_of(p)->builtin_commands);
    if (lua_getfield(L, -1, name) != LUA_TTABLE) {
        vm_rejectf(L, ERR_NOTFOUND, "the policy no longer has the command '%s'", name);
    }
}

bool command_table_push(lua_State *L, const char *name)
{
    push_unwrapped(L, name);
    return wrapping_apply(L, &vm_of(L)->active);
}

bool command_is_unmodified(lua_State *L, const char *name)
{
    struct policy *p = vm_of(L);
    bool own = false;
    if (p->active.any_command) {
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->active.commands);
        own = lua_getfield(L, -1, name) != LUA_TNIL;
        lua_pop(L, 2);
    }
    if (!own && p->active.any_wrapper) {
        int top = lua_gettop(L);
        own = command_table_push(L, name);
        lua_settop(L, top);
    }
    return !own && engine_of(p)->lua_dir == NULL;
}

/* Pops a command and adds it, under its name, to the table at index `to`. `from` names the
 * command's source in error messages. [-1, +0] */
static void add_command(lua_State *L, int to, const char *from)
{
    /* This check also pushes the command's name. */
    if (lua_type(L, -1) != LUA_TTABLE || lua_getfield(L, -1, "name") != LUA_TSTRING) {
        luaL_error(L, "%s: expected command{...} or a list of commands", from);
    }
    lua_insert(L, -2); /* Move the name below the command, as its key. */
    lua_rawset(L, to);
}

void command_table_add(lua_State *L, int to, const char *from, int depth)
{
    if (depth == 0 || lua_type(L, -1) != LUA_TTABLE) {
        luaL_error(L, "%s: expected command{...} or a list of commands", from);
    }
    lua_getfield(L, -1, "name");
    bool single = !lua_isnil(L, -1); /* A command has a name, and a list does not. */
    lua_pop(L, 1);
    if (single) {
        add_command(L, to, from);
        return;
    }
    int list = lua_gettop(L);
    for (lua_Integer i = 1; lua_rawgeti(L, list, i) != LUA_TNIL; i++) {
        command_table_add(L, to, from, depth - 1);
    }
    lua_settop(L, list - 1);
}

/* Pushes the tab-completion function (`complete`) of a command's argument called `name`. Returns
 * false if the argument has none. The command's arguments are declared in the table at stack index
 * `list`, which has the form {{"name", ...}, ...} or {name = {...}}. */
static bool push_completion(lua_State *L, int list, const char *name)
{
    lua_pushnil(L);
    for (; lua_next(L, list); lua_pop(L, 1)) {
        if (lua_type(L, -1) != LUA_TTABLE) {
            /* A declaration that is only a type name, such as note = "string", has no completion
             * function. */
            continue;
        }
        int key = lua_absindex(L, -2), declaration = lua_absindex(L, -1);
        bool found;
        if (lua_type(L, key) == LUA_TSTRING) { /* In {name = {...}}, the key is the name. */
            found = strcmp(lua_tostring(L, key), name) == 0;
        } else { /* In {{"name", ...}}, the declaration's first item is the name. */
            (void)lua_rawgeti(L, declaration, 1);
            found = strcmp(lua_tostring(L, -1), name) == 0;
            lua_pop(L, 1);
        }
        if (found) {
            return lua_getfield(L, -1, "complete") == LUA_TFUNCTION;
        }
    }
    return false;
}

int tx_completion(lua_State *L)
{
    object_check_tx(L);
    struct policy *p = vm_of(L);
    const char *argument = luaL_checkstring(L, 3);
    const struct command_def *def =
        registry_find(engine_of(p)->registry, vm_check_span(L, 2, "the command"));
    if (def == NULL || def->kind != COMMAND_TRANSACTION) {
        return vm_rejectf(L, ERR_NOTFOUND, "the policy has no command '%s'", lua_tostring(L, 2));
    }
    if (p->user != NULL && !user_may_run(p->user, def)) {
        return vm_rejectf(L, ERR_NOPERM, "`%s` needs access `%s`", def->name,
                          access_name(def->access));
    }
    command_table_push(L, def->name);
    int command = lua_gettop(L);
    static const char *const lists[] = { "args", "options" };
    for (int i = 0; i < 2; i++) {
        if (lua_getfield(L, command, lists[i]) == LUA_TTABLE &&
            push_completion(L, lua_gettop(L), argument)) {
            return 1;
        }
    }
    return 0;
}
