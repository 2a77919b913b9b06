/* Creates, starts and closes streams. stream_close() makes one last non-blocking attempt to send
 * the queued bytes, so a final error frame usually gets out. A failed read or write closes the
 * stream with an error status. */
#include "raftio/env_uv/env_uv_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/mem.h"

int env_uv_stream_new(struct env_uv *u, int fd, struct env_stream **out)
{
    int on = 1;
    struct env_stream *s = mem_zalloc(sizeof *s);
    int rc = s != NULL ? uv_poll_init(u->loop, &s->poll, fd) : UV_ENOMEM;
    if (rc != 0) {
        mem_free(s);
        return rc;
    }
    /* This fails harmlessly if the socket is not TCP. */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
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

static void on_ready(uv_poll_t *h, int status, int events)
{
    struct env_stream *s = h->data;
    /* After a socket error, keep polling. Data that arrived before the error is still read, and
     * then the next read or write reports the error. */
    if (status < 0) {
        events = s->watched;
        (void)uv_poll_start(h, events, on_ready);
    }
    if ((events & UV_READABLE) != 0) {
        env_uv_receive_soon(s);
    }
    if ((events & UV_WRITABLE) != 0) {
        s->full = false;
        env_uv_send_soon(s);
    }
}

void env_uv_stream_update_poll(struct env_stream *s)
{
    bool reads = s->started && !s->paused && !s->ended;
    int events = (reads ? UV_READABLE : 0) | (s->full ? UV_WRITABLE : 0);
    if (s->closing || events == s->watched) {
        return;
    }
    s->watched = events;
    if ((events != 0 ? uv_poll_start(&s->poll, events, on_ready) : uv_poll_stop(&s->poll)) != 0) {
        env_uv_stream_close_with(s, ERR_IO);
    }
}

void env_uv_stream_start(struct env_stream *s, const struct env_stream_events *events, void *arg)
{
    ASSERT(!s->started && !s->closing);
    s->events = *events;
    s->arg = arg;
    s->started = true;
    env_uv_stream_update_poll(s);
}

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
    env_uv_receive_cancel(s);
    env_uv_send_cancel(s);
    uv_close((uv_handle_t *)&s->poll, on_closed);
    (void)close(s->fd);
}

void env_uv_stream_close(struct env_stream *s)
{
    env_uv_stream_push(s);
    env_uv_stream_close_with(s, 0);
}
