/* Loads the installed plugins into the policy VM, with lua/features/plugins/runner.lua.
 *
 * Each plugin is loaded in a separate Lua run, so that a plugin that fails, loops or fills the
 * memory does not affect the other plugins. All of a plugin's functions are called through a guard,
 * which passes the plugin's own `tx` in place of the policy's and attributes errors to the
 * plugin. */
#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "command/command_lua.h"
#include "policy/engine/loading/load.h"
#include "policy/objects/object.h"
#include "policy/plugins/plugin_store.h"
#include "policy/vm/atomic.h"
#include "policy/vm/diagnostics.h"
#include "policy/vm/vm_values.h"
#include "sandbox/blame.h"
#include "sandbox/chunks.h"

/* ---- Calling a plugin's functions ------------------------------------------------------------ */

/* The upvalues of a call_guarded() closure, in the order of the arguments of guard(). */
enum {
    UPVALUE_FUNCTION = 1,
    UPVALUE_TX,          /* The plugin's `tx` object, whose `id` is the plugin's name. */
    UPVALUE_DESCRIPTION, /* A description of the function, such as "hook booked". */
    UPVALUE_IS_HOOK,     /* Whether the function is a hook. */
    UPVALUE_COUNT = UPVALUE_IS_HOOK
};

#define CALLERS_MAX 200 /* lua_getstack() takes time in proportion to the level. */

static int call_guarded(lua_State *L);

/* Returns whether a caller of the running call_guarded() guards the same function. [-0, +0] */
static bool is_recursive_call(lua_State *L)
{
    const int top = lua_gettop(L);
    bool is_found = false;
    lua_Debug frame;
    for (int level = 1; !is_found && level <= CALLERS_MAX && lua_getstack(L, level, &frame);
         level++) {
        (void)lua_getinfo(L, "f", &frame);
        is_found = lua_tocfunction(L, -1) == call_guarded &&
                   lua_getupvalue(L, -1, UPVALUE_FUNCTION) != NULL &&
                   lua_rawequal(L, -1, lua_upvalueindex(UPVALUE_FUNCTION));
        lua_settop(L, top);
    }
    return is_found;
}

/* Rethrows the error on top of the stack, which a plugin's function raised, and attributes the
 * error to the plugin. `status` is the result of the failed protected call. This function reads the
 * upvalues of call_guarded(), so it must have no other caller. Never returns. */
static int raise_from_plugin(lua_State *L, int status)
{
    struct policy *p = vm_of(L);
    const struct object *tx = lua_touserdata(L, lua_upvalueindex(UPVALUE_TX));
    /* p->sb.over is true if the instruction budget has run out. */
    if (status == LUA_ERRRUN && !p->sb.over && lua_istable(L, -1)) {
        /* These are failures, although the client gets a rejection. */
        const bool has_failed = p->wrote_too_much || diagnostics_wrong_call(L, -1) != NULL;
        char *name = has_failed ? p->plugins.failed : p->rejected.plugin;
        if (name[0] == 0) {
            memcpy(name, tx->id, (size_t)tx->id_len + 1);
        }
        /* The plugin has rejected the request by raising a table. If the table comes from a hook
         * and has no field `rule`, set that field to "<plugin>/<description of the hook>". Leave a
         * read-only table unchanged. */
        lua_pushliteral(L, "rule");
        if (lua_rawget(L, -2) == LUA_TNIL && lua_toboolean(L, lua_upvalueindex(UPVALUE_IS_HOOK)) &&
            !sandbox_is_locked(L, -2)) {
            lua_pushliteral(L, "rule");
            lua_pushfstring(L, "%s/%s", tx->id,
                            lua_tostring(L, lua_upvalueindex(UPVALUE_DESCRIPTION)));
            lua_rawset(L, -4); /* The stack ends with: the table, nil, "rule", the new value. */
        }
        lua_pop(L, 1);
        return lua_error(L);
    }
    /* Record the name of the plugin that failed, unless a name is already recorded. If calls of
     * several plugins are nested, the innermost one is therefore blamed. */
    bool innermost = p->plugins.failed[0] == 0;
    if (innermost) {
        memcpy(p->plugins.failed, tx->id, (size_t)tx->id_len + 1);
    }
    /* Once memory or the instruction budget has run out, a new message string cannot be created.
     * Rethrow the error unchanged, and let engine_run() add the plugin's name later. */
    if (status == LUA_ERRMEM || p->sb.over) {
        p->plugins.exhausted = true;
        return lua_error(L);
    }
    blame_function(L, lua_upvalueindex(UPVALUE_FUNCTION));
    const char *message = sandbox_tostring(L, -1, NULL);
    /* A recursion would repeat the prefix until the cause no longer fits into the message. */
    if (!is_recursive_call(L)) {
        lua_pushfstring(L, "plugin %s: %s: %s", tx->id,
                        lua_tostring(L, lua_upvalueindex(UPVALUE_DESCRIPTION)), message);
    }
    return lua_error(L);
}

/* Calls a plugin's function with this closure's arguments, and returns its results. An error is
 * rethrown with the plugin's name. */
static int call_guarded(lua_State *L)
{
    int args = lua_gettop(L);
    /* Replace each `tx` argument with the plugin's own `tx`. */
    for (int i = 1; i <= args; i++) {
        if (object_test(L, i, OBJECT_TX) != NULL) {
            lua_copy(L, lua_upvalueindex(UPVALUE_TX), i);
        }
    }
    lua_pushvalue(L, lua_upvalueindex(UPVALUE_FUNCTION));
    lua_insert(L, 1);
    int status = diagnostics_pcall(L, args, LUA_MULTRET);
    return status == LUA_OK ? lua_gettop(L) : raise_from_plugin(L, status);
}

/* ---- The functions of features/plugins/runner.lua's `native` ------------------------------------
 */

/* guard(f, tx, description[, is_hook]) returns a wrapper for the plugin's function f. If the
 * wrapper receives a transaction object as an argument, it passes the plugin's own object `tx` to f
 * instead. The wrapper also attributes errors to the plugin, and names f by `description`. */
static int native_guard(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TFUNCTION);
    luaL_argexpected(L, object_test(L, 2, OBJECT_TX) != NULL, 2, "tx");
    (void)luaL_checkstring(L, 3);
    lua_settop(L, UPVALUE_COUNT);
    lua_pushcclosure(L, call_guarded, UPVALUE_COUNT);
    return 1;
}

/* try(f, ...) is like pcall, but records where an error has happened, as an uncaught one does. */
static int native_try(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TFUNCTION);
    lua_pushboolean(L, 1);
    lua_insert(L, 1);
    if (diagnostics_pcall(L, lua_gettop(L) - 2, LUA_MULTRET) != LUA_OK) {
        lua_pushboolean(L, 0);
        lua_replace(L, 1);
    }
    return lua_gettop(L);
}

/* call_number() returns a number that differs for each request. */
static int native_call_number(lua_State *L)
{
    lua_pushinteger(L, (lua_Integer)vm_of(L)->epoch);
    return 1;
}

static int reject_tx_write(lua_State *L) { return luaL_error(L, "a tx is read-only"); }

/* new_tx(name, members) returns a `tx` object for the plugin `name`. Only the methods and fields in
 * the table `members` are available on it. */
static int native_new_tx(lua_State *L)
{
    size_t len;
    const char *name = luaL_checklstring(L, 1, &len);
    luaL_argcheck(L, len > 0 && len <= PLUGIN_NAME_BYTES_MAX, 1, "a plugin's name expected");
    struct object *tx = lua_newuserdatauv(L, sizeof *tx + len + 1, 0);
    *tx = (struct object){ .kind = OBJECT_TX, .id_len = (uint8_t)len };
    memcpy(tx->id, name, len + 1);
    lua_createtable(L, 0, 4);
    lua_pushvalue(L, 2);
    lua_setfield(L, -2, "__index");
    lua_pushcfunction(L, reject_tx_write);
    lua_setfield(L, -2, "__newindex");
    lua_pushliteral(L, "tx");
    lua_setfield(L, -2, "__name");
    lua_pushboolean(L, 0);
    lua_setfield(L, -2, "__metatable");
    lua_setmetatable(L, -2);
    return 1;
}

/* method(name) looks up a method by name on the policy's transaction object `tx`. Returns the
 * method, or nil. */
static int native_method(lua_State *L)
{
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    (void)luaL_getmetafield(L, -1, "__index"); /* The table of methods. */
    lua_pushvalue(L, 1);
    lua_rawget(L, -2);
    return 1;
}

/* new_require() returns a new `require` function with its own module cache. Built-in modules that
 * it loads are therefore not shared with any other `require` function. */
static int native_new_require(lua_State *L)
{
    modules_push_require(L);
    return 1;
}

/* place(seat_or_area, count, price[, type]) returns a Place, as an order has them. */
static int native_place(lua_State *L)
{
    struct place place = { .count = (uint32_t)luaL_checkinteger(L, 2),
                           .price = luaL_checkinteger(L, 3) };
    luaL_argexpected(L, object_place(L, 1, &place.event, &place.number), 1, "seat or area");
    object_push_place(L, &place, lua_isstring(L, 4) ? vm_to_span(L, 4) : SPAN_EMPTY, SPAN_EMPTY);
    return 1;
}

/* set_billing(true) restricts the current call to what the hook `bill` may do, until
 * set_billing(false). */
static int native_set_billing(lua_State *L)
{
    vm_of(L)->billing.is_running = lua_toboolean(L, 1);
    return 0;
}

/* describe(f) returns the file of a function, its first and last line, and the list of its upvalues
 * as {name=, id=, value=}. Functions that share a variable have the same `id` for it. */
static int native_describe(lua_State *L)
{
    lua_Debug about;
    luaL_checktype(L, 1, LUA_TFUNCTION);
    lua_pushvalue(L, 1);
    /* ">" pops the function, "S" gets its file and lines, and "u" gets its number of upvalues. */
    (void)lua_getinfo(L, ">Su", &about);
    lua_pushstring(L, about.short_src);
    lua_pushinteger(L, about.linedefined);
    lua_pushinteger(L, about.lastlinedefined);
    lua_newtable(L);
    for (int i = 1; i <= about.nups; i++) {
        lua_createtable(L, 0, 3);
        const char *name = lua_getupvalue(L, 1, i);
        lua_setfield(L, -2, "value");
        lua_pushstring(L, name);
        lua_setfield(L, -2, "name");
        lua_pushinteger(L, (lua_Integer)(uintptr_t)lua_upvalueid(L, 1, i));
        lua_setfield(L, -2, "id");
        lua_rawseti(L, -2, i);
    }
    return 4;
}

static const struct command_def *find_builtin(lua_State *L, const char *name)
{
    return registry_built_in(engine_of(vm_of(L))->registry, span_of(name));
}

static int native_is_builtin(lua_State *L)
{
    lua_pushboolean(L, find_builtin(L, luaL_checkstring(L, 1)) != NULL);
    return 1;
}

/* command_names() returns the set of the names and aliases of all commands. */
static int native_command_names(lua_State *L)
{
    const struct registry *registry = engine_of(vm_of(L))->registry;
    lua_newtable(L);
    for (size_t i = 0; i < registry_count(registry); i++) {
        const struct command_def *def = registry_at(registry, i);
        lua_pushboolean(L, 1);
        lua_setfield(L, -2, def->name);
        for (char **alias = def->aliases; alias != NULL && *alias != NULL; alias++) {
            lua_pushboolean(L, 1);
            lua_setfield(L, -2, *alias);
        }
    }
    return 1;
}

/* Returns whether plugins are forbidden to define a command with this name. The reserved names are
 * those of the built-in commands that are older than plugins, and those of the commands that manage
 * policies and plugins. */
static bool is_reserved_command(lua_State *L, const char *name)
{
    const struct command_def *def = find_builtin(L, name);
    return def != NULL && (strcmp(def->since, "0.1.0") == 0 || strcmp(def->since, "0.2.0") == 0 ||
                           strcmp(def->group, "policy") == 0);
}

/* Returns the first reserved name among a command's name and aliases, or NULL. */
static const char *reserved_name_of(lua_State *L, const struct command_def *def)
{
    if (is_reserved_command(L, def->name)) {
        return def->name;
    }
    for (char **alias = def->aliases; alias != NULL && *alias != NULL; alias++) {
        if (is_reserved_command(L, *alias)) {
            return *alias;
        }
    }
    return NULL;
}

/* check_command(definition, kind[, installing]) raises an error if a plugin's command definition is
 * invalid. `kind` is "transaction" or "node". If `installing` is true, it also rejects reserved
 * names and the reserved group `policy`. */
static int native_check_command(lua_State *L)
{
    static const char *const kinds[] = { "transaction", "node", NULL };
    int kind = luaL_checkoption(L, 2, NULL, kinds) == 0 ? COMMAND_TRANSACTION : COMMAND_NODE;
    struct command_def *def = NULL;
    struct error e;
    error_clear(&e);
    if (command_def_from_lua(L, 1, kind, &def, &e) == 0 && lua_toboolean(L, 3)) {
        const char *reserved = reserved_name_of(L, def);
        if (reserved != NULL) {
            (void)error_set(&e, ERR_BADARG,
                            "command '%s': a built-in command has this name; choose another",
                            reserved);
        } else if (strcmp(def->group, "policy") == 0) {
            (void)error_set(&e, ERR_BADARG,
                            "command '%s': the group `policy` is reserved for built-in commands",
                            def->name);
        }
    }
    command_def_free(def);
    if (e.code != 0) {
        lua_pushstring(L, e.message);
        return lua_error(L);
    }
    return 0;
}

void plugins_open(lua_State *L)
{
    static const luaL_Reg functions[] = {
        { "guard", native_guard },
        { "atomic", atomic_wrap },
        { "try", native_try },
        { "call_number", native_call_number },
        { "new_tx", native_new_tx },
        { "method", native_method },
        { "new_require", native_new_require },
        { "place", native_place },
        { "set_billing", native_set_billing },
        { "check_command", native_check_command },
        { "is_builtin", native_is_builtin },
        { "command_names", native_command_names },
        { "describe", native_describe },
        { "where", builtins_where },
        { NULL, NULL },
    };
    modules_require(L, "features.plugins.runner");
    int module = lua_gettop(L);
    luaL_newlib(L, functions);
    int native = lua_gettop(L);
    chunks_open(L);
    lua_setfield(L, native, "chunks");
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    lua_setfield(L, native, "tx");
    lua_setfield(L, module, "native");
    lua_pop(L, 1);
    modules_require(L, "engine.active_plugins");
    lua_rawsetp(L, LUA_REGISTRYINDEX, &vm_of(L)->plugins); /* For settlement.c. */
}

void plugins_push_function(lua_State *L, const char *name)
{
    modules_require(L, "features.plugins.runner");
    lua_getfield(L, -1, name);
    lua_remove(L, -2);
}

/* ---- Loading --------------------------------------------------------------------------------- */

/* The state of a running plugins_load() call. It is a local variable of that function, and the
 * engine's member `plugins_loading` points to it. */
struct plugins_loading {
    const struct store *store;
    lua_Integer count;   /* The number of enabled plugins. */
    lua_Integer current; /* The plugin that is being loaded, counted from 1. */
    struct error error;  /* The reason why the current plugin failed to load. */
};

const struct store *plugins_loading_store(struct policy *p)
{
    const struct plugins_loading *loading = engine_of(p)->plugins_loading;
    return loading != NULL ? loading->store : NULL;
}

static struct plugins_loading *loading_of(lua_State *L)
{
    return engine_of(vm_of(L))->plugins_loading;
}

/* Passes the installed plugins to the Lua plugin runner, and records how many there are to load. */
static int begin_loading(lua_State *L)
{
    plugins_push_function(L, "begin");
    plugins_push(L, loading_of(L)->store, true); /* true includes each plugin's files. */
    lua_call(L, 1, 1);
    loading_of(L)->count = lua_tointeger(L, -1);
    return 0;
}

/* Loads the plugin with the index loading_of(L)->current. Raises an error if too little of the VM's
 * memory would be left for running requests. */
static int load_current(lua_State *L)
{
    const struct sandbox *sb = sandbox_of(L);
    /* Limit the memory of the policy and the plugins. Enough memory must stay free to load another
     * policy and to run requests, such as `plugin disable`. */
    size_t limit = (sb->memory_max - POLICY_LOADED_BYTES_MAX) / 2;
    plugins_push_function(L, "load");
    lua_pushinteger(L, loading_of(L)->current);
    lua_call(L, 1, 0);
    /* Collect garbage before concluding that the limit is exceeded. */
    if (sb->memory_bytes > limit) {
        (void)lua_gc(L, LUA_GCCOLLECT);
    }
    if (sb->memory_bytes > limit) {
        return luaL_error(L, "the policy and the plugins together use more than %d MiB",
                          (int)(limit >> 20));
    }
    return 0;
}

/* Replaces the plugin that failed to load with a placeholder, and remembers the first such
 * failure. */
static int replace_current(lua_State *L)
{
    struct loaded_plugins *plugins = &vm_of(L)->plugins;
    plugins_push_function(L, "replace_broken");
    lua_pushinteger(L, loading_of(L)->current);
    lua_pushstring(L, loading_of(L)->error.message);
    lua_call(L, 2, 1); /* Returns the plugin's name. */
    if (plugins->broken[0] == 0) {
        (void)snprintf(plugins->broken, sizeof plugins->broken, "%s", lua_tostring(L, -1));
        plugins->load_error = loading_of(L)->error;
    }
    return 0;
}

/* Copies the hooks, rules, commands and price function of the loaded plugins into the VM. */
static int finish_loading(lua_State *L)
{
    struct loaded_plugins *plugins = &vm_of(L)->plugins;
    plugins_push_function(L, "finish");
    /* The stack indexes of the four values that finish() returns. */
    enum { HOOKS_INDEX = 1, RULES_INDEX, COMMANDS_INDEX, PRICE_INDEX };
    lua_call(L, 0, 4);
    bool has_price = lua_isfunction(L, -1);
    plugins->price = luaL_ref(L, LUA_REGISTRYINDEX);
    plugins->has_price = has_price;
    for (int h = 0; h < HOOKS; h++) {
        if (lua_getfield(L, HOOKS_INDEX, hook_names[h]) == LUA_TTABLE) {
            size_t count = lua_rawlen(L, -1);
            plugins->hooks[h] = luaL_ref(L, LUA_REGISTRYINDEX);
            plugins->hooks_count[h] = count;
        }
        lua_settop(L, COMMANDS_INDEX); /* Pops the field if it was not a table. */
    }
    load_rule_flags(L, RULES_INDEX, &plugins->rules);
    plugins->commands = luaL_ref(L, LUA_REGISTRYINDEX);
    return 0;
}

static void unload(struct policy *p)
{
    struct loaded_plugins *plugins = &p->plugins;
    for (int h = 0; h < HOOKS; h++) {
        if (plugins->hooks_count[h] > 0) {
            luaL_unref(p->sb.L, LUA_REGISTRYINDEX, plugins->hooks[h]);
        }
    }
    if (plugins->has_price) {
        luaL_unref(p->sb.L, LUA_REGISTRYINDEX, plugins->price);
    }
    luaL_unref(p->sb.L, LUA_REGISTRYINDEX, plugins->commands);
    *plugins = (struct loaded_plugins){ .commands = LUA_NOREF };
}

int plugins_load(struct policy *p, const struct store *s, struct error *e)
{
    struct policy_engine *engine = engine_of(p);
    struct plugins_loading loading = { .store = s };
    engine->plugins_loading = &loading;
    unload(p);
    int rc = engine_run(p, begin_loading, UINT64_MAX / 2, e); /* No instruction limit. */
    for (loading.current = 1; rc == 0 && loading.current <= loading.count; loading.current++) {
        if (engine_run(p, load_current, engine->budget, &loading.error) != 0) {
            rc = engine_run(p, replace_current, engine->budget, e);
        }
    }
    if (rc == 0) {
        rc = engine_run(p, finish_loading, engine->budget, e);
    }
    engine->plugins_loading = NULL;
    return rc;
}

void plugins_load_defs(lua_State *L, const struct loaded_policy *a, struct load_defs *out)
{
    int commands = vm_of(L)->plugins.commands;
    size_t first = out->count;
    if (commands == LUA_NOREF) {
        return;
    }
    load_defs(L, a, commands, out);
    lua_rawgeti(L, LUA_REGISTRYINDEX, commands);
    for (size_t i = first; i < out->count; i++) {
        lua_getfield(L, -1, out->def[i]->name);
        lua_getfield(L, -1, "run");
        /* The function `run` has a `tx` object as an upvalue. tx->id is the plugin's name. */
        (void)lua_getupvalue(L, -1, UPVALUE_TX);
        const struct object *tx = lua_touserdata(L, -1);
        out->def[i]->plugin = mem_strndup(tx->id, tx->id_len);
        if (out->def[i]->plugin == NULL) {
            luaL_error(L, "out of memory while loading the plugins");
        }
        lua_pop(L, 3);
    }
    lua_pop(L, 1);
}
