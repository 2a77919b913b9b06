/* Graceful close of a connection, and of all connections when the server stops.
 *
 * The connection stops parsing, responds to the requests it has already read, and sends a FIN. It
 * then discards input until the client closes or has been silent for CLIENT_LINGER_MS.
 *
 * Closing immediately would send a TCP reset to a client that is still sending. A reset discards
 * responses that the client has not read yet, such as the error for the request it is sending. A
 * request that was not read was never started, so the client can safely retry it on another node.
 *
 * If a client neither reads nor closes, or a statement never finishes, the caller's deadline ends
 * the wait with resp_close().
 *
 * Invariant: the callback of resp_drain() is called once, when no connection is left. */
#include "net/resp/conn.h"

bool drain_linger(struct resp_conn *c)
{
    if (c->eof || c->linger_ms != 0) {
        return !c->eof;
    }
    c->linger_ms = uv_now(c->server->o.loop) + CLIENT_LINGER_MS;
    c->stream_ops->stream_finish(c->stream);
    resp_conn_set_reading(c, true);
    return true;
}

static void begin_drain(struct resp_conn *c)
{
    if (c->closing || c->linger_ms != 0) {
        return;
    }
    push_free(c);
    resp_conn_set_reading(c, false);
    if (c->task != NULL) {
        scripts_kill(c->task, "this node is stopping");
    }
    resp_conn_end(c);
}

void drain_check(struct resp *r)
{
    if (r->draining && r->count == 0 && r->drained != NULL) {
        void (*cb)(void *) = r->drained;
        r->drained = NULL;
        cb(r->drain_arg);
    }
}

void resp_drain(struct resp *r, void (*cb)(void *arg), void *arg)
{
    r->draining = true;
    r->drained = cb;
    r->drain_arg = arg;
    for (struct resp_conn *c = r->conns; c != NULL; c = c->next) {
        begin_drain(c);
    }
    drain_check(r);
}
