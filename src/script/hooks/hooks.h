/* The hooks and timers that node scripts register with on() and every(). */
#ifndef USHER_SCRIPT_HOOKS_H
#define USHER_SCRIPT_HOOKS_H

#include "script/tasks/script_vm.h"

/* Allocates the private data that hook_events.c keeps for a node. Returns NULL if memory runs out.
 * Free the result with mem_free(). */
struct hook_state *hook_state_new(void);
void hooks_tick(struct scripts *s);
void hooks_free_vm(struct vm *vm);
void hooks_activate(struct vm *vm); /* Starts the VM's timers. */
/* Moves the unprocessed events of the old VM's handlers to the new VM's handlers during a
 * reload. */
void hooks_move(struct vm *old, struct vm *new_vm);

/* Calls `fn` with the label and the error of each hook or timer whose last call failed. */
void hooks_each_failing(const struct vm *vm,
                        void (*fn)(void *arg, const char *label, const char *error), void *arg);

/* [-0, +n] The Lua functions host.on, host.every, host.next and host.failed. MAY_RAISE */
int host_on(lua_State *L);
int host_every(lua_State *L);
int host_next(lua_State *L);
int host_failed(lua_State *L);
/* The Lua functions host.on_job(), which registers a job handler, and node.jobs(), which lists the
 * job queues. [-0, +n] MAY_RAISE */
int host_on_job(lua_State *L);
int node_jobs(lua_State *L);
/* [-0, +0] Describes the handlers that the VM has registered for `hook`, or all of its handlers if
 * `hook` is NULL. Appends one table per handler to the list on top of the stack. MAY_RAISE */
void push_handlers(lua_State *L, const struct vm *vm, const char *hook);

#endif
