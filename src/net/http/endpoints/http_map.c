/* Implements GET /v1/events/ID/map and the same route under /shop, which return the status of an
 * event's seats in the compact format.
 *
 * The response normally comes straight from a seat map that all clients of this node share, and no
 * command runs. If this node has not applied the required log entries yet, or does not know the
 * event, it first runs the command `event`. The route thus has the same guarantees and errors as
 * any other read from this node's state. */
#include "net/http/endpoints/http_map.h"

#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/json.h"
#include "base/text.h"
#include "command/permission.h"
#include "service/watching/map_reader.h"

bool http_map_check_access(struct http_exchange *x)
{
    const struct command_def *seats = registry_find(exchange_registry(x), span_of("seats"));
    struct error e;
    error_clear(&e);
    if (seats != NULL && user_check_command(&x->user, seats, &e) != 0) {
        respond_problem(x, 0, &e, SPAN_EMPTY);
        return false;
    }
    return true;
}

void http_map_look_up(struct http_exchange *x, uint64_t min_index, exchange_result_fn on_result)
{
    char index[24];
    (void)snprintf(index, sizeof index, "%llu", (unsigned long long)min_index);
    arg_list_clear(&x->args);
    arg_list_add(&x->args, span_of("event"));
    arg_list_add(&x->args, span_of("--min-index"));
    arg_list_add(&x->args, span_of(index));
    arg_list_add(&x->args, span_of("--"));
    arg_list_add(&x->args, path_id(x));
    exchange_submit(x, on_result);
}

/* Responds with the seat map, or with 304 if the client's copy is current. The body includes the
 * Raft log index. The ETag does not depend on that index, which changes even if no seat does. */
static void send_map(struct http_exchange *x, const struct event_update *map)
{
    char tag[ETAG_BYTES];
    struct buf body = BUF_INIT;
    x->conn->seen_index = map->index > x->conn->seen_index ? map->index : x->conn->seen_index;
    x->cache = CACHE_PRIVATE;
    response_add_etag(x, hash64(map->json.data, map->json.len), tag);
    if (respond_if_not_modified(x, tag)) {
        return;
    }
    /* map->json is an unfinished JSON object. Complete it with the member "index" and the closing
     * brace, which together need at most 32 bytes. */
    (void)buf_reserve(&body, map->json.len + 32);
    buf_put(&body, map->json.data, map->json.len);
    json_field_int(&body, "index", (int64_t)map->index);
    buf_put_u8(&body, '}');
    respond_buf(x, 200, "application/json", &body);
}

/* Responds with the event's seat map as of the log index `min_index` or later. If it returns
 * MAP_BEHIND or MAP_MISSING, it has sent nothing, and the caller must respond. */
static enum map_result try_to_send(struct http_exchange *x, struct span event, uint64_t min_index)
{
    struct event_update map;
    struct map_reader *r =
        map_reader_open(x->conn->server->o.service, event, &x->user, /*cb=*/NULL, /*arg=*/NULL);
    enum map_result result = r != NULL ? map_reader_next(r, min_index, &map) : MAP_NO_MEMORY;
    if (result == MAP_UPDATED) {
        send_map(x, &map);
    } else if (result == MAP_NO_MEMORY) {
        respond_error(x, /*status=*/0, ERR_NOMEM, "try again", "out of memory");
    }
    if (r != NULL) {
        map_reader_close(r);
    }
    return result;
}

static void on_event_result(struct http_exchange *x, const struct answer *a)
{
    if (a->code != 0) {
        respond_failure(x, a);
        return;
    }
    struct span event = path_id(x);
    enum map_result result = try_to_send(x, event, a->index);
    if (result == MAP_BEHIND) {
        /* The event exists on the leader, but this node has not applied all of the leader's log
         * entries yet. Submit the command again. The connection has recorded the leader's log
         * index, so this time the command waits until this node has reached that index. */
        exchange_submit(x, on_event_result);
    } else if (result == MAP_MISSING) {
        respond_error(x, 0, ERR_NOTFOUND, "", "there is no event '%.*s'", SPAN_ARG(event));
    }
}

/* Parses the query, which is empty or `min_index=N`. Returns false after responding with an
 * error. */
static bool read_min_index(struct http_exchange *x, uint64_t *min_index)
{
    struct span query = x->in.query;
    struct span name = span_make(query.data, strlen("min_index="));
    int64_t index = 0;
    bool has_name =
        query.len >= name.len && (span_is(name, "min_index=") || span_is(name, "min-index="));
    bool is_valid = has_name &&
                    text_int64(span_make(query.data + name.len, query.len - name.len), &index) &&
                    index >= 0;
    if (query.len > 0 && !is_valid) {
        respond_error(x, 0, ERR_BADARG, "use min_index=INDEX",
                      "a seat map does not support the query '%.*s'",
                      SPAN_ARG(text_beginning(query, 60)));
        return false;
    }
    *min_index = (uint64_t)index;
    return true;
}

void http_map_serve(struct http_exchange *x)
{
    struct span event = path_id(x);
    uint64_t min_index, newest_seen = map_reader_responded_index(x->conn->server->o.service);
    if (!text_is_id(event)) {
        respond_error(x, 0, ERR_BADARG, TEXT_ID_RULE, "this is not a valid event id");
        return;
    }
    if (!http_map_check_access(x) || !read_min_index(x, &min_index)) {
        return;
    }
    /* The map must be at least as new as every response that this node or this connection has
     * already given, so that clients see their own writes. */
    newest_seen = x->conn->seen_index > newest_seen ? x->conn->seen_index : newest_seen;
    uint64_t required_index = min_index > newest_seen ? min_index : newest_seen;
    enum map_result result = try_to_send(x, event, required_index);
    if (result == MAP_BEHIND || result == MAP_MISSING) {
        http_map_look_up(x, min_index, on_event_result);
    }
}
