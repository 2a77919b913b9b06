/* Runs the jobs of the libuv env, which do blocking work off the event loop.
 *
 * Jobs are queued and start at the end of the event loop iteration, after the network streams have
 * been flushed. A leader therefore sends a log entry to its followers before it writes the entry to
 * its own disk. Replication takes longer than the local write, so it should start first.
 *
 * A job runs in one of four ways:
 *   - A single durable write is submitted to the kernel, if possible (env_uv_write.c).
 *   - An urgent job (a large log write, or saving a Raft vote) runs on a dedicated thread. libuv's
 *     pool could delay it: the pool's threads contend for a mutex, and may all be busy zeroing a
 *     log file or resolving a host name. If the dedicated thread is busy or could not be created,
 *     the job goes to the pool anyway.
 *   - A background job gets a new low-priority thread while a pool thread waits for it
 *     (env_uv_background.c). Lowering the pool thread's own priority would not work, because an
 *     unprivileged thread cannot raise its priority again.
 *   - Any other job runs in libuv's thread pool.
 *
 * The event loop and the dedicated thread communicate like this:
 *   loop:    todo = job, write(wake_fd)
 *   thread:  read(wake_fd), run the job, done = job, uv_async_send()
 *
 * Invariants
 *   1 `todo` and `done` are each stored by one thread (release) and read by the other (acquire).
 *   2 The async handle keeps the loop alive exactly while the dedicated thread has a job.
 *   3 jobs_pending counts a job from env_uv_job() until just before its done() callback. */
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "raftio/env_uv/env_uv_impl.h"

/* A libuv work request. It is stored in env_job.impl while the job is in the thread pool. */
struct pool_work {
    uv_work_t uv; /* uv.data points to the job. */
    struct env_uv *u;
};

_Static_assert(sizeof(struct pool_work) <= sizeof((struct env_job *)0)->impl,
               "env_job.impl holds a pool_work");

void env_uv_job_finish(struct env_uv *u, struct env_job *job)
{
    ASSERT(u->jobs_pending > 0);
    u->jobs_pending--;
    job->done(job);
}

/* ---- libuv's thread pool ---- */

static void pool_run(uv_work_t *work)
{
    struct env_job *job = work->data;
    if (job->background) {
        env_uv_background_run(job);
    } else {
        job->run(job);
    }
}

static void pool_done(uv_work_t *work, int status)
{
    ASSERT(status == 0); /* Jobs are never canceled. */
    struct env_uv *u = ((struct pool_work *)(void *)work)->u;
    struct env_job *job = work->data;
    env_uv_job_finish(u, job);
}

static void pool_start(struct env_uv *u, struct env_job *job)
{
    struct pool_work *work = (struct pool_work *)(void *)job->impl;
    work->u = u;
    work->uv.data = job;
    int rc = uv_queue_work(u->loop, &work->uv, pool_run, pool_done);
    ASSERT(rc == 0);
}

/* ---- The dedicated thread for urgent jobs ---- */

/* The main function of the thread that is reserved for urgent jobs. Each time the thread is woken
 * through its eventfd, it runs the job in u->todo, puts the job in u->done and wakes the event
 * loop. The thread exits when u->thread_stop is set. */
static void *run_urgent_thread(void *arg)
{
    struct env_uv *u = arg;
    for (;;) {
        uint64_t n;
        ssize_t got = read(u->wake_fd, &n, sizeof n);
        ASSERT(got == (ssize_t)sizeof n || errno == EINTR);
        if (got < 0) {
            continue;
        }
        if (atomic_load_explicit(&u->thread_stop, memory_order_acquire)) {
            return NULL;
        }
        struct env_job *job = atomic_exchange_explicit(&u->todo, NULL, memory_order_acquire);
        ASSERT(job != NULL);
        job->run(job);
        atomic_store_explicit(&u->done, job, memory_order_release);
        (void)uv_async_send(&u->async);
    }
}

static void wake_thread(struct env_uv *u)
{
    uint64_t one = 1;
    ssize_t put;
    do {
        put = write(u->wake_fd, &one, sizeof one);
    } while (put < 0 && errno == EINTR);
    ASSERT(put == (ssize_t)sizeof one);
}

/* Runs on the event loop when the dedicated thread for urgent jobs has finished a job, and
 * completes that job. */
static void on_async(uv_async_t *h)
{
    struct env_uv *u = h->data;
    struct env_job *job = atomic_exchange_explicit(&u->done, NULL, memory_order_acquire);
    if (job != NULL) {
        u->thread_busy = false;
        uv_unref((uv_handle_t *)&u->async);
        env_uv_job_finish(u, job);
    }
}

/* Creates the thread for urgent jobs. All signals are blocked in the new thread, so that signals
 * are handled by the event loop's thread. */
static int thread_create(struct env_uv *u)
{
    sigset_t all, before;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    int rc = pthread_create(&u->thread, NULL, run_urgent_thread, u);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return rc;
}

/* Returns true if the dedicated thread can take a job. The thread is created on the first call. */
static bool thread_ready(struct env_uv *u)
{
    if (u->thread_state == THREAD_NONE) {
        u->thread_state = THREAD_FAILED; /* Stays set unless the thread starts below. */
        u->wake_fd = eventfd(0, EFD_CLOEXEC);
        if (u->wake_fd >= 0 && thread_create(u) == 0) {
            u->thread_state = THREAD_RUNNING;
        } else if (u->wake_fd >= 0) {
            (void)close(u->wake_fd);
        }
    }
    return u->thread_state == THREAD_RUNNING && !u->thread_busy;
}

int env_uv_jobs_open(struct env_uv *u)
{
    atomic_init(&u->todo, NULL);
    atomic_init(&u->done, NULL);
    atomic_init(&u->thread_stop, false);
    int rc = uv_async_init(u->loop, &u->async, on_async);
    if (rc == 0) {
        u->async.data = u;
        uv_unref((uv_handle_t *)&u->async); /* An idle worker must not keep the loop alive. */
    }
    return rc;
}

void env_uv_jobs_close(struct env_uv *u)
{
    ASSERT(u->jobs_pending == 0);
    if (u->thread_state == THREAD_RUNNING) {
        atomic_store_explicit(&u->thread_stop, true, memory_order_release);
        wake_thread(u);
        (void)pthread_join(u->thread, NULL);
        (void)close(u->wake_fd);
    }
}

/* ---- The job queue ---- */

void env_uv_job(struct env *env, struct env_job *job)
{
    struct env_uv *u = (struct env_uv *)env;
    if (u->jobs.first == NULL) {
        /* Keep an otherwise idle loop alive until the job has started. */
        uv_ref((uv_handle_t *)&u->prepare);
    }
    QUEUE_PUSH(&u->jobs, job, next);
    u->jobs_pending++;
}

void env_uv_job_run_on_worker(struct env_uv *u, struct env_job *job)
{
    if (job->urgent && thread_ready(u)) {
        u->thread_busy = true;
        uv_ref((uv_handle_t *)&u->async);
        atomic_store_explicit(&u->todo, job, memory_order_release);
        wake_thread(u);
    } else {
        pool_start(u, job);
    }
}

void env_uv_jobs_start(struct env_uv *u)
{
    while (u->jobs.first != NULL) {
        struct env_job *job = u->jobs.first;
        QUEUE_POP(&u->jobs, next);
        if (job->write == NULL || !env_uv_write_start(u, job)) {
            env_uv_job_run_on_worker(u, job);
        }
    }
}

/* ---- Waiting for all jobs to finish ---- */

void env_uv_when_idle(struct env *env, void (*cb)(void *arg), void *arg)
{
    struct env_uv *u = (struct env_uv *)env;
    ASSERT(u->idle == NULL);
    u->idle = cb;
    u->idle_arg = arg;
    uv_ref((uv_handle_t *)&u->prepare); /* Makes even an idle loop run one more iteration. */
}

void env_uv_notify_if_idle(struct env_uv *u)
{
    void (*cb)(void *arg) = u->idle;
    if (cb != NULL && u->jobs_pending == 0) {
        u->idle = NULL;
        cb(u->idle_arg);
    }
}
