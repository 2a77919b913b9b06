/* The orderly end of a connection, and of a server that stops.
 *
 *   nothing more is parsed -> what was read is answered -> FIN -> what the client had already
 *   sent on is read away until it closes, or has been silent for CLIENT_LINGER_MS -> closed
 *
 * Closing at once would reset connections whose clients go on sending, and a reset throws
 * away answers that the client has not read yet: the refusal of a request that is still on its
 * way among them. A request that was not read any more was not begun: its client sees the end of
 * the stream and asks another node.
 *
 * How it fails: a client that neither reads nor closes, a statement that does not end: the
 * caller's deadline cuts it off (resp_close).
 *
 * Invariant: resp_drain's callback comes once, when no connection is left. */
#include "net/resp/conn.h"

bool drain_linger(struct resp_conn *c)
{
    if (c->eof || c->linger_ms != 0) {
        return !c->eof;
    }
    c->linger_ms = uv_now(c->server->o.loop) + CLIENT_LINGER_MS;
    c->stream_ops->stream_finish(c->stream);
    resp_conn_read(c, true);
    return true;
}

static void begin_drain(struct resp_conn *c)
{
    if (c->closing || c->linger_ms != 0) {
        return;
    }
    push_free(c);
    resp_conn_read(c, false);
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
