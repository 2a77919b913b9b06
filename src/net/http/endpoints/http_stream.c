/* Implements GET /v1/events/ID/stream, which sends the seat changes of one event (such as a
 * concert) as server-sent events (WHATWG HTML, 9.2).
 *
 *   retry: 1650
 *
 *   id: 42
 *   data: {"event":"1","index":42,"changes":[{"seat":"A1","status":"held"}]}
 *
 * A client that sends Last-Event-ID, or `after` in the query, gets the changes after that log
 * index. Other clients first get the full state, as the `seats` command returns it. Browsers do not
 * reconnect after an HTTP error, so only permanent failures return one. A node that is starting or
 * has lost contact with the cluster sends no data. It ends the stream instead, so that the browser
 * reconnects, possibly to another node.
 *
 * A change puts the affected streams on a ready list. Only a few streams are served per event loop
 * iteration, so that ten thousand of them do not delay a booking. Changes that accumulate in the
 * meantime are sent in the same write. A stream whose output buffer is full is skipped until it
 * drains.
 *
 * GET /v1/events/ID/map/stream sends the compact seat map instead. After each message, such a
 * stream pauses ("rests") for MAP_PERIOD_MS, and its next message combines all changes since then.
 * Each stream has its own schedule and gets the state that is current when it is served, so the
 * time that it takes to serve all streams does not add to the delay.
 *
 * The stream and its connection end when the event is removed, the node stops or the client
 * disconnects. A browser then reconnects automatically with the last ID it received. */

#include <string.h>

#include "base/json.h"
#include "base/list.h"
#include "base/mem.h"
#include "base/program.h"
#include "base/text.h"
#include "net/http/endpoints/http_map.h"
#include "net/http/http_routes.h"
#include "net/http/reading/named_arguments.h"
#include "service/watching/map_reader.h"

/* How long a new stream may wait for the event's seat statuses, which normally arrive within
 * milliseconds. After this time, the response headers are sent anyway, so that the client knows
 * that the stream is open. */
#define BEGIN_MS      2000
/* Interval between heartbeat events. A page can treat the stream as dead after it has missed a
 * few. */
#define HEARTBEAT_MS  5000
/* The minimum time between two messages of a map stream. */
#define MAP_PERIOD_MS 200
/* serve_ready_streams() normally runs every HTTP_STREAMS_MS. If a busy node calls it N times less
 * often, each call serves N times as many map streams, so that they do not fall behind. This
 * constant is the upper limit for N. */
#define CATCH_UP_MAX  4

struct http_stream {
    struct http_stream *older, *newer; /* Links in the ready list or the resting list. */
    struct http_exchange *exchange;
    /* The source of the updates: `reader` for an ordinary stream, or `map` for a seat map stream.
     * The other pointer is NULL. */
    struct event_reader *reader;
    struct map_reader *map;
    /* A map stream delays its first message until this node has reached the log index `min_index`.
     * The wait ends at the time `min_index_ms` at the latest, because the client may have sent an
     * index from another cluster, which this node might never reach. */
    uint64_t min_index, min_index_ms;
    uint64_t rest_end_ms;   /* Time at which a map stream's pause between two messages ends. */
    uint64_t last_write_ms; /* Time of the last write. */
    /* True if heartbeats are sent as server-sent events. By default they are comment lines, which
     * JavaScript cannot see. */
    bool heartbeat;
    bool full; /* True if serving stopped because the output buffer was full. */
    bool ready, resting, headers_sent;
    bool map_sent;  /* The stream has sent a seat map. */
    bool confirmed; /* True once a lookup has confirmed that the event exists. */
};

struct http_streams {
    struct http *server;
    DEQUE(struct http_stream) ready;   /* The streams that may have something to send. */
    DEQUE(struct http_stream) resting; /* Paused map streams, ordered by the end of the pause. */
    struct env_timer *timer, *rest_timer;
    uint64_t round_ms;  /* When serve_ready_streams() last ran. */
    size_t round_bytes; /* Bytes written in the current call of serve_ready_streams(). */
    bool scheduled;
};

/* ---- Ready streams -------------------------------------------------------------------------- */

static void schedule(struct http_streams *streams, uint64_t after_ms)
{
    if (!streams->scheduled && streams->ready.first != NULL) {
        streams->scheduled = true;
        streams->server->o.env->ops->timer_start(streams->timer, after_ms);
    }
}

/* Queues a stream to be served, unless it is already queued or is pausing between two messages. */
static void make_ready(struct http_stream *s)
{
    struct http_streams *streams = s->exchange->conn->server->streams;
    if (!s->ready && !s->resting) {
        s->ready = true;
        DEQUE_APPEND(&streams->ready, s);
        schedule(streams, 0);
    }
}

/* Removes a stream from the list that it is in, if any: `ready` (waiting to be served) or `resting`
 * (pausing between two messages). */
static void make_unready(struct http_stream *s)
{
    struct http_streams *streams = s->exchange->conn->server->streams;
    if (s->ready) {
        s->ready = false;
        DEQUE_UNLINK(&streams->ready, s);
    } else if (s->resting) {
        s->resting = false;
        DEQUE_UNLINK(&streams->resting, s);
    }
}

/* Makes a map stream wait for MAP_PERIOD_MS before it is served again. */
static void pause_map_stream(struct http_stream *s)
{
    struct http *h = s->exchange->conn->server;
    if (h->streams->resting.first == NULL) {
        h->o.env->ops->timer_start(h->streams->rest_timer, MAP_PERIOD_MS);
    }
    s->resting = true;
    s->rest_end_ms = http_now_ms(h) + MAP_PERIOD_MS;
    DEQUE_APPEND(&h->streams->resting, s);
}

/* Moves seat map streams from the `resting` list to the `ready` list once their pause between two
 * messages has ended. Restarts the timer if any stream is still pausing. */
static void resume_paused_streams(void *arg)
{
    struct http_streams *streams = arg;
    uint64_t now = http_now_ms(streams->server);
    struct http_stream *s;
    while ((s = streams->resting.first) != NULL && s->rest_end_ms <= now) {
        make_unready(s); /* Removes the stream from the `resting` list. */
        make_ready(s);
    }
    if (s != NULL) {
        streams->server->o.env->ops->timer_start(streams->rest_timer, s->rest_end_ms - now);
    }
}

static void on_changes(void *arg) { make_ready(arg); }

/* ---- Writing -------------------------------------------------------------------------------- */

static void record_write(struct http_stream *s)
{
    s->last_write_ms = http_now_ms(s->exchange->conn->server);
    http_conn_schedule_flush(s->exchange->conn);
}

static bool is_head(const struct http_exchange *x) { return span_is(x->in.method, "HEAD"); }

/* Returns true if status 503 may be sent to this client. Returns false for a browser's EventSource,
 * which never reconnects after an error status. An EventSource is recognized by the header `Accept:
 * text/event-stream` on a request other than HEAD. */
static bool tolerates_503(const struct http_exchange *x)
{
    static const char type[] = "text/event-stream";
    struct span accept = http_request_field(&x->in, "accept", 0);
    return is_head(x) || accept.len == 0 ||
           memmem(accept.data, accept.len, type, sizeof type - 1) == NULL;
}

/* Writes the response headers and the reconnection delay, unless they were already written. The
 * delay differs between clients, so that they do not all reconnect at once after a restart. */
static void begin_stream(struct http_stream *s)
{
    struct http_exchange *x = s->exchange;
    if (!s->headers_sent) {
        s->headers_sent = true;
        response_add_header(x, "Cache-Control", "no-store");
        /* Without this, nginx would buffer the events. */
        response_add_header(x, "X-Accel-Buffering", "no");
        respond_stream(x, "text/event-stream");
        if (!is_head(x)) {
            /* The delay is 1 to 3 seconds. The prime 977 spreads consecutive connection IDs over
             * that range. */
            buf_printf(exchange_out(x), "retry: %u\n\n",
                       1000 + (unsigned)(x->conn->id * 977 % 2000));
        }
        record_write(s);
    }
}

/* Writes `text` as the data of a server-sent event, with one `data:` field for each line. */
static void put_data(struct buf *b, struct span text)
{
    while (text.len > 0) {
        const char *lf = memchr(text.data, '\n', text.len);
        size_t line_len = lf != NULL ? (size_t)(lf - text.data) : text.len;
        buf_put_str(b, "data: ");
        buf_put(b, text.data, line_len);
        buf_put_u8(b, '\n');
        line_len += lf != NULL; /* Also skip the line feed. */
        text = span_make(text.data + line_len, text.len - line_len);
    }
}

/* Writes one update as a server-sent event whose ID is its log index. */
static void put_event(struct http_stream *s, const struct event_update *item)
{
    begin_stream(s);
    struct buf *b = exchange_out(s->exchange);
    buf_put_str(b, "id: ");
    json_put_int(b, (int64_t)item->index);
    buf_put_u8(b, '\n');
    put_data(b, item->json);
    s->exchange->conn->server->streams->round_bytes += item->json.len;
    buf_put_u8(b, '\n');
    record_write(s);
}

static void end_stream(struct http_exchange *x)
{
    begin_stream(x->stream);
    http_stream_free(x);
    exchange_done(x);
}

/* Ends the stream, with an error response if no headers have been sent yet. `e` may belong to the
 * event reader, so it is copied before the reader is closed. */
static void fail_stream(struct http_stream *s, const struct error *e)
{
    struct http_exchange *x = s->exchange;
    struct error why = *e;
    if (s->headers_sent) {
        end_stream(x);
        return;
    }
    http_stream_free(x);
    respond_problem(x, 0, &why, span_make("", 0));
}

/* A browser gets a normal end of stream instead of an error, so that it reconnects. */
void http_stream_end(struct http_exchange *x)
{
    static const struct error stopping = { .code = ERR_NOTREADY,
                                           .message = "this node is stopping",
                                           .hint = "use another node" };
    if (tolerates_503(x)) {
        fail_stream(x->stream, &stopping);
    } else {
        end_stream(x);
    }
}

static bool has_buffer_space(const struct http_exchange *x)
{
    const struct http_conn *c = x->conn;
    return !c->closing && c->queued + c->out.len + x->response.len < HTTP_STREAM_BYTES;
}

/* Writes one message of a seat map stream. item->json must be a JSON object without its closing
 * brace. This function adds the member "index" and the closing brace. */
static void put_map_event(struct http_stream *s, const struct event_update *item)
{
    begin_stream(s);
    struct buf *b = exchange_out(s->exchange);
    (void)buf_reserve(b, item->json.len + 80); /* 80 bytes cover the text around the JSON. */
    buf_put_str(b, "id: ");
    json_put_int(b, (int64_t)item->index);
    buf_put_str(b, "\ndata: ");
    buf_put(b, item->json.data, item->json.len);
    buf_put_str(b, ",\"index\":");
    json_put_int(b, (int64_t)item->index);
    buf_put_str(b, "}\n\n");
    s->exchange->conn->server->streams->round_bytes += item->json.len;
    record_write(s);
}

static void end_removed(struct http_stream *s, uint64_t index)
{
    struct buf json = BUF_INIT;
    buf_put_u8(&json, '{');
    json_field_string(&json, "event", path_id(s->exchange));
    /* put_map_event() adds the closing brace. */
    buf_put_str(&json, ",\"changes\":[],\"removed\":true");
    if (!json.failed && !is_head(s->exchange)) {
        put_map_event(s, &(struct event_update){ .index = index, .json = buf_span(&json) });
    }
    buf_free(&json);
    end_stream(s->exchange);
}

/* Handles the result of looking up the event whose seat map is being streamed. The lookup runs when
 * this node does not have the event yet. The stream continues only if the event exists. */
static void on_event_result(struct http_exchange *x, const struct answer *a)
{
    struct http_stream *s = x->stream;
    if (s == NULL) {
        /* The stream ended while the event was being looked up. `x` still exists because its
         * response is queued behind an earlier response. */
        return;
    }
    if (a->code == 0) {
        s->confirmed = true;
        s->min_index = a->index;
        /* Wait without a timeout until this node has applied the log up to `min_index`. The cluster
         * itself reported that index, so the log entry is known to exist. */
        s->min_index_ms = UINT64_MAX;
        make_ready(s);
    } else if (error_http(a->code) >= 500 && !tolerates_503(x)) {
        /* The error is temporary. End the stream without an error status, so that the browser
         * reconnects. */
        end_stream(x);
    } else {
        fail_stream(s, a->error);
    }
}

/* Handles a client's stream of seat map updates when this node cannot find the event (the show).
 * `index` is the log index at which the event was missing. This function can free `s`. */
static void handle_missing(struct http_stream *s, uint64_t index)
{
    /* If the event existed earlier, it has been removed, so end the stream. Otherwise this node
     * might be lagging behind the leader. Run a command to check whether the event exists. */
    if (s->map_sent || s->confirmed) {
        end_removed(s, index);
    } else {
        http_map_look_up(s->exchange, 0, on_event_result);
    }
}

/* Writes the next message of a seat map stream. Returns false if there was nothing to do. This
 * function can free `s`. */
static bool serve_map_stream(struct http_stream *s)
{
    struct http_exchange *x = s->exchange;
    struct event_update item;
    /* Do not add a message while earlier output is still unsent. A slow client then skips the
     * intermediate states and gets only the newest one. */
    s->full = x->conn->closing || x->conn->queued + x->response.len > 0;
    /* `submitted` is true while a command is looking up the stream's event. */
    if (s->full || x->submitted) {
        return false;
    }
    /* The first map must be at least as new as s->min_index, until the deadline s->min_index_ms. */
    bool waits_for_index = !s->map_sent && http_now_ms(x->conn->server) < s->min_index_ms;
    switch (map_reader_next(s->map, waits_for_index ? s->min_index : 0, &item)) {
    case MAP_UPDATED: break;
    case MAP_UNCHANGED: return false;
    case MAP_MISSING: handle_missing(s, item.index); return true;
    /* In these two cases, try again after a pause. */
    case MAP_BEHIND:
    case MAP_NO_MEMORY: pause_map_stream(s); return false;
    }
    if (is_head(x)) { /* A HEAD request gets no body. */
        end_stream(x);
        return true;
    }
    put_map_event(s, &item);
    s->map_sent = true;
    pause_map_stream(s);
    return true;
}

/* Writes the available changes to one stream. Returns false if there was nothing to do, so that the
 * caller does not count the stream against its budget. May free `s`. */
static bool serve_stream(struct http_stream *s)
{
    struct http_exchange *x = s->exchange;
    struct event_update item;
    enum event_update_kind update = UPDATE_LATER;
    struct error e;
    bool did_work = !s->headers_sent;
    if (service_check_current(x->conn->server->o.service, &e) != 0) {
        /* This node is not up to date, so end the stream. However, a browser never reconnects after
         * status 503. If no headers have been sent to a browser yet, its stream therefore waits up
         * to BEGIN_MS for the node to catch up. */
        if (s->headers_sent || tolerates_503(x)) {
            fail_stream(s, &e);
        }
        return true;
    }
    if (s->map != NULL) {
        return serve_map_stream(s);
    }
    /* Send the available updates. Every value above UPDATE_LATER is an update. For a HEAD request,
     * end the stream at the first update instead, because the response has no body. */
    while (has_buffer_space(x) && (update = event_reader_next(s->reader, &item)) > UPDATE_LATER) {
        did_work = true;
        if (update == UPDATE_FAILED) {
            fail_stream(s, item.error);
            return true;
        }
        if (!is_head(x)) {
            put_event(s, &item);
        }
        if (update == UPDATE_REMOVED || is_head(x)) {
            end_stream(x);
            return true;
        }
    }
    s->full = !has_buffer_space(x);
    /* UPDATE_NONE means that the client is up to date. Send the response headers if that has not
     * happened yet. A HEAD response is then complete. */
    if (update == UPDATE_NONE && is_head(x)) {
        end_stream(x);
    } else if (update == UPDATE_NONE) {
        begin_stream(s);
    }
    return did_work;
}

static void serve_ready_streams(void *arg)
{
    struct http_streams *streams = arg;
    uint64_t now = http_now_ms(streams->server);
    /* One call normally serves up to HTTP_STREAMS_TURN streams. On a busy node, calls are delayed.
     * A delayed call catches up by serving `factor` times as many seat map streams. The limit for
     * other streams stays the same, because their cost is multiplied by `factor` too. */
    uint64_t factor = (now - streams->round_ms) / HTTP_STREAMS_MS;
    factor = factor < 1 ? 1 : factor > CATCH_UP_MAX ? CATCH_UP_MAX : factor;
    uint64_t budget = HTTP_STREAMS_TURN * factor, spent = 0, visited = 0;
    streams->scheduled = false;
    streams->round_ms = now;
    streams->round_bytes = 0;
    /* A stream with nothing to send uses none of the budget. The limit on `visited` keeps the loop
     * short even if there are many such streams. */
    while (streams->ready.first != NULL && streams->round_bytes < HTTP_STREAMS_BYTES &&
           spent < budget && visited < 8 * HTTP_STREAMS_TURN) {
        struct http_stream *s = streams->ready.first;
        uint64_t cost = s->map != NULL ? 1 : factor;
        make_unready(s);
        spent += serve_stream(s) ? cost : 0;
        visited++;
    }
    schedule(streams, HTTP_STREAMS_MS);
}

void http_stream_drained(struct http_exchange *x)
{
    if (x->stream->full) {
        make_ready(x->stream);
    }
}

void http_stream_tick(struct http_exchange *x, uint64_t now)
{
    struct http_stream *s = x->stream;
    /* A browser's EventSource does not reconnect after status 503. If such a client has waited for
     * BEGIN_MS, start a normal response by sending the headers. */
    if (now >= s->last_write_ms + BEGIN_MS && !tolerates_503(x)) {
        begin_stream(s);
    }
    /* Keep an idle stream alive. Send a `heartbeat` event if the client has requested heartbeats,
     * and otherwise an empty comment line. */
    if (s->headers_sent &&
        now >= s->last_write_ms + (s->heartbeat ? HEARTBEAT_MS : HTTP_COMMENT_MS) &&
        has_buffer_space(x)) {
        buf_put_str(exchange_out(x), s->heartbeat ? "event: heartbeat\ndata: {}\n\n" : ":\n\n");
        record_write(s);
    }
    make_ready(s);
}

/* ---- Opening and closing --------------------------------------------------------------------- */

/* Returns the server's state for event streams, creating it on first use. Returns NULL if memory
 * runs out. */
static struct http_streams *streams_of(struct http *h)
{
    if (h->streams == NULL) {
        struct http_streams *streams = mem_zalloc(sizeof *streams);
        if (streams == NULL) {
            return NULL;
        }
        streams->server = h;
        streams->timer = h->o.env->ops->timer_new(h->o.env, serve_ready_streams, streams);
        streams->rest_timer = h->o.env->ops->timer_new(h->o.env, resume_paused_streams, streams);
        h->streams = streams;
        if (streams->timer == NULL || streams->rest_timer == NULL) {
            http_streams_free(h);
        }
    }
    return h->streams;
}

void http_streams_free(struct http *h)
{
    if (h->streams != NULL) {
        if (h->streams->timer != NULL) {
            h->o.env->ops->timer_free(h->streams->timer);
        }
        if (h->streams->rest_timer != NULL) {
            h->o.env->ops->timer_free(h->streams->rest_timer);
        }
        mem_free(h->streams);
        h->streams = NULL;
    }
}

/* Parses the stream's query parameters into *after and *heartbeat. The Last-Event-ID header
 * overrides the parameter `after`, because a reconnecting browser sends its newest position in that
 * header. Returns false after responding with an error. */
static bool read_parameters(struct http_exchange *x, uint64_t *after, bool *heartbeat)
{
    struct span index_text = http_request_field(&x->in, "last-event-id", 0), query = x->in.query;
    bool has_last_event_id = index_text.len > 0, has_index = has_last_event_id;
    int64_t index;
    while (query.len > 0) {
        struct span pair = query_next(&query);
        if (pair.len >= 6 && memcmp(pair.data, "after=", 6) == 0) {
            index_text = has_last_event_id ? index_text : span_make(pair.data + 6, pair.len - 6);
            has_index = true;
        } else if (span_is(pair, "heartbeat=true") || span_is(pair, "heartbeat=false")) {
            *heartbeat = span_is(pair, "heartbeat=true");
        } else if (!has_last_event_id || x->visit != NULL) {
            /* An unknown parameter is an error on the first request, but not on a reconnect, where
             * an error would make the browser stop reconnecting. A guest may send none. */
            respond_error(x, 0, ERR_BADARG, "use after=INDEX and heartbeat=true",
                          "a stream does not support the parameter '%.*s'",
                          SPAN_ARG(text_beginning(pair, 60)));
            return false;
        }
    }
    *after = EVENT_READER_NEW;
    if (!has_index) {
        return true;
    }
    if (!text_int64(index_text, &index) || index < 0) {
        respond_error(x, 0, ERR_BADARG,
                      "use the id of a message from this stream, or the `index` of a response",
                      "Last-Event-ID or ?after= is not a log index");
        return false;
    }
    *after = (uint64_t)index;
    return true;
}

/* Starts a response that streams an event's seat changes as server-sent events. If `is_map_stream`
 * is true, the stream sends the compact seat map instead. */
static void open_stream(struct http_exchange *x, bool is_map_stream)
{
    struct span event = path_id(x);
    struct http *h = x->conn->server;
    uint64_t after;
    bool heartbeat = false;
    if (!text_is_id(event)) {
        respond_error(x, 0, ERR_BADARG, TEXT_ID_RULE, "this is not a valid event id");
        return;
    }
    if (!read_parameters(x, &after, &heartbeat) ||
        (x->visit != NULL && !this_program.http->count_stream(x))) {
        return;
    }
    struct http_stream *s = streams_of(h) != NULL ? mem_zalloc(sizeof *s) : NULL;
    if (s != NULL && is_map_stream) {
        s->map = map_reader_open(h->o.service, event, &x->user, on_changes, s);
    } else if (s != NULL) {
        s->reader = event_reader_open(h->o.service, event, after, &x->user, on_changes, s);
    }
    if (s == NULL || (s->reader == NULL && s->map == NULL)) {
        mem_free(s);
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
        return;
    }
    s->exchange = x;
    s->heartbeat = heartbeat;
    s->last_write_ms = http_now_ms(h);
    /* A map stream waits up to BEGIN_MS for this node to reach the client's log index, `after`. */
    s->min_index = after == EVENT_READER_NEW ? 0 : after;
    s->min_index_ms = s->last_write_ms + BEGIN_MS;
    x->stream = s;
    x->conn->ending = true; /* The stream is the last response on this connection. */
    make_ready(s);
}

void http_stream_open(struct http_exchange *x) { open_stream(x, false); }

void http_map_stream_open(struct http_exchange *x)
{
    if (http_map_check_access(x)) {
        open_stream(x, /*is_map_stream=*/true);
    }
}

void http_stream_free(struct http_exchange *x)
{
    struct http_stream *s = x->stream;
    if (s != NULL) {
        make_unready(s);
        x->stream = NULL;
        if (s->map != NULL) {
            map_reader_close(s->map);
        } else {
            event_reader_close(s->reader);
        }
        mem_free(s);
    }
}
