/* Loads a policy's bundle of files. The file policy.lua returns the table that policy{...} builds.
 * That table is copied into C structs once, so that requests do not have to search it. Loading runs
 * under the normal instruction budget, so a policy that loops forever is rejected. */
#include <lauxlib.h>
#include <string.h>

#include "base/mem.h"
#include "command/command_lua.h"
#include "policy/engine/loading/load.h"
#include "policy/policy.h"
#include "policy/rules/rules.h"
#include "policy/vm/vm_values.h"
#include "sandbox/chunks.h"

static char *copy_name(lua_State *L, struct span name)
{
    char *copy = mem_strndup(name.data, name.len);
    if (copy == NULL) {
        luaL_error(L, "out of memory while loading the policy");
    }
    return copy;
}

/* Returns the field `name` of the table at index `table`, which is a duration in milliseconds.
 * Raises an error unless the field is a positive integer. */
static uint64_t get_ms(lua_State *L, int table, const char *name)
{
    lua_getfield(L, table, name);
    lua_Integer ms = lua_tointeger(L, -1);
    lua_pop(L, 1);
    if (ms <= 0) {
        luaL_error(L, "policy: %s must be a duration", name);
    }
    return (uint64_t)ms;
}

/* Returns a registry reference to the function in field `name` of the table on top, or LUA_NOREF if
 * there is none. [-0, +0] */
static int ref_function_field(lua_State *L, const char *name)
{
    if (lua_getfield(L, -1, name) != LUA_TFUNCTION) {
        lua_pop(L, 1);
        return LUA_NOREF;
    }
    return luaL_ref(L, LUA_REGISTRYINDEX);
}

void load_rule_flags(lua_State *L, int list, struct rule_flags *out)
{
    for (lua_Integer i = 1; lua_rawgeti(L, list, i) == LUA_TTABLE; i++) {
        /* A rule's field `on` is a table whose keys are the kinds of request ("verbs") that the
         * rule applies to. */
        if (lua_getfield(L, -1, "on") != LUA_TTABLE) {
            luaL_error(L, "policy: rule %d was not created with rule{...}", (int)i);
        }
        for (int v = 0; v < VERBS; v++) {
            lua_getfield(L, -1, rule_verbs[v]);
            out->verbs[v] = out->verbs[v] || lua_toboolean(L, -1);
            lua_pop(L, 1);
        }
        out->keep = lua_getfield(L, -1, "keep") != LUA_TNIL || out->keep;
        out->always = lua_getfield(L, -2, "always") != LUA_TNIL || out->always;
        lua_pop(L, 3);
        lua_getfield(L, -1, "seat");
        out->seat = out->seat || lua_isfunction(L, -1);
        lua_getfield(L, -2, "overbook"); /* The rule is now at -2, below the value of `seat`. */
        out->overbook = out->overbook || lua_toboolean(L, -1);
        lua_pop(L, 3); /* Pop the rule and the values of its fields `seat` and `overbook`. */
    }
    lua_pop(L, 1); /* Pop the value that ended the loop. */
}

static void read_rules(lua_State *L, int table, struct ruleset *set)
{
    if (lua_getfield(L, table, "rules") != LUA_TTABLE) {
        luaL_error(L, "policy: rules must be a list");
    }
    load_rule_flags(L, lua_gettop(L), &set->own_rules);
    if (lua_getfield(L, table, "observers") == LUA_TTABLE) {
        load_rule_flags(L, lua_gettop(L), &set->own_rules);
    }
    set->overbook = set->own_rules.overbook;
    lua_pop(L, 2);
}

/* Reads a ruleset's `charges`, which is either a fixed list or a function. [-0, +0] */
static void read_charges(lua_State *L, int table, struct ruleset *set)
{
    lua_getfield(L, table, "inherits_charges");
    set->inherits_charges = lua_toboolean(L, -1);
    lua_pop(L, 1);
    if (lua_getfield(L, table, "charges") == LUA_TFUNCTION) {
        set->charges_function = luaL_ref(L, LUA_REGISTRYINDEX);
        return;
    }
    if (lua_istable(L, -1) && lua_rawlen(L, -1) > 0) {
        set->charges = mem_zalloc(sizeof(*set->charges));
        if (set->charges == NULL) {
            luaL_error(L, "out of memory while loading the policy");
        }
        charges_read(L, -1, 0, set->charges); /* Event 0: not tied to a specific event. */
    }
    lua_pop(L, 1);
}

/* Reads the field `hooks` of the table at index `table`. [-0, +1] */
static void read_hooks(lua_State *L, int table, struct ruleset *set)
{
    if (lua_getfield(L, table, "hooks") == LUA_TTABLE) {
        for (int i = 0; i < HOOKS; i++) {
            set->hooks[i] = ref_function_field(L, hook_names[i]);
        }
    }
}

/* Pops a ruleset's Lua table and fills `set` from it. `set->ref` gets a registry reference to the
 * table. [-1, +0] */
static void read_ruleset(lua_State *L, struct ruleset *set, struct span name)
{
    int table = lua_gettop(L);
    /* Clear the references first, so that load_free() can safely clean up after an error. */
    set->ref = set->price = set->charges_function = LUA_NOREF;
    for (int i = 0; i < HOOKS; i++) {
        set->hooks[i] = LUA_NOREF;
    }
    vm_check_type(L, table, LUA_TTABLE, "policy: a ruleset");
    set->name = copy_name(L, name);
    set->hold_ttl_ms = get_ms(L, table, "hold_ttl");
    set->hold_max_ms = get_ms(L, table, "hold_max");
    read_rules(L, table, set);
    set->price = ref_function_field(L, "price");
    read_charges(L, table, set);
    read_hooks(L, table, set);
    lua_settop(L, table);
    set->ref = luaL_ref(L, LUA_REGISTRYINDEX);
}

static size_t count_keys(lua_State *L, int table)
{
    size_t n = 0;
    lua_pushnil(L);
    while (lua_next(L, table)) {
        lua_pop(L, 1);
        n++;
    }
    return n;
}

/* Reads the default ruleset, which is the policy table at index `policy` itself, and the named
 * rulesets in its field `rulesets`. */
static void read_rulesets(lua_State *L, int policy, struct loaded_policy *out)
{
    lua_getfield(L, policy, "rulesets");
    int named = lua_gettop(L);
    size_t n = lua_istable(L, named) ? count_keys(L, named) : 0;
    out->sets = mem_zalloc((n + 1) * sizeof(*out->sets));
    if (out->sets == NULL) {
        luaL_error(L, "out of memory while loading the policy");
        return; /* Unreachable. */
    }
    lua_pushvalue(L, policy);
    read_ruleset(L, &out->sets[out->sets_count++], span_of(""));
    if (n > 0) {
        lua_pushnil(L);
        while (lua_next(L, named)) {
            if (lua_type(L, -2) != LUA_TSTRING) {
                luaL_error(L, "policy: ruleset names must be strings");
            }
            read_ruleset(L, &out->sets[out->sets_count++], vm_to_span(L, -2));
        }
    }
    lua_settop(L, named - 1);
}

/* Reads `follower`, which a feature may have added as { prefix =, home =, hooks = }. */
static void read_follower(lua_State *L, int policy, struct loaded_policy *out)
{
    struct follower *follower = &out->follower;
    int table = lua_gettop(L) + 1;
    for (int i = 0; i < HOOKS; i++) {
        follower->set.hooks[i] = LUA_NOREF;
    }
    if (lua_getfield(L, policy, "follower") == LUA_TTABLE) {
        lua_getfield(L, table, "prefix");
        follower->prefix = copy_name(L, vm_check_span(L, -1, "the follower's prefix"));
        lua_getfield(L, table, "home");
        follower->home = ruleset_find(out, vm_check_span(L, -1, "the follower's home"));
        read_hooks(L, table, &follower->set);
    }
    lua_settop(L, table - 1);
}

static void read_commands(lua_State *L, int policy, struct loaded_policy *out)
{
    lua_newtable(L);
    int commands = lua_gettop(L);
    if (lua_getfield(L, policy, "commands") == LUA_TTABLE) {
        int list = lua_gettop(L);
        for (lua_Integer i = 1; lua_rawgeti(L, list, i) != LUA_TNIL; i++) {
            /* The element is a command, a list of commands or a list of such lists. */
            command_table_add(L, commands, "policy: commands", 3);
        }
    }
    lua_settop(L, commands);
    lua_pushnil(L);
    out->any_command = lua_next(L, commands) != 0;
    lua_settop(L, commands);
    out->commands = luaL_ref(L, LUA_REGISTRYINDEX);
}

static void read_policy(lua_State *L, int policy, struct loaded_policy *out)
{
    lua_getfield(L, policy, "name");
    out->name = copy_name(L, lua_isstring(L, -1) ? vm_to_span(L, -1) : span_of("policy"));
    lua_pop(L, 1);
    read_rulesets(L, policy, out);
    read_follower(L, policy, out);
    read_commands(L, policy, out);
}

void load_free(struct policy *p, struct loaded_policy *loaded)
{
    lua_State *L = p->sb.L;
    for (size_t i = 0; i < loaded->sets_count; i++) {
        struct ruleset *set = &loaded->sets[i];
        luaL_unref(L, LUA_REGISTRYINDEX, set->ref);
        luaL_unref(L, LUA_REGISTRYINDEX, set->price);
        luaL_unref(L, LUA_REGISTRYINDEX, set->charges_function);
        mem_free(set->charges);
        for (int h = 0; h < HOOKS; h++) {
            luaL_unref(L, LUA_REGISTRYINDEX, set->hooks[h]);
        }
        mem_free(set->name);
    }
    for (int h = 0; loaded->follower.prefix != NULL && h < HOOKS; h++) {
        luaL_unref(L, LUA_REGISTRYINDEX, loaded->follower.set.hooks[h]);
    }
    mem_free(loaded->follower.prefix);
    luaL_unref(L, LUA_REGISTRYINDEX, loaded->commands);
    if (loaded->any_wrapper) {
        luaL_unref(L, LUA_REGISTRYINDEX, loaded->wrapped);
    }
    mem_free(loaded->sets);
    mem_free(loaded->name);
    memset(loaded, 0, sizeof(*loaded));
    loaded->commands = LUA_NOREF;
}

/* ---- Bundles ---- */

void bundle_push_files(lua_State *L, struct span bundle)
{
    struct reader r;
    struct span name, text;
    reader_init(&r, bundle.data, bundle.len);
    lua_newtable(L);
    while (policy_bundle_next(&r, &name, &text) == 0) {
        vm_push_span(L, name);
        vm_push_span(L, text);
        lua_rawset(L, -3);
    }
    if (r.failed || reader_left(&r) > 0) {
        luaL_error(L, "the bundle is damaged");
    }
}

/* Pushes the name of a policy's main file. `files` is the stack index of a table of the files by
 * name. The main file is policy.lua, or the policy's only file. Raises an error if neither exists.
 * [-0, +1] */
static void push_main_name(lua_State *L, int files)
{
    bool found = lua_getfield(L, files, "policy.lua") == LUA_TSTRING;
    lua_pop(L, 1);
    if (found) {
        lua_pushliteral(L, "policy.lua");
        return;
    }
    lua_pushnil(L);
    if (!lua_next(L, files)) {
        luaL_error(L, "the bundle is empty");
    }
    /* Check that there is no second file. lua_copy() changes the stack from (name, text) to
     * (name, name). lua_next() pops one name, and the other name is the result. */
    lua_copy(L, -2, -1);
    if (lua_next(L, files)) {
        luaL_error(L, "the bundle has no policy.lua");
    }
}

/* Runs the bundle's main file with engine/bundle.lua, and leaves its result on top of the stack. */
static void run_bundle(lua_State *L, struct span bundle)
{
    bundle_push_files(L, bundle);
    int files = lua_gettop(L);
    modules_require(L, "engine.bundle");
    lua_getfield(L, -1, "run");
    /* Call run({files=, chunks=, builtin=}, main file's name). `chunks` has the C functions that
     * compile the files, and `builtin` is the `require` function for built-in modules. */
    lua_createtable(L, 0, 3);
    lua_pushvalue(L, files);
    lua_setfield(L, -2, "files");
    chunks_open(L);
    lua_setfield(L, -2, "chunks");
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->sb.globals);
    lua_getfield(L, -1, "require");
    lua_setfield(L, -3, "builtin");
    lua_pop(L, 1);
    push_main_name(L, files);
    lua_call(L, 2, 1);
}

void load_bundle(lua_State *L, struct span bundle, struct loaded_policy *out)
{
    int top = lua_gettop(L);
    if (bundle.data == NULL) {
        modules_push_builtin(L, "policy/default/policy");
        lua_pushliteral(L, "policy");
        lua_call(L, 1, 1);
    } else {
        run_bundle(L, bundle);
    }
    /* policy{...} always sets the field `rulesets`, which distinguishes its result from other
     * tables. */
    if (lua_type(L, -1) != LUA_TTABLE || lua_getfield(L, -1, "rulesets") != LUA_TTABLE) {
        luaL_error(L, "policy.lua must return policy{...}");
    }
    lua_pop(L, 1);
    read_policy(L, lua_gettop(L), out);
    lua_settop(L, top);
}

/* ---- Command definitions --------------------------------------------------------------------- */

void load_defs(lua_State *L, const struct loaded_policy *a, int commands, struct load_defs *out)
{
    lua_rawgeti(L, LUA_REGISTRYINDEX, commands);
    int table = lua_gettop(L);
    lua_pushnil(L);
    while (lua_next(L, table)) {
        struct command_def *def = NULL;
        struct error e;
        error_clear(&e);
        if (out->count == LOAD_DEFS_MAX) {
            luaL_error(L, "the policy has more than %d commands", LOAD_DEFS_MAX);
        }
        /* A command that overrides a built-in one may inherit that command's `guest`
         * declaration. */
        lua_rawgeti(L, LUA_REGISTRYINDEX, engine_of(vm_of(L))->builtin_commands);
        builtins_inherit_guest(L, -2, -1); /* -2 is the command, -1 the table of built-ins. */
        lua_pop(L, 1);
        (void)wrapping_apply(L, a);
        if (command_def_from_lua(L, lua_gettop(L), COMMAND_TRANSACTION, &def, &e) != 0) {
            luaL_error(L, "%s", e.message);
        }
        out->def[out->count++] = def;
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
}

void load_all_defs(lua_State *L, struct loaded_policy *a, struct load_defs *out)
{
    wrapping_load(L, a);
    load_defs(L, a, engine_of(vm_of(L))->builtin_commands, out);
    load_defs(L, a, a->commands, out);
    plugins_load_defs(L, a, out);
}

/* ---- The bundle format ----------------------------------------------------------------------- */

/* A bundle is the serialized list of a policy's files. Each file is stored as its name and its
 * text, both prefixed by a varint length. */

void policy_bundle_begin(struct buf *out) { buf_clear(out); }

void policy_bundle_add(struct buf *out, struct span name, struct span text)
{
    buf_put_span(out, name);
    buf_put_span(out, text);
}

int policy_bundle_next(struct reader *r, struct span *name, struct span *text)
{
    if (r->failed || reader_left(r) == 0) {
        return -1;
    }
    *name = reader_bytes(r);
    *text = reader_bytes(r);
    return r->failed ? -1 : 0;
}
