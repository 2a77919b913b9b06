/* Stores recent seat changes in memory.
 *
 * Each change is in two lists. The first list has all changes in log order, and is used to drop the
 * oldest changes. The second list is the hash bucket of the change's event. Buckets are searched
 * from the newest change backward, because a reader is usually only a few changes behind. */
#include "service/watching/change_history.h"

#include <string.h>

#include "base/hash.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/queue.h"
#include "service/watching/change_record.h"

#define BUCKETS 4096

struct stored_change {
    struct stored_change *newer;                       /* Next change in the list of all changes. */
    struct stored_change *bucket_older, *bucket_newer; /* Neighbors in the hash bucket. */
    uint64_t index;
    char *json; /* NULL until a reader first needs the JSON. */
    size_t json_len;
    uint32_t bucket, id_len, record_len;
    bool removed;
    char bytes[]; /* The event ID, followed by the change record. */
};

struct change_history {
    QUEUE(struct stored_change) all;
    struct stored_change *buckets[BUCKETS]; /* The newest change in each bucket. */
    size_t bytes;
    uint64_t from, reached;
    /* Number of changes dropped so far. A cursor that was set before a drop may point to freed
     * memory. */
    uint64_t drops;
    bool known;
};

struct change_history *history_new(void) { return mem_zalloc(sizeof(struct change_history)); }

static size_t bytes_of(const struct stored_change *k)
{
    return sizeof *k + k->id_len + k->record_len + k->json_len;
}

/* Estimates the bytes needed to send a change to a client. The size of the struct serves as a rough
 * allowance for the message around the change's JSON. */
static size_t text_bytes_of(const struct stored_change *k)
{
    /* If the JSON has not been built yet, estimate its length from the encoded change. */
    return sizeof *k + (k->json != NULL ? k->json_len : change_text_bytes(k->record_len));
}

static struct span id_of(const struct stored_change *k) { return span_make(k->bytes, k->id_len); }

static uint32_t bucket_of(struct span event)
{
    return (uint32_t)(hash64(event.data, event.len) % BUCKETS);
}

/* Drops the oldest change, which is also the oldest in its bucket. */
static void drop_oldest(struct change_history *h)
{
    struct stored_change *k = h->all.first;
    QUEUE_POP(&h->all, newer);
    if (k->bucket_newer != NULL) {
        k->bucket_newer->bucket_older = NULL;
    } else {
        h->buckets[k->bucket] = NULL;
    }
    h->bytes -= bytes_of(k);
    h->drops++;
    /* The history is complete only after the log index h->from. Advance it to the dropped change's
     * index. */
    h->from = k->index > h->from ? k->index : h->from;
    mem_free(k->json);
    mem_free(k);
}

static void drop_all(struct change_history *h)
{
    while (h->all.first != NULL) {
        drop_oldest(h);
    }
}

/* Sets `index` as the first log entry that the change history covers, unless the history already
 * has a starting point. */
static void begin_history(struct change_history *h, uint64_t index)
{
    if (!h->known) {
        h->known = true;
        /* The history covers the range (from, reached], which starts out empty. */
        h->from = h->reached = index - 1;
    }
}

static bool copy_json(struct stored_change *k, struct span json)
{
    k->json = mem_alloc(json.len);
    if (k->json != NULL) {
        memcpy(k->json, json.data, json.len);
        k->json_len = json.len;
    }
    return k->json != NULL;
}

/* Returns a copy of the change, or NULL if it would fill more than a quarter of the history or
 * memory runs out. */
static struct stored_change *copy_change(const struct event_change *c)
{
    if (c->record.len + c->json.len > CHANGES_KEPT_BYTES / 4) {
        return NULL;
    }
    struct stored_change *k = mem_alloc(sizeof *k + c->event.len + c->record.len);
    if (k == NULL) {
        return NULL;
    }
    *k = (struct stored_change){ .index = c->index,
                                 .bucket = bucket_of(c->event),
                                 .id_len = (uint32_t)c->event.len,
                                 .record_len = (uint32_t)c->record.len,
                                 .removed = c->removed };
    memcpy(k->bytes, c->event.data, c->event.len);
    if (c->record.len > 0) {
        memcpy(k->bytes + c->event.len, c->record.data, c->record.len);
    }
    if (c->json.len > 0 && !copy_json(k, c->json)) {
        mem_free(k);
        return NULL;
    }
    return k;
}

void history_put(struct change_history *h, const struct event_change *c)
{
    begin_history(h, c->index);
    struct stored_change *k = copy_change(c);
    if (k == NULL) {
        history_discard_through(h, c->index);
        return;
    }
    k->bucket_older = h->buckets[k->bucket];
    if (k->bucket_older != NULL) {
        k->bucket_older->bucket_newer = k;
    }
    h->buckets[k->bucket] = k;
    QUEUE_PUSH(&h->all, k, newer);
    h->reached = c->index;
    h->bytes += bytes_of(k);
    while (h->all.first != NULL && h->bytes > CHANGES_KEPT_BYTES) {
        drop_oldest(h);
    }
}

void history_advance(struct change_history *h, uint64_t index)
{
    begin_history(h, index);
    h->reached = index;
}

void history_discard_through(struct change_history *h, uint64_t index)
{
    begin_history(h, index); /* Initialize the history if this is its first use. */
    drop_all(h);
    h->from = index;
}

void history_reset(struct change_history *h)
{
    drop_all(h);
    h->known = false;
}

bool history_range(const struct change_history *h, uint64_t *from, uint64_t *reached)
{
    *from = h->from;
    *reached = h->reached > h->from ? h->reached : h->from; /* The range may be empty. */
    return h->known;
}

/* Returns the first change to `event` that is newer than the change `at`, or NULL. */
static struct stored_change *next_of_event(const struct stored_change *at, struct span event)
{
    struct stored_change *k = at->bucket_newer;
    while (k != NULL && !span_eq(id_of(k), event)) {
        k = k->bucket_newer;
    }
    return k;
}

/* Returns the first change to `event` that has a log index greater than `after`, or NULL. */
static struct stored_change *find_first_after(const struct change_history *h, struct span event,
                                              uint64_t after)
{
    struct stored_change *found = NULL;
    /* The bucket is ordered from newest to oldest, so the last match is the earliest change. */
    for (struct stored_change *k = h->buckets[bucket_of(event)]; k != NULL && k->index > after;
         k = k->bucket_older) {
        found = span_eq(id_of(k), event) ? k : found;
    }
    return found;
}

/* Builds and caches the JSON of a stored change. Returns false if memory runs out. */
static bool build_json(struct change_history *h, struct stored_change *k)
{
    struct buf text = BUF_INIT;
    change_record_json(&text, id_of(k), k->index, span_make(k->bytes + k->id_len, k->record_len),
                       k->removed);
    bool made = !text.failed && copy_json(k, buf_span(&text));
    buf_free(&text);
    /* The history may now exceed its size limit, until the next history_put() drops old changes. */
    h->bytes += k->json_len;
    return made;
}

/* Fills `out` with the change, building its JSON if necessary. Returns false if memory runs out. */
static bool view_change(struct change_history *h, struct stored_change *k, struct change_view *out)
{
    if (k->json == NULL && !build_json(h, k)) {
        /* This change cannot be delivered. Mark the history as empty, so that readers see that they
         * have missed changes. Do not free the stored changes, because other readers might still be
         * using them. */
        h->from = h->reached;
        return false;
    }
    *out = (struct change_view){ .index = k->index,
                                 .json = span_make(k->json, k->json_len),
                                 .removed = k->removed };
    return true;
}

bool history_next(struct change_history *h, struct span event, uint64_t after,
                  struct history_cursor *cursor, struct change_view *out)
{
    /* The cursor is usable only if the history has dropped no change since the cursor was set.
     * Otherwise it may point to freed memory. */
    bool cursor_valid =
        cursor->at != NULL && cursor->drops == h->drops && cursor->at->index == after;
    struct stored_change *k =
        cursor_valid ? next_of_event(cursor->at, event) : find_first_after(h, event, after);
    if (k == NULL || !view_change(h, k, out)) {
        return false;
    }
    *cursor = (struct history_cursor){ k, h->drops };
    return true;
}

struct stored_change *history_next_of_all(struct change_history *h, struct stored_change *k,
                                          uint64_t after, struct change_view *out)
{
    k = k != NULL ? k->newer : h->all.first;
    while (k != NULL && k->index <= after) {
        k = k->newer;
    }
    return k != NULL && view_change(h, k, out) ? k : NULL;
}

bool history_has(const struct change_history *h, struct span event, uint64_t after)
{
    return find_first_after(h, event, after) != NULL;
}

bool history_exceeds(const struct change_history *h, struct span event, uint64_t after,
                     size_t bytes)
{
    size_t sum = 0;
    for (const struct stored_change *k = h->buckets[bucket_of(event)];
         k != NULL && k->index > after && sum <= bytes; k = k->bucket_older) {
        /* Count every change in the hash bucket, even if it belongs to another event. Skipping
         * those changes could make this loop run for a long time. */
        sum += text_bytes_of(k);
    }
    return sum > bytes;
}

void history_free(struct change_history *h)
{
    if (h != NULL) {
        drop_all(h);
        mem_free(h);
    }
}
