/* Loads Lua code into the policy VM: bundles (the packed source files of a policy), compiled-in
 * modules and commands. */
#ifndef USHER_POLICY_LOAD_H
#define USHER_POLICY_LOAD_H

#include <lua.h>
#include <stdbool.h>

#include "policy/engine/engine.h"

/* ---- Bundles (load.c) ------------------------------------------------------------------------ */

/* Compiles and runs a bundle and fills `out`, which must be empty. A bundle with NULL data means
 * the default policy. The caller must free `out` even if this raises an error. [-0, +0] */
void load_bundle(lua_State *L, struct span bundle, struct loaded_policy *out);
/* Pushes the bundle's files as the table {file name = text}. Raises an error if the bundle is
 * damaged. [-0, +1] */
void bundle_push_files(lua_State *L, struct span bundle);
/* Sets the flags in `out` that say which kinds of rules occur in the Lua list at stack index
 * `list`. [-0, +0] */
void load_rule_flags(lua_State *L, int list, struct rule_flags *out);
/* Frees a loaded policy. Does not raise. Leaves the struct empty. */
void load_free(struct policy *p, struct loaded_policy *a);

/* The command definitions that load_defs() collects. */
#define LOAD_DEFS_MAX (512 + PLUGINS_MAX * PLUGIN_COMMANDS_MAX)
struct load_defs {
    struct command_def *def[LOAD_DEFS_MAX];
    size_t count;
};
/* Appends to `out` the definitions of all commands in a Lua table. `commands` is the registry
 * reference of that table, and the commands get the wrappers that apply under the policy `a`. The
 * caller owns the definitions, even after an error. Raises a Lua error for an invalid declaration.
 * [-0, +0] */
void load_defs(lua_State *L, const struct loaded_policy *a, int commands, struct load_defs *out);
/* Does the same for the built-in commands, those of the policy `a` and those of the plugins. */
void load_all_defs(lua_State *L, struct loaded_policy *a, struct load_defs *out);

/* ---- Compiled-in Lua code (builtins.c) ------------------------------------------------------- */

/* Runs the compiled-in files, defines the globals that policies use, and stores the built-in
 * commands. [-0, +0] */
void builtins_open(lua_State *L);
/* Gives a policy's command that omits `guest` the declaration of the built-in command that it
 * replaces, if guest_declaration_is_inherited() says so.
 *
 * `copy` is the stack index of the policy's command. `originals` is the stack index of a table that
 * maps names to built-in commands. [-0, +0] */
void builtins_inherit_guest(lua_State *L, int copy, int originals);
/* Implements the Lua function where(f), which returns the location of the definition of the
 * function f, such as "policy.lua:5". */
int builtins_where(lua_State *L);

/* ---- Plugins (plugin_load.c) ----------------------------------------------------------------- */

/* Loads lua/features/plugins/runner.lua and gives it the C functions that it needs. [-0, +0] */
void plugins_open(lua_State *L);
/* Pushes the function `name` of features/plugins/runner.lua. [-0, +1] */
void plugins_push_function(lua_State *L, const char *name);
/* Loads the enabled plugins of `s` into p->plugins, replacing the previous ones. It fails only if
 * memory runs out or the store is damaged. Do not call it from inside engine_run(). A plugin that
 * fails to load is replaced with a placeholder and does not cause an error here. */
int plugins_load(struct policy *p, const struct store *s, struct error *e);
/* Returns the store whose plugins are being loaded, or NULL outside plugins_load(). */
const struct store *plugins_loading_store(struct policy *p);
/* Appends the definitions of the loaded plugins' commands to `out`. [-0, +0] */
void plugins_load_defs(lua_State *L, const struct loaded_policy *a, struct load_defs *out);

/* ---- Wrappers (wrapping.c) ------------------------------------------------------------------- */

/* Gives lua/engine/wrappers.lua the built-in commands and its C functions. [-0, +0] */
void wrapping_open(lua_State *L);
/* Stores in `a` its own wrappers combined with those of the loaded plugins. [-0, +0] */
void wrapping_load(lua_State *L, struct loaded_policy *a);
/* If the command on top of the stack has wrappers under the policy `a`, replaces it with its
 * wrapped copy and returns true. [-1, +1] */
bool wrapping_apply(lua_State *L, const struct loaded_policy *a);

/* ---- `require` (modules.c) ------------------------------------------------------------------- */

/* Sets the global `require` that compiled-in files use. Raises an error if lua_dir was not made for
 * this version. [-0, +0] */
void modules_open(lua_State *L);
/* Pushes a new `require` function for compiled-in modules. It has its own cache, so it loads a
 * separate instance of each module. [-0, +1] */
void modules_push_require(lua_State *L);
/* Loads the module `name` with the Lua global `require`, and pushes the module. [-0, +1] */
void modules_require(lua_State *L, const char *name);
/* Compiles a built-in Lua file, or its override in lua_dir, and pushes the chunk. `name` is a path
 * without ".lua". Raises an error if the file does not exist or does not compile.
 * [-0, +1] */
void modules_push_builtin(lua_State *L, const char *name);

/* ---- Commands (command_table.c) -------------------------------------------------------------- */

/* The functions below look up the Lua tables that define transaction commands. The policy's
 * commands take precedence over those of plugins, and both over the built-in ones. */

/* Pushes some temporary values, and then the table that defines the command `name`. Raises NOTFOUND
 * if there is no such command. The table is writable, so never pass it to a script. It searches the
 * policy first, then the plugins, and then the built-in commands. Returns whether the command is
 * wrapped. [-0, +2 to 6] */
bool command_table_push(lua_State *L, const char *name);
/* Returns true if the built-in command `name` is certainly not overridden: the policy does not
 * define it, nothing wraps it, and no directory of replacement Lua files (`lua_dir`) is configured.
 * [-0, +0] */
bool command_is_unmodified(lua_State *L, const char *name);

/* Pops a command or a list of commands and adds them to the table at index `to`. Lists may be
 * nested up to `depth` - 1 levels. `from` names their source in error messages. [-1, +0] */
void command_table_add(lua_State *L, int to, const char *from, int depth);

/* tx:completion(command, argument) returns the tab-completion function of a command's argument, or
 * nil. Raises NOPERM if the user may not run the command. */
int tx_completion(lua_State *L);

#endif
