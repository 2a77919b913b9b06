/* Loads node scripts, and runs their commands and checks. Node scripts are Lua files that are built
 * in or listed in the node's configuration. */
#ifndef USHER_SCRIPT_NODE_SCRIPTS_H
#define USHER_SCRIPT_NODE_SCRIPTS_H

#include <lua.h>

#include "script/tasks/script_vm.h"

/* A Lua script file that the node runs. `vm` is NULL if the script failed to load. */
struct script_file {
    char *path;
    struct vm *vm;
    uint64_t text_hash; /* A hash of the text that `vm` runs. */
    struct buf modules; /* The bundle of the files that the script requires. */
    uint64_t modules_hash;
    char error[ERROR_MESSAGE_BYTES];
};

/* Returns a new array with an entry for each of `paths`, or NULL if memory runs out. `paths` is a
 * NULL-terminated list and is optional. No script is loaded yet. This function may run on any
 * thread. */
struct script_file *script_files_new(const char *const *paths, size_t *count);
void script_files_free(struct script_file *files, size_t count);
/* Loads the profile's script files at startup. It returns an error only if memory runs out, and not
 * if a script fails to load. */
int files_load(struct scripts *s, const char *const *paths, struct error *e);
/* Loads one more script from its text and modules, and starts its timers. Returns 0, or the error
 * with which it failed to load. Aborts if memory runs out. */
int files_add(struct scripts *s, const char *path, struct span text, struct span modules,
              struct error *e);
void files_free(struct scripts *s);
/* Frees the state of an unfinished reload. No background thread may still be working on that
 * reload. */
void reload_free(struct scripts *s);
/* Frees a heap-allocated configuration and its contents. `config` may be NULL. */
void profile_free(struct config *config);
/* Implements node.scripts(): returns the node's scripts in load order. */
int node_scripts(lua_State *L);
/* Implements node.reload(step). The command `reload` passes "settings", which reads and applies the
 * settings. The command `scripts reload` passes these values in turn:
 * 1. "read" reads the script files.
 * 2. "step" loads the new scripts for one time slice. It is repeated until it returns true.
 * 3. "sources" lists the `name` and `text` of the profile's scripts, for their check.
 * 4. "swap" replaces the running scripts with the new ones. */
int node_reload(lua_State *L);

/* A script whose top-level code is running in a new Lua state. */
struct script_load {
    struct vm *vm;
    struct span text, modules;
    lua_State *co;
    uint64_t budget;
    bool done;
};

/* Reads a script's source into `out`, and its modules into `file`. It blocks, so call it only at
 * startup or on a background thread. The script is read from disk and converted to UTF-8. If the
 * file does not exist on disk, a built-in file with the same path is used, if there is one. */
int script_read(struct env *env, struct script_file *file, struct buf *out, struct error *e);
/* Pushes a table that maps the path of each file in `bundle`, a packed set of Lua files, to the
 * file's text. An empty bundle gives an empty table. MAY_RAISE */
void script_push_modules(lua_State *L, struct span bundle);
/* Creates l->vm, with its flag `loading` set, and compiles the script. After an error, l->vm may
 * still have been created, and the caller must then pass it to vm_retire(). */
int script_load_begin(struct scripts *s, const struct script_file *file, struct span text,
                      struct script_load *l, struct error *e);
/* Runs a loading script for one time slice, or to its end if `whole` is true. Sets l->done when the
 * script has finished or failed. Once the script has finished, registers the commands that it
 * returned. Returns 0 or an error code. */
int script_load_step(struct script_load *l, bool whole, struct error *e);

/* ---- Node commands (script_commands.c) ------------------------------------------------------- */

/* [-1, +0] Pops a command{...} table and adds it to the commands of the VM being loaded. `file` is
 * used in error messages. MAY_RAISE */
void command_register(lua_State *L, const char *file);
/* Replaces the registry's node commands with the commands of all active VMs. After an error, the
 * caller must remove the offending VM and call this function again. */
int commands_publish(struct scripts *s, struct error *e);
/* Returns the script VM that provides a command, or NULL. */
struct vm *command_vm(const struct scripts *s, const struct command_def *def);

/* ---- Doctor checks and argument completion (checks.c) ---------------------------------------- */

/* Implements check(name, fn), which registers a `doctor` check. */
int host_check(lua_State *L);
/* Implements node.checks(): runs the checks of all scripts and returns a list of {check, status,
 * text, advice}. */
int node_checks(lua_State *L);
/* Implements node.complete(command, argument, prefix), which runs a script's tab completion
 * function for one argument of a command. Returns a list of strings, nothing if there is no such
 * function, or nil, message, code on failure. */
int node_complete(lua_State *L);

#endif
