/* What carries a connection's bytes: a socket of its own, or a stream with TLS (net/tls/tls.h). The
 * rest of the server does not know which.
 *
 *   read -> resp_conn_read()      the client's end -> resp_conn_ended()      gone ->
 * resp_conn_gone()
 *
 * Writing. wire_write() gives the client `out` within this turn. Until all has left the connection
 * is `writing`, and answers gather in `out` meanwhile; then resp_conn_written() comes. A socket
 * (wire_socket.c) keeps its bytes in `sending`, a stream has a queue of its own. */
#include <sys/socket.h>

#include "base/assert.h"
#include "net/resp/wire_socket.h"

/* ---- A stream ------------------------------------------------------------------------------- */

static void on_data(void *arg, const uint8_t *bytes, size_t len)
{
    resp_conn_read(arg, (const char *)bytes, len);
}

static void on_drained(void *arg)
{
    struct resp_conn *c = arg;
    if (c->writing) {
        resp_conn_written(c, true);
    }
}

static void on_ended(void *arg) { resp_conn_ended(arg); }

static void on_stream_closed(void *arg, int status)
{
    struct resp_conn *c = arg;
    (void)status;
    c->stream = NULL;
    resp_conn_kill(c); /* unless that is why */
    resp_conn_gone(c);
}

static const struct env_stream_events events = {
    .data = on_data,
    .drained = on_drained,
    .closed = on_stream_closed,
    .ended = on_ended,
};

void wire_join(struct resp_conn *c, struct env *env, struct env_stream *stream)
{
    c->stream = stream;
    c->stream_ops = env->ops;
    c->stream_ops->stream_start(stream, &events, c);
    c->stream_ops->stream_pause(stream, true);
}

static void write_to_stream(struct resp_conn *c)
{
    c->stream_ops->stream_write(c->stream, &c->out);
    c->stream_ops->stream_push(c->stream);
    c->writing = c->stream_ops->stream_queued(c->stream) > 0;
}

/* ---- Both ----------------------------------------------------------------------------------- */

void wire_write(struct resp_conn *c)
{
    ASSERT(!c->writing && !c->closing);
    if (c->stream_ops != NULL) {
        write_to_stream(c);
    } else {
        socket_write(c);
    }
}

size_t wire_untaken(const struct resp_conn *c)
{
    if (c->stream_ops == NULL) {
        return c->socket.full ? c->sending.len - c->sending_at : 0;
    }
    return c->stream != NULL ? c->stream_ops->stream_queued(c->stream) : 0;
}

bool wire_read(struct resp_conn *c, bool on)
{
    if (c->reading == on) {
        return true;
    }
    c->reading = on;
    if (c->stream_ops != NULL) {
        c->stream_ops->stream_pause(c->stream, !on);
        return true;
    }
    return socket_watch(c);
}

bool wire_finish(struct resp_conn *c)
{
    if (c->stream_ops != NULL) {
        c->stream_ops->stream_finish(c->stream);
        return true;
    }
    return shutdown(c->socket.fd, SHUT_WR) == 0;
}

void wire_close(struct resp_conn *c)
{
    if (c->stream_ops == NULL) {
        socket_close(c);
    } else if (c->stream != NULL) {
        c->stream_ops->stream_close(c->stream);
    }
}
