/* Writes streams. stream_write() only queues the data, which is sent at the end of the event loop
 * iteration. All frames of one iteration therefore cost one send, and `drained` is never called
 * from inside stream_write(). Streams to other nodes are flushed first, so that a commit does not
 * wait for responses to clients. */
#include <errno.h>

#define LOG_MODULE "net"
#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "raftio/env_uv/env_uv_stream.h"
#include "raftio/stages.h"

/* Maximum number of buffers per sendmsg() call. The kernel's limit (IOV_MAX) is 1024. */
#define FLUSH_BUFFERS 64

struct stream_chunk {
    struct stream_chunk *next;
    uint8_t *data; /* Owned by the chunk. */
    size_t len, sent;
};

/* ---- The send queue ---- */

/* Removes `sent` bytes from the front of the send queue. */
static void drop_sent_bytes(struct env_stream *s, size_t sent)
{
    ASSERT(sent <= s->queued);
    s->queued -= sent;
    while (sent > 0) {
        struct stream_chunk *c = s->chunks.first;
        ASSERT(c != NULL); /* invariant 2 */
        size_t part = c->len - c->sent;
        if (sent < part) {
            c->sent += sent;
            return;
        }
        sent -= part;
        QUEUE_POP(&s->chunks, next);
        mem_free(c->data);
        mem_free(c);
    }
}

void env_uv_send_soon(struct env_stream *s)
{
    if (!s->full && !s->is_dirty) {
        s->is_dirty = true;
        QUEUE_PUSH(&s->u->dirty[s->outgoing], s, dirty_next);
        /* Keep the loop alive until the flush, even if the stream is not being read. */
        uv_ref((uv_handle_t *)&s->u->prepare);
    }
}

static void remove_dirty(struct env_stream *s)
{
    if (s->is_dirty) {
        s->is_dirty = false;
        QUEUE_REMOVE(&s->u->dirty[s->outgoing], s, dirty_next);
    }
}

void env_uv_send_cancel(struct env_stream *s)
{
    remove_dirty(s);
    drop_sent_bytes(s, s->queued);
}

void env_uv_stream_write(struct env_stream *s, struct buf *b)
{
    if (b->len == 0 || s->closing || s->finishing) {
        buf_free(b);
        return;
    }
    struct stream_chunk *c = mem_must_alloc(sizeof *c);
    *c = (struct stream_chunk){ .data = b->data, .len = b->len };
    buf_init(b);
    QUEUE_PUSH(&s->chunks, c, next);
    s->queued += c->len;
    env_uv_send_soon(s);
}

size_t env_uv_stream_queued(struct env_stream *s) { return s->queued; }

/* ---- Sending (these functions run no callbacks) ---- */

/* Sends as much of the queue as the socket accepts. Returns 0 or -errno. */
static int send_queue(struct env_stream *s)
{
    while (s->chunks.first != NULL) {
        struct iovec parts[FLUSH_BUFFERS];
        struct msghdr m = { .msg_iov = parts };
        size_t bytes = 0;
        for (struct stream_chunk *c = s->chunks.first; c != NULL && m.msg_iovlen < FLUSH_BUFFERS;
             c = c->next) {
            parts[m.msg_iovlen++] = (struct iovec){ c->data + c->sent, c->len - c->sent };
            bytes += c->len - c->sent;
        }
        ssize_t sent = sendmsg(s->fd, &m, SOCKET_SEND_FLAGS);
        if (sent < 0) {
            return -errno;
        }
        drop_sent_bytes(s, (size_t)sent);
        if ((size_t)sent < bytes) {
            break;
        }
    }
    return 0;
}

void env_uv_stream_push(struct env_stream *s)
{
    if (s->is_dirty) {
        /* The stream stays dirty, so the flush at the end of the iteration handles any error. */
        (void)send_queue(s);
    }
}

static void shutdown_if_drained(struct env_stream *s)
{
    if (s->finishing && s->queued == 0 && shutdown(s->fd, SHUT_WR) != 0) {
        env_uv_stream_close_with(s, ERR_IO);
    }
}

void env_uv_stream_finish(struct env_stream *s)
{
    if (!s->closing && !s->finishing) {
        s->finishing = true;
        if (!s->is_dirty) {
            shutdown_if_drained(s);
        }
    }
}

/* Updates the stream after a send. `result` is the number of sent bytes that must still be removed
 * from the queue, or -errno. */
static void handle_send_result(struct env_stream *s, ssize_t result)
{
    if (result < 0 && result != -EAGAIN && result != -EINTR && result != -ENOBUFS) {
        log_debug("write failed: %s", uv_strerror((int)result));
        env_uv_stream_close_with(s, ERR_IO);
        return;
    }
    drop_sent_bytes(s, result > 0 ? (size_t)result : 0);
    s->full = s->queued > 0;
    shutdown_if_drained(s);
    env_uv_stream_update_poll(s);
}

/* Sends the queued data of the given streams. A response to a client is usually a single chunk, and
 * all such streams share one system call. */
static void send_all(struct env_uv *u, struct env_stream **streams, size_t count)
{
    struct env_stream *batched[SOCKET_CALLS_MAX];
    struct socket_call calls[SOCKET_CALLS_MAX];
    size_t n = 0;
    for (size_t i = 0; i < count; i++) {
        struct env_stream *s = streams[i];
        const struct stream_chunk *c = s->chunks.first;
        if (s->outgoing || c == NULL || c->next != NULL || c->len > INT32_MAX) {
            handle_send_result(s, send_queue(s));
        } else {
            batched[n] = s;
            calls[n++] = (struct socket_call){ s->fd, c->data + c->sent, s->queued, 0 };
        }
    }
    socket_calls_run(u->ring, SOCKET_SEND, calls, n);
    for (size_t i = 0; i < n; i++) {
        handle_send_result(batched[i], calls[i].result);
    }
}

/* ---- Flushing at the end of an iteration ---- */

bool env_uv_is_dirty(const struct env_uv *u)
{
    return u->dirty[true].first != NULL || u->dirty[false].first != NULL;
}

void env_uv_flush(struct env_uv *u)
{
    struct env_stream *streams[SOCKET_CALLS_MAX];
    size_t count = 0;
    bool outgoing = u->dirty[true].first != NULL;
    enum stage before = stage_enter(outgoing ? STAGE_SEND : STAGE_ANSWER);
    for (; count < SOCKET_CALLS_MAX && u->dirty[outgoing].first != NULL; count++) {
        streams[count] = u->dirty[outgoing].first;
        remove_dirty(streams[count]);
    }
    send_all(u, streams, count);
    /* Each callback may write to or close any of the streams. */
    for (size_t i = 0; i < count; i++) {
        struct env_stream *s = streams[i];
        if (!s->closing && s->queued == 0 && s->events.drained != NULL) {
            s->events.drained(s->arg);
        }
    }
    stage_leave(before);
}
