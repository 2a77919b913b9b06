/* SUBSCRIBE event:ID: committed changes of an event's seats as they commit.
 *
 * RESP2 has the arrays of Redis' SUBSCRIBE, which a client tells from an answer by its place alone:
 * a push stands behind every answer that was owed when it came, as if somebody had asked for it.
 * RESP3 marks pushes, so they wait for no answer, only for the confirmation of their SUBSCRIBE and
 * for the end of an array that has begun.
 *
 * With event:ID:INDEX it goes on behind that log index (service/watching/event_reader.h): nothing
 * is missed and nothing told twice, and who is slow gets the newest state.
 *
 * How it fails: another subscriber that does not read is cut off at PUSH_BYTES_MAX: it must come
 * back and read `seats` anew. So is everybody whose node took over a snapshot, for then changes
 * went by that nobody here has seen. A node that is cut off disconnects its subscribers, so that
 * they do not take its silence for the absence of changes. */
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/text.h"
#include "net/resp/verbs.h"
#include "service/watching/event_reader.h"

#define PREFIX "event:"

/* Whether a push of s may be written before the answers that are owed. */
static bool goes_first(const struct subscription *s)
{
    const struct resp_conn *c = s->conn;
    return c->head == NULL ||
           (c->resp3 && c->collected >= s->after && !c->head->part && c->pushed_behind == 0);
}

static void put_change(struct resp_conn *c, struct buf *b, const char *channel, struct span json)
{
    put_push(b, c->resp3, 3);
    put_text(b, "message");
    put_text(b, channel);
    put_bulk(b, json);
}

static void push(struct subscription *s, struct span json)
{
    struct resp_conn *c = s->conn;
    if (goes_first(s)) {
        size_t before = c->out.len;
        put_change(c, &c->out, s->channel, json);
        c->pushed_out += c->out.len - before;
        return;
    }
    struct resp_request *x = request_new(c->server);
    if (x == NULL) {
        resp_conn_kill(c);
        return;
    }
    x->push = true;
    put_change(c, &x->answer, s->channel, json);
    c->pushed_behind += x->answer.len;
    request_append(c, x);
}

static void on_change(void *arg, struct span event, uint64_t index, struct span json)
{
    struct subscription *s = arg;
    struct resp_conn *c = s->conn;
    (void)event;
    if (c->closing) {
        return;
    }
    if (index == 0) { /* a snapshot replaced the state: it missed changes and begins anew */
        resp_conn_kill(c);
        return;
    }
    push(s, json);
    if (c->pushed_behind + c->pushed_out + c->pushed_sending > PUSH_BYTES_MAX) {
        resp_conn_kill(c);
    } else {
        resp_conn_touch(c);
    }
}

static size_t pushed(const struct resp_conn *c)
{
    return c->pushed_behind + c->pushed_out + c->pushed_sending;
}

static void on_news(void *arg)
{
    struct subscription *s = arg;
    struct resp_conn *c = s->conn;
    struct event_news_item item;
    while (!c->closing && pushed(c) < EVENT_BACKLOG_BYTES_MAX) {
        enum event_news news = event_reader_take(s->reader, &item);
        if (news == NEWS_FAILED && item.error->code != ERR_NOTFOUND) {
            resp_conn_kill(c); /* a push cannot be an error */
            return;
        }
        if (news <= NEWS_LATER || news == NEWS_FAILED) {
            return; /* an event that is not there may come */
        }
        push(s, item.json);
        resp_conn_touch(c);
    }
    c->pushes_wait = true;
}

void push_resume(struct resp_conn *c)
{
    c->pushes_wait = false;
    for (struct subscription *s = c->subs; s != NULL && !c->closing; s = s->next) {
        if (s->reader != NULL) {
            on_news(s);
            if (c->closing) {
                return; /* the subscriptions are gone */
            }
        }
    }
}

bool push_follows_event(const struct resp_conn *c)
{
    const struct subscription *s = c->subs;
    while (s != NULL && s->watch == NULL && s->reader == NULL) {
        s = s->next;
    }
    return s != NULL;
}

static struct subscription **find(struct resp_conn *c, struct span channel)
{
    struct subscription **at = &c->subs;
    while (*at != NULL && !span_is(channel, (*at)->channel)) {
        at = &(*at)->next;
    }
    return at;
}

void push_publish(struct resp *r, const char *channel, struct span text)
{
    for (struct resp_conn *c = r->conns; c != NULL; c = c->next) {
        struct subscription *s = *find(c, span_of(channel));
        if (s != NULL) {
            push(s, text);
            resp_conn_touch(c);
        }
    }
}

static void drop(struct resp_conn *c, struct subscription **at)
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
    while (c->subs != NULL) {
        drop(c, &c->subs);
    }
}

bool push_event(struct span channel, struct span *event)
{
    size_t n = strlen(PREFIX);
    if (channel.len <= n || memcmp(channel.data, PREFIX, n) != 0) {
        return false;
    }
    *event = span_make(channel.data + n, channel.len - n);
    return text_is_id(*event);
}

/* event:ID:INDEX; an id has no colon. */
static bool is_continued(struct span channel, struct span *event, uint64_t *after)
{
    const char *colon = memrchr(channel.data, ':', channel.len);
    size_t n = colon != NULL ? (size_t)(colon - channel.data) : 0;
    int64_t index = -1;
    if (n == 0 || n + 1 == channel.len || colon[1] == '-' ||
        !text_int64(span_make(colon + 1, channel.len - n - 1), &index)) {
        return false;
    }
    *after = (uint64_t)index;
    return channel.len < ID_BYTES_MAX + 32 && push_event(span_make(channel.data, n), event);
}

/* Clients of Sentinel listen for `+switch-master` and its like. All of these channels exist; see
 * push_publish(). */
static bool is_sentinels(struct span channel)
{
    return channel.len > 1 && channel.len <= ID_BYTES_MAX &&
           (channel.data[0] == '+' || channel.data[0] == '-') &&
           memchr(channel.data, 0, channel.len) == NULL;
}

static void confirm(struct resp_conn *c, struct resp_request *x, const char *what,
                    struct span channel)
{
    struct buf *b = answer_out(x);
    put_push(b, c->resp3, 3);
    put_text(b, what);
    if (channel.data != NULL) {
        put_bulk(b, channel);
    } else {
        put_null(b, c->resp3);
    }
    put_int(b, (int64_t)c->subs_count);
}

static bool subscribe_one(struct resp_conn *c, struct span channel)
{
    struct span event;
    uint64_t after;
    if (*find(c, channel) != NULL) {
        return true;
    }
    struct subscription *s = mem_zalloc(sizeof *s);
    if (s == NULL) {
        return false;
    }
    ASSERT(channel.len < sizeof s->channel);
    s->conn = c;
    s->after = c->appended;
    memcpy(s->channel, channel.data, channel.len);
    if (push_event(channel, &event)) {
        s->watch = service_watch(c->server->o.service, event, on_change, s);
    } else if (is_continued(channel, &event, &after)) {
        s->reader =
            event_reader_open(c->server->o.service, event, after, c->user.access, on_news, s);
    }
    if (s->watch == NULL && s->reader == NULL && !is_sentinels(channel)) {
        mem_free(s);
        return false;
    }
    s->next = c->subs;
    c->subs = s;
    c->subs_count++;
    return true;
}

void push_subscribe(struct resp_conn *c, struct resp_request *x)
{
    struct span event;
    uint64_t after;
    if (c->subs_count + x->argc - 1 > SUBSCRIPTIONS_MAX) {
        verb_fail(x, ERR_LIMIT, "use another connection", "at most %d subscriptions",
                  SUBSCRIPTIONS_MAX);
        return;
    }
    for (size_t i = 1; i < x->argc; i++) {
        if (!push_event(x->argv[i], &event) && !is_continued(x->argv[i], &event, &after) &&
            !is_sentinels(x->argv[i])) {
            verb_fail(x, ERR_BADARG, "channels are called event:ID or event:ID:INDEX",
                      "there is no such channel");
            return;
        }
    }
    for (size_t i = 1; i < x->argc; i++) {
        if (!subscribe_one(c, x->argv[i])) {
            verb_fail(x, ERR_NOMEM, "try again", "out of memory");
            return;
        }
        confirm(c, x, "subscribe", x->argv[i]);
    }
    answer_done(x);
    push_resume(c);
}

void push_unsubscribe(struct resp_conn *c, struct resp_request *x)
{
    if (x->argc == 1) {
        bool any = c->subs != NULL;
        while (c->subs != NULL) {
            char channel[sizeof c->subs->channel];
            memcpy(channel, c->subs->channel, sizeof channel);
            drop(c, &c->subs);
            confirm(c, x, "unsubscribe", span_of(channel));
        }
        if (!any) {
            confirm(c, x, "unsubscribe", (struct span){ NULL, 0 });
        }
    }
    for (size_t i = 1; i < x->argc; i++) {
        struct subscription **at = find(c, x->argv[i]);
        if (*at != NULL) {
            drop(c, at);
        }
        confirm(c, x, "unsubscribe", x->argv[i]);
    }
    answer_done(x);
}
