/* Shares one seat map among all readers of an event, and keeps it up to date.
 *
 * A committed seat change does not update the map. It only wakes the readers that are waiting for a
 * change. While no reader is waiting, the map's subscription to seat changes (its watch) is paused.
 *
 * The map is updated when a reader asks for it. During the update, the store's uncommitted changes
 * are temporarily reverted, so the map never contains an uncommitted change.
 *
 * A map without readers stays cached, because a single request opens a reader only for a moment,
 * and the next request would have to rebuild the map. */
#include "service/watching/map_reader.h"

#include <string.h>

#include "base/hash.h"
#include "base/list.h"
#include "base/mem.h"
#include "command/permission.h"
#include "service/watching/seat_map.h"
#include "service/watching/seat_watch.h"
#include "store/event_catalog.h"

#define BUCKETS             256
/* A seat map stays in a cache after its last reader has left. These constants limit the number of
 * such maps and their total number of seats. A map needs about 7 bytes per seat. */
#define UNUSED_MAPS_MAX     256
#define UNUSED_SEATS_MAX    2000000
/* These limit how often a streamed seat map is updated. The minimum interval is UPDATE_MS, plus
 * 1 ms for every UPDATE_SEATS_PER_MS seats. Large charts get a longer interval because an update
 * reads every seat. This keeps the cost near 1% of the node's time. */
#define UPDATE_MS           20
#define UPDATE_SEATS_PER_MS 10000

struct shared_map {
    struct shared_map *next, *prev;   /* Links in the hash bucket. */
    struct shared_map *older, *newer; /* Links in the list of maps that have no reader. */
    struct service *service;
    struct seat_map *map;
    struct watch *watch;
    struct map_reader *waiting; /* The readers to wake at the next change. */
    size_t readers;
    uint64_t index;       /* The newest committed log index that the map is known to reflect. */
    uint64_t event_index; /* The event's `index` when the map was last updated. */
    uint64_t updated_ms;
    bool exists, draft;
    uint32_t id_len;
    char id[ID_BYTES_MAX];
};

struct shared_maps {
    struct shared_map *buckets[BUCKETS];
    DEQUE(struct shared_map) unused;
    size_t unused_count, unused_seats;
};

struct map_reader {
    struct map_reader *next, *prev; /* Links in the map's list of waiting readers. */
    struct shared_map *shared;
    event_reader_cb cb;
    void *arg;
    uint64_t version; /* The version of the map that the reader has received. */
    bool waiting, sees_drafts;
};

static struct span id_of(const struct shared_map *m) { return span_make(m->id, m->id_len); }

static void stop_waiting(struct map_reader *r)
{
    if (r->waiting) {
        LIST_UNLINK(&r->shared->waiting, r);
        r->waiting = false;
    }
}

/* Wakes the readers that are waiting for a change to the map `arg`. */
static void on_change(void *arg, struct span event, uint64_t index, struct span json)
{
    struct shared_map *m = arg;
    (void)event;
    (void)index;
    (void)json;
    /* No reader will be waiting after this loop, so stop the notifications until one waits
     * again. */
    watch_pause(m->watch, true);
    while (m->waiting != NULL) {
        struct map_reader *r = m->waiting;
        stop_waiting(r);
        r->cb(r->arg);
    }
}

/* ---- The cache of maps ----------------------------------------------------------------------- */

static struct shared_map **bucket_of(struct shared_maps *all, struct span event)
{
    return &all->buckets[hash64(event.data, event.len) % BUCKETS];
}

static void free_map(struct shared_maps *all, struct shared_map *m)
{
    LIST_UNLINK(bucket_of(all, id_of(m)), m);
    service_unwatch(m->watch);
    seat_map_free(m->map);
    mem_free(m);
}

void shared_maps_free(struct shared_maps *all)
{
    for (size_t i = 0; all != NULL && i < BUCKETS; i++) {
        for (struct shared_map *m = all->buckets[i], *next; m != NULL; m = next) {
            next = m->next;
            seat_map_free(m->map);
            mem_free(m);
        }
    }
    mem_free(all);
}

static void unlink_unused(struct shared_maps *all, struct shared_map *m)
{
    DEQUE_UNLINK(&all->unused, m);
    all->unused_count--;
    all->unused_seats -= seat_map_seats(m->map);
}

/* Creates an empty map for an event, without adding it to the cache. Returns NULL if memory runs
 * out. */
static struct shared_map *new_map(struct service *s, struct span event)
{
    struct shared_map *m = mem_zalloc(sizeof *m);
    struct seat_map *map = seat_map_new();
    struct watch *watch = m != NULL && map != NULL ? service_watch(s, event, on_change, m) : NULL;
    if (watch == NULL) {
        seat_map_free(map);
        mem_free(m);
        return NULL;
    }
    *m = (struct shared_map){
        .service = s, .map = map, .watch = watch, .id_len = (uint32_t)event.len
    };
    memcpy(m->id, event.data, event.len);
    /* Operators share this map and may see unpublished drafts, so subscribe to changes of drafts
     * too. The subscription stays paused until a reader waits for a change. */
    watch_include_drafts(watch);
    watch_pause(watch, true);
    return m;
}

/* Finds or creates the event's shared map, and increments its count of readers. Returns NULL if
 * memory runs out. */
static struct shared_map *acquire_map(struct service *s, struct span event)
{
    struct shared_maps **all = watch_maps(s);
    if (*all == NULL) {
        *all = mem_zalloc(sizeof **all);
    }
    if (*all == NULL) {
        return NULL;
    }
    struct shared_map **bucket = bucket_of(*all, event), *m = *bucket;
    while (m != NULL && !span_eq(id_of(m), event)) {
        m = m->next;
    }
    if (m == NULL) {
        m = new_map(s, event);
        if (m == NULL) {
            return NULL;
        }
        LIST_PUSH(bucket, m);
    } else if (m->readers == 0) {
        unlink_unused(*all, m);
    }
    m->readers++;
    return m;
}

/* Drops one reader's reference to a shared seat map. After the last reader, the map is cached if
 * its event exists, and freed otherwise. The oldest cached maps are evicted if the cache is too
 * large. */
static void release_map(struct shared_map *m)
{
    struct shared_maps *all = *watch_maps(m->service);
    if (--m->readers > 0) {
        return;
    }
    if (!m->exists) {
        free_map(all, m);
        return;
    }
    watch_pause(m->watch, true);
    DEQUE_APPEND(&all->unused, m);
    all->unused_count++;
    all->unused_seats += seat_map_seats(m->map);
    while (all->unused.first != NULL &&
           (all->unused_count > UNUSED_MAPS_MAX || all->unused_seats > UNUSED_SEATS_MAX)) {
        struct shared_map *oldest = all->unused.first;
        unlink_unused(all, oldest);
        free_map(all, oldest);
    }
}

/* ---- Updating a map -------------------------------------------------------------------------- */

/* Returns true if the map holds a copy of the event `ev`, and the event has not changed since it
 * was copied. Returns false if `ev` is NULL. */
static bool matches(const struct shared_map *m, const struct event *ev)
{
    return m->exists && ev != NULL && ev->index == m->event_index;
}

/* Makes the map show the committed state, whose log index is `index`. Returns false if memory runs
 * out. */
static bool update_map(struct shared_map *m, uint64_t index)
{
    struct store *store = cluster_store(m->service->cluster);
    bool ok = true;
    /* There is nothing to do if the event has not changed since the map was updated. Otherwise
     * compare the map with the committed event. store_rewind() temporarily reverts the store's
     * uncommitted changes, and store_replay() reapplies them. */
    if (!matches(m, store_event(store, id_of(m)))) {
        store_rewind(store);
        const struct event *ev = store_event(store, id_of(m));
        if (ev == NULL) {
            m->exists = false;
        } else if (!matches(m, ev)) {
            ok = seat_map_update(m->map, store, ev);
            m->exists = ok;
            m->draft = event_is_draft(ev);
            m->event_index = ev->index;
            m->updated_ms = service_now(m->service);
        }
        store_replay(store);
    }
    m->index = ok ? index : 0; /* 0 marks the map as out of date. */
    return ok;
}

/* Returns true if the reader can be served without updating the map. The map must reflect
 * `min_index`, must have been updated a moment ago, and must be newer than the reader's version. A
 * reader's first update never qualifies, because it must be current. */
static bool is_recent_enough(const struct map_reader *r, uint64_t min_index)
{
    const struct shared_map *m = r->shared;
    uint64_t interval_ms = UPDATE_MS + seat_map_seats(m->map) / UPDATE_SEATS_PER_MS;
    bool is_first_update = r->version == SEAT_MAP_NO_VERSION;
    return m->exists && m->index >= min_index && !is_first_update &&
           r->version != seat_map_version(m->map) &&
           service_now(m->service) < m->updated_ms + interval_ms;
}

/* ---- Readers --------------------------------------------------------------------------------- */

struct map_reader *map_reader_open(struct service *s, struct span event,
                                   const struct policy_user *user, event_reader_cb cb, void *arg)
{
    struct map_reader *r = event.len <= ID_BYTES_MAX ? mem_alloc(sizeof *r) : NULL;
    struct shared_map *m = r != NULL ? acquire_map(s, event) : NULL;
    if (m == NULL) {
        mem_free(r);
        return NULL;
    }
    *r = (struct map_reader){ .shared = m,
                              .cb = cb,
                              .arg = arg,
                              .sees_drafts = user_nearest_level(user) >= ACCESS_OPERATOR };
    return r;
}

enum map_result map_reader_next(struct map_reader *r, uint64_t min_index, struct event_update *out)
{
    struct shared_map *m = r->shared;
    uint64_t unused_start, committed_index;
    struct error e;
    stop_waiting(r);
    /* Give up if this node is starting or stopping, has not reached `min_index`, or may not serve
     * reads from its own state yet. */
    if (!watch_range(m->service, &unused_start, &committed_index) || committed_index < min_index ||
        cluster_local_ready(m->service->cluster, &e) != 0) {
        return MAP_BEHIND;
    }
    /* Update the map to the newest committed index, unless the map is recent enough for this
     * reader. */
    if (m->index != committed_index && !is_recent_enough(r, min_index) &&
        !update_map(m, committed_index)) {
        return MAP_NO_MEMORY;
    }
    *out = (struct event_update){ .index = m->index };
    if (!m->exists || (m->draft && !r->sees_drafts)) {
        return MAP_MISSING;
    }
    /* If the reader already has this version, arrange to wake it at the next change. */
    if (r->version == seat_map_version(m->map)) {
        if (r->cb != NULL) {
            r->waiting = true;
            LIST_PUSH(&m->waiting, r);
            watch_pause(m->watch, false);
        }
        return MAP_UNCHANGED;
    }
    out->json = seat_map_text(m->map, r->version);
    if (out->json.len == 0) {
        return MAP_NO_MEMORY;
    }
    r->version = seat_map_version(m->map);
    return MAP_UPDATED;
}

void map_reader_close(struct map_reader *r)
{
    stop_waiting(r);
    release_map(r->shared);
    mem_free(r);
}

uint64_t map_reader_responded_index(const struct service *s) { return s->responded_index; }
