/* Private declarations shared by the files of the libuv env. */
#ifndef USHER_RAFTIO_ENV_UV_IMPL_H
#define USHER_RAFTIO_ENV_UV_IMPL_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/queue.h"
#include "raftio/env_uv/env_uv.h"
#include "raftio/env_uv/socket_calls.h"

/* Size of the read buffer. libuv suggests 64 KiB, but log entries arrive in batches of up to 256
 * KiB. All streams share one buffer, so the larger size costs little. */
#define READ_BYTES ((size_t)256 * 1024)

/* State of busy polling (env_uv_awake.c). Times are on the mono_ns() clock. */
struct env_uv_awake {
    uv_idle_t idle;
    uint64_t until_ns; /* Poll until this time. If 0, the loop sleeps when it is idle. */
    /* Polling is suspended until this time because the CPU is contended. UINT64_MAX disables
     * polling. */
    uint64_t not_before_ns;
};

struct env_uv {
    struct env env; /* Must be first, so that an env pointer can be cast to an env_uv. */
    uv_loop_t *loop;
    /* The wall clock minus the time since booting: the largest value since the clock was last
     * accepted, so that undoing a backward jump is no jump. Worker threads read the clock too. */
    _Atomic int64_t booted_ms;
    uv_prepare_t prepare; /* Runs the queued work before the loop sleeps. */
    uv_check_t check;     /* Runs the queued work after the loop has delivered I/O events. */
    uint64_t phase;       /* Counts the runs of those two, so it is constant while timers run. */
    /* Number of open libuv handles: `prepare`, `check`, `async`, `writes_poll` and `awake.idle`. */
    int handles;
    /* Callbacks to run at the end of the event loop iteration. deferred[1] holds those with the
     * `late` flag, which run after all other queued work. deferred[0] holds the rest. */
    QUEUE(struct env_defer) deferred[2];
    /* Streams to read at the end of the event loop iteration. */
    QUEUE(struct env_stream) readable;
    /* Streams with data to send: accepted connections in dirty[0], and connections that this node
     * opened in dirty[1]. */
    QUEUE(struct env_stream) dirty[2];
    /* Buffer of READ_BYTES that is filled and consumed within one env_uv_receive() call. */
    char *read_buffer;
    struct socket_ring *ring;
    struct env_uv_awake awake;
    /* Jobs and the dedicated thread for urgent jobs (env_uv_job.c). */
    QUEUE(struct env_job) jobs; /* Jobs to start at the end of the event loop iteration. */
    size_t jobs_pending;        /* Number of jobs that were submitted and have not finished. */
    void (*idle)(void *arg);    /* Callback of env_uv_when_idle(), or NULL. */
    void *idle_arg;
    enum { THREAD_NONE, THREAD_RUNNING, THREAD_FAILED } thread_state;
    pthread_t thread;
    int wake_fd;
    bool thread_busy;
    _Atomic(struct env_job *) todo, done;
    atomic_bool thread_stop;
    uv_async_t async;
    /* Asynchronous writes (env_uv_write.c). */
    enum { WRITES_NONE, WRITES_READY, WRITES_FAILED } writes_state;
    struct io_context *writes;
    int writes_fd; /* An eventfd that the kernel signals when a write completes. */
    size_t writes_pending;
    /* Asynchronous writes are suspended until this time, and workers write instead. */
    uint64_t writes_paused_until_ns;
    uv_poll_t writes_poll;
};

/* An open file. The direct_* fields support asynchronous writes (env_uv_write.c). */
struct env_file {
    int fd;
    int direct_fd; /* A second descriptor opened with O_DIRECT, or -1. */
    /* The kernel rejects asynchronous writes to this file, so a worker must do them. */
    atomic_bool direct_disabled;
    /* Number of consecutive asynchronous writes that failed with EAGAIN. */
    unsigned direct_eagain_count;
    char path[];
};

struct stream_chunk;

/* A TCP stream of the libuv env.
 *
 * With many clients, most of the cost of a request is its two system calls. Therefore libuv only
 * reports which sockets are ready, and all sockets of one event loop iteration are read in one
 * batch and written in one batch (socket_calls.h).
 *
 * Invariants
 *   1 If stream_start() was called, the `closed` callback runs exactly once, and no other callback
 *     runs after it. Otherwise it never runs.
 *   2 `queued` is the number of bytes that were written but not yet accepted by the kernel.
 *   3 A stream is in each of the env's queues at most once, and in none once it is closing.
 *   4 A stream with queued bytes is either waiting to be flushed (`is_dirty`) or `full`. */
struct env_stream {
    struct env_uv *u;
    struct env_stream_events events;
    void *arg;
    int fd;
    int watched; /* The libuv events that `poll` is waiting for. */
    int status;  /* The status to pass to the `closed` callback. */
    /* True if this node opened the connection, which means that it leads to another node. */
    bool outgoing;
    bool started, closing;
    /* State for reading. */
    bool is_readable, paused, ended;
    struct env_stream *readable_next;
    /* Input that was read from the socket but not delivered, because another stream's callback
     * paused this stream in the meantime. */
    struct buf buffered;
    /* State for writing. */
    bool is_dirty;
    bool full;      /* The socket's send buffer is full. */
    bool finishing; /* stream_finish() was called, so further writes are dropped. */
    struct env_stream *dirty_next;
    QUEUE(struct stream_chunk) chunks;
    size_t queued;

    uv_poll_t poll;
};

/* ---- Jobs (env_uv_job.c) ---- */
int env_uv_jobs_open(struct env_uv *u); /* Returns 0 or a libuv error code. */
/* Stops and joins the thread for urgent jobs, if it was started. No job may be pending. */
void env_uv_jobs_close(struct env_uv *u);
/* Queues a job to run off the event loop. env_uv_jobs_start() starts it at the end of the
 * iteration. */
void env_uv_job(struct env *env, struct env_job *job);
/* Starts all queued jobs. A write job uses asynchronous I/O if possible, and a worker thread
 * otherwise. */
void env_uv_jobs_start(struct env_uv *u);
/* Stops counting the job as pending, and calls its done() callback. Runs on the event loop. */
void env_uv_job_finish(struct env_uv *u, struct env_job *job);
/* Runs a job on the dedicated thread if the job is urgent and that thread is available. Otherwise
 * runs the job in the thread pool. */
void env_uv_job_run_on_worker(struct env_uv *u, struct env_job *job);
/* Callback that libuv calls when it has closed one of the handles counted in env_uv.handles. It
 * frees the env once the last handle is closed. */
void env_uv_handle_closed(uv_handle_t *h);
/* Calls the env_uv_when_idle() callback if no job is outstanding. */
void env_uv_notify_if_idle(struct env_uv *u);

/* ---- Background jobs (env_uv_background.c) ---- */
/* The state that env_uv_rest() uses to throttle a background job by making it sleep. env_job.naps
 * points to this struct. */
struct env_uv_background {
    uint64_t woke_at_ns; /* Monotonic time at which the job's thread last woke up. */
    /* Monotonic time of the last load measurement, and the CPU time that the other threads had used
     * by then. */
    uint64_t measured_at_ns, other_threads_cpu_ns;
    /* Average CPU use of the other threads of the process, in thousandths of a core. */
    uint64_t load_permille;
};
/* Runs the job on a low-priority thread and blocks until it is finished. If no thread can be
 * created, the job runs on the calling thread. */
void env_uv_background_run(struct env_job *job);
/* Returns how long a background job works between pauses: from 0.4 ms on an idle node down to 0.1
 * ms on a busy one. */
uint64_t env_uv_background_burst_ns(uint64_t load_permille);
/* Returns how long a background job sleeps in each pause: from 0.4 ms on an idle node up to 1.6 ms
 * on a busy one. `load_permille` is the CPU use of the other threads, in thousandths of a core. */
uint64_t env_uv_background_sleep_ns(uint64_t load_permille);
void env_uv_rest(struct env *env, struct env_job *job);

/* ---- Busy polling (env_uv_awake.c) ---- */
/* Sets up busy polling for the event loop. Polling is disabled if USHER_POLL is 0 or there is only
 * one CPU. */
void env_uv_awake_open(struct env_uv *u);
void env_uv_awake_close(struct env_uv *u);
/* Makes the event loop poll instead of sleeping until the monotonic time `until_ns`. Does nothing
 * if polling is suspended until at least that time, or has already been requested for longer. */
void env_uv_stay_awake(struct env *env, uint64_t until_ns);
/* Starts or stops busy polling. It is called just before the event loop would sleep. While polling,
 * it yields the CPU to other threads. */
void env_uv_awake_before_sleep(struct env_uv *u);
/* Records that a sched_yield() lasted from from_ns to to_ns. Suspends busy polling if the call was
 * slow, because other threads then need the CPU. */
void env_uv_awake_record_yield(struct env_uv_awake *a, uint64_t from_ns, uint64_t to_ns);

/* ---- Asynchronous writes (env_uv_write.c) ---- */
/* Submits job->write to the kernel as an asynchronous, durable write. Returns false if that is not
 * possible, in which case a worker thread must run the job. */
bool env_uv_write_start(struct env_uv *u, struct env_job *job);
/* Releases the kernel's asynchronous I/O context, if one was set up. No write may be pending. */
void env_uv_write_close(struct env_uv *u);

/* ---- Outgoing connections (env_uv_connect.c) ---- */
void env_uv_connect(struct env *env, const char *address, env_connect_cb cb, void *arg);

/* ---- Streams (env_uv_stream.c) ---- */
/* Creates a stream for fd. Returns 0, after which the stream owns fd, or a libuv error code. */
int env_uv_stream_new(struct env_uv *u, int fd, struct env_stream **out);
/* Closes the stream with `status`. No callback runs inside this call, and the stream's memory stays
 * valid until the end of the event loop iteration. */
void env_uv_stream_close_with(struct env_stream *s, int status);
void env_uv_stream_start(struct env_stream *s, const struct env_stream_events *events, void *arg);
void env_uv_stream_close(struct env_stream *s);
/* Reads from several of the streams in the `readable` queue, which must not be empty. The streams'
 * callbacks may call any env function. If the first queued stream has data that was buffered while
 * it was paused, only that data is delivered. */
void env_uv_receive(struct env_uv *u);
void env_uv_stream_pause(struct env_stream *s, bool paused);
/* Returns true if any stream has output to send at the end of this event loop iteration. */
bool env_uv_is_dirty(const struct env_uv *u);
/* Sends the queued output of several streams at once. It may call their `drained` callbacks, which
 * may call any env function. Connections to other nodes are flushed before those of clients. */
void env_uv_flush(struct env_uv *u);
void env_uv_stream_write(struct env_stream *s, struct buf *b);
size_t env_uv_stream_queued(struct env_stream *s);
void env_uv_stream_push(struct env_stream *s);
void env_uv_stream_finish(struct env_stream *s);

/* ---- Files (env_uv_file.c) ---- */
/* Fills e with "cannot WHAT PATH: reason" for the errno value `err` and returns the matching ERR_
 * code. */
int env_uv_sys_error(struct error *e, const char *what, const char *path, int err);
int env_uv_file_open(struct env *env, const char *path, int flags, struct env_file **out,
                     struct error *e);
void env_uv_file_close(struct env_file *f);
int env_uv_file_read(struct env_file *f, uint64_t at, void *out, size_t len, size_t *got,
                     struct error *e);
int env_uv_file_write(struct env_file *f, uint64_t at, const void *data, size_t len,
                      struct error *e);
int env_uv_file_sync(struct env_file *f, struct error *e);
int env_uv_file_size(struct env_file *f, uint64_t *bytes, struct error *e);
int env_uv_file_truncate(struct env_file *f, uint64_t bytes, struct error *e);
int env_uv_file_allocate(struct env_file *f, uint64_t bytes, struct error *e);
int env_uv_file_lock(struct env_file *f, struct error *e);
int env_uv_rename(struct env *env, const char *from, const char *to, struct error *e);
int env_uv_remove(struct env *env, const char *path, struct error *e);
int env_uv_make_dir(struct env *env, const char *path, struct error *e);
int env_uv_sync_dir(struct env *env, const char *path, struct error *e);
int env_uv_list_dir(struct env *env, const char *path, env_names_cb cb, void *arg, struct error *e);
int env_uv_free_bytes(struct env *env, const char *path, uint64_t *bytes, struct error *e);

#endif
