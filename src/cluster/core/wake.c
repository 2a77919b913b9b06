/* Schedules and runs the cluster's work loop. Also queues callbacks and fatal errors, which the
 * work loop delivers later. */
#define LOG_MODULE "cluster"

#include "cluster/core/core.h"

#include <stdarg.h>

#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/core_state.h"

/* Queues the call cb(arg, status). The work loop makes that call after this function has
 * returned. */
void cluster_defer_callback(struct cluster *c, cluster_read_cb cb, void *arg, int status)
{
    struct core_state *state = c->core_state;
    struct deferred_callback *deferred = mem_must_alloc(sizeof *deferred);
    *deferred = (struct deferred_callback){ .cb = cb, .arg = arg, .status = status };
    QUEUE_PUSH(&state->deferred, deferred, next);
    c->run_again = true;
    cluster_schedule(c);
}

/* Runs and frees all queued callbacks, including those that are queued in the meantime. */
static void run_deferred_callbacks(struct cluster *c)
{
    struct core_state *state = c->core_state;
    for (struct deferred_callback *deferred; (deferred = state->deferred.first) != NULL;) {
        QUEUE_POP(&state->deferred, next);
        if (deferred->cb != NULL) {
            deferred->cb(deferred->arg, deferred->status);
        }
        mem_free(deferred);
        c->run_again = true; /* The callback may have created more work. */
    }
}

/* Runs the cluster's work loop until no work is left. This includes new work from callbacks. If the
 * loop is already running, the call only requests another pass. The call may free the cluster. */
void cluster_wake(struct cluster *c)
{
    struct core_state *state = c->core_state;
    if (state->in_work_loop) {
        c->run_again = true;
        return;
    }
    state->in_work_loop = true;
    do {
        c->run_again = false;
        c->announce->work_pass(c); /* Lets each submodule do its pending work. */
        run_deferred_callbacks(c);
    } while (c->run_again);
    state->in_work_loop = false;
    c->announce->work_done(c);
}

/* Schedules the cluster's work loop for the end of this event loop iteration. */
void cluster_schedule(struct cluster *c)
{
    c->run_again = true;
    if (!c->core_state->in_work_loop) {
        c->env->ops->defer(c->env, &c->core_state->scheduled);
    }
}

/* Pauses the applying of log entries until the next event loop iteration, so that other work can
 * run. */
void cluster_yield(struct cluster *c)
{
    c->core_state->yielding = true;
    c->env->ops->timer_start(c->core_state->yield_timer, 0);
}

/* Returns true while the cluster has paused its work to let the event loop run. */
bool cluster_is_yielding(const struct cluster *c) { return c->core_state->yielding; }

static void on_scheduled(void *arg) { cluster_wake(arg); }

/* Resumes the work loop after it has yielded to the event loop. */
static void on_yield_timer(void *arg)
{
    struct cluster *c = arg;
    c->core_state->yielding = false;
    cluster_wake(c);
}

/* Allocates the private state and the timer of the core submodule. Returns 0 or ERR_NOMEM. */
int core_state_open(struct cluster *c)
{
    struct core_state *state = mem_zalloc(sizeof *state);
    if (state == NULL) {
        return ERR_NOMEM;
    }
    c->core_state = state;
    state->scheduled = (struct env_defer){ .cb = on_scheduled, .arg = c };
    state->yield_timer = c->env->ops->timer_new(c->env, on_yield_timer, c);
    return state->yield_timer != NULL ? 0 : ERR_NOMEM;
}

/* Cancels scheduled work and frees the core submodule's state, if it was allocated. */
void core_state_close(struct cluster *c)
{
    struct core_state *state = c->core_state;
    if (c->core_state == NULL) {
        return;
    }
    c->env->ops->undefer(c->env, &state->scheduled);
    if (state->yield_timer != NULL) {
        c->env->ops->timer_free(state->yield_timer);
    }
    mem_free(c->core_state);
}

/* Logs a fatal error and queues it for the `fatal` callback in the cluster's options. If
 * `stop_process` is true, the node also stops exchanging messages. Normally only the first error is
 * reported. A later error is reported too if it is the first with `stop_process` set. */
void cluster_fail(struct cluster *c, bool stop_process, int code, const char *fmt, ...)
{
    struct core_state *state = c->core_state;
    if (!state->failed || (stop_process && !state->failure_stops)) {
        va_list args;
        va_start(args, fmt);
        error_clear(&state->failure);
        error_vset(&state->failure, code, fmt, args);
        va_end(args);
        state->failed = state->failure_pending = true;
        state->failure_stops = stop_process;
        log_error("%s", state->failure.message);
    }
    if (stop_process && !is_halted(c)) {
        set_lifecycle(c, LIFECYCLE_FAILED);
    }
    cluster_schedule(c);
}

bool has_deferred_callbacks(const struct cluster *c)
{
    return c->core_state->deferred.first != NULL;
}

/* Returns true if a fatal error is waiting to be reported, and marks that error as reported. *e and
 * *stop_process receive the values that were given to cluster_fail(). */
bool take_unreported_failure(struct cluster *c, struct error *e, bool *stop_process)
{
    struct core_state *state = c->core_state;
    bool pending = state->failure_pending;
    state->failure_pending = false;
    *e = state->failure;
    *stop_process = state->failure_stops;
    return pending;
}

/* Makes cluster_fail() report the next error. Normally it ignores every error after the first. */
void allow_next_failure(struct cluster *c) { c->core_state->failed = false; }
