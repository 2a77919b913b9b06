/* Memory and indices that know nothing of what they hold. Shared by the files of the store only. */
#ifndef USHER_STORE_TABLES_H
#define USHER_STORE_TABLES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/assert.h"
#include "base/buf.h"
#include "base/hash.h"
#include "base/prefetch.h"

/* ---- slab.c: memory of the store, counted ---- */

#define SLAB_STEP 8
#define SLAB_MAX  512

struct slab {
    void *free[SLAB_MAX / SLAB_STEP + 1];
    uint8_t *bump[SLAB_MAX / SLAB_STEP + 1]; /* unused rest of the newest chunk */
    uint32_t bump_left[SLAB_MAX / SLAB_STEP + 1];
    uint32_t chunk[SLAB_MAX / SLAB_STEP + 1]; /* size of the newest chunk */
    void *chunks;
    uint64_t bytes; /* taken from the system */
};

/* Small blocks come from per-size lists without a header. NULL: out of memory. */
void *slab_alloc(struct slab *m, size_t bytes);
/* For more than SLAB_MAX bytes, a multiple of `align`. */
void *slab_alloc_aligned(struct slab *m, size_t align, size_t bytes);
void slab_free(struct slab *m, void *p, size_t bytes); /* the size it was asked for */
void slab_close(struct slab *m);

/* ---- elements.c: numbered elements in pages that never move ---- */

#define POOL_SHIFT 9
#define POOL_PAGE  (1u << POOL_SHIFT)

struct pool {
    uint8_t **pages;
    uint32_t pages_len, pages_cap;
    uint32_t size;  /* of an element; its last 4 bytes link free ones */
    uint32_t next;  /* first number never used; 0 is nobody */
    uint32_t first; /* free list */
    uint32_t free;  /* how many are on it */
    struct slab *memory;
};

void pool_init(struct pool *p, struct slab *memory, size_t size);
void pool_close(struct pool *p);
bool pool_reserve(struct pool *p, uint32_t count); /* the next `count` gets succeed */
uint32_t pool_get(struct pool *p);                 /* zeroed; asserts that one is there */
void pool_put(struct pool *p, uint32_t n);
static inline void *pool_at(const struct pool *p, uint32_t n)
{
    return p->pages[n >> POOL_SHIFT] + (size_t)(n & (POOL_PAGE - 1)) * p->size;
}

/* ---- table.c: linear hashing over numbered elements ---- */

/* Elements for each bucket of 128 bytes. With 9, one in twenty has no slot of its own. */
#define TABLE_LOAD 9

/* Growing splits one bucket at a time, so there is never a pause. Insertion cannot fail: what finds
 * its bucket full is chained through the element's `next`. Of a hash the low 32 bits count. */
struct table {
    struct table_bucket **pages;
    uint32_t pages_len, pages_cap;
    uint32_t buckets, count;
    uint32_t load; /* as TABLE_LOAD */
    uint64_t (*hash)(const void *arg, uint32_t n);
    uint32_t *(*next)(const void *arg, uint32_t n);
    const void *arg;
    struct slab *memory;
};

/* The elements that may have one hash. Valid until the table changes. */
struct table_search {
    const struct table *table;
    const uint32_t *numbers;
    uint32_t slots;   /* a bit for each of `numbers` that is still to come */
    uint32_t chained; /* the next behind them, 0: none */
};

bool table_init(struct table *t, struct slab *memory, uint32_t load,
                uint64_t (*hash)(const void *, uint32_t), uint32_t *(*next)(const void *, uint32_t),
                const void *arg);
void table_close(struct table *t);
struct table_search table_search(const struct table *t, uint64_t hash);
uint32_t table_next(struct table_search *q); /* 0: no more */
void table_reserve(struct table *t, uint32_t count);
void table_prefetch(const struct table *t, uint64_t hash, struct prefetch *list);
void table_insert(struct table *t, uint64_t hash, uint32_t n);
void table_remove(struct table *t, uint64_t hash, uint32_t n);

/* ---- tree.c: named objects in bytewise order (a treap) ---- */

struct tree_node {
    struct tree_node *left, *right;
    uint64_t rank;
    struct span key; /* points into the object */
};

void tree_insert(struct tree_node **root, struct tree_node *n); /* the key must not be there */
void tree_remove(struct tree_node **root, struct tree_node *n);
struct tree_node *tree_find(struct tree_node *root, struct span key);
/* Brings the paths to these keys into the cache. A search waits for memory at each of some twenty
 * levels; here all go down side by side, and their waits overlap. */
#define TREE_FETCH_MAX 16
void tree_fetch(const struct tree_node *root, const struct span *keys, size_t count);
/* Smallest node with a key > after, or >= when `equal`; NULL at the end. */
struct tree_node *tree_after(struct tree_node *root, struct span after, bool equal);
int span_order(struct span a, struct span b);

#endif
