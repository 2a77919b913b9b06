/* Implements SUBSCRIBE event:ID, which pushes an event's seat changes as they are committed.
 *
 * In RESP2, a push message is an ordinary array, and a client can recognize it only by its
 * position. It is therefore queued after all responses that were pending when it was created. RESP3
 * marks push messages, so they wait only for the confirmation of their SUBSCRIBE and for the end of
 * a partly sent array.
 *
 * The channel event:ID:INDEX resumes after that log index (see service/watching/event_reader.h). No
 * change is missed or delivered twice. A client that falls too far behind gets the event's current
 * state in place of the individual changes.
 *
 * Changes are pushed in rounds of a limited size, so that a crowd cannot stall the event loop. A
 * connection that does not fit into the current round waits for a later one, and then gets all
 * that it has missed in one write. Meanwhile its readers stay where they are, and its other
 * messages are postponed: it keeps references to texts that all subscribers share.
 *
 * A subscriber without an index is disconnected if it has more than PUSH_BYTES_MAX of unread
 * messages, or if the node installs a snapshot and so skips changes. It must then reconnect and
 * read `seats` again. A node that has lost contact with the cluster disconnects its subscribers, so
 * that they do not mistake its silence for an absence of changes. */
#include <fnmatch.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/shared_text.h"
#include "base/text.h"
#include "net/resp/verbs.h"
#include "service/watching/event_reader.h"

#define PREFIX "event:"

struct postponed {
    const struct subscription *subscription;
    struct shared_text *json;
};

/* Returns true if a push message can be written directly instead of being queued behind pending
 * responses. That is always possible if no response is pending. With RESP3, the message may also
 * overtake pending responses if all of these conditions hold:
 * - The response to the SUBSCRIBE has been written (`collected` has reached `after`).
 * - The array response of an EXEC or BATCH is not partly written (`part` is false).
 * - No earlier push message is still queued (`pushed_queued` is 0). */
static bool can_bypass_queue(const struct subscription *s)
{
    const struct resp_conn *c = s->conn;
    return c->requests.first == NULL || (c->resp3 && c->collected >= s->after &&
                                         !c->requests.first->part && c->pushed_queued == 0);
}

static void put_change(const struct subscription *s, struct buf *b, const char *channel,
                       struct span json)
{
    put_push(b, s->conn->resp3, s->is_pattern ? 4 : 3);
    put_text(b, s->is_pattern ? "pmessage" : "message");
    if (s->is_pattern) {
        put_text(b, s->channel);
    }
    put_text(b, channel);
    put_bulk(b, json);
}

static void write_message(const struct subscription *s, const char *channel, struct span json)
{
    struct resp_conn *c = s->conn;
    size_t before = c->out.len;
    put_change(s, &c->out, channel, json);
    c->pushed_out += c->out.len - before;
}

/* ---- Rounds ---- */

static bool is_round_full(const struct push_round *round)
{
    return round->connections >= PUSH_ROUND_CONNECTIONS || round->bytes >= PUSH_ROUND_BYTES;
}

/* Counts `bytes` of messages to `c` toward the current round, and schedules their sending. */
static void add_to_round(struct resp_conn *c, size_t bytes)
{
    struct push_round *round = &c->server->round;
    round->connections += !c->flush.pending;
    round->bytes += bytes;
    if (!round->is_open) {
        round->is_open = true;
        c->server->o.env->ops->timer_start(round->timer, PUSH_ROUND_MS);
    }
    resp_conn_schedule_flush(c);
}

/* Returns true if `c` has to wait for a later round, which will then serve it. */
static bool waits_for_round(struct resp_conn *c)
{
    struct push_round *round = &c->server->round;
    if (!c->awaits_round && c != round->serving && is_round_full(round)) {
        c->awaits_round = true;
        DEQUE_APPEND(&round->waiting, c);
    }
    return c->awaits_round;
}

static void stop_waiting(struct resp_conn *c)
{
    if (c->awaits_round) {
        c->awaits_round = false;
        DEQUE_UNLINK(&c->server->round.waiting, c);
    }
}

/* Keeps the change that is being delivered for a later round. Returns false if memory runs out. */
static bool postpone(const struct subscription *s)
{
    struct resp_conn *c = s->conn;
    const struct postponed message = { s, service_keep_change(c->server->o.service) };
    if (message.json == NULL || !buf_reserve(&c->postponed, sizeof message)) {
        shared_text_release(message.json);
        return false;
    }
    buf_put(&c->postponed, &message, sizeof message);
    c->postponed_bytes += message.json->len;
    return true;
}

void push_write_postponed(struct resp_conn *c)
{
    for (size_t at = 0; at < c->postponed.len; at += sizeof(struct postponed)) {
        struct postponed message;
        memcpy(&message, c->postponed.data + at, sizeof message);
        if (!c->closing) {
            const struct span json = span_make(message.json->data, message.json->len);
            write_message(message.subscription, message.subscription->channel, json);
            add_to_round(c, json.len);
        }
        shared_text_release(message.json);
    }
    buf_free(&c->postponed);
    c->postponed_bytes = 0;
}

void push_next_round(void *arg)
{
    struct push_round *round = &((struct resp *)arg)->round;
    round->is_open = false;
    round->connections = round->bytes = 0;
    while (round->waiting.first != NULL && !is_round_full(round)) {
        struct resp_conn *c = round->waiting.first;
        stop_waiting(c);
        round->serving = c;
        push_write_postponed(c);
        push_resume(c);
    }
    round->serving = NULL;
}

/* ---- Messages ---- */

/* Sends a message to a subscriber. It is written directly to the output if possible. Otherwise it
 * is queued after the pending responses, as a request that is already complete. If that request
 * cannot be allocated, the subscriber is disconnected. */
static void push(struct subscription *s, const char *channel, struct span json)
{
    struct resp_conn *c = s->conn;
    push_write_postponed(c);
    if (can_bypass_queue(s)) {
        write_message(s, channel, json);
        return;
    }
    struct resp_request *req = request_new(c->server);
    if (req == NULL) {
        resp_conn_kill(c);
        return;
    }
    req->push = true;
    put_change(s, &req->response, channel, json);
    c->pushed_queued += req->response.len;
    request_append(c, req);
}

static size_t unsent_push_bytes(const struct resp_conn *c)
{
    return c->postponed_bytes + c->pushed_queued + c->pushed_out + c->pushed_sending;
}

/* Pushes a committed change to a subscriber, and disconnects a subscriber that has fallen too far
 * behind. */
static void on_change(void *arg, struct span event, uint64_t index, struct span json)
{
    struct subscription *s = arg;
    struct resp_conn *c = s->conn;
    (void)event;
    if (c->closing) {
        return;
    }
    /* Index 0 means that the subscriber has missed changes and must reconnect. */
    if (index == 0) {
        resp_conn_kill(c);
        return;
    }
    bool is_postponed = c->requests.first == NULL && waits_for_round(c) && postpone(s);
    if (!is_postponed) {
        add_to_round(c, json.len);
        push(s, s->channel, json);
    }
    if (unsent_push_bytes(c) > PUSH_BYTES_MAX) {
        resp_conn_kill(c);
    }
}

/* Pushes the available updates to a subscriber of the channel event:ID:INDEX. It stops when no
 * update is left, or when the connection has too many unsent bytes. */
static void on_reader_update(void *arg)
{
    struct subscription *s = arg;
    struct resp_conn *c = s->conn;
    struct event_update item;
    if (waits_for_round(c)) {
        return;
    }
    while (!c->closing && unsent_push_bytes(c) < EVENT_BACKLOG_BYTES_MAX) {
        enum event_update_kind update = event_reader_next(s->reader, &item);
        if (update == UPDATE_FAILED && item.error->code != ERR_NOTFOUND) {
            resp_conn_kill(c); /* Disconnect, because a push message cannot carry an error. */
            return;
        }
        /* Stop if there is nothing to send yet (UPDATE_NONE or UPDATE_LATER), or if the event does
         * not exist. The subscription stays, because the event may be created later. */
        if (update <= UPDATE_LATER || update == UPDATE_FAILED) {
            return;
        }
        add_to_round(c, item.json.len);
        push(s, s->channel, item.json);
    }
    c->pushes_blocked = true; /* push_resume() continues once the output has drained. */
}

/* Only subscriptions to channels of the form event:ID:INDEX have such updates. */
void push_resume(struct resp_conn *c)
{
    c->pushes_blocked = false;
    for (struct subscription *s = c->subs; s != NULL && !c->closing; s = s->next) {
        if (s->reader != NULL) {
            on_reader_update(s);
            if (c->closing) {
                return; /* Closing the connection has freed its subscriptions. */
            }
        }
    }
}

bool push_follows_event(const struct resp_conn *c)
{
    const struct subscription *s = c->subs;
    /* Skip the Sentinel subscriptions. Only a subscription to an event has `watch` or `reader`
     * set. */
    while (s != NULL && s->watch == NULL && s->reader == NULL) {
        s = s->next;
    }
    return s != NULL;
}

/* Returns the address of the list link that points to the subscription for `channel`. If there is
 * no such subscription, it returns the address of the NULL link that ends the list. */
static struct subscription **find_subscription(struct resp_conn *c, struct span channel,
                                               bool is_pattern)
{
    struct subscription **at = &c->subs;
    while (*at != NULL && ((*at)->is_pattern != is_pattern || !span_is(channel, (*at)->channel))) {
        at = &(*at)->next;
    }
    return at;
}

void push_publish(struct resp *r, const char *channel, struct span text)
{
    for (struct resp_conn *c = r->conns; c != NULL; c = c->next) {
        for (struct subscription *s = c->subs; s != NULL; s = s->next) {
            if ((s->is_pattern ? fnmatch(s->channel, channel, 0) : strcmp(s->channel, channel)) ==
                0) {
                push(s, channel, text);
                resp_conn_schedule_flush(c);
            }
            if (c->closing) {
                break; /* A failed push has freed the subscriptions. */
            }
        }
    }
}

/* Unlinks and frees the subscription that the list link `at` points to. */
static void remove_subscription(struct resp_conn *c, struct subscription **at)
{
    struct subscription *s = *at;
    *at = s->next;
    if (s->watch != NULL) {
        service_unwatch(s->watch);
    }
    if (s->reader != NULL) {
        event_reader_close(s->reader);
    }
    mem_free(s);
    c->subs_count--;
}

void push_free(struct resp_conn *c)
{
    stop_waiting(c);
    push_write_postponed(c);
    while (c->subs != NULL) {
        remove_subscription(c, &c->subs);
    }
}

bool push_parse_channel(struct span channel, struct span *event)
{
    size_t n = strlen(PREFIX);
    if (channel.len <= n || memcmp(channel.data, PREFIX, n) != 0) {
        return false;
    }
    *event = span_make(channel.data + n, channel.len - n);
    return text_is_id(*event);
}

/* Parses a channel name of the form event:ID:INDEX. Returns false for any other form. An event ID
 * never contains a colon. */
static bool parse_resume_channel(struct span channel, struct span *event, uint64_t *after)
{
    const char *colon = memrchr(channel.data, ':', channel.len);
    size_t prefix_len = colon != NULL ? (size_t)(colon - channel.data) : 0;
    int64_t index = -1;
    /* The last colon must have text before it and a non-negative integer after it. */
    if (prefix_len == 0 || prefix_len + 1 == channel.len || colon[1] == '-' ||
        !text_int64(span_make(colon + 1, channel.len - prefix_len - 1), &index)) {
        return false;
    }
    *after = (uint64_t)index;
    /* The whole name must fit in the `channel` field of struct subscription. */
    return channel.len < ID_BYTES_MAX + 32 &&
           push_parse_channel(span_make(channel.data, prefix_len), event);
}

/* Returns true if `channel` is a valid name for a Redis Sentinel channel, such as `+switch-master`.
 * Such a name starts with + or -, is not too long, and contains no zero byte. Messages on these
 * channels are sent by push_publish(). */
static bool is_sentinel_channel(struct span channel)
{
    return channel.len > 1 && channel.len <= ID_BYTES_MAX &&
           (channel.data[0] == '+' || channel.data[0] == '-') &&
           memchr(channel.data, 0, channel.len) == NULL;
}

/* A pattern gets only Sentinel's messages, so one that is meant for events is refused. */
static bool is_sentinel_pattern(struct span pattern)
{
    return span_is(pattern, "*") || is_sentinel_channel(pattern);
}

static void put_confirmation(struct resp_conn *c, struct resp_request *req, const char *what,
                             struct span channel)
{
    struct buf *b = resp_output(req);
    put_push(b, c->resp3, 3);
    put_text(b, what);
    if (channel.data != NULL) {
        put_bulk(b, channel);
    } else {
        put_null(b, c->resp3);
    }
    put_int(b, (int64_t)c->subs_count);
}

/* Subscribes the connection to a channel, unless it is already subscribed. Returns false on
 * failure. */
static bool subscribe_one(struct resp_conn *c, struct span channel, bool is_pattern)
{
    struct span event;
    uint64_t resume_index;
    if (*find_subscription(c, channel, is_pattern) != NULL) {
        return true;
    }
    struct subscription *s = mem_zalloc(sizeof *s);
    if (s == NULL) {
        return false;
    }
    ASSERT(channel.len < sizeof s->channel);
    s->conn = c;
    s->is_pattern = is_pattern;
    /* Record how many requests the connection has queued, including this SUBSCRIBE. The responses
     * to those requests must be sent before the subscription's first message. */
    s->after = c->appended;
    memcpy(s->channel, channel.data, channel.len);
    if (push_parse_channel(channel, &event)) {
        s->watch = service_watch(c->server->o.service, event, on_change, s);
    } else if (parse_resume_channel(channel, &event, &resume_index)) {
        s->reader = event_reader_open(c->server->o.service, event, resume_index, &c->user,
                                      on_reader_update, s);
    }
    /* An event channel needs `watch` or `reader`, so fail if neither could be created. A Redis
     * Sentinel channel, such as `+switch-master`, needs neither. */
    if (s->watch == NULL && s->reader == NULL && !is_sentinel_pattern(channel)) {
        mem_free(s);
        return false;
    }
    s->next = c->subs;
    c->subs = s;
    c->subs_count++;
    return true;
}

static void subscribe(struct resp_conn *c, struct resp_request *req, bool is_pattern)
{
    struct span event;
    uint64_t after;
    if (c->subs_count + req->argc - 1 > SUBSCRIPTIONS_MAX) {
        verb_fail(req, ERR_LIMIT, "use another connection",
                  "a connection can have at most %d subscriptions", SUBSCRIPTIONS_MAX);
        return;
    }
    for (size_t i = 1; i < req->argc; i++) {
        if (is_pattern && !is_sentinel_pattern(req->argv[i])) {
            verb_fail(req, ERR_BADARG, "follow an event with SUBSCRIBE event:ID",
                      "a pattern can match only Sentinel's channels, as * and +* do");
            return;
        }
        if (!is_pattern && !push_parse_channel(req->argv[i], &event) &&
            !parse_resume_channel(req->argv[i], &event, &after) &&
            !is_sentinel_channel(req->argv[i])) {
            verb_fail(req, ERR_BADARG, "a channel name has the form event:ID or event:ID:INDEX",
                      "there is no such channel");
            return;
        }
    }
    for (size_t i = 1; i < req->argc; i++) {
        if (!subscribe_one(c, req->argv[i], is_pattern)) {
            verb_fail(req, ERR_NOMEM, "try again", "out of memory");
            return;
        }
        put_confirmation(c, req, is_pattern ? "psubscribe" : "subscribe", req->argv[i]);
    }
    resp_complete(req);
    push_resume(c); /* A subscriber to event:ID:INDEX now gets the changes after INDEX. */
}

static void unsubscribe(struct resp_conn *c, struct resp_request *req, bool is_pattern)
{
    const char *what = is_pattern ? "punsubscribe" : "unsubscribe";
    if (req->argc == 1) {
        bool any = false;
        for (struct subscription **at = &c->subs; *at != NULL;) {
            if ((*at)->is_pattern != is_pattern) {
                at = &(*at)->next;
                continue;
            }
            /* Copy the name, because removing the subscription frees it. */
            char channel[sizeof c->subs->channel];
            memcpy(channel, (*at)->channel, sizeof channel);
            remove_subscription(c, at);
            put_confirmation(c, req, what, span_of(channel));
            any = true;
        }
        if (!any) {
            /* As in Redis, send one confirmation whose channel is null. */
            put_confirmation(c, req, what, (struct span){ NULL, 0 });
        }
    }
    for (size_t i = 1; i < req->argc; i++) {
        struct subscription **at = find_subscription(c, req->argv[i], is_pattern);
        if (*at != NULL) {
            remove_subscription(c, at);
        }
        put_confirmation(c, req, what, req->argv[i]);
    }
    resp_complete(req);
}

void push_subscribe(struct resp_conn *c, struct resp_request *req) { subscribe(c, req, false); }

void push_unsubscribe(struct resp_conn *c, struct resp_request *req) { unsubscribe(c, req, false); }

void push_psubscribe(struct resp_conn *c, struct resp_request *req) { subscribe(c, req, true); }

void push_punsubscribe(struct resp_conn *c, struct resp_request *req) { unsubscribe(c, req, true); }
