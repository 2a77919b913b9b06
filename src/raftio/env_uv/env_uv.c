/* Implements the core of the libuv env: clocks, random bytes, timers, deferred calls and the table
 * of operations.
 *
 * Work is queued during an event loop iteration and run at its end. The requests of one iteration
 * thus become one batch, and their responses need one send. Two libuv handles call
 * run_queued_work(). A check handle calls it right after the loop has delivered I/O events. A
 * prepare handle calls it just before the loop would sleep, to pick up what timers and close
 * callbacks have queued. That function reads from the readable streams, runs the deferred calls,
 * sends the queued output, starts the jobs, and finally runs the deferred calls that have the
 * `late` flag. It repeats these steps until all queues are empty.
 *
 * uv_timer_start() counts from the loop's cached time, which is stale after a long callback, so the
 * cached time is updated first. libuv's clock may also be coarser than mono_ms(). If a timer fires
 * before it is due according to mono_ms(), it is restarted for the remaining time.
 *
 * libuv 1.44 runs timers until none is due, including those that the callbacks start. Work that
 * yields by restarting a timer would then keep the loop from ever polling its sockets. Such a timer
 * is therefore postponed to the next iteration.
 *
 * libuv closes handles asynchronously. timer_free() stops the timer at once, and its memory is
 * freed in the next iteration. The I/O environment itself lives until its own handles are closed.
 *
 * Invariants
 *   1 A timer's callback never runs before mono_ms() has reached its due time.
 *   2 A timer's callback does not run after timer_stop() or timer_free() has returned.
 *   3 The loop polls for I/O between a timer's callback and any timer that the callback starts. */
#include "raftio/env_uv/env_uv.h"

#include <time.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/mem.h"
#include "raftio/env_uv/env_uv_impl.h"
#include "raftio/stages.h"

static uint64_t mono_ns(struct env *env)
{
    (void)env;
    return uv_hrtime();
}

static uint64_t mono_ms(struct env *env)
{
    (void)env;
    return uv_hrtime() / 1000000;
}

static int64_t read_ms(clockid_t clock)
{
    struct timespec ts;
    int rc = clock_gettime(clock, &ts);
    ASSERT(rc == 0);
    return (int64_t)ts.tv_sec * 1000 + ts.tv_nsec / 1000000;
}

/* Returns the wall clock's time, and sets *jump_ms to how far the machine's clock is ahead of it.
 * CLOCK_BOOTTIME cannot be set, but counts suspensions. It is read last, so that a delay between
 * the two readings cannot look like a forward jump. */
static uint64_t read_wall_ms(struct env *env, uint64_t *jump_ms)
{
    struct env_uv *u = (struct env_uv *)env;
    int64_t machine_ms = read_ms(CLOCK_REALTIME);
    int64_t booted_ms = machine_ms - read_ms(CLOCK_BOOTTIME), step_ms = booted_ms - u->booted_ms;
    *jump_ms = step_ms > CLOCK_JUMP_MS_MAX ? (uint64_t)step_ms : 0;
    if (step_ms > 0 && *jump_ms == 0) {
        u->booted_ms = booted_ms;
    }
    return (uint64_t)machine_ms - *jump_ms;
}

static uint64_t wall_ms(struct env *env)
{
    uint64_t jump_ms;
    return read_wall_ms(env, &jump_ms);
}

static uint64_t clock_jump_ms(struct env *env)
{
    uint64_t jump_ms;
    (void)read_wall_ms(env, &jump_ms);
    return jump_ms;
}

static void clock_accept(struct env *env)
{
    int64_t machine_ms = read_ms(CLOCK_REALTIME);
    ((struct env_uv *)env)->booted_ms = machine_ms - read_ms(CLOCK_BOOTTIME);
}

static void random_bytes(struct env *env, void *out, size_t len)
{
    (void)env;
    /* IDs and nonces depend on these bytes, so the process must not continue without them. */
    int rc = uv_random(NULL, NULL, out, len, 0, NULL);
    ASSERT(rc == 0);
}

/* ---- Timers ---- */

struct env_timer {
    uv_timer_t uv;
    struct env_uv *u;
    uint64_t due_ms;
    uint64_t phase;            /* The value of u->phase when the timer was started. */
    struct env_defer postpone; /* Hands the timer back to libuv just before the loop polls. */
    void (*cb)(void *arg);
    void *arg;
};

static void timer_arm(void *arg);

static struct env_timer *timer_new(struct env *env, void (*cb)(void *arg), void *arg)
{
    struct env_uv *u = (struct env_uv *)env;
    struct env_timer *t = mem_must_alloc(sizeof *t);
    *t = (struct env_timer){ .u = u, .cb = cb, .arg = arg };
    t->postpone = (struct env_defer){ .cb = timer_arm, .arg = t };
    int rc = uv_timer_init(u->loop, &t->uv);
    ASSERT(rc == 0);
    t->uv.data = t;
    return t;
}

static void timer_fired(uv_timer_t *uv)
{
    struct env_timer *t = uv->data;
    if (mono_ms(NULL) < t->due_ms) {
        timer_arm(t);
    } else if (t->phase == t->u->phase) {
        t->u->env.ops->defer(&t->u->env, &t->postpone);
    } else {
        t->cb(t->arg);
    }
}

static void timer_arm(void *arg)
{
    struct env_timer *t = arg;
    uint64_t now = mono_ms(NULL);
    int rc = uv_timer_start(&t->uv, timer_fired, t->due_ms > now ? t->due_ms - now : 0, 0);
    ASSERT(rc == 0);
}

static void timer_stop(struct env_timer *t)
{
    if (t->postpone.pending) {
        t->u->env.ops->undefer(&t->u->env, &t->postpone);
    }
    (void)uv_timer_stop(&t->uv);
}

static void timer_start(struct env_timer *t, uint64_t after_ms)
{
    timer_stop(t);
    t->due_ms = mono_ms(NULL) + after_ms;
    t->phase = t->u->phase;
    uv_update_time(t->uv.loop); /* libuv counts from its cached time, which may be old. */
    int rc = uv_timer_start(&t->uv, timer_fired, after_ms, 0);
    ASSERT(rc == 0);
}

static void timer_closed(uv_handle_t *h) { mem_free(h->data); }

static void timer_free(struct env_timer *t)
{
    if (t != NULL) {
        timer_stop(t);
        uv_close((uv_handle_t *)&t->uv, timer_closed);
    }
}

/* ---- The end of an event loop iteration ---- */

/* Schedules `d` to run at the end of this event loop iteration, unless it is already scheduled. */
static void defer(struct env *env, struct env_defer *d)
{
    struct env_uv *u = (struct env_uv *)env;
    if (d->pending) {
        return;
    }
    /* Calls with the `late` flag have their own queue, because they run after all other work. */
    if (u->deferred[d->late].first == NULL) {
        /* Keep an otherwise idle loop alive until the deferred call has run. */
        uv_ref((uv_handle_t *)&u->prepare);
    }
    d->pending = true;
    QUEUE_PUSH(&u->deferred[d->late], d, next);
}

static void undefer(struct env *env, struct env_defer *d)
{
    struct env_uv *u = (struct env_uv *)env;
    if (d->pending) {
        QUEUE_REMOVE(&u->deferred[d->late], d, next);
        d->pending = false;
    }
}

static void run_deferred(struct env_uv *u, struct env_defer *d)
{
    undefer(&u->env, d);
    d->cb(d->arg);
}

/* Runs everything that was queued for the end of the event loop iteration, in order of priority,
 * until no queue has work left. */
static void run_queued_work(struct env_uv *u)
{
    /* Deferred calls with the `late` flag have the lowest priority, and are queued in
     * deferred[true]. All other deferred calls are in deferred[false]. */
    for (;;) {
        if (u->readable.first != NULL) {
            env_uv_receive(u);
        } else if (u->deferred[false].first != NULL) {
            run_deferred(u, u->deferred[false].first);
        } else if (env_uv_is_dirty(u)) {
            env_uv_flush(u);
        } else if (u->jobs.first != NULL) {
            env_uv_jobs_start(u);
        } else if (u->deferred[true].first == NULL) {
            break;
        } else {
            /* deferred[true] holds the callbacks with the lowest priority. Run all of them before
             * checking the other queues again. Any work that they queue then forms one batch. */
            while (u->deferred[true].first != NULL) {
                run_deferred(u, u->deferred[true].first);
            }
        }
    }
    u->phase++;
    /* All queues are empty, so let the event loop exit if it has nothing else to wait for. */
    uv_unref((uv_handle_t *)&u->prepare);
    env_uv_notify_if_idle(u);
}

/* Runs just before the event loop waits for I/O. It runs the queued work, updates the profiler, and
 * starts or stops busy polling. */
static void on_prepare(uv_prepare_t *h)
{
    run_queued_work(h->data);
    stages_turn(uv_metrics_idle_time(h->loop));
    env_uv_awake_before_sleep(h->data);
}

static void on_check(uv_check_t *h)
{
    /* Switch the profiler to STAGE_READ. This ends STAGE_POLL if the loop was busy-polling. */
    (void)stage_enter(STAGE_READ);
    run_queued_work(h->data);
}

/* ---- Creating and freeing the I/O environment ---- */

static const struct env_ops ops = {
    .mono_ms = mono_ms,
    .mono_ns = mono_ns,
    .wall_ms = wall_ms,
    .clock_jump_ms = clock_jump_ms,
    .clock_accept = clock_accept,
    .random = random_bytes,
    .timer_new = timer_new,
    .timer_start = timer_start,
    .timer_stop = timer_stop,
    .timer_free = timer_free,
    .defer = defer,
    .undefer = undefer,
    .stay_awake = env_uv_stay_awake,
    .job = env_uv_job,
    .rest = env_uv_rest,
    .file_open = env_uv_file_open,
    .file_close = env_uv_file_close,
    .file_read = env_uv_file_read,
    .file_write = env_uv_file_write,
    .file_sync = env_uv_file_sync,
    .file_size = env_uv_file_size,
    .file_truncate = env_uv_file_truncate,
    .file_allocate = env_uv_file_allocate,
    .file_lock = env_uv_file_lock,
    .rename = env_uv_rename,
    .remove = env_uv_remove,
    .make_dir = env_uv_make_dir,
    .sync_dir = env_uv_sync_dir,
    .list_dir = env_uv_list_dir,
    .free_bytes = env_uv_free_bytes,
    .connect = env_uv_connect,
    .stream_start = env_uv_stream_start,
    .stream_write = env_uv_stream_write,
    .stream_queued = env_uv_stream_queued,
    .stream_push = env_uv_stream_push,
    .stream_pause = env_uv_stream_pause,
    .stream_finish = env_uv_stream_finish,
    .stream_close = env_uv_stream_close,
};

static void free_memory(struct env_uv *u)
{
    if (u != NULL) {
        socket_ring_free(u->ring);
        mem_free(u->read_buffer);
        mem_free(u);
    }
}

int env_uv_new(uv_loop_t *loop, struct env **out, struct error *e)
{
    struct env_uv *u = mem_zalloc(sizeof *u);
    if (u != NULL) {
        u->read_buffer = mem_alloc(READ_BYTES);
        u->ring = socket_ring_new();
    }
    if (u == NULL || u->read_buffer == NULL || u->ring == NULL) {
        free_memory(u);
        return error_set(e, ERR_NOMEM, "out of memory for the event loop's buffers");
    }
    u->env.ops = &ops;
    u->loop = loop;
    clock_accept(&u->env);
    if (env_uv_jobs_open(u) != 0) {
        free_memory(u);
        return error_set(e, ERR_IO, "cannot create a file descriptor for the event loop's workers");
    }
    /* Make libuv measure the loop's idle time, which stages_turn() reads. */
    (void)uv_loop_configure(loop, UV_METRICS_IDLE_TIME);
    /* These four calls cannot fail, because they need no file descriptor. */
    int rc = uv_prepare_init(loop, &u->prepare);
    rc |= uv_prepare_start(&u->prepare, on_prepare);
    rc |= uv_check_init(loop, &u->check);
    rc |= uv_check_start(&u->check, on_check);
    ASSERT(rc == 0);
    /* Count the handles `prepare`, `check` and `async` (which env_uv_jobs_open() has opened). */
    u->handles = 3;
    u->prepare.data = u;
    u->check.data = u;
    /* These handles must not keep an otherwise idle loop running. */
    uv_unref((uv_handle_t *)&u->prepare);
    uv_unref((uv_handle_t *)&u->check);
    env_uv_awake_open(u);
    *out = &u->env;
    return 0;
}

void env_uv_handle_closed(uv_handle_t *h)
{
    struct env_uv *u = h->data;
    if (--u->handles == 0) {
        free_memory(u);
    }
}

static bool has_work(struct env_uv *u)
{
    /* The loop would not sleep if a timer is due or a handle is closing. */
    bool callback_is_due = uv_loop_alive(u->loop) != 0 && uv_backend_timeout(u->loop) == 0;
    return callback_is_due || u->jobs_pending > 0 || env_uv_is_dirty(u) ||
           u->deferred[false].first != NULL || u->deferred[true].first != NULL;
}

bool env_uv_finish_work(struct env *env, uint64_t timeout_ms)
{
    struct env_uv *u = (struct env_uv *)env;
    uint64_t deadline_ms = env->ops->mono_ms(env) + timeout_ms;
    while (has_work(u) && env->ops->mono_ms(env) < deadline_ms) {
        uv_sleep(1);
        (void)uv_run(u->loop, UV_RUN_NOWAIT);
    }
    return !has_work(u);
}

void env_uv_free(struct env *env)
{
    if (env == NULL) {
        return;
    }
    struct env_uv *u = (struct env_uv *)env;
    /* The output queues and both queues of deferred calls must be empty. */
    ASSERT(!env_uv_is_dirty(u) && u->deferred[false].first == NULL &&
           u->deferred[true].first == NULL);
    env_uv_jobs_close(u);
    env_uv_write_close(u);
    env_uv_awake_close(u);
    uv_close((uv_handle_t *)&u->prepare, env_uv_handle_closed);
    uv_close((uv_handle_t *)&u->check, env_uv_handle_closed);
    uv_close((uv_handle_t *)&u->async, env_uv_handle_closed);
}
