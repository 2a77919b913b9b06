/* Linear hashing (Litwin 1980): a hash table that grows a few buckets at a time.
 *
 * Elements are numbers; their chains run through a 4-byte member of the element. There
 * is no moment at which everything is hashed again, so a store of a million orders
 * never pauses, and no slack.
 *
 * With m the power of two at or below `buckets`, an element lies in bucket
 * hash mod 2m if that bucket exists, else in hash mod m.
 *
 * A large table is mostly waiting for memory, and an element is a line of it that is
 * not in the cache. So the head of a chain knows its element's hash, and has a mark, one bit of
 * eight, for each that follows: an absent key rarely meets an element. A split must meet them, so
 * a run of buckets is split together, and their elements are asked for all at once.
 *
 *   1 insertion never fails: when no page for the next bucket can be had, chains
 *     just get longer until one can
 *   2 head.hash is the hash of head's element without its low byte, which the bucket tells
 *   3 head.marks has the mark of every later element, and is 0 exactly when there is none */
#include <string.h>

#include "store/tables/tables.h"

#define TABLE_PAGE (1u << TABLE_SHIFT)
#define SPLIT_RUN  64

_Static_assert(TABLE_PAGE >= 256 && TABLE_PAGE % SPLIT_RUN == 0,
               "invariant 2; a run lies in a page");

static uint8_t mark_of(uint32_t hash) { return (uint8_t)(1u << (hash >> 29)); }

static struct table_head make_head(uint32_t n, uint32_t hash, uint8_t marks)
{
    uint32_t high = hash >> 8;
    return (struct table_head){ n, high & 0xffffffu, marks };
}

static uint32_t head_hash(const struct table_head *h) { return (uint32_t)h->hash << 8; }

static struct table_head *bucket_at(const struct table *t, uint32_t b)
{
    return &t->pages[b >> TABLE_SHIFT][b & (TABLE_PAGE - 1)];
}

static uint32_t top_bit(uint32_t v) { return 1u << (31 - __builtin_clz(v)); }

static uint32_t bucket_of(const struct table *t, uint64_t hash)
{
    uint32_t m = top_bit(t->buckets);
    uint32_t b = (uint32_t)hash & (2 * m - 1);
    return b < t->buckets ? b : b & (m - 1);
}

static bool add_page(struct table *t)
{
    if (t->pages_len == t->pages_cap) {
        uint32_t cap = t->pages_cap == 0 ? 4 : t->pages_cap * 2;
        struct table_head **pages = slab_alloc(t->memory, sizeof *pages * cap);
        if (pages == NULL) {
            return false;
        }
        if (t->pages_len > 0) {
            memcpy(pages, t->pages, sizeof *pages * t->pages_len);
        }
        slab_free(t->memory, t->pages, sizeof *pages * t->pages_cap);
        t->pages = pages;
        t->pages_cap = cap;
    }
    struct table_head *page = slab_alloc(t->memory, sizeof *page * TABLE_PAGE);
    if (page == NULL) {
        return false;
    }
    memset(page, 0, sizeof *page * TABLE_PAGE);
    t->pages[t->pages_len++] = page;
    return true;
}

bool table_init(struct table *t, struct slab *memory, uint32_t load,
                uint64_t (*hash)(const void *, uint32_t), uint32_t *(*next)(const void *, uint32_t),
                const void *arg)
{
    memset(t, 0, sizeof *t);
    t->memory = memory;
    t->load = load;
    t->hash = hash;
    t->next = next;
    t->arg = arg;
    t->buckets = TABLE_PAGE;
    return add_page(t);
}

void table_close(struct table *t)
{
    for (uint32_t i = 0; i < t->pages_len; i++) {
        slab_free(t->memory, t->pages[i], sizeof(struct table_head) * TABLE_PAGE);
    }
    if (t->memory != NULL) {
        slab_free(t->memory, t->pages, sizeof *t->pages * t->pages_cap);
    }
    t->pages = NULL;
    t->pages_len = t->pages_cap = 0;
}

uint32_t table_first(const struct table *t, uint64_t hash)
{
    const struct table_head *h = bucket_at(t, bucket_of(t, hash));
    if (h->hash == (uint32_t)hash >> 8) {
        return h->number;
    }
    return h->marks & mark_of((uint32_t)hash) ? *t->next(t->arg, h->number) : 0;
}

const void *table_bucket(const struct table *t, uint64_t hash)
{
    return bucket_at(t, bucket_of(t, hash));
}

/* Puts n, whose hash is known, in front of a chain. */
static void push_front(const struct table *t, struct table_head *h, uint32_t n, uint32_t hash)
{
    *t->next(t->arg, n) = h->number;
    *h = make_head(n, hash, h->number != 0 ? (uint8_t)(h->marks | mark_of(head_hash(h))) : 0);
}

/* Brings the chains of a run into the cache, level by level: many waits for memory overlap. */
static void fetch_chains(const struct table *t, const struct table_head *run)
{
    uint32_t level[SPLIT_RUN];
    const uint32_t *links[SPLIT_RUN];
    struct prefetch list;
    size_t count = list.count = 0;
    for (size_t i = 0; i < SPLIT_RUN; i++) {
        level[count] = run[i].number;
        count += run[i].marks != 0; /* without a branch: nothing could predict it */
    }
    for (bool heads = true; count > 0; heads = false) {
        for (size_t i = 0; i < count; i++) {
            links[i] = t->next(t->arg, level[i]);
            prefetch_add(&list, links[i]);
        }
        prefetch_flush(&list);
        for (size_t i = 0; !heads && t->key != NULL && i < count; i++) {
            t->key(t->arg, level[i], &list);
        }
        size_t kept = 0;
        for (size_t i = 0; i < count; i++) {
            level[kept] = *links[i];
            kept += *links[i] != 0;
        }
        count = kept;
    }
    prefetch_flush(&list);
}

/* Elements whose hash has `bit` go to an empty bucket. */
static void split_bucket(const struct table *t, struct table_head *from, struct table_head *to,
                         uint32_t bit)
{
    struct table_head old = *from;
    uint32_t n = old.number, hash = head_hash(&old);
    *from = make_head(0, 0, 0);
    if (old.marks == 0) { /* the usual case: one element at most, which is not touched */
        *(hash & bit ? to : from) = old;
        return;
    }
    while (n != 0) {
        uint32_t after = *t->next(t->arg, n);
        push_front(t, hash & bit ? to : from, n, hash);
        n = after;
        hash = n != 0 ? (uint32_t)t->hash(t->arg, n) : 0;
    }
}

static void split_next_run(struct table *t)
{
    uint32_t fresh = t->buckets;
    if (fresh >= 1u << 30 || ((fresh >> TABLE_SHIFT) == t->pages_len && !add_page(t))) {
        return;
    }
    uint32_t bit = top_bit(fresh);
    struct table_head *from = bucket_at(t, fresh ^ bit), *to = bucket_at(t, fresh);
    fetch_chains(t, from);
    for (size_t i = 0; i < SPLIT_RUN; i++) {
        split_bucket(t, from + i, to + i, bit);
    }
    t->buckets += SPLIT_RUN;
}

/* Best effort, like all growth. Cheap while the table is empty. */
void table_reserve(struct table *t, uint32_t count)
{
    uint32_t before = 0;
    while (t->buckets * t->load < count && t->buckets != before) {
        before = t->buckets;
        split_next_run(t);
    }
}

void table_insert(struct table *t, uint64_t hash, uint32_t n)
{
    ASSERT(n != 0);
    push_front(t, bucket_at(t, bucket_of(t, hash)), n, (uint32_t)hash);
    t->count++;
    if (t->count > (uint64_t)t->buckets * t->load) {
        split_next_run(t);
    }
}

void table_remove(struct table *t, uint64_t hash, uint32_t n)
{
    struct table_head *h = bucket_at(t, bucket_of(t, hash));
    uint32_t first = h->number, *own = t->next(t->arg, n);
    if (first == n) {
        *h = *own != 0 ? make_head(*own, (uint32_t)t->hash(t->arg, *own), h->marks)
                       : make_head(0, 0, 0);
    } else {
        ASSERT(h->marks != 0);
        uint32_t *at = t->next(t->arg, first);
        while (*at != n) {
            ASSERT(*at != 0);
            at = t->next(t->arg, *at);
        }
        *at = *own;
    }
    if (h->number != 0 && *t->next(t->arg, h->number) == 0) {
        h->marks = 0;
    }
    *own = 0;
    t->count--;
}
