/* Implements the TCP streams of the libuv env. stream_close() makes one last non-blocking attempt
 * to send the queued bytes, so a final error frame usually gets out. A failed read or write closes
 * the stream with an error status.
 *
 * All streams that the event loop reported as readable are read in one batch, each into an equal
 * share of the I/O environment's buffer. A stream that fills its share is then read again on its
 * own, with the whole buffer.
 *
 * stream_write() only queues the data, which is sent at the end of the event loop iteration. All
 * frames of one iteration therefore cost one send, and `drained` is never called from inside
 * stream_write(). Streams to other nodes are flushed first, so that a commit does not wait for
 * responses to clients. */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#define LOG_MODULE "net"
#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "raftio/env_uv/env_uv_impl.h"
#include "raftio/stages.h"

static void update_poll(struct env_stream *s);

/* ---- Reading ---- */

/* Maximum number of reads from one stream per event loop iteration, so that it cannot starve the
 * others. */
#define READS_MAX 8

/* Queues the stream to be read at the end of this event loop iteration. */
static void schedule_read(struct env_stream *s)
{
    if (!s->is_readable) {
        s->is_readable = true;
        QUEUE_PUSH(&s->u->readable, s, readable_next);
    }
}

/* Removes the stream from the read queue and drops its buffered input. */
static void cancel_read(struct env_stream *s)
{
    if (s->is_readable) {
        s->is_readable = false;
        QUEUE_REMOVE(&s->u->readable, s, readable_next);
    }
    buf_free(&s->buffered);
}

/* After resuming, buffered input is delivered from the event loop. */
void env_uv_stream_pause(struct env_stream *s, bool paused)
{
    s->paused = paused;
    if (!paused && s->buffered.len > 0) {
        schedule_read(s);
    }
    update_poll(s);
}

/* Reports the peer's end of file, or closes the stream if it has no `ended` callback. */
static void handle_eof(struct env_stream *s)
{
    if (s->events.ended == NULL) {
        env_uv_stream_close_with(s, 0);
        return;
    }
    s->ended = true;
    update_poll(s);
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
    } else if (s->paused) {
        /* The stream is paused, so keep the data until it is resumed. A result of 0 (end of file)
         * needs no handling, because the next read will return 0 again. */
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

/* Returns true if the stream's socket may be read. Buffered input must be delivered first. */
static bool may_read(const struct env_stream *s)
{
    return !s->closing && !s->paused && s->buffered.len == 0;
}

/* Keeps reading from a stream for as long as each read fills its buffer completely. `call` is the
 * read that has just been made. The further reads use the whole shared buffer. At most READS_MAX
 * reads are made, including the first. */
static void read_remaining(struct env_stream *s, struct socket_call call)
{
    for (int reads = 1; reads < READS_MAX && call.result == (ssize_t)call.len && may_read(s);
         reads++) {
        call = (struct socket_call){ .fd = s->fd, .data = s->u->read_buffer, .len = READ_BYTES };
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
    /* If no stream was taken from the queue, the stream at its front must not be read now. That
     * stream is closing, is paused, or has buffered data to deliver first. */
    if (count == 0) {
        struct env_stream *s = next_readable(u);
        if (!s->paused) {
            deliver_buffered(s);
        }
        return;
    }
    size_t share = READ_BYTES / count;
    for (size_t i = 0; i < count; i++) {
        calls[i] = (struct socket_call){ .fd = streams[i]->fd,
                                         .data = u->read_buffer + i * share,
                                         .len = share };
    }
    socket_calls_run(u->ring, SOCKET_RECV, calls, count);
    for (size_t i = 0; i < count; i++) {
        handle_read_result(streams[i], &calls[i]);
    }
    /* This needs a separate loop, because read_remaining() overwrites the whole shared buffer. */
    for (size_t i = 0; i < count; i++) {
        read_remaining(streams[i], calls[i]);
    }
}

/* ---- Writing ---- */

/* Maximum number of buffers per sendmsg() call. The kernel's limit (IOV_MAX) is 1024. */
#define FLUSH_BUFFERS 64

struct stream_chunk {
    struct stream_chunk *next;
    uint8_t *data; /* Owned by the chunk. */
    size_t len, sent;
};

/* Removes `sent` bytes from the front of the send queue. */
static void drop_sent_bytes(struct env_stream *s, size_t sent)
{
    ASSERT(sent <= s->queued);
    s->queued -= sent;
    while (sent > 0) {
        struct stream_chunk *c = s->chunks.first;
        /* The queue cannot be empty yet, because s->queued is the total of the unsent bytes in its
         * chunks. */
        ASSERT(c != NULL);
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

/* Queues the stream to be flushed at the end of this event loop iteration, unless it is already
 * queued or its socket's send buffer is full. */
static void schedule_send(struct env_stream *s)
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

/* Removes the stream from the flush queue and drops its queued output. */
static void cancel_send(struct env_stream *s)
{
    remove_dirty(s);
    drop_sent_bytes(s, s->queued); /* Frees everything as if it had been sent. */
}

/* The bytes are discarded if the stream is closing or stream_finish() has been called. */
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
    schedule_send(s);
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
        /* An error can be ignored here. The stream stays in the flush queue, so the flush at the
         * end of the iteration tries to send again and handles the error. */
        (void)send_queue(s);
    }
}

/* Shuts down the socket's sending side if stream_finish() has been called and the send queue is
 * empty. The peer then reads an end of file. */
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
        if (!s->is_dirty) { /* If a flush is pending, the flush calls shutdown_if_drained(). */
            shutdown_if_drained(s);
        }
    }
}

/* Updates the stream after a send. A negative `result` is -errno. A positive `result` is the number
 * of bytes sent, which this function removes from the send queue. send_queue() removes the sent
 * bytes itself, so its result on success is 0. */
static void handle_send_result(struct env_stream *s, ssize_t result)
{
    /* These three errors are temporary, and count as 0 bytes sent. */
    if (result < 0 && result != -EAGAIN && result != -EINTR && result != -ENOBUFS) {
        log_debug("write failed: %s", uv_strerror((int)result));
        env_uv_stream_close_with(s, ERR_IO);
        return;
    }
    drop_sent_bytes(s, result > 0 ? (size_t)result : 0);
    s->full = s->queued > 0;
    shutdown_if_drained(s);
    update_poll(s);
}

/* Sends the queued data of the given streams. Client streams that have a single queued chunk, which
 * is usual for a response, are sent together in one system call. */
static void send_all(struct env_uv *u, struct env_stream **streams, size_t count)
{
    struct env_stream *batched[SOCKET_CALLS_MAX];
    struct socket_call calls[SOCKET_CALLS_MAX];
    size_t n = 0;
    for (size_t i = 0; i < count; i++) {
        struct env_stream *s = streams[i];
        const struct stream_chunk *c = s->chunks.first;
        /* A stream is left out of the batch if it leads to another node, if its queue is not
         * exactly one chunk, or if that chunk is too large for a batched call (2 GiB or more). */
        if (s->outgoing || c == NULL || c->next != NULL || c->len > INT32_MAX) {
            handle_send_result(s, send_queue(s));
        } else {
            batched[n] = s;
            calls[n++] =
                (struct socket_call){ .fd = s->fd, .data = c->data + c->sent, .len = s->queued };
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
    /* One queue holds the outgoing connections, and the other the accepted ones. */
    return u->dirty[true].first != NULL || u->dirty[false].first != NULL;
}

void env_uv_flush(struct env_uv *u)
{
    struct env_stream *streams[SOCKET_CALLS_MAX];
    size_t count = 0;
    /* Each call serves one of two queues of streams with unsent output. dirty[true] holds the
     * outgoing connections, and has priority. dirty[false] holds the incoming connections. */
    bool outgoing = u->dirty[true].first != NULL;
    enum stage before = stage_enter(outgoing ? STAGE_SEND : STAGE_ANSWER);
    for (; count < SOCKET_CALLS_MAX && u->dirty[outgoing].first != NULL; count++) {
        streams[count] = u->dirty[outgoing].first;
        remove_dirty(streams[count]);
    }
    send_all(u, streams, count);
    /* A stream's callback may write to or close any other stream of this batch. */
    for (size_t i = 0; i < count; i++) {
        struct env_stream *s = streams[i];
        if (!s->closing && s->queued == 0 && s->events.drained != NULL) {
            s->events.drained(s->arg);
        }
    }
    stage_leave(before);
}

/* ---- Creating, polling and closing ---- */

int env_uv_stream_new(struct env_uv *u, int fd, struct env_stream **out)
{
    int nodelay = 1;
    struct env_stream *s = mem_zalloc(sizeof *s);
    int rc = s != NULL ? uv_poll_init(u->loop, &s->poll, fd) : UV_ENOMEM;
    if (rc != 0) {
        mem_free(s);
        return rc;
    }
    /* This fails harmlessly if the socket is not TCP. */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &nodelay, sizeof nodelay);
    s->poll.data = s;
    s->fd = fd;
    s->u = u;
    *out = s;
    return 0;
}

int env_uv_adopt(struct env *env, int fd, struct env_stream **out, struct error *e)
{
    int rc = env_uv_stream_new((struct env_uv *)env, fd, out);
    if (rc != 0) {
        return error_set(e, rc == UV_ENOMEM ? ERR_NOMEM : ERR_IO,
                         "cannot take over a connection: %s", uv_strerror(rc));
    }
    return 0;
}

/* Schedules a read or a send when the socket becomes readable or writable. */
static void on_ready(uv_poll_t *h, int status, int events)
{
    struct env_stream *s = h->data;
    /* libuv stops polling after a socket error. Restart it, and treat the socket as ready, so that
     * data that arrived before the error is still read. A later read or write then reports the
     * error. */
    if (status < 0) {
        events = s->watched;
        (void)uv_poll_start(h, events, on_ready);
    }
    if ((events & UV_READABLE) != 0) {
        schedule_read(s);
    }
    if ((events & UV_WRITABLE) != 0) {
        s->full = false;
        schedule_send(s);
    }
}

/* Updates the events that the stream polls for after its state has changed. */
static void update_poll(struct env_stream *s)
{
    bool reads = s->started && !s->paused && !s->ended;
    int events = (reads ? UV_READABLE : 0) | (s->full ? UV_WRITABLE : 0);
    if (s->closing || events == s->watched) {
        return;
    }
    s->watched = events;
    int rc = events != 0 ? uv_poll_start(&s->poll, events, on_ready) : uv_poll_stop(&s->poll);
    if (rc != 0) {
        env_uv_stream_close_with(s, ERR_IO);
    }
}

void env_uv_stream_start(struct env_stream *s, const struct env_stream_events *events, void *arg)
{
    ASSERT(!s->started && !s->closing);
    s->events = *events;
    s->arg = arg;
    s->started = true;
    update_poll(s);
}

/* Reports a closed stream to its owner, if the stream was started, and frees it. */
static void on_closed(uv_handle_t *h)
{
    struct env_stream *s = h->data;
    if (s->started) {
        s->events.closed(s->arg, s->status);
    }
    mem_free(s);
}

void env_uv_stream_close_with(struct env_stream *s, int status)
{
    if (s->closing) {
        return;
    }
    s->closing = true;
    s->status = status;
    cancel_read(s);
    cancel_send(s);
    uv_close((uv_handle_t *)&s->poll, on_closed);
    (void)close(s->fd);
}

/* Tries once to send the queued data, and then closes the stream. */
void env_uv_stream_close(struct env_stream *s)
{
    env_uv_stream_push(s);
    env_uv_stream_close_with(s, 0);
}
