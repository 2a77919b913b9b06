/* Manages HTTP connections: reading, writing, flow control and closing.
 *
 * Input is parsed as soon as it arrives, up to the flow control limits. Input beyond those limits
 * waits in conn->in, and reading is paused until responses have been sent. Responses accumulate in
 * conn->out and are sent in one write at the end of the event loop iteration.
 *
 * A malformed request gets an error response, after which the connection ends. Further input is
 * discarded until the client closes, because closing immediately would send a TCP reset and the
 * client could lose responses. A sweep once per second disconnects clients that send or read too
 * slowly. If the total unsent output of all clients exceeds a limit, the client with the most
 * unsent output is disconnected.
 *
 *   open -> ending (starts no new request) -> finished (FIN sent, input is discarded)
 *        -> closing -> freed */
#include "net/http/connection/http_conn.h"

#include <string.h>

#include "base/mem.h"
#include "net/http/overload/http_overload.h"

#define LOG_MODULE "http"
#include "base/list.h"
#include "base/log.h"

static uint64_t now_ms(const struct http *h) { return h->o.env->ops->mono_ms(h->o.env); }

void http_conn_kill(struct http_conn *c)
{
    if (!c->closing) {
        const struct env_ops *ops = c->server->o.env->ops;
        c->closing = true;
        capacity_track(c);
        ops->undefer(c->server->o.env, &c->flush);
        login_detach(c);
        ops->stream_close(c->stream); /* The stream calls on_closed() later. */
    }
}

/* ---- Reading ---------------------------------------------------------------------------- */

/* Returns true if the connection is open and within its flow control limits, so another request may
 * be parsed. The limits apply to the number of pending requests, their total size (`bytes`) and the
 * unsent output. */
static bool can_start_request(const struct http_conn *c)
{
    return !c->closing && !c->ending && c->exchanges < HTTP_PIPELINE_MAX &&
           c->bytes < PIPELINE_BYTES_MAX && c->out.len + c->queued < OUT_BYTES_SOFT;
}

/* Rejects the request that is being read, and ends the connection after the error response. If
 * `status` is 0, the HTTP status is derived from the error `code`. */
static void reject_and_close(struct http_conn *c, int status, int code, const char *reason)
{
    struct http_exchange *x = c->reading;
    c->reading = NULL;
    c->ending = true;
    /* The request is in the pipeline only if its headers were complete. */
    if (c->pipeline.last != x) {
        exchange_queue(x);
    }
    respond_error(x, status, code, "", "%s", reason);
}

static void reject_malformed(struct http_conn *c)
{
    int status = c->reader.status;
    /* 413, 414 and 431 mean that the body, the URL or the headers are too large. The parser reports
     * 503 if memory has run out. */
    int code = status == 413 || status == 414 || status == 431 ? ERR_TOOBIG : ERR_BADARG;
    reject_and_close(c, status, status == 503 ? ERR_NOMEM : code, c->reader.reason);
}

/* Checks that a request for an https URL arrived encrypted (RFC 9110, 7.4). If it did not, responds
 * with an error and returns false. Returns true in all other cases. A request that a trusted
 * gateway received over TLS counts as encrypted. */
static bool check_scheme(struct http_exchange *x)
{
    if (!x->in.https || proxy_secure(x)) {
        return true;
    }
    respond_error(x, 421, ERR_BADARG,
                  "use TLS, or list the gateway in web.proxies and let it send X-Forwarded-Proto",
                  "the request is for an https URL, but the connection is not encrypted");
    return false;
}

/* Handles a request whose request line and headers have arrived. Authenticates the request and
 * decides whether to accept it before the body is read. */
static void on_head_complete(struct http_conn *c)
{
    struct http_exchange *x = c->reading;
    /* Decide whether rejecting this request must also close the connection. It must if the request
     * has a body, because the unread body would be mistaken for the next request. It also must if
     * the client has asked to close the connection (`last`). */
    bool must_close = x->in.has_body || x->in.last;
    exchange_queue(x);
    if (!check_scheme(x) || !guard_accepts(x)) {
        /* Either the request was rejected, or its password is still being checked. c->login is set
         * only in the second case. */
        if (c->login == NULL) {
            exchange_rejected(c, must_close);
        }
        return;
    }
    c->head_start_ms = 0; /* Stop the timeout for receiving the headers. */
}

/* Passes a fully received request to its plugin route or to the built-in routes. An overloaded node
 * may reject the request instead. */
static void on_request_complete(struct http_conn *c)
{
    struct http_exchange *x = c->reading;
    c->reading = NULL;
    c->request_start_ms = 0;
    /* `last` means that the client has asked to close the connection after this request. */
    c->ending = c->ending || x->in.last;
    if (!admission_allows(x)) {
        return;
    }
    if (x->route != NULL) {
        plugin_serve(x);
    } else {
        route_dispatch(x);
    }
}

static bool begin_request(struct http_conn *c)
{
    c->reading = exchange_new(c);
    if (c->reading == NULL) {
        http_conn_kill(c);
        return false;
    }
    http_reader_begin(&c->reader, &c->reading->in);
    c->request_start_ms = c->head_start_ms = now_ms(c->server);
    return true;
}

/* Returns true if all requests on the server together use so much memory that the request being
 * read on `c` must be rejected. If that request is small, the limit is 25% higher, so that large
 * requests cannot crowd out the small ones that ticket buyers send. */
static bool exceeds_memory(const struct http_conn *c)
{
    size_t reserve = c->reading->held <= HTTP_HEAD_BYTES_MAX ? HTTP_HELD_BYTES_MAX / 4 : 0;
    return c->server->held > HTTP_HELD_BYTES_MAX + reserve;
}

/* Parses input up to the flow control limits and returns the number of bytes consumed. Parsing also
 * stops while a password is being checked (`login`). */
static size_t parse_input(struct http_conn *c, const uint8_t *bytes, size_t len)
{
    size_t at = 0, used;
    enum http_step step = HTTP_REQUEST; /* Any value but HTTP_MORE lets the loop start. */
    while (!c->closing && c->login == NULL && step != HTTP_MORE) {
        /* Between requests, start the next one if there is input and the limits allow it. */
        if (c->reading == NULL && (at == len || !can_start_request(c) || !begin_request(c))) {
            break;
        }
        step = http_reader_feed(&c->reader, bytes + at, len - at, &used);
        at += used;
        exchange_update_size(c->reading);
        if (step == HTTP_INVALID) {
            reject_malformed(c);
        } else if (exceeds_memory(c)) {
            reject_and_close(c, 0, ERR_BUSY, "this node is processing too many large requests");
        } else if (step == HTTP_HEAD) {
            on_head_complete(c);
        } else if (step == HTTP_REQUEST) {
            on_request_complete(c);
        } else if (c->reading->in.expects_continue) {
            c->reading->in.expects_continue = false;
            respond_continue(c->reading);
        }
    }
    return at;
}

static void pause_stream(struct http_conn *c, bool paused)
{
    if (c->paused != paused) {
        c->paused = paused;
        c->server->o.env->ops->stream_pause(c->stream, paused);
    }
}

static void resume_reading(struct http_conn *c)
{
    if (c->ending) {
        buf_free(&c->in); /* The connection will start no more requests, so discard its input. */
    } else if (c->in.len > 0 || c->reading != NULL) {
        size_t used = parse_input(c, c->in.data, c->in.len);
        if (used > 0) {
            memmove(c->in.data, c->in.data + used, c->in.len - used);
            c->in.len -= used;
        }
    }
    if (!c->closing && c->in.len == 0) {
        pause_stream(c, false);
    }
}

static void on_data(void *arg, const uint8_t *bytes, size_t len)
{
    struct http_conn *c = arg;
    if (c->ending || c->closing) {
        return;
    }
    /* If earlier input is still buffered, the new bytes must wait behind it. */
    size_t used = c->in.len == 0 ? parse_input(c, bytes, len) : 0;
    if (used < len && !c->ending && !c->closing) {
        buf_put(&c->in, bytes + used, len - used);
        pause_stream(c, true);
        http_conn_schedule_flush(c);
    }
    /* `failed` means that there was no memory to buffer the input. */
    if (c->in.failed) {
        http_conn_kill(c);
    }
    capacity_track(c);
}

static void on_ended(void *arg)
{
    struct http_conn *c = arg;
    c->eof = true;
    http_conn_schedule_flush(c);
}

/* ---- Writing ---------------------------------------------------------------------------- */

static void update_queued_total(struct http_conn *c)
{
    size_t queued = c->closing ? 0 : c->server->o.env->ops->stream_queued(c->stream);
    /* If the count has shrunk, the unsigned difference wraps around, so the sum is still right. */
    c->server->queued += queued - c->queued;
    c->queued = queued;
}

static void drop_slow_client(struct http_conn *c)
{
    log_info("disconnected a client that is not reading its responses");
    http_conn_kill(c);
    update_queued_total(c);
}

/* Disconnects the client with the most unsent output. Without this, many clients that each stay
 * below their own limit could exhaust memory. `any` is an arbitrary connection of the server. */
static void drop_largest_backlog(struct http_conn *any)
{
    struct http_conn *largest = any;
    for (struct http_conn *c = any->server->conns; c != NULL; c = c->next) {
        largest = c->queued > largest->queued ? c : largest;
    }
    drop_slow_client(largest);
}

/* Writes the buffered responses to the socket. Closes the connection if its output buffer ran out
 * of memory, or if it has too much unsent output. If all connections together have too much unsent
 * output, closes the one that has the most. */
static void write_out(struct http_conn *c)
{
    if (c->out.failed) {
        http_conn_kill(c);
        return;
    }
    if (c->out.len > 0) {
        c->written += c->out.len;
        c->server->o.env->ops->stream_write(c->stream, &c->out);
        update_queued_total(c);
    }
    if (c->queued > OUT_BYTES_MAX) {
        drop_slow_client(c);
    } else if (c->server->queued > OUT_BYTES_ALL_MAX) {
        drop_largest_backlog(c);
    }
}

/* Starts closing a connection that has no more responses to produce. Normally this closes only the
 * server's side, by sending a TCP FIN. If the client has already closed its side (`eof`), the
 * connection is closed completely, but only once all queued output has been sent. */
static void finish_stream(struct http_conn *c)
{
    if (c->eof && c->queued == 0) {
        http_conn_kill(c);
    } else if (!c->eof && !c->finished) {
        c->finished = true;
        c->idle_ms = now_ms(c->server);
        c->server->o.env->ops->stream_finish(c->stream);
        pause_stream(c, false); /* Keep reading, to notice when the client closes. */
    }
}

/* Sends output and resumes paused reading. Runs at the end of each event loop iteration in which
 * the connection was active. */
static void on_flush(void *arg)
{
    struct http_conn *c = arg;
    exchanges_collect(c);
    /* Reading stays paused while a password is being checked (`login`). */
    if (c->login == NULL) {
        resume_reading(c);
    }
    /* Reject an incomplete request if the client has closed its side (`eof`) and no buffered input
     * is left. Wait if the request's password is still being checked (`login`). */
    if (!c->closing && c->eof && c->in.len == 0 && c->reading != NULL && c->login == NULL) {
        reject_and_close(c, 400, ERR_BADARG, "the request is incomplete");
    }
    if (!c->closing) {
        write_out(c);
    }
    /* A response that was cut off closes the connection once its partial output has been sent. */
    if (c->pipeline.first != NULL && c->pipeline.first->cut_off && c->queued == 0) {
        http_conn_kill(c);
    } else if (c->pipeline.first != NULL) {
        plugin_resume_stream(c->pipeline.first);
    }
    if (!c->closing && c->pipeline.first == NULL && c->reading == NULL) {
        /* Restart the idle timeout, unless the server has closed its side of the connection. */
        c->idle_ms = c->finished ? c->idle_ms : now_ms(c->server);
        if (c->ending || (c->eof && c->in.len == 0)) {
            finish_stream(c);
        }
    }
    capacity_track(c);
}

static void on_drained(void *arg)
{
    struct http_conn *c = arg;
    update_queued_total(c);
    if (c->pipeline.first != NULL && c->pipeline.first->stream != NULL) {
        http_stream_drained(c->pipeline.first);
    }
    http_conn_schedule_flush(c);
}

/* ---- Opening and closing --------------------------------------------------------------------- */

static void on_closed(void *arg, int status)
{
    struct http_conn *c = arg;
    struct http *h = c->server;
    (void)status;
    c->closing = true;
    capacity_track(c);
    h->o.env->ops->undefer(h->o.env, &c->flush);
    login_detach(c);
    update_queued_total(c);
    /* A request whose headers are incomplete is not in the pipeline yet, so free it here. */
    if (c->reading != NULL && c->pipeline.last != c->reading) {
        exchange_free(c->reading);
    }
    while (c->pipeline.first != NULL) {
        struct http_exchange *x = c->pipeline.first;
        QUEUE_POP(&c->pipeline, next);
        exchange_free(x);
    }
    LIST_UNLINK(&h->conns, c);
    h->count--;
    buf_free(&c->in);
    buf_free(&c->out);
    mem_free(c);
    h->o.env->ops->defer(h->o.env, &h->end); /* A shutdown may be waiting for this connection. */
}

static const struct env_stream_events events = {
    .data = on_data,
    .drained = on_drained,
    .closed = on_closed,
    .ended = on_ended,
};

void http_accept(struct http *h, struct env_stream *stream, const struct http_peer *peer)
{
    struct http_conn *c = mem_zalloc(sizeof *c);
    if (c == NULL) {
        h->o.env->ops->stream_close(stream);
        return;
    }
    c->server = h;
    c->stream = stream;
    c->peer = *peer;
    /* Set `late`, so that on_flush() runs after the event loop's other deferred callbacks. */
    c->flush = (struct env_defer){ .cb = on_flush, .arg = c, .late = true };
    c->id = ++h->next_id;
    c->idle_ms = c->sent_ms = now_ms(h);
    LIST_PUSH(&h->conns, c);
    h->count++;
    capacity_track(c);
    h->o.env->ops->stream_start(stream, &events, c);
}

/* ---- Timeouts and shutdown ------------------------------------------------------------------- */

static bool is_streaming(const struct http_conn *c)
{
    return c->pipeline.last != NULL && c->pipeline.last->stream != NULL;
}

/* Returns true if the client has read none of its pending output for STALLED_MS. Any progress
 * restarts the timeout, so a slow client can still receive a long response. */
static bool is_stalled(struct http_conn *c, uint64_t now)
{
    update_queued_total(c);
    uint64_t sent = c->written - c->queued;
    if (c->queued == 0 || sent != c->sent) {
        c->sent = sent;
        c->sent_ms = now;
    }
    return now >= c->sent_ms + STALLED_MS;
}

void http_conn_sweep(struct http_conn *c, uint64_t now)
{
    bool idle = c->pipeline.first == NULL && c->reading == NULL;
    /* A whole request must arrive within PARTIAL_MS, and its headers within HTTP_HEAD_MS. A start
     * time of 0 means that the corresponding timeout is not running. */
    bool headers_timed_out = c->head_start_ms != 0 && now >= c->head_start_ms + HTTP_HEAD_MS;
    bool request_timed_out =
        c->request_start_ms != 0 && (now >= c->request_start_ms + PARTIAL_MS || headers_timed_out);
    bool has_open_stream =
        is_streaming(c) || (c->pipeline.first != NULL && c->pipeline.first->route_streams);
    bool abandoned = has_open_stream && c->eof;
    /* c->idle_ms is the time at which the connection became idle. An idle connection is closed
     * after HTTP_IDLE_MS, or after HTTP_END_MS if this server has closed its side (`finished`). */
    if (is_stalled(c, now) || abandoned ||
        (idle && now >= c->idle_ms + (c->finished ? HTTP_END_MS : HTTP_IDLE_MS))) {
        http_conn_kill(c);
    } else if (request_timed_out && c->reading != NULL && c->login == NULL) {
        /* c->login is set while the server checks a password. That delay is not the client's fault,
         * so it causes no timeout. */
        reject_and_close(c, 408, ERR_BADARG, "the request took too long to arrive");
    } else if (is_streaming(c)) {
        http_stream_tick(c->pipeline.last, now);
    }
}

void http_conn_stop(struct http_conn *c)
{
    /* Reject a partly read request, unless a password check (c->login) is in progress. The argument
     * 0 selects the error code's default HTTP status. */
    if (c->reading != NULL && c->login == NULL) {
        reject_and_close(c, 0, ERR_NOTREADY, "this node is stopping; nothing was done");
    }
    c->ending = true;
    if (is_streaming(c)) {
        http_stream_end(c->pipeline.last);
    }
    for (struct http_exchange *x = c->pipeline.first; x != NULL; x = x->next) {
        if (x->route_streams) {
            plugin_release(x);
            exchange_cut_off(x);
        }
    }
    http_conn_schedule_flush(c);
}
