/* Implements a hash table with linear hashing (Litwin 1980). It grows one bucket at a time and
 * never rehashes everything at once, so a store with a million orders does not pause.
 *
 * The caller owns the elements and identifies each by a nonzero number. The table stores those
 * numbers. Let m be the largest power of two that does not exceed the number of buckets. An element
 * is in bucket (hash mod 2m) if that bucket exists, and otherwise in bucket (hash mod m).
 *
 * Lookups in a large table are dominated by cache misses, and reading an element causes one more
 * miss. Buckets therefore store the hashes next to the numbers, so splits and lookups of absent
 * keys normally read no elements. Only elements that overflow a full bucket are chained through a
 * field of the element.
 *
 * Invariants
 *   1 Insertion never fails. If the table cannot grow, the overflow chains get longer.
 *   2 For each element in a bucket's overflow chain, the bit mark_of(hash) is set in the bucket's
 *     `marks`. If the chain is empty, `marks` is 0. */
#include <string.h>

#include "store/tables/tables.h"

#define BUCKET_SLOTS 15
#define PAGE_SHIFT   6
#define PAGE_BUCKETS (1u << PAGE_SHIFT)
/* The maximum number of buckets. This limit keeps the top four bits of a hash out of the bucket
 * index. mark_of() uses those bits for each bucket's Bloom filter. */
#define BUCKETS_MAX  (1u << 27)

/* A bucket fills two cache lines. A lookup of an absent key reads only the first line. */
struct table_bucket {
    uint32_t hashes[BUCKET_SLOTS];
    uint16_t used; /* Number of slots in use, counted from the first. */
    /* A 16-bit Bloom filter of the hashes in the overflow chain (see mark_of()). */
    uint16_t marks;
    uint32_t numbers[BUCKET_SLOTS];
    uint32_t chain; /* First element of the overflow chain, or 0. */
};

#define PAGE_BYTES (sizeof(struct table_bucket) * PAGE_BUCKETS)

/* Returns the bit that represents this hash in a bucket's `marks`, a 16-bit filter of the hashes in
 * its overflow chain. A search skips the chain if the bit is not set. */
static uint16_t mark_of(uint32_t hash) { return (uint16_t)(1u << (hash >> 28)); }

/* Returns bucket number `b`. The buckets are stored in pages of PAGE_BUCKETS each. */
static struct table_bucket *bucket_at(const struct table *t, uint32_t b)
{
    return &t->pages[b >> PAGE_SHIFT][b & (PAGE_BUCKETS - 1)];
}

static uint32_t top_bit(uint32_t v) { return 1u << (31 - __builtin_clz(v)); }

/* Returns the bucket for a hash. The table grows by splitting buckets (linear hashing). If the hash
 * selects a bucket that does not exist yet, the bucket that will be split to create it is used
 * instead. */
static struct table_bucket *bucket_of(const struct table *t, uint32_t hash)
{
    /* `half` is the largest power of two that does not exceed the number of buckets. */
    uint32_t half = top_bit(t->buckets);
    uint32_t b = hash & (2 * half - 1);
    /* If bucket `b` does not exist yet, use bucket b - half. The multiplication replaces an `if`,
     * because the CPU could not predict the branch. */
    return bucket_at(t, b - (b >= t->buckets) * half);
}

/* Adds a page of empty buckets to the table. Returns false if memory runs out. */
static bool add_page(struct table *t)
{
    if (t->pages_len == t->pages_cap) {
        uint32_t cap = t->pages_cap == 0 ? 4 : t->pages_cap * 2;
        struct table_bucket **pages = slab_alloc(t->memory, sizeof(void *) * cap);
        if (pages == NULL) {
            return false;
        }
        if (t->pages_len > 0) {
            memcpy(pages, t->pages, sizeof(void *) * t->pages_len);
        }
        slab_free(t->memory, t->pages, sizeof(void *) * t->pages_cap);
        t->pages = pages;
        t->pages_cap = cap;
    }
    struct table_bucket *page = slab_alloc_aligned(t->memory, sizeof *page, PAGE_BYTES);
    if (page == NULL) {
        return false;
    }
    memset(page, 0, PAGE_BYTES);
    t->pages[t->pages_len++] = page;
    return true;
}

bool table_init(struct table *t, struct slab *memory, uint32_t load,
                uint64_t (*hash)(const void *, uint32_t), uint32_t *(*next)(const void *, uint32_t),
                const void *arg)
{
    *t = (struct table){ .buckets = PAGE_BUCKETS,
                         .load = load,
                         .hash = hash,
                         .next = next,
                         .arg = arg,
                         .memory = memory };
    return add_page(t);
}

void table_close(struct table *t)
{
    for (uint32_t i = 0; i < t->pages_len; i++) {
        slab_free(t->memory, t->pages[i], PAGE_BYTES);
    }
    if (t->memory != NULL) {
        slab_free(t->memory, t->pages, sizeof(void *) * t->pages_cap);
    }
    t->pages = NULL;
    t->pages_len = t->pages_cap = 0;
}

/* ---- Searching ---- */

/* Returns a bit mask of the used slots that have this hash. It compares all slots so that the
 * compiler can vectorize the loop. */
static uint32_t matching_slots(const struct table_bucket *b, uint32_t hash)
{
    static const uint32_t bits[BUCKET_SLOTS] = { 0x1,   0x2,   0x4,    0x8,    0x10,
                                                 0x20,  0x40,  0x80,   0x100,  0x200,
                                                 0x400, 0x800, 0x1000, 0x2000, 0x4000 };
    uint32_t slots = 0;
    for (size_t i = 0; i < BUCKET_SLOTS; i++) {
        /* Set bit i if the hash matches, without a branch. Negating the comparison gives a mask of
         * all ones for a match, and 0 otherwise. */
        slots |= bits[i] & -(uint32_t)(b->hashes[i] == hash);
    }
    return slots & ((1u << b->used) - 1);
}

struct table_search table_search(const struct table *t, uint64_t hash)
{
    const struct table_bucket *b = bucket_of(t, (uint32_t)hash);
    /* `numbers` lists the bucket's elements, and `slots` is a bit mask of those that match. The
     * overflow chain is searched only if the bucket's filter (`marks`) includes this hash. */
    return (struct table_search){ .table = t,
                                  .numbers = b->numbers,
                                  .slots = matching_slots(b, (uint32_t)hash),
                                  .chained = (b->marks & mark_of((uint32_t)hash)) ? b->chain : 0 };
}

uint32_t table_next(struct table_search *q)
{
    if (q->slots != 0) {
        /* Return the matches in the bucket itself first. q->slots has one bit for each remaining
         * match. Find the lowest set bit, and clear it. */
        int slot = __builtin_ctz(q->slots);
        q->slots &= q->slots - 1;
        return q->numbers[slot];
    }
    uint32_t n = q->chained;
    if (n != 0) {
        q->chained = *q->table->next(q->table->arg, n);
    }
    return n;
}

void table_prefetch(const struct table *t, uint64_t hash, struct prefetch *list)
{
    const struct table_bucket *b = bucket_of(t, (uint32_t)hash);
    prefetch_add(list, b->hashes);
    prefetch_add(list, b->numbers);
}

/* ---- Inserting and removing ---- */

/* Stores element `n` in a slot of the bucket, or in its overflow chain if the slots are full. */
static void put_element(const struct table *t, struct table_bucket *b, uint32_t n, uint32_t hash)
{
    if (b->used < BUCKET_SLOTS) {
        b->hashes[b->used] = hash;
        b->numbers[b->used++] = n;
        return;
    }
    *t->next(t->arg, n) = b->chain;
    b->chain = n;
    /* Add the hash to the overflow chain's Bloom filter. */
    b->marks |= mark_of(hash);
}

/* Splits the bucket halves[0]. Each element that has `bit` set in its hash moves to halves[1],
 * which must be empty. */
static void split_bucket(const struct table *t, struct table_bucket *const halves[2], uint32_t bit)
{
    const struct table_bucket old = *halves[0];
    *halves[0] = (struct table_bucket){ .used = 0 };
    for (size_t i = 0; i < old.used; i++) {
        put_element(t, halves[(old.hashes[i] & bit) != 0], old.numbers[i], old.hashes[i]);
    }
    for (uint32_t n = old.chain, next; n != 0; n = next) {
        uint32_t hash = (uint32_t)t->hash(t->arg, n);
        next = *t->next(t->arg, n);
        put_element(t, halves[(hash & bit) != 0], n, hash);
    }
}

/* Grows the table by one bucket. Returns false if it is out of memory or at its maximum size. */
static bool add_bucket(struct table *t)
{
    uint32_t fresh = t->buckets;
    /* `fresh` is the new bucket's number. If it lies beyond the last page, add a page. */
    if (fresh >= BUCKETS_MAX || ((fresh >> PAGE_SHIFT) == t->pages_len && !add_page(t))) {
        return false;
    }
    /* Split an existing bucket to fill the new one (linear hashing). The number of the bucket to
     * split is `fresh` with the highest set bit cleared. */
    uint32_t bit = top_bit(fresh);
    struct table_bucket *const halves[] = { bucket_at(t, fresh ^ bit), bucket_at(t, fresh) };
    /* Prefetch the bucket that the next call of add_bucket() will split. Buckets are split in
     * order from 0 to bit - 1, and then from 0 again. */
    const struct table_bucket *next = bucket_at(t, (fresh + 1) & (bit - 1));
    __builtin_prefetch(next->hashes);
    __builtin_prefetch(next->numbers);
    split_bucket(t, halves, bit);
    t->buckets++;
    return true;
}

void table_reserve(struct table *t, uint32_t count)
{
    while (count > (uint64_t)t->buckets * t->load && add_bucket(t)) {
    }
}

void table_insert(struct table *t, uint64_t hash, uint32_t n)
{
    ASSERT(n != 0);
    put_element(t, bucket_of(t, (uint32_t)hash), n, (uint32_t)hash);
    t->count++;
    if (t->count > (uint64_t)t->buckets * t->load) {
        (void)add_bucket(t);
    }
}

/* Removes element `n` from a bucket's overflow chain, which must contain it. The element's bit in
 * the filter `marks` stays set until the chain is empty, because other elements may share that
 * bit. */
static void remove_chained(const struct table *t, struct table_bucket *b, uint32_t n)
{
    uint32_t *at = &b->chain;
    while (*at != n) {
        ASSERT(*at != 0);
        at = t->next(t->arg, *at);
    }
    *at = *t->next(t->arg, n);
    if (b->chain == 0) {
        b->marks = 0;
    }
}

void table_remove(struct table *t, uint64_t hash, uint32_t n)
{
    struct table_bucket *b = bucket_of(t, (uint32_t)hash);
    size_t slot = 0;
    while (slot < b->used && b->numbers[slot] != n) {
        slot++;
    }
    if (slot < b->used) { /* Fill the gap with the bucket's last element. */
        b->used--;
        b->hashes[slot] = b->hashes[b->used];
        b->numbers[slot] = b->numbers[b->used];
    } else {
        remove_chained(t, b, n);
    }
    t->count--;
}
