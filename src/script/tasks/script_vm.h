/* A VM is a sandboxed Lua state with its own memory limit. The built-in node commands share one VM,
 * and every node script, plugin and session has its own. Memory is therefore accounted per script
 * and freed all at once, and a reload simply swaps VMs. */
#ifndef USHER_SCRIPT_VM_H
#define USHER_SCRIPT_VM_H

#include "sandbox/sandbox.h"
#include "script/config.h"
#include "script/script_impl.h"
#include "script/tasks/collector.h"

enum vm_kind { VM_SHIPPED, VM_SCRIPT, VM_SESSION, VM_PLUGIN };

struct handler;
struct plugin_instance;

struct vm {
    struct sandbox sandbox; /* Must be the first member; script_vm() relies on that. */
    struct scripts *scripts;
    struct vm *next;
    enum vm_kind kind;
    char *name;                    /* For a node script, its path. */
    int runtime, commands, checks; /* Registry references to these Lua tables. */
    size_t commands_count, checks_count;
    size_t tasks;        /* Number of tasks in this VM. */
    struct task *paused; /* The only task that may run, because of sandbox.is_paused, or NULL. */
    struct heap_collector collector; /* Unused in a plugin's VM, which has its own rules. */
    struct handler *handlers;        /* The on() and every() handlers, in registration order. */
    /* The commands that the VM defines. The VM holds a reference to each. */
    struct command_def **defs;
    size_t defs_count;
    bool retired; /* The VM will be closed as soon as it is no longer in use. */
    /* True while the VM's file is loading. Also set to deactivate a VM that a reload replaced. */
    bool loading;
    /* `errors` counts the errors of this VM's script. `loaded_ms` is the wall-clock time at which
     * the VM was loaded. */
    uint64_t errors, loaded_ms;
    char last_error[ERROR_MESSAGE_BYTES];
    /* A temporary buffer for C functions that may raise a Lua error. The VM owns the buffer, so
     * such an error cannot leak it. */
    struct buf scratch;
    /* The user that the VM's handlers run as. In a plugin's VM, the user is plugin:NAME, and all
     * tasks run as that user. */
    const struct policy_user *user;

    /* The members below are zero unless this is a plugin's VM (VM_PLUGIN). In such a VM, the member
     * `name` above holds the plugin's name. */
    struct plugin_instance *plugin;      /* Owned by the VM (plugins/plugin_host.h). */
    const struct config_plugin *profile; /* The plugin's entry in the profile, or NULL. */
    const char *const *outgoing; /* The URLs that the plugin may request, NULL-terminated. */
    /* The number of HTTP requests that still use this VM. Each keeps the VM open, even while no
     * task is running for that request. */
    size_t pins;
    /* A monotonic timestamp that limits the plugin's CPU use. Whenever the plugin runs, the
     * timestamp advances by PLUGIN_CPU_DIVISOR times the CPU time used. The plugin's tasks must
     * wait while the timestamp is too far in the future. */
    uint64_t cpu_paid_ns;
    bool exhausted; /* A task has reached the memory limit. */
};

/* Creates a sandboxed script VM and adds it to s->vms. Returns NULL and sets `e` on failure. */
struct vm *vm_new(struct scripts *s, enum vm_kind kind, const char *name, struct error *e);
void vm_retire(struct vm *vm); /* Closes the VM once nothing uses it. */
/* Closes the retired VMs that are no longer in use, or every VM if `all` is true. No task may be
 * running. */
void vm_sweep(struct scripts *s, bool all);
struct vm *script_vm(lua_State *L);
/* The `busy` callback for a sandbox that runs on the event loop. It prevents an election. */
void scripts_still_busy(void *scripts);
/* Calls `f` in protected mode with `arg` as a light userdata. Returns 0, or ERR_BADARG with the Lua
 * error in `e`. The call has no budget, so `f` must not run a script's code. */
int vm_protected(struct vm *vm, lua_CFunction f, void *arg, struct error *e);
/* Like vm_protected(), but for a function that may trigger a script's metamethods. Returns
 * ERR_LIMIT if the call exceeds `budget` instructions or BUDGETED_CPU_MS of CPU time. No script may
 * be running in the VM. */
int vm_budgeted(struct vm *vm, lua_CFunction f, void *arg, uint64_t budget, struct error *e);
/* Sets `e` to the error for a run that has exceeded its budget, and returns ERR_LIMIT. */
int vm_budget_error(const struct vm *vm, struct error *e);
/* Sets the VM's memory limit. A plugin has a fixed limit. Any other VM gets the per-script limit,
 * or less if the memory that all scripts share is nearly used up. Call it before each time
 * slice. */
void vm_update_memory_limit(struct vm *vm);
/* Returns the number of bytes that all script VMs use, excluding those of plugins. */
size_t vm_memory_total(const struct scripts *s);
/* Overwrites each of the plugin's secrets that occurs in `text` with asterisks. Lua code must not
 * be able to read a secret, but the response of a remote host may contain one. */
void vm_redact(const struct vm *vm, char *text, size_t len);
/* [-0, +1] Pushes the script runtime's function `name`. MAY_RAISE */
void push_runtime(lua_State *L, const char *name);

/* Returns the node's cluster, or raises an error while the node is starting. MAY_RAISE */
struct cluster *script_cluster(lua_State *L);
/* Returns the store of the node, or that of a spec's script host. MAY_RAISE */
struct store *script_store(lua_State *L);

/* [-0, +0] These functions set a field of the table on top of the stack. script_set_string() stores
 * NULL as "", and script_set_hex() stores 16 hexadecimal digits. MAY_RAISE */
void script_set_string(lua_State *L, const char *key, const char *value);
void script_set_integer(lua_State *L, const char *key, uint64_t value);
void script_set_bool(lua_State *L, const char *key, bool value);
void script_set_hex(lua_State *L, const char *key, uint64_t value);

#endif
