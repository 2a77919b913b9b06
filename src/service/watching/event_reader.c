/* A reader has the index of the newest change that it was given. What it lacks comes from the
 * history; when that does not reach back so far, or it lacks too much, the whole state is next.
 *
 * An index that this node has not reached is that of a client who comes from a node that is ahead:
 * it waits for what is newer. Only when the leader has not reached it either is it no index of this
 * cluster, and the state is next. */
#include "service/watching/event_reader_impl.h"

#include <string.h>

#include "base/mem.h"
#include "service/watching/event_state.h"
#include "service/watching/seat_watch.h"

struct event_reader {
    struct service *service;
    struct watch *watch;
    event_reader_cb cb;
    void *arg;
    uint64_t after;
    struct history_place place;
    struct event_state *state; /* to be taken next, or waited for */
    struct event_state *shown; /* given out: its text is valid until the next call */
    struct event_reader *next_waiting, **waiting_link; /* what points to this one, or NULL */
    uint64_t weighed; /* its backlog up to this index is known to be short */
    int access;
    bool checks;  /* the state is asked for only to see whether its index reaches `after` */
    bool joined;  /* somebody else had asked before: the answer may be older than `after` */
    bool genuine; /* it does: `after` is an index of this cluster */
    bool missing; /* this node does not have the event; the leader may */
    uint32_t id_len;
    char id[ID_BYTES_MAX];
};

static struct span event_of(const struct event_reader *r) { return span_make(r->id, r->id_len); }

static void on_change(void *arg, struct span event, uint64_t index, struct span json)
{
    struct event_reader *r = arg;
    (void)event;
    (void)index;
    (void)json;
    watch_pause(r->watch, true); /* until it takes: the history has what comes meanwhile */
    r->cb(r->arg);
}

struct event_reader *event_reader_open(struct service *s, struct span event, uint64_t after,
                                       int access, event_reader_cb cb, void *arg)
{
    struct event_reader *r = event.len <= ID_BYTES_MAX ? mem_zalloc(sizeof *r) : NULL;
    if (r == NULL) {
        return NULL;
    }
    r->service = s;
    r->cb = cb;
    r->arg = arg;
    r->after = after;
    r->access = access;
    r->id_len = (uint32_t)event.len;
    memcpy(r->id, event.data, event.len);
    r->watch = service_watch(s, event, on_change, r);
    if (r->watch == NULL) {
        mem_free(r);
        return NULL;
    }
    return r;
}

/* ---- The state ------------------------------------------------------------------------------ */

static void start_waiting(struct event_reader *r)
{
    r->waiting_link = &r->state->waiting;
    r->next_waiting = r->state->waiting;
    if (r->next_waiting != NULL) {
        r->next_waiting->waiting_link = &r->next_waiting;
    }
    r->state->waiting = r;
}

static void stop_waiting(struct event_reader *r)
{
    if (r->waiting_link == NULL) {
        return;
    }
    *r->waiting_link = r->next_waiting;
    if (r->next_waiting != NULL) {
        r->next_waiting->waiting_link = r->waiting_link;
    }
    r->waiting_link = NULL;
}

void event_reader_wake(struct event_reader *r)
{
    stop_waiting(r);
    r->cb(r->arg);
}

static void give_back(struct event_state **st)
{
    if (*st != NULL) {
        struct event_state *given = *st;
        *st = NULL;
        event_state_release(given);
    }
}

/* Whether asking again could end otherwise. */
static bool is_passing(int code)
{
    return code == ERR_NOTREADY || code == ERR_NOQUORUM || code == ERR_BUSY || code == ERR_NOMEM ||
           code == ERR_UNKNOWN || code == ERR_CANCELED || code == ERR_NOTLEADER;
}

/* NEWS_NONE: the reader goes on with changes. */
static enum event_news take_state(struct event_reader *r, struct event_news_item *out)
{
    r->shown = r->state;
    r->state = NULL;
    const struct event_state *st = r->shown;
    if (st->error.code == ERR_NOTFOUND && (!st->newest || r->joined)) {
        r->missing = true;
        return NEWS_NONE;
    }
    if (st->error.code != 0) {
        /* The event may still come: then its changes tell, and nobody asks each second. */
        r->genuine = r->genuine || st->error.code == ERR_NOTFOUND;
        out->error = &st->error;
        return is_passing(st->error.code) ? NEWS_LATER : NEWS_FAILED;
    }
    bool reaches = r->after == EVENT_READER_NEW || st->index >= r->after;
    r->joined = r->joined && !reaches; /* it may share the next state, too */
    if (r->checks && reaches) {
        r->genuine = true;
        return NEWS_NONE;
    }
    if (!reaches && r->joined) {
        return NEWS_NONE; /* asked for by somebody who needed less: the next question is its own */
    }
    r->after = st->index;
    r->genuine = true;
    *out = (struct event_news_item){ .index = st->index, .json = buf_span(&st->json) };
    return NEWS_STATE;
}

enum need {
    NEED_NOTHING,
    NEED_STATE,
    NEED_NEWEST, /* the same through the leader */
    NEED_CHECK   /* its index */
};

/* The event is not here and did not go away either since `after`. */
static bool is_unheard_of(const struct event_reader *r)
{
    return store_event(cluster_store(r->service->cluster), event_of(r)) == NULL &&
           !history_has(watch_history(r->service), event_of(r), r->after);
}

static enum need need_of(struct event_reader *r)
{
    const struct change_history *h = watch_history(r->service);
    uint64_t from, reached;
    enum need state = r->missing ? NEED_NEWEST : NEED_STATE;
    if (r->after == EVENT_READER_NEW) {
        return state;
    }
    if (!watch_range(r->service, &from, &reached)) {
        return NEED_NOTHING; /* the node is starting */
    }
    if (!r->genuine && (r->after > reached || is_unheard_of(r))) {
        return NEED_CHECK;
    }
    if (r->after < from || (r->weighed != reached &&
                            history_exceeds(h, event_of(r), r->after, EVENT_BACKLOG_BYTES_MAX))) {
        return state;
    }
    r->weighed = reached;
    return NEED_NOTHING;
}

/* NEWS_NONE: it is there already. */
static enum event_news ask_state(struct event_reader *r, bool newest, struct event_news_item *out)
{
    static const struct error refused = { .code = ERR_NOPERM,
                                          .message = "you may not see this event's seats" };
    const struct command_def *seats = registry_find(r->service->registry, span_of("seats"));
    if (seats != NULL && r->access < seats->access) {
        out->error = &refused;
        return NEWS_FAILED;
    }
    r->state = event_state_get(r->service, event_of(r), r->after == EVENT_READER_NEW ? 0 : r->after,
                               newest, !r->joined);
    r->joined = r->state != NULL && r->state->shared;
    if (r->state != NULL && r->state->asked) {
        start_waiting(r);
    }
    return r->state == NULL || r->state->asked ? NEWS_LATER : NEWS_NONE;
}

/* ---- Taking --------------------------------------------------------------------------------- */

static enum event_news take_change(struct event_reader *r, struct event_news_item *out)
{
    struct told_change change;
    if (!history_next(watch_history(r->service), event_of(r), r->after, &r->place, &change)) {
        return NEWS_NONE;
    }
    r->after = change.index;
    *out = (struct event_news_item){ .index = change.index, .json = change.json };
    return change.removed ? NEWS_REMOVED : NEWS_CHANGE;
}

enum event_news event_reader_take(struct event_reader *r, struct event_news_item *out)
{
    enum event_news news = NEWS_NONE;
    watch_pause(r->watch, false);
    while (news == NEWS_NONE) {
        give_back(&r->shown);
        if (r->state != NULL) {
            news = r->state->asked ? NEWS_LATER : take_state(r, out);
            continue;
        }
        enum need need = need_of(r);
        if (need == NEED_NOTHING) {
            r->genuine = r->genuine || r->service->cluster != NULL;
            return take_change(r, out);
        }
        r->checks = need == NEED_CHECK;
        news = ask_state(r, need != NEED_STATE, out);
    }
    return news;
}

void event_reader_close(struct event_reader *r)
{
    stop_waiting(r);
    give_back(&r->state);
    give_back(&r->shown);
    service_unwatch(r->watch);
    mem_free(r);
}
