/* A task is one coroutine in a VM. Its state changes as follows:
 *
 * - READY -> RUNNING when it is scheduled.
 * - RUNNING -> READY when its time slice ends.
 * - RUNNING -> CALLING to wait for a command, a cluster operation or a file write.
 * - RUNNING -> SLEEPING to wait for its timer.
 * - RUNNING -> BLOCKED when its client is slow (scripts_pause()), or when it runs a hook or timer
 *   handler that must wait for the next event.
 * - RUNNING -> DONE when it returns, fails, exits or exceeds its budget.
 * - CALLING, SLEEPING or BLOCKED -> READY when the wait is over.
 * - Any waiting state -> READY -> DONE when it is killed.
 *
 * A READY task is queued exactly once: in the run queue, or in the throttled queue if its plugin
 * has used too much CPU time. Tasks in other states are in neither queue.
 *
 * The member `await` is set while the task is CALLING, and while it is SLEEPING between two
 * attempts of a command. The done() callback is called exactly once, and never from inside
 * scripts_line(), scripts_run() or scripts_kill(). */
#ifndef USHER_SCRIPT_TASK_H
#define USHER_SCRIPT_TASK_H

#include <lua.h>

#include "command/request.h"
#include "sandbox/random.h"
#include "script/tasks/await.h"
#include "script/tasks/script_vm.h"

enum task_state { TASK_READY, TASK_RUNNING, TASK_CALLING, TASK_SLEEPING, TASK_BLOCKED, TASK_DONE };

struct script_feed;

struct task {
    struct vm *vm;
    struct session *session;  /* NULL unless a client's session started the task. */
    struct task *next, *prev; /* Links in scripts->tasks. */
    struct task *queue_next;  /* Link in the run queue. */
    uint64_t id, started_ms;
    char name[64];
    enum task_state state;
    lua_State *co;
    /* `ref` is the registry reference to `co`. `args` is the number of arguments to pass when `co`
     * is next resumed. */
    int ref, args;
    uint64_t budget;         /* Instructions remaining. */
    uint64_t used;           /* Instructions executed so far. `ps` shows this number. */
    struct env_timer *timer; /* Wakes the task from SLEEPING. */
    struct await *await;
    struct script_feed *feeds;         /* The task's open node.feed() subscriptions. */
    void (*end_feeds)(struct task *t); /* Closes `feeds`. NULL until the task opens a feed. */
    struct handler *handler;           /* The hook or timer handler that the task runs, or NULL. */
    bool paused, exited, ending, failed_early;
    bool is_console_line;
    /* `resumed` is true once the task has run. `throttled` is true while it is in the throttled
     * queue. */
    bool resumed, throttled;
    bool is_job; /* No client waits for it, so it gives way to writes. */
    bool has_mailed;
    bool is_seeded; /* Whether `random` is the source of its math.random. */
    bool has_drawn; /* Whether it has taken a number from `random`. */
    struct random random;
    int exit_status;
    /* The error that kept the task from starting. It is valid only if `failed_early` is set. */
    struct error early;
    char kill_reason[80];
    const struct task_events *on;
    void *arg;
    struct policy_user user;
    /* The newest log index that this task has seen (see request.h). It is used only if the task has
     * no session. */
    uint64_t seen_index;
    struct request *node_request; /* For a node command, the request to respond to. */
    const struct call *node_call;
    char run_stop[ERROR_MESSAGE_BYTES]; /* The last error with which the leader stopped its run. */
    int64_t run_id, run_token;          /* Of the run that its script makes, or 0. */
    uint64_t progress_ms;               /* Its age when its job last made progress. */
    char run[96];         /* The node command's value of RUN_OPTION, which its own calls inherit. */
    struct buf response;  /* The JSON text, if the node command builds it with host.respond(). */
    struct buf rejection; /* See task_reason.h. */
};

/* Creates a task that has not started yet. In a plugin's VM, the task runs as the plugin and `user`
 * is ignored. Returns NULL if the node is stopping, there are too many tasks, or memory runs
 * out. */
struct task *task_new(struct vm *vm, struct session *session, const char *name,
                      const struct policy_user *user);
void task_start(struct task *t); /* t->co must hold the function and its t->args arguments. */
/* Like task_start(), but runs the first time slice immediately if possible. The task's done()
 * callback may therefore be called before this function returns. `t` is queued instead if another
 * task is running or its plugin has used up its CPU allowance. */
void task_start_now(struct task *t);
/* Resumes a task for one time slice, or ends it if it was killed or could not start. May free `t`.
 */
void task_run_slice(struct task *t);
/* Charges the CPU time of the task's latest time slice to its plugin's CPU allowance. */
void task_charge_slice(const struct task *t);
void task_wake(struct task *t); /* Makes a CALLING, SLEEPING or BLOCKED task READY. */
/* Ends a task that could not be set up, and reports `status` and the error `e` as its result. Call
 * it instead of task_start(). The scheduler reports them on its next pass. */
void task_fail(struct task *t, int status, const struct error *e);
/* Marks a task as killed. The scheduler ends the task on its next pass and reports ERR_CANCELED
 * with the message `why`. A task that is waiting is put into the run queue for that purpose. */
void task_kill(struct task *t, const char *why);
/* Frees a task without calling done(), and cancels the operation that the task is waiting for. The
 * task must not be running. */
void task_drop(struct task *t);
/* Returns the task whose Lua code called the current C function. Raises an error if `L` is not that
 * task's own coroutine. MAY_RAISE */
struct task *task_current(lua_State *L);
const char *task_state_name(int state);
/* Creates the timer that runs the tasks that are ready. */
struct env_timer *task_scheduler_timer(struct scripts *s);
/* Creates the timer that resumes throttled tasks. */
struct env_timer *task_unthrottle_timer(struct scripts *s);
/* Kills all tasks, and calls s->halted once they have ended. */
void tasks_kill_all(struct scripts *s);
/* Starts a task in `vm` that makes the Lua call name(fn, text, ctx). `name` is a function of the
 * script runtime. `fn` is a registry reference to a Lua function. `ctx` is the context table for
 * `user`. The task runs as `user`, which must stay valid until the done() callback. Returns NULL if
 * task_new() fails. */
struct task *task_call(struct vm *vm, const char *task_name, const char *name, int fn,
                       struct span text, const struct policy_user *user,
                       const struct task_events *on, void *arg);

/* ---- A copy of a user, for objects that outlive the user's request or connection ------------- */

/* A copy of a user, with its own storage for the name and the roles. */
struct user_copy {
    struct policy_user user; /* This user's strings are stored in `name` and `roles` below. */
    char *name, **roles;
};

/* Makes a deep copy of a user's name and roles, which the caller frees with user_copy_free(). */
void user_copy_init(struct user_copy *kept, const struct policy_user *user);
void user_copy_free(struct user_copy *kept);
/* [-0, +1] Pushes a command's `ctx` table: { user = { name, access, staff_role, roles } }.
 * MAY_RAISE */
void push_context(lua_State *L, const struct policy_user *user);

/* ---- The console session of one client (script_session.c) ------------------------------------ */

struct session {
    struct vm *vm;
    struct user_copy user;
    int env;             /* Registry reference to the session's table of globals. */
    uint64_t seen_index; /* Lets the session read its own writes (see request.h). */
    bool is_extended;    /* See scripts_session_extend(). */
    bool confirms;       /* See scripts_session_confirm(). */
};

/* [-0, +1] Pushes a new table of globals that inherits from the VM's shared globals. MAY_RAISE */
void push_script_globals(lua_State *L);

#endif
