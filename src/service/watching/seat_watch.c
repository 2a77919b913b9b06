/* Delivers committed seat changes to watchers, and adds them to the history (change_history.c) for
 * clients that reconnect. Each commit produces one JSON message for each watched event it changes:
 *
 * {"event":"1","index":42,"changes":[{"seat":"A1","status":"held"}]}
 * {"event":"1","index":43,"changes":[{"area":"FLOOR","status":"booked","count":3,"was":"held"}]}
 * {"event":"1","index":44,"changes":[],"chart":"larger"}
 * {"event":"1","index":45,"changes":[],"removed":true}
 *
 * Scripts can also follow incoming requests and committed indexes. When a snapshot replaces the
 * state, the individual changes are unknown, so every watcher is called with index 0 and no JSON
 * and must start over.
 *
 * Watching needs no permission, so the changes of a draft event are never published. Such a change
 * only wakes the event readers that belong to operators. Those readers then reload the full state.
 *
 * A callback may close any watch. The watch is then only marked, and is freed after all watchers
 * have been notified. */
#include "service/watching/seat_watch.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/mem.h"
#include "base/shared_text.h"
#include "service/watching/change_record.h"
#include "service/watching/event_state.h"
#include "service/watching/map_reader.h"
#include "store/event_catalog.h"

#define BUCKETS 256

struct watch {
    struct watch *next, *prev;
    struct watch **list; /* Points to the head of the list that this watch is in. */
    struct service *service;
    watch_cb cb;  /* Set for service_watch(). */
    feed_cb feed; /* Replaces `cb` if the subscriber is a script. */
    void *arg;
    bool paused;
    bool sees_drafts;
    bool dead; /* The watch was closed during a notification and is not freed yet. */
    uint32_t id_len;
    char id[ID_BYTES_MAX]; /* The event ID, or empty for all events. */
};

/* Indexes into the array of subscription lists. The first BUCKETS lists hold the subscriptions to
 * single events, by the hash of the event ID. The lists named here come after them. */
enum { LIST_ALL = BUCKETS, LIST_REQUESTS, LIST_COMMITS, LIST_PAUSED, LISTS };

#define WATCH_BUFFER_KEPT_BYTES ((size_t)1 << 20)

struct watching {
    struct watch *lists[LISTS];
    struct change_history *history;
    struct event_state *states;
    struct shared_maps *maps;
    /* Scratch buffers for the entry being delivered, reused between entries. */
    struct buf changes, record, text;
    struct shared_text *kept_text; /* A copy of `text`, once a watcher has asked for one. */
    bool notifying, any_dead;
};

struct watching *watching_new(void)
{
    struct watching *w = mem_zalloc(sizeof *w);
    if (w != NULL) {
        w->history = history_new();
        if (w->history == NULL) {
            mem_free(w);
            w = NULL;
        }
    }
    return w;
}

struct change_history *watch_history(const struct service *s) { return s->watching->history; }

struct event_state **watch_states(struct service *s) { return &s->watching->states; }

struct shared_maps **watch_maps(struct service *s) { return &s->watching->maps; }

bool watch_range(const struct service *s, uint64_t *from, uint64_t *reached)
{
    if (s->cluster == NULL) {
        return false;
    }
    if (!history_range(s->watching->history, from, reached)) {
        /* No entry has been applied since the snapshot was loaded, so use the snapshot's index. */
        *from = *reached = store_index(cluster_store(s->cluster));
    }
    return true;
}

/* Returns the hash bucket of the watches for `event`. For an empty ID, it returns the list of the
 * watches that follow every event. */
static struct watch **list_of_event(struct watching *w, struct span event)
{
    return &w->lists[event.len == 0 ? LIST_ALL : hash64(event.data, event.len) % BUCKETS];
}

/* Returns the list that holds the subscriptions of the given kind: to requests, to commits, or to
 * the changes of `event`. */
static struct watch **list_of_feed(struct watching *w, int kind, struct span event)
{
    switch (kind) {
    case FEED_REQUESTS: return &w->lists[LIST_REQUESTS];
    case FEED_COMMITS: return &w->lists[LIST_COMMITS];
    default: return list_of_event(w, event);
    }
}

static void link_watch(struct watch *w, struct watch **list)
{
    w->list = list;
    LIST_PUSH(list, w);
}

static void unlink_watch(struct watch *w) { LIST_UNLINK(w->list, w); }

/* Creates a subscription (watch), and adds it to the list for its kind and event. Returns NULL if
 * the event ID is too long or memory runs out. */
static struct watch *add_watch(struct service *s, int kind, struct span event, void *arg)
{
    struct watch *w = event.len <= ID_BYTES_MAX ? mem_zalloc(sizeof *w) : NULL;
    if (w == NULL) {
        return NULL;
    }
    w->service = s;
    w->arg = arg;
    w->id_len = (uint32_t)event.len;
    memcpy(w->id, event.data, event.len);
    link_watch(w, list_of_feed(s->watching, kind, event));
    return w;
}

struct watch *service_watch(struct service *s, struct span event, watch_cb cb, void *arg)
{
    struct watch *w = add_watch(s, FEED_CHANGES, event, arg);
    if (w != NULL) {
        w->cb = cb;
    }
    return w;
}

/* Calls `cb` for each change, to any event, that has a log index greater than `after`. If some of
 * those changes are no longer in the history, it calls `cb` with index 0 to signal the gap. */
static void replay_missed(struct service *s, uint64_t after, feed_cb cb, void *arg)
{
    uint64_t from, reached;
    struct change_view change;
    if (!watch_range(s, &from, &reached) || after < from) {
        cb(arg, 0, SPAN_EMPTY);
        return;
    }
    struct stored_change *k = NULL;
    while ((k = history_next_of_all(s->watching->history, k, after, &change)) != NULL) {
        cb(arg, change.index, change.json);
    }
    /* Check again that the history covers all changes since `after`. The history discards its
     * changes if memory runs out during the loop. */
    if (!watch_range(s, &from, &reached) || after < from) {
        cb(arg, 0, SPAN_EMPTY);
    }
}

struct watch *feed_open(struct service *s, int kind, struct span event, uint64_t after, feed_cb cb,
                        void *arg)
{
    struct watch *w = add_watch(s, kind, event, arg);
    if (w != NULL) {
        w->feed = cb;
        if (kind == FEED_CHANGES && event.len == 0 && after > 0) {
            replay_missed(s, after, cb, arg);
        }
    }
    return w;
}

static void free_watch(struct watch *w)
{
    unlink_watch(w);
    mem_free(w);
}

void watch_pause(struct watch *w, bool paused)
{
    struct watching *all = w->service->watching;
    if (w->paused != paused) {
        w->paused = paused;
        unlink_watch(w);
        link_watch(w, paused ? &all->lists[LIST_PAUSED]
                             : list_of_event(all, span_make(w->id, w->id_len)));
    }
}

void watch_include_drafts(struct watch *w) { w->sees_drafts = true; }

void service_unwatch(struct watch *w)
{
    struct watching *all = w->service->watching;
    ASSERT(!w->dead);
    w->dead = true;
    if (all->notifying) {
        all->any_dead = true;
    } else {
        free_watch(w);
    }
}

/* Frees the watches that were removed while callbacks were running. */
static void free_dead(struct watching *all)
{
    for (size_t i = 0; i < LISTS; i++) {
        struct watch *next;
        for (struct watch *w = all->lists[i]; w != NULL; w = next) {
            next = w->next;
            if (w->dead) {
                free_watch(w);
            }
        }
    }
    all->any_dead = false;
}

/* Calls a watch's callback: w->feed if a script has subscribed, and otherwise w->cb. */
static void notify_watch(struct watch *w, struct span event, uint64_t index, struct span json)
{
    if (w->feed != NULL) {
        w->feed(w->arg, index, json);
    } else {
        w->cb(w->arg, event, index, json);
    }
}

/* Calls the callback of every active watch in one list. The callbacks may remove watches. */
static void notify_list(struct watching *all, size_t list, uint64_t index, struct span json)
{
    bool nested = all->notifying;
    all->notifying = true;
    for (struct watch *w = all->lists[list], *next; w != NULL; w = next) {
        next = w->next; /* The callback may pause this watch, which moves it to another list. */
        if (!w->dead) {
            notify_watch(w, span_make(w->id, w->id_len), index, json);
        }
    }
    all->notifying = nested;
    /* Watches that were closed by a callback are freed once the outermost notification ends. */
    if (!nested && all->any_dead) {
        free_dead(all);
    }
}

void feed_notify_request(struct service *s, struct span json)
{
    notify_list(s->watching, LIST_REQUESTS, /* index= */ 0, json);
}

void feed_notify_commit(struct service *s, uint64_t index)
{
    history_advance(s->watching->history, index);
    if (s->watching->lists[LIST_COMMITS] != NULL) {
        notify_list(s->watching, LIST_COMMITS, index, span_make("", 0));
    }
}

bool feed_has_requests(const struct service *s)
{
    return s->watching->lists[LIST_REQUESTS] != NULL;
}

void watch_notify_gap(struct service *s)
{
    history_reset(s->watching->history);
    for (size_t i = 0; i < LISTS; i++) {
        if (i != LIST_REQUESTS && i != LIST_PAUSED) {
            notify_list(s->watching, i, 0, span_make("", 0));
        }
    }
}

/* ---- Seat changes of an entry ----------------------------------------------------------- */

/* A copy of one seat change. The changes are sorted by event, and the field `at` holds the original
 * position, which preserves their order within an event. */
struct seat_change {
    uint32_t event, at;
    struct place_change place;
    bool is_chart; /* The event has got the chart with the ID place.name. */
};

struct change_list {
    struct buf *all; /* An array of struct seat_change. */
    bool mixed;      /* The array is not sorted by event. */
};

/* Returns true if the watch is still open and covers this event. A watch without an event ID covers
 * all events. */
static bool follows_event(const struct watch *w, struct span event)
{
    return !w->dead && (w->id_len == 0 || span_eq(span_make(w->id, w->id_len), event));
}

/* Returns true if an active watch follows this event or all events. */
static bool is_watched(struct service *s, struct span event)
{
    for (const struct watch *w = *list_of_event(s->watching, event); w != NULL; w = w->next) {
        if (follows_event(w, event)) {
            return true;
        }
    }
    return s->watching->lists[LIST_ALL] != NULL;
}

/* Appends a change to the list, and records whether the list must be sorted by event. */
static void add_change(struct change_list *list, struct seat_change copy)
{
    copy.at = (uint32_t)list->all->len;
    if (list->all->len > 0) {
        struct seat_change last;
        memcpy(&last, list->all->data + list->all->len - sizeof last, sizeof last);
        list->mixed = list->mixed || last.event > copy.event; /* True if sorting is needed. */
    }
    buf_put(list->all, &copy, sizeof copy);
}

static void on_change(void *arg, const struct change *c)
{
    if (c->event == NULL) {
        return; /* The event has been removed. */
    }
    struct place_change place = { .name = chart_place_name(c->event->chart, c->number),
                                  .count = c->number & PLACE_AREA ? c->count : 0,
                                  .from = c->from,
                                  .to = c->to };
    add_change(arg, (struct seat_change){ .event = c->event->number, .place = place });
}

static void on_new_chart(void *arg, uint32_t event, struct span chart)
{
    add_change(arg, (struct seat_change){ .event = event, .place.name = chart, .is_chart = true });
}

/* The qsort() comparator that orders seat changes by event, and then by original position. */
static int by_event(const void *a, const void *b)
{
    const struct seat_change *x = a, *y = b;
    if (x->event != y->event) {
        return x->event < y->event ? -1 : 1;
    }
    return x->at < y->at ? -1 : x->at > y->at;
}

/* Calls the callback of each subscription in `list` that follows `event`. */
static void notify_matching(struct watch *list, struct span event, uint64_t index, struct span json)
{
    for (struct watch *w = list, *next; w != NULL; w = next) {
        next = w->next; /* The callback may pause this watch, which moves it to another list. */
        if (follows_event(w, event)) {
            notify_watch(w, event, index, json);
        }
    }
}

/* Handles changes of log entry `index` that were lost because memory ran out. Discards the history,
 * so that it has no gap, and calls the watchers of events with index 0, which tells them that they
 * have missed changes. */
static void report_lost_changes(struct watching *all, uint64_t index)
{
    history_discard_through(all->history, index);
    for (size_t i = 0; i <= LIST_ALL; i++) {
        notify_list(all, i, 0, SPAN_EMPTY);
    }
}

struct shared_text *service_keep_change(struct service *s)
{
    struct watching *w = s->watching;
    if (w->kept_text == NULL) {
        w->kept_text = shared_text_new(buf_span(&w->text));
    }
    if (w->kept_text != NULL) {
        w->kept_text->owners++;
    }
    return w->kept_text;
}

void watch_publish(struct service *s, struct event_change *c)
{
    struct watching *w = s->watching;
    bool watched = is_watched(s, c->event);
    buf_clear(&w->text);
    if (watched) {
        change_record_json(&w->text, c->event, c->index, c->record, c->removed);
        c->json = buf_span(&w->text);
    }
    if (w->text.failed || w->record.failed) {
        report_lost_changes(w, c->index);
        return;
    }
    history_put(w->history, c);
    if (watched) {
        notify_matching(*list_of_event(w, c->event), c->event, c->index, c->json);
        notify_matching(w->lists[LIST_ALL], c->event, c->index, c->json);
        shared_text_release(w->kept_text);
        w->kept_text = NULL;
    }
}

/* Hides a change to a draft event from the public. Discards the change history through log index
 * `index`, so readers at an earlier index must reload the full state. Watches that are allowed to
 * see drafts get a notification with no content. */
static void withhold_change(struct service *s, struct span event, uint64_t index)
{
    history_discard_through(s->watching->history, index);
    for (struct watch *w = *list_of_event(s->watching, event), *next; w != NULL; w = next) {
        next = w->next; /* The callback may pause this watch, which moves it to another list. */
        if (w->sees_drafts && follows_event(w, event)) {
            notify_watch(w, event, index, SPAN_EMPTY);
        }
    }
}

struct removal {
    struct service *s;
    uint64_t index;
};

/* Notifies watchers that an event was removed. The removal of a draft is not published. */
static void publish_removal(void *arg, const struct event *ev)
{
    const struct removal *r = arg;
    if (event_is_draft(ev)) {
        withhold_change(r->s, ev->id, r->index);
        return;
    }
    watch_publish(r->s,
                  &(struct event_change){
                      .event = ev->id, .index = r->index, .record = SPAN_EMPTY, .removed = true });
}

/* Publishes the `count` seat changes of one event, unless the event is a draft. The changes are
 * dropped if there are more than EVENT_CHANGES_MAX and no client is watching the event. */
static void publish_event_changes(struct service *s, uint64_t index,
                                  const struct seat_change *changes, size_t count)
{
    const struct event *ev = store_event_number(cluster_store(s->cluster), changes->event);
    struct buf *record = &s->watching->record;
    if (ev == NULL || ev->chart == NULL) {
        return; /* The log entry that changed these seats also removed the event. */
    }
    if (event_is_draft(ev)) {
        withhold_change(s, ev->id, index);
        return;
    }
    if (count > EVENT_CHANGES_MAX && !is_watched(s, ev->id)) {
        /* So many changes would fill the change history, so do not store them. The history must
         * have no gaps, so discard its older changes too. */
        history_discard_through(s->watching->history, index);
        return;
    }
    buf_clear(record);
    for (size_t i = 0; i < count; i++) {
        if (changes[i].is_chart) {
            change_record_put_chart(record, changes[i].place.name);
        } else {
            change_record_put(record, &changes[i].place);
        }
    }
    watch_publish(
        s, &(struct event_change){ .event = ev->id, .index = index, .record = buf_span(record) });
}

void watch_notify_commit(struct service *s, uint64_t index)
{
    struct watching *watching = s->watching;
    struct change_list list = { .all = &watching->changes };
    buf_clear(list.all);
    store_changes(cluster_store(s->cluster), on_change, &list);
    store_charts_changed(cluster_store(s->cluster), on_new_chart, &list);
    size_t count = list.all->failed ? 0 : list.all->len / sizeof(struct seat_change);
    if (list.all->failed) {
        report_lost_changes(watching, index);
    }
    /* The buffer's data comes from malloc(), so it is aligned correctly for this cast. */
    struct seat_change *changes = (struct seat_change *)(void *)list.all->data;
    if (list.mixed) {
        qsort(changes, count, sizeof *changes, by_event);
    }
    watching->notifying = true;
    /* Each range [from, to) holds the changes of one event. */
    for (size_t from = 0, to; from < count; from = to) {
        to = from + 1;
        while (to < count && changes[to].event == changes[from].event) {
            to++;
        }
        publish_event_changes(s, index, changes + from, to - from);
    }
    store_events_removed(cluster_store(s->cluster), publish_removal, &(struct removal){ s, index });
    watching->notifying = false;
    if (watching->any_dead) {
        free_dead(watching);
    }
    buf_recycle(&watching->changes, WATCH_BUFFER_KEPT_BYTES);
    buf_recycle(&watching->record, WATCH_BUFFER_KEPT_BYTES);
    buf_recycle(&watching->text, WATCH_BUFFER_KEPT_BYTES);
}

void watching_free(struct watching *w)
{
    if (w == NULL) {
        return;
    }
    for (size_t i = 0; i < LISTS; i++) {
        for (struct watch *one = w->lists[i], *next; one != NULL; one = next) {
            next = one->next;
            mem_free(one);
        }
    }
    event_states_free(&w->states);
    shared_maps_free(w->maps);
    history_free(w->history);
    buf_free(&w->changes);
    buf_free(&w->record);
    buf_free(&w->text);
    mem_free(w);
}
