/* Manages RESP connections: reading, writing, flow control and closing.
 *
 * Input is parsed as soon as it arrives. Responses accumulate in conn->out and are sent in one
 * write at the end of the event loop iteration. Reading pauses while too many requests or bytes are
 * pending (invariant N3 in conn.h) and resumes once the connection is below those limits again.
 *
 * After a protocol error, or a request that stays incomplete for PARTIAL_MS, the client gets one
 * error and is disconnected. A client that does not read its responses is disconnected too
 * (OUT_BYTES_MAX, STALLED_MS). When a connection closes, its requests are canceled, and its
 * subscriptions and console session are freed.
 *
 * If the server closes a connection gracefully, the connection goes through these states:
 *   ending     no more requests are parsed, but pending responses are sent
 *   lingering  the server has sent its FIN and discards any input
 *   closing    the stream is being closed, after which the connection is freed
 *
 * If the client closes its side first (`eof`), the server closes the connection once every request
 * has its response. */
#include "net/resp/conn.h"

#include "base/assert.h"
#include "base/mem.h"
#include "raftio/stages.h"

#define LOG_MODULE "net"
#include "base/log.h"

#define SWEEP_MS 1000

static void resume_reading(struct resp_conn *c);
static void drain_check(struct resp *r);

static void drop_requests(struct resp_conn *c)
{
    while (c->requests.first != NULL) {
        struct resp_request *req = c->requests.first;
        QUEUE_POP(&c->requests, next);
        if (req->state == REQUEST_SERVICE) {
            service_cancel(c->server->o.service, &req->request);
        }
        request_free(c->server, req);
    }
    c->pending = 0;
}

static void on_closed(void *arg, int status)
{
    struct resp_conn *c = arg;
    struct resp *r = c->server;
    (void)status;
    c->stream = NULL;
    resp_conn_kill(c); /* Does nothing if the connection is already closing. */
    r->o.env->ops->undefer(r->o.env, &c->flush);
    drop_requests(c);
    LIST_UNLINK(&r->conns, c);
    r->count--;
    parse_free(c);
    resends_free(c);
    buf_free(&c->out);
    buf_free(&c->name);
    mem_free(c);
    drain_check(r);
    resp_free_when_closed(r);
}

static size_t queued_in_stream(const struct resp_conn *c)
{
    return c->writing && !c->closing ? c->stream_ops->stream_queued(c->stream) : 0;
}

size_t resp_conn_unsent(const struct resp_conn *c) { return queued_in_stream(c) + c->out.len; }

/* Updates the server's total of unsent bytes. Call it whenever the connection's unsent output
 * changes. */
static void update_unsent_total(struct resp_conn *c)
{
    /* Count this connection's unsent bytes only if its client reads slowly, which means that an
     * earlier write has not finished yet. */
    size_t unsent = c->writing && !c->closing ? resp_conn_unsent(c) : 0;
    c->server->unsent += unsent - c->counted_unsent;
    c->counted_unsent = unsent;
}

void resp_conn_kill(struct resp_conn *c)
{
    if (c->closing) {
        return;
    }
    /* Remember the pending write requests, in case the client resends them. After the end of the
     * input, on_ended() has already done so. */
    if (!c->eof) {
        resends_record_lost(c);
    }
    c->closing = true;
    update_unsent_total(c);
    push_free(c);
    console_free(c);
    multi_free(c);
    backup_free(c);
    auth_detach(c);
    c->server->o.env->ops->undefer(c->server->o.env, &c->flush);
    if (c->stream != NULL) {
        c->stream_ops->stream_close(c->stream);
    }
    /* Schedule on_flush(), which drops the requests of a closing connection. They cannot be freed
     * now, because this function may be running inside a request's callback. */
    c->server->o.env->ops->defer(c->server->o.env, &c->flush);
}

void resp_conn_end(struct resp_conn *c)
{
    if (!c->ending && !c->closing) {
        c->ending = true;
        resp_conn_schedule_flush(c);
    }
}

void resp_conn_schedule_flush(struct resp_conn *c)
{
    if (!c->closing) {
        c->server->o.env->ops->defer(c->server->o.env, &c->flush);
    }
}

/* ---- Graceful close -------------------------------------------------------------------------- */

/* Graceful close of a connection, and of all connections when the server stops.
 *
 * The connection stops parsing, responds to the requests it has already read, and sends a FIN. It
 * then discards input until the client closes or has been silent for CLIENT_LINGER_MS.
 *
 * Closing immediately would send a TCP reset to a client that is still sending. A reset discards
 * responses that the client has not read yet, such as the error for the request it is sending. A
 * request that was not read was never started, so the client can safely retry it on another node.
 *
 * resp_drain() has no timeout. An unresponsive client or an endless statement could delay it
 * forever, so the caller must set a deadline and then call resp_close().
 *
 * Invariant: the callback of resp_drain() is called once, when no connection is left. */

/* Starts a graceful close, unless one has already begun: sends a FIN and then discards the client's
 * input for CLIENT_LINGER_MS. Returns true if the connection must stay open for that time. Returns
 * false if the client has already closed its side, so that the caller can close immediately. */
static bool start_lingering(struct resp_conn *c)
{
    if (c->eof || c->linger_ms != 0) {
        return !c->eof;
    }
    c->linger_ms = uv_now(c->server->o.loop) + CLIENT_LINGER_MS;
    c->stream_ops->stream_finish(c->stream);
    resp_conn_set_reading(c, true);
    return true;
}

/* Starts closing a connection: stops reading, ends the subscriptions and kills any running script.
 * `why` is the reason that the script reports. Pending responses are still sent. */
static void begin_drain(struct resp_conn *c, const char *why)
{
    if (c->closing || c->linger_ms != 0) {
        return; /* Closing has already begun. `linger_ms` is set once the server has sent a FIN. */
    }
    push_free(c);
    resp_conn_set_reading(c, false);
    if (c->task != NULL) {
        scripts_kill(c->task, why);
    }
    resp_conn_end(c);
}

static void drain_check(struct resp *r)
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
        begin_drain(c, "this node is stopping");
    }
    drain_check(r);
}

size_t resp_reload(struct resp *r)
{
    size_t closed = 0;
    for (struct resp_conn *c = r->conns; c != NULL; c = c->next) {
        if (!c->ending && !c->closing && access_is_retired(r->o.access, &c->user)) {
            begin_drain(c, "the user's password or rights have changed");
            closed++;
        } else if (c->authenticated) {
            c->resends.window_ms = access_resends_ms(r->o.access, c->user.name);
        }
    }
    return closed;
}

/* ---- Writing -------------------------------------------------------------------- */

static bool is_output_empty(const struct resp_conn *c) { return !c->writing && c->out.len == 0; }

static void drop_slow_client(struct resp_conn *c)
{
    log_info("disconnected a client that is not reading its responses");
    resp_conn_kill(c);
}

/* Disconnects the client with the most unsent output if the total of all clients is over the limit.
 * Without this, many clients that each stay below their own limit could exhaust memory. `any_conn`
 * may be any connection of the server. */
static void drop_largest_backlog(struct resp_conn *any_conn)
{
    struct resp *r = any_conn->server;
    struct resp_conn *largest = any_conn;
    for (struct resp_conn *c = r->conns; c != NULL; c = c->next) {
        if (c->counted_unsent > 0) {
            /* Send as much as the socket accepts right now, so that those bytes do not count as
             * this client's unsent output. */
            c->stream_ops->stream_push(c->stream);
            update_unsent_total(c);
        }
    }
    for (struct resp_conn *c = r->conns; c != NULL; c = c->next) {
        largest = c->counted_unsent > largest->counted_unsent ? c : largest;
    }
    if (r->unsent > r->o.unsent_max) {
        drop_slow_client(largest);
    }
}

/* Writes the buffered responses to the stream unless a write is in progress. Disconnects a client
 * that has too much unread output. */
static void write_out(struct resp_conn *c)
{
    size_t limit = OUT_BYTES_MAX;
    /* `failed` means that memory ran out while output was being buffered. */
    if (c->out.failed || (c->writing && c->out.len > limit)) {
        drop_slow_client(c);
        return;
    }
    /* Do not write while an earlier write is in progress, or if there is nothing to send. The array
     * header of an EXEC or BATCH response is not sent until its first element is ready.
     * `lone_header_len` is the length of such a header, or 0 if there is none. */
    if (c->writing || c->out.len == c->lone_header_len) {
        return;
    }
    c->lone_header_len = 0;
    c->stream_ops->stream_write(c->stream, &c->out);
    c->stalled_bytes = c->stream_ops->stream_queued(c->stream);
    c->writing = c->stalled_bytes > 0;
    if (c->writing) {
        /* Add 1 so that the time is never 0, which would mean that no output is waiting. */
        c->stalled_ms = uv_now(c->server->o.loop) + 1;
        /* The pub/sub output has moved from c->out to the stream, so count it as being sent. */
        c->pushed_sending = c->pushed_out;
    }
    c->pushed_out = 0;
}

static void on_drained(void *arg)
{
    struct resp_conn *c = arg;
    c->writing = false;
    c->stalled_ms = 0;
    c->pushed_sending = 0;
    update_unsent_total(c);
    resp_conn_schedule_flush(c);
}

/* Sends output and resumes paused work. Runs at the end of each event loop iteration in which the
 * connection was active. */
static void on_flush(void *arg)
{
    struct resp_conn *c = arg;
    if (c->closing) {
        drop_requests(c);
        return;
    }
    enum stage before = stage_enter(STAGE_ANSWER);
    resp_collect_responses(c);
    write_out(c);
    stage_leave(before);
    update_unsent_total(c);
    if (c->server->unsent > c->server->o.unsent_max) {
        drop_largest_backlog(c);
    }
    if (c->closing) {
        return;
    }
    parts_run(c);
    console_pump(c);
    backup_pump(c);
    if (c->pushes_blocked) {
        push_resume(c);
    }
    if (!c->reading && resp_conn_can_parse(c)) {
        resume_reading(c);
    }
    /* No more requests will come if the connection is ending, or if the client has closed its side
     * and the parser is not paused. A paused parser may still hold requests. */
    bool no_more_requests = c->ending || (c->eof && resp_conn_can_parse(c));
    /* Close the connection once every response has been sent. start_lingering() begins a graceful
     * close. It returns false if the client has already closed its side, so no wait is needed. */
    if (!c->closing && no_more_requests && c->pending == 0 && is_output_empty(c) &&
        !start_lingering(c)) {
        resp_conn_kill(c);
    }
}

/* ---- Reading ---------------------------------------------------------------------- */

void resp_conn_set_reading(struct resp_conn *c, bool on)
{
    if (c->reading != on) {
        c->reading = on;
        c->stream_ops->stream_pause(c->stream, !on);
    }
}

/* Handles the end of the client's input. A client that has closed only its sending side still gets
 * its responses. However, the connection is closed immediately if it has subscriptions, a console
 * session or a request that streams output. */
static void on_ended(void *arg)
{
    struct resp_conn *c = arg;
    /* If `linger_ms` is set, the server has already sent its FIN. Both sides are now closed. */
    if (c->linger_ms != 0) {
        resp_conn_kill(c);
        return;
    }
    resends_record_lost(c);
    c->eof = true;
    resp_conn_set_reading(c, false);
    if (c->subs != NULL || c->session != NULL || console_is_streaming(c)) {
        resp_conn_kill(c);
    } else {
        resp_conn_schedule_flush(c);
    }
}

static void on_data(void *arg, const uint8_t *bytes, size_t len)
{
    struct resp_conn *c = arg;
    /* If the server has already sent its FIN, discard the input and restart the close timeout. */
    if (c->linger_ms != 0) {
        c->linger_ms = uv_now(c->server->o.loop) + CLIENT_LINGER_MS;
        return;
    }
    enum stage before = stage_enter(STAGE_PARSE);
    parse_feed(c, (const char *)bytes, len);
    stage_leave(before);
    if (!c->closing && !resp_conn_can_parse(c)) {
        resp_conn_set_reading(c, false);
        resp_conn_schedule_flush(c);
    }
}

static void resume_reading(struct resp_conn *c)
{
    parse_buffered(c);
    if (!c->eof && resp_conn_can_parse(c)) {
        resp_conn_set_reading(c, true);
    }
}

/* ---- Server ------------------------------------------------------------------------- */

static struct resp_conn *conn_new(struct resp *r)
{
    struct resp_conn *c = mem_zalloc(sizeof *c);
    if (c == NULL) {
        return NULL;
    }
    c->server = r;
    /* `late` lets the flush run after the other deferred callbacks of the loop iteration. */
    c->flush = (struct env_defer){ .cb = on_flush, .arg = c, .late = true };
    c->id = ++r->next_id;
    c->accepted_ms = c->last_request_ms = uv_now(r->o.loop);
    auth_reset(c);
    LIST_PUSH(&r->conns, c);
    r->count++;
    return c;
}

static const struct env_stream_events events = {
    .data = on_data,
    .drained = on_drained,
    .closed = on_closed,
    .ended = on_ended,
};

void resp_accept(struct resp *r, struct env *env, struct env_stream *stream)
{
    struct resp_conn *c = conn_new(r);
    if (c == NULL) {
        env->ops->stream_close(stream);
        return;
    }
    c->stream = stream;
    c->stream_ops = env->ops;
    c->reading = true;
    env->ops->stream_start(stream, &events, c);
}

size_t resp_connections(const struct resp *r) { return r->count; }

/* Returns true if the client has read none of its pending output for STALLED_MS. Any progress
 * restarts the timeout, so a slow client can still receive a long response. */
static bool is_stalled(struct resp_conn *c, uint64_t now)
{
    size_t unsent = queued_in_stream(c);
    /* c->stalled_ms is when the timeout started. c->stalled_bytes is the earlier `unsent`. */
    if (c->stalled_ms != 0 && unsent < c->stalled_bytes) {
        c->stalled_bytes = unsent;
        /* Restart the timeout. Adding 1 avoids the value 0, which means that no output is
         * waiting. */
        c->stalled_ms = now + 1;
    }
    return c->stalled_ms != 0 && now >= c->stalled_ms + STALLED_MS;
}

/* Returns true if a connection has not authenticated and has been idle for UNAUTHENTICATED_MS.
 * Returns false if it has subscriptions or pending requests, or if the profile has no users to log
 * in as. */
static bool is_idle_unauthenticated(const struct resp_conn *c, uint64_t now)
{
    bool exempt = c->authenticated || access_count(c->server->o.access) == 0 || c->subs != NULL ||
                  c->pending > 0;
    return !exempt && now >= c->last_request_ms + UNAUTHENTICATED_MS;
}

/* Returns true if a connection should be closed because the client has stopped reading, is idle
 * without having authenticated, or has not closed its side in time after the server's FIN. */
static bool has_timed_out(struct resp_conn *c, uint64_t now)
{
    return is_stalled(c, now) || is_idle_unauthenticated(c, now) ||
           (c->linger_ms != 0 && now >= c->linger_ms);
}

/* Returns true if this node has lost contact with the cluster. A node that is still starting does
 * not count as having lost contact. */
static bool is_partitioned(const struct resp *r)
{
    struct cluster *c = service_cluster(r->o.service);
    struct error e;
    /* Both checks return 0 on success. The first passes once the node has caught up after starting.
     * The second fails if the node no longer keeps up with a leader. */
    return c != NULL && cluster_local_ready(c, &e) == 0 && cluster_check_current(c, &e) != 0;
}

/* Runs once per second. Updates the command rate, closes connections that have timed out, and sends
 * delayed push messages. If this node has lost contact with the cluster, it also disconnects the
 * clients that subscribe to events. */
static void on_sweep(uv_timer_t *t)
{
    struct resp *r = t->data;
    uint64_t now = uv_now(r->o.loop);
    r->commands_last_s = r->commands - r->commands_counted;
    r->commands_counted = r->commands;
    sentinel_sweep(r);
    bool partitioned = is_partitioned(r);
    for (struct resp_conn *c = r->conns; c != NULL; c = c->next) {
        if (!c->closing && has_timed_out(c, now)) {
            resp_conn_kill(c);
        } else if (c->partial_ms != 0 && now >= c->partial_ms + PARTIAL_MS) {
            parse_timed_out(c);
        } else if (partitioned && !c->closing && push_follows_event(c)) {
            push_free(c);
            resp_conn_end(c);
        } else {
            push_resume(c);
        }
    }
}

int resp_new(const struct resp_options *o, struct resp **out, struct error *e)
{
    struct resp *r = mem_zalloc(sizeof *r);
    if (r == NULL) {
        return error_set(e, ERR_NOMEM, "resp: out of memory");
    }
    r->o = *o;
    r->o.unsent_max = o->unsent_max != 0 ? o->unsent_max : OUT_BYTES_ALL_MAX;
    r->started_ms = uv_now(o->loop);
    /* Start the counter at a random value, so that the request IDs generated from it differ between
     * nodes and restarts. */
    o->env->ops->random(o->env, &r->unique, sizeof r->unique);
    r->round.timer = o->env->ops->timer_new(o->env, push_next_round, r);
    (void)uv_timer_init(o->loop, &r->sweep);
    r->sweep.data = r;
    (void)uv_timer_start(&r->sweep, on_sweep, SWEEP_MS, SWEEP_MS);
    *out = r;
    return 0;
}

void resp_free_when_closed(struct resp *r)
{
    if (!r->closing || !r->sweep_closed || r->count > 0 || r->auth_jobs.first != NULL) {
        return;
    }
    while (r->spare != NULL) {
        struct resp_request *req = r->spare;
        r->spare = req->next;
        buf_free(&req->arg_bytes);
        buf_free(&req->response);
        mem_free(req->argv);
        mem_free(req);
    }
    void (*cb)(void *) = r->cb;
    void *arg = r->arg;
    mem_free(r);
    if (cb != NULL) {
        cb(arg);
    }
}

static void on_sweep_closed(uv_handle_t *h)
{
    struct resp *r = h->data;
    r->sweep_closed = true;
    resp_free_when_closed(r);
}

void resp_close(struct resp *r, void (*cb)(void *arg), void *arg)
{
    ASSERT(!r->closing);
    r->closing = true;
    r->drained = NULL;
    r->cb = cb;
    r->arg = arg;
    for (struct resp_conn *c = r->conns; c != NULL; c = c->next) {
        resp_conn_kill(c);
    }
    r->o.env->ops->timer_free(r->round.timer);
    uv_close((uv_handle_t *)&r->sweep, on_sweep_closed);
}
