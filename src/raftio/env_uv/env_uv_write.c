/* Performs durable writes without a worker thread, using Linux asynchronous I/O (libaio).
 *
 *   event loop:  io_submit(O_DIRECT, RWF_DSYNC, RWF_NOWAIT)
 *   disk:        write and flush, then the kernel signals an eventfd
 *   event loop:  io_getevents(), set the status, call done()
 *
 * Every commit waits for such a write. Using a worker thread would add the overhead of the page
 * cache and two thread switches. Those switches are expensive if the machine has few cores and has
 * to wake one from sleep.
 *
 * The event loop must not block, so RWF_NOWAIT makes the kernel return EAGAIN instead of waiting,
 * for example if the block is not allocated yet or is in the page cache. In that case, and if the
 * kernel or file system does not support these writes at all, a worker runs the job. Any other
 * error is reported to the caller, and the write is not retried.
 *
 * RWF_NOWAIT does not cover everything. A frozen file system (fsfreeze, a volume snapshot) blocks
 * every submission until it is thawed, and ext4 may wait for its own journal to update the file's
 * modification time. After a slow submission, workers do the writes for a while. */
#include <errno.h>
#include <libaio.h>
#include <sys/eventfd.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/assert.h"
#include "raftio/env_uv/env_uv_impl.h"

#define WRITES_MAX    8
/* After this many consecutive EAGAIN results, asynchronous writes are no longer tried for the file.
 * XFS, for example, rejects every write that changes the modification time. */
#define EAGAIN_MAX    8
/* If submitting an asynchronous write takes longer than SLOW_NS, the call must have blocked the
 * event loop. Worker threads then do all writes for the next SLOW_PAUSE_NS. */
#define SLOW_NS       (UINT64_C(10) * 1000000)
#define SLOW_PAUSE_NS (UINT64_C(1000) * 1000000)

/* A request for Linux asynchronous I/O (libaio). It is stored in the job's `impl` field while the
 * kernel performs the write. */
struct async_write {
    struct iocb cb; /* cb.data points to the job. */
    struct iovec part;
};

_Static_assert(sizeof(struct async_write) <= sizeof((struct env_job *)0)->impl,
               "env_job.impl holds an async_write");

/* Returns true if a write's offset, length and buffer are aligned as O_DIRECT requires. */
static bool is_aligned(const struct env_write *w)
{
    /* Combining the three values with OR checks that each is a multiple of ENV_BLOCK_BYTES. */
    return ((w->at | w->len | (uintptr_t)w->data) & (ENV_BLOCK_BYTES - 1)) == 0;
}

/* Returns true if a worker thread should retry a write that failed with the errno value `err`. That
 * is the case if the error just means that the kernel cannot do the write asynchronously. If the
 * problem is permanent, this function also disables asynchronous writes for the file. */
static bool should_retry_on_worker(struct env_file *f, int err)
{
    if (err == EAGAIN && ++f->direct_eagain_count < EAGAIN_MAX) {
        return true;
    }
    if (err != EAGAIN && err != EOPNOTSUPP && err != EINVAL && err != ENOSYS) {
        return false; /* A real I/O error. */
    }
    /* Asynchronous writes are not supported for this file, or keep failing with EAGAIN. */
    atomic_store_explicit(&f->direct_disabled, true, memory_order_relaxed);
    return true;
}

/* Completes an asynchronous write. `res` is the kernel's result: the number of bytes written, or a
 * negated errno value. If the kernel could not do the write asynchronously, the job is passed to a
 * worker thread instead. */
static void finish_write(struct env_uv *u, struct env_job *job, long res)
{
    struct env_write *w = job->write;
    if (res < 0 && should_retry_on_worker(w->file, (int)-res)) {
        env_uv_job_run_on_worker(u, job);
        return;
    }
    w->file->direct_eagain_count = 0;
    if (res == (long)w->len) {
        w->status = 0;
    } else {
        int err = res < 0 ? (int)-res : EIO; /* A short write counts as an I/O error. */
        w->status = env_uv_sys_error(&w->error, "write and sync", w->file->path, err);
    }
    env_uv_job_finish(u, job);
}

/* Completes the asynchronous writes that the kernel has signaled through the eventfd. */
static void on_writes_completed(uv_poll_t *poll, int status, int events)
{
    struct env_uv *u = poll->data;
    struct io_event done[WRITES_MAX];
    struct timespec no_wait = { 0 };
    uint64_t count;
    (void)status;
    (void)events;
    if (read(u->writes_fd, &count, sizeof count) < 0) {
        return; /* EAGAIN: all finished writes have already been handled. */
    }
    int n = io_getevents(u->writes, 0, WRITES_MAX, done, &no_wait);
    ASSERT(n >= 0 || n == -EINTR);
    if (n == -EINTR) {
        /* Signal the eventfd, so that the event loop calls this function again. */
        uint64_t again = 1;
        ssize_t put = write(u->writes_fd, &again, sizeof again);
        ASSERT(put == (ssize_t)sizeof again);
        return;
    }
    for (int i = 0; i < n; i++) {
        ASSERT(u->writes_pending > 0);
        if (--u->writes_pending == 0) {
            uv_unref((uv_handle_t *)&u->writes_poll);
        }
        finish_write(u, done[i].data, (long)done[i].res);
    }
}

/* Creates the eventfd through which the kernel signals completed writes, and makes the event loop
 * watch it. Returns false on failure. */
static bool open_poll(struct env_uv *u)
{
    u->writes_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (u->writes_fd < 0) {
        return false;
    }
    if (uv_poll_init(u->loop, &u->writes_poll, u->writes_fd) != 0) {
        (void)close(u->writes_fd);
        return false;
    }
    u->writes_poll.data = u;
    u->handles++;
    int rc = uv_poll_start(&u->writes_poll, UV_READABLE, on_writes_completed);
    ASSERT(rc == 0);
    /* The handle must keep the event loop alive only while a write is pending. */
    uv_unref((uv_handle_t *)&u->writes_poll);
    return true;
}

/* Sets up asynchronous I/O on the first call. Returns false if it is unavailable. */
static bool ensure_aio_context(struct env_uv *u)
{
    if (u->writes_state == WRITES_NONE) {
        u->writes_state = WRITES_FAILED; /* Stays set unless both steps below succeed. */
        if (io_setup(WRITES_MAX, &u->writes) == 0) {
            if (open_poll(u)) {
                u->writes_state = WRITES_READY;
            } else {
                (void)io_destroy(u->writes);
            }
        }
    }
    return u->writes_state == WRITES_READY;
}

/* Returns true if this write can use asynchronous direct I/O now instead of a worker thread. */
static bool can_submit(struct env_uv *u, const struct env_write *w)
{
    return w->file->direct_fd >= 0 && is_aligned(w) && u->writes_pending < WRITES_MAX &&
           !atomic_load_explicit(&w->file->direct_disabled, memory_order_relaxed) &&
           ensure_aio_context(u) && uv_hrtime() >= u->writes_paused_until_ns;
}

bool env_uv_write_start(struct env_uv *u, struct env_job *job)
{
    struct env_write *w = job->write;
    if (!can_submit(u, w)) {
        return false;
    }
    struct async_write *a = (struct async_write *)(void *)job->impl;
    struct iocb *cb = &a->cb;
    a->part = (struct iovec){ (void *)(uintptr_t)w->data, w->len };
    io_prep_pwritev2(cb, w->file->direct_fd, &a->part, 1, (long long)w->at, RWF_DSYNC | RWF_NOWAIT);
    io_set_eventfd(cb, u->writes_fd);
    cb->data = job;
    uint64_t began_ns = uv_hrtime();
    int rc = io_submit(u->writes, 1, &cb);
    uint64_t now_ns = uv_hrtime();
    if (now_ns - began_ns > SLOW_NS) {
        /* io_submit() blocked the event loop, so use worker threads for a while. */
        u->writes_paused_until_ns = now_ns + SLOW_PAUSE_NS;
    }
    if (rc != 1) {
        /* The submission failed, so a worker thread runs the job whatever the error was. This call
         * is made for its side effect: after a permanent error, it disables asynchronous writes for
         * the file. */
        (void)should_retry_on_worker(w->file, -rc);
        return false;
    }
    if (u->writes_pending++ == 0) {
        uv_ref((uv_handle_t *)&u->writes_poll); /* Keep the loop alive while writes are pending. */
    }
    return true;
}

void env_uv_write_close(struct env_uv *u)
{
    ASSERT(u->writes_pending == 0);
    if (u->writes_state == WRITES_READY) {
        (void)io_destroy(u->writes);
        (void)uv_poll_stop(&u->writes_poll);
        (void)close(u->writes_fd);
        uv_close((uv_handle_t *)&u->writes_poll, env_uv_handle_closed);
    }
}
