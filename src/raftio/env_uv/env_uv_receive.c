/* Reads streams. All streams that the event loop reported as readable are read in one batch, each
 * into an equal share of the env's buffer. A stream that fills its share is then read again on its
 * own, with the whole buffer. */
#include <errno.h>

#define LOG_MODULE "net"
#include "base/assert.h"
#include "base/log.h"
#include "raftio/env_uv/env_uv_stream.h"

/* Maximum number of reads from one stream per event loop iteration, so that it cannot starve the
 * others. */
#define READS_MAX 8

void env_uv_receive_soon(struct env_stream *s)
{
    if (!s->is_readable) {
        s->is_readable = true;
        QUEUE_PUSH(&s->u->readable, s, readable_next);
    }
}

void env_uv_receive_cancel(struct env_stream *s)
{
    if (s->is_readable) {
        s->is_readable = false;
        QUEUE_REMOVE(&s->u->readable, s, readable_next);
    }
    buf_free(&s->buffered);
}

void env_uv_stream_pause(struct env_stream *s, bool paused)
{
    s->paused = paused;
    if (!paused && s->buffered.len > 0) {
        env_uv_receive_soon(s);
    }
    env_uv_stream_update_poll(s);
}

static void handle_eof(struct env_stream *s)
{
    if (s->events.ended == NULL) {
        env_uv_stream_close_with(s, 0);
        return;
    }
    s->ended = true;
    env_uv_stream_update_poll(s);
    s->events.ended(s->arg);
}

/* Delivers the result of one read. The callback of an earlier stream in the same batch may already
 * have paused or closed this stream. */
static void handle_read_result(struct env_stream *s, const struct socket_call *call)
{
    if (s->closing || call->result == -EAGAIN) {
        return;
    }
    if (call->result < 0) {
        log_debug("read failed: %s", uv_strerror((int)call->result));
        env_uv_stream_close_with(s, ERR_IO);
        /* An end of file is not saved, because the next read reports it again. */
    } else if (s->paused) {
        buf_put(&s->buffered, call->data, (size_t)call->result);
        if (s->buffered.failed) {
            env_uv_stream_close_with(s, ERR_NOMEM);
        }
    } else if (call->result > 0) {
        s->events.data(s->arg, call->data, (size_t)call->result);
    } else {
        handle_eof(s);
    }
}

static bool may_read(const struct env_stream *s)
{
    return !s->closing && !s->paused && s->buffered.len == 0;
}

static void read_remaining(struct env_stream *s, struct socket_call call)
{
    for (int i = 1; i < READS_MAX && call.result == (ssize_t)call.len && may_read(s); i++) {
        call = (struct socket_call){ s->fd, s->u->read_buffer, READ_BYTES, 0 };
        socket_calls_run(s->u->ring, SOCKET_RECV, &call, 1);
        handle_read_result(s, &call);
    }
}

static void deliver_buffered(struct env_stream *s)
{
    struct buf buffered = s->buffered;
    buf_init(&s->buffered);
    s->events.data(s->arg, buffered.data, buffered.len);
    buf_free(&buffered);
}

static struct env_stream *next_readable(struct env_uv *u)
{
    struct env_stream *s = u->readable.first;
    ASSERT(s != NULL);
    QUEUE_POP(&u->readable, readable_next);
    s->is_readable = false;
    return s;
}

void env_uv_receive(struct env_uv *u)
{
    struct env_stream *streams[SOCKET_CALLS_MAX];
    struct socket_call calls[SOCKET_CALLS_MAX];
    size_t count = 0;
    while (count < SOCKET_CALLS_MAX && u->readable.first != NULL && may_read(u->readable.first)) {
        streams[count++] = next_readable(u);
    }
    if (count == 0) {
        struct env_stream *s = next_readable(u);
        if (!s->paused) {
            deliver_buffered(s);
        }
        return;
    }
    size_t share = READ_BYTES / count;
    for (size_t i = 0; i < count; i++) {
        calls[i] = (struct socket_call){ streams[i]->fd, u->read_buffer + i * share, share, 0 };
    }
    socket_calls_run(u->ring, SOCKET_RECV, calls, count);
    for (size_t i = 0; i < count; i++) {
        handle_read_result(streams[i], &calls[i]);
    }
    for (size_t i = 0; i < count; i++) {
        read_remaining(streams[i], calls[i]);
    }
}
