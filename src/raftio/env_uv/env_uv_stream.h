/* A stream of the libuv env, for the files that connect, read and write it.
 *
 * With many clients most of a request is two system calls. So libuv only tells which sockets are
 * ready, and those of a turn are read together and written together (socket_calls.h).
 *
 * Invariants
 *   1 `closed` comes exactly once, last, and only after stream_start
 *   2 `queued` is the number of bytes accepted and not yet taken by the kernel
 *   3 a stream is in each of the env's queues at most once, and in none once it is closing
 *   4 with bytes queued it is dirty or `full` */
#ifndef USHER_RAFTIO_ENV_UV_STREAM_H
#define USHER_RAFTIO_ENV_UV_STREAM_H

#include "raftio/env_uv/env_uv_impl.h"

struct stream_chunk;

struct env_stream {
    struct env_uv *u;
    struct env_stream_events events;
    void *arg;
    int fd;
    int watched;   /* the events that `poll` waits for */
    int status;    /* what `closed` will say */
    bool outgoing; /* this node has made it, to another node */
    bool started, closing;
    /* env_uv_receive.c */
    bool is_readable, paused, ended;
    struct env_stream *readable_next;
    struct buf early; /* read when the callback of another stream paused this one */
    /* env_uv_send.c */
    bool is_dirty;
    bool full;      /* the socket takes no more for now */
    bool finishing; /* nothing more is written */
    struct env_stream *dirty_next;
    QUEUE(struct stream_chunk) chunks;
    size_t queued;

    uv_poll_t poll;
};

/* env_uv_stream.c */
/* 0: the stream owns fd. Else libuv's error. */
int env_uv_stream_new(struct env_uv *u, int fd, struct env_stream **out);
void env_uv_stream_watch(struct env_stream *s); /* after a change of what it waits for */
/* Calls nothing back, and the stream's memory stays until the turn is over. */
void env_uv_stream_end(struct env_stream *s, int status);

/* env_uv_receive.c */
void env_uv_receive_soon(struct env_stream *s); /* at the end of this turn */
void env_uv_receive_cancel(struct env_stream *s);

/* env_uv_send.c */
void env_uv_send_soon(struct env_stream *s);
void env_uv_send_cancel(struct env_stream *s); /* drops what is queued */

#endif
