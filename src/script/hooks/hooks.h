/* The hooks and timers that node scripts register with on() and every(). */
#ifndef USHER_SCRIPT_HOOKS_H
#define USHER_SCRIPT_HOOKS_H

#include "script/tasks/script_vm.h"

/* Allocates the private data that hook_events.c keeps for a node. Returns NULL if memory runs out.
 */
struct hook_state *hook_state_new(bool profile_has_policy);
void hook_state_free(struct hook_state *x); /* `x` may be NULL. */
/* Runs periodically to detect new snapshots, and to save the log position that the commit hooks
 * have reached. During shutdown, it only checks whether the hook handlers have finished. */
void hooks_tick(struct scripts *s);
/* Frees the VM's hook handlers, including their timers and their queued events. */
void hooks_free_vm(struct vm *vm);
void hooks_activate(struct vm *vm); /* Starts the VM's timers. */
/* Moves the unprocessed events of the old VM's handlers to the new VM's handlers during a
 * reload. `new_vm` is NULL if the script was removed. */
void hooks_move(struct vm *old, struct vm *new_vm);
/* Keeps the commits for a script that has failed to load at the start, until hooks_reloaded(). */
void hooks_script_failed(struct scripts *s, const char *path);
void hooks_reloaded(struct scripts *s); /* Call it once a reload has replaced the scripts. */
/* [-0, +0] If the script has missed commits since the last reload, sets `gap` in the table on top
 * of the stack. MAY_RAISE */
void hooks_set_gap(lua_State *L, const struct vm *vm);
/* Notes that a task sends a command that writes. */
void hooks_note_write(struct task *t, const struct span *argv, size_t argc);
/* Implements node.handler_problems(), which lists this node's lost commits as { kind, script,
 * first, last } (commit_losses.h), and its handlers that trigger themselves as { kind = "loop",
 * script, at, job, calls }. [-0, +1] MAY_RAISE */
int node_handler_problems(lua_State *L);
/* Implements node.clear_lost_commits(index), which forgets the losses that end by that log entry.
 * [-0, +0] MAY_RAISE */
int node_clear_lost_commits(lua_State *L);
/* Further flags for cluster_vitals.policy_state. */
#define SCRIPT_FAILED (1ull << 34) /* A script has raised an error since it was loaded. */
#define HANDLER_LOOPS (1ull << 35) /* A handler triggers itself. */

/* Fires `leader` for a VM that has started after this node has learned of the current leader. */
void hooks_tell_leader(struct vm *vm);

/* Calls `fn` with the label and the error of each hook or timer whose last call failed. The label
 * is usually FILE:LINE. */
void hooks_each_failing(const struct vm *vm,
                        void (*fn)(void *arg, const char *label, const char *error), void *arg);

/* Implements on(name, fn, options), which registers a handler, and on(name), which lists the hook's
 * handlers. [-0, +n] MAY_RAISE */
int host_on(lua_State *L);
/* Implements every(ms, fn, options, at_ms, zone), which registers a timer that calls `fn` every
 * `ms` milliseconds. If `at_ms` is given, `fn` instead runs daily, `at_ms` milliseconds after
 * midnight in the time zone `zone`. The Lua caller has checked that the zone exists. [-0, +n]
 * MAY_RAISE */
int host_every(lua_State *L);
/* Implements node.before_halt(fn), which registers a handler for scripts_finish(). `fn` must
 * limit its own time. [-0, +0] MAY_RAISE */
int node_before_halt(lua_State *L);
/* Implements host.next(result): waits for the handler's next event. Returns its JSON payload (""
 * for a timer) and the number of events dropped before it. `result` is what the handler has
 * returned for the previous event. [-0, +n] MAY_RAISE */
int host_next(lua_State *L);
/* Implements host.failed(message), which records an error that a handler raised. [-0, +n]
 * MAY_RAISE */
int host_failed(lua_State *L);
/* Implements on_job(name, fn, options, timer), which registers the handler for the jobs with this
 * name. A job with a schedule has the function `timer` for handler_new_schedule(). [-0, +n]
 * MAY_RAISE */
int host_on_job(lua_State *L);
/* Implements node.try_job(owner, name, timeout_ms), which calls a job's handler on this node
 * without a job. Returns true, or false and the error, or nothing if no handler ran to its end. */
int node_try_job(lua_State *L);
/* Implements node.jobs(), which lists the job queues from this node's store, even without a leader.
 * Each queue has the field `handled`, which is true if this node has a handler for its jobs. The
 * second result is a table with the limits on the number and total size of the jobs that one owner
 * (a plugin or the policy) may have. The third is true if all jobs are paused. The fourth lists
 * the queues for which this node has a schedule.
 * [-0, +n] MAY_RAISE */
int node_jobs(lua_State *L);
/* Implements node.schedules(), which returns the list of the queues whose schedules this node's
 * code declares, and the set of the plugins that are loaded. */
int node_schedules(lua_State *L);
/* [-0, +0] Describes the handlers that the VM has registered for `hook`, or all of its handlers if
 * `hook` is NULL. Appends one table per handler to the list on top of the stack. MAY_RAISE */
void push_handlers(lua_State *L, const struct vm *vm, const char *hook);

#endif
