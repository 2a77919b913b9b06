/* A TCP stream of the libuv env.
 *
 * With many clients, most of the cost of a request is its two system calls. Therefore libuv only
 * reports which sockets are ready, and all sockets of one event loop iteration are read in one
 * batch and written in one batch (socket_calls.h).
 *
 * Invariants
 *   1 The `closed` callback runs exactly once, as the last one, and only after stream_start().
 *   2 `queued` is the number of bytes that were written but not yet accepted by the kernel.
 *   3 A stream is in each of the env's queues at most once, and in none once it is closing.
 *   4 A stream with queued bytes is either dirty or `full`. */
#ifndef USHER_RAFTIO_ENV_UV_STREAM_H
#define USHER_RAFTIO_ENV_UV_STREAM_H

#include "raftio/env_uv/env_uv_impl.h"

struct stream_chunk;

struct env_stream {
    struct env_uv *u;
    struct env_stream_events events;
    void *arg;
    int fd;
    int watched;   /* The libuv events that `poll` is waiting for. */
    int status;    /* The status to pass to the `closed` callback. */
    bool outgoing; /* This node opened the connection, to another node. */
    bool started, closing;
    /* State for reading. */
    bool is_readable, paused, ended;
    struct env_stream *readable_next;
    /* Data that had already been read when another stream's callback paused this stream. */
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

/* Creates a stream for fd. Returns 0, after which the stream owns fd, or a libuv error code. */
int env_uv_stream_new(struct env_uv *u, int fd, struct env_stream **out);
/* Updates the events that the stream polls for after its state has changed. */
void env_uv_stream_update_poll(struct env_stream *s);
/* Closes the stream with `status`. No callback runs inside this call, and the stream's memory stays
 * valid until the end of the event loop iteration. */
void env_uv_stream_close_with(struct env_stream *s, int status);

/* Queues the stream to be read at the end of this event loop iteration. */
void env_uv_receive_soon(struct env_stream *s);
void env_uv_receive_cancel(struct env_stream *s);

/* Queues the stream to be flushed at the end of this event loop iteration. */
void env_uv_send_soon(struct env_stream *s);
void env_uv_send_cancel(struct env_stream *s); /* Drops all data that is queued for sending. */

#endif
