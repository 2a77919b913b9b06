/* The store's private allocators and generic containers. */
#ifndef USHER_STORE_TABLES_H
#define USHER_STORE_TABLES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/assert.h"
#include "base/buf.h"
#include "base/hash.h"
#include "base/prefetch.h"
#include "store/tables/region.h"

/* ---- Slab allocator that tracks the store's memory use (slab.c) ---- */

#define SLAB_STEP 8
#define SLAB_MAX  512

struct slab {
    void *free[SLAB_MAX / SLAB_STEP + 1];
    uint8_t *bump[SLAB_MAX / SLAB_STEP + 1]; /* Unused part of the newest chunk of each size. */
    uint32_t bump_left[SLAB_MAX / SLAB_STEP + 1];
    uint32_t chunk[SLAB_MAX / SLAB_STEP + 1]; /* Size of the newest chunk of each size class. */
    void *chunks;
    uint64_t bytes;        /* Total memory obtained from the system. */
    struct region *region; /* The source of that memory, or NULL for the heap. */
};

/* Makes a slab that is still all zeros take its memory from a region instead of the heap, so that
 * slab_close() returns the memory to the kernel. Returns false if out of memory. */
bool slab_use_region(struct slab *m);
/* Allocates a block, or returns NULL if out of memory. Small blocks come from per-size free lists
 * and have no header. */
void *slab_alloc(struct slab *m, size_t bytes);
/* Allocates an aligned block. `bytes` must exceed SLAB_MAX and be a multiple of `align`, which must
 * divide REGION_ALIGN. Returns NULL if out of memory. */
void *slab_alloc_aligned(struct slab *m, size_t align, size_t bytes);
/* Frees a block, which may be NULL. `bytes` must be the size that it was allocated with. */
void slab_free(struct slab *m, void *p, size_t bytes);
void slab_close(struct slab *m);

/* ---- Pools of numbered elements that never move (pool.c) ---- */

#define POOL_SHIFT 9
#define POOL_PAGE  (1u << POOL_SHIFT)

struct pool {
    uint8_t **pages;
    uint32_t pages_len, pages_cap;
    /* Element size. The last 4 bytes of a free element link to the next free one. */
    uint32_t size;
    uint32_t next;  /* Lowest number that has never been used. Number 0 means no element. */
    uint32_t first; /* Head of the free list. */
    uint32_t free;  /* Length of the free list. */
    struct slab *memory;
};

/* Initializes an empty pool of elements of `size` bytes. Elements are numbered from 1. */
void pool_init(struct pool *p, struct slab *memory, size_t size);
void pool_close(struct pool *p);
/* Ensures that the next `count` calls of pool_get() succeed. Returns false if out of memory. */
bool pool_reserve(struct pool *p, uint32_t count);
/* Allocates a zeroed element and returns its number. Call pool_reserve() first. */
uint32_t pool_get(struct pool *p);
/* Zeroes element `n` and returns it to the pool's free list. */
void pool_put(struct pool *p, uint32_t n);
static inline void *pool_at(const struct pool *p, uint32_t n)
{
    return p->pages[n >> POOL_SHIFT] + (size_t)(n & (POOL_PAGE - 1)) * p->size;
}

/* ---- Hash table of element numbers (table.c) ---- */

/* Average number of elements per 128-byte bucket. With 9, about one element in twenty overflows its
 * bucket. */
#define TABLE_LOAD 9

/* A hash table that grows by splitting one bucket at a time, so it never pauses to rehash.
 * Insertion cannot fail, because elements that overflow a bucket are chained through their own
 * `next` field. Only the low 32 bits of a hash are used. */
struct table {
    struct table_bucket **pages;
    uint32_t pages_len, pages_cap;
    uint32_t buckets, count;
    uint32_t load; /* Average number of elements per bucket, usually TABLE_LOAD. */
    uint64_t (*hash)(const void *arg, uint32_t n);
    uint32_t *(*next)(const void *arg, uint32_t n);
    const void *arg;
    struct slab *memory;
};

/* An iterator over the elements that may have a given hash. It is valid until the table changes. */
struct table_search {
    const struct table *table;
    const uint32_t *numbers;
    /* Bit mask of the matching entries in `numbers` that are still to be returned. */
    uint32_t slots;
    uint32_t chained; /* Next element in the bucket's overflow chain, or 0. */
};

/* Initializes a hash table that stores the nonzero numbers by which the caller identifies its
 * elements. The table grows when the average number of elements per bucket exceeds `load`. Given
 * `arg` and an element's number, `hash` returns the element's hash, and `next` returns the address
 * of its link to the next element in an overflow chain. Returns false if memory runs out. */
bool table_init(struct table *t, struct slab *memory, uint32_t load,
                uint64_t (*hash)(const void *, uint32_t), uint32_t *(*next)(const void *, uint32_t),
                const void *arg);
/* Frees the hash table's buckets, but not its elements. The table may be all zeros because it was
 * never initialized. Its `memory` is then NULL. */
void table_close(struct table *t);
/* Starts a lookup of the elements that may have this hash. table_next() returns them. */
struct table_search table_search(const struct table *t, uint64_t hash);
/* Returns the next candidate of a lookup, or 0 at the end. The caller must compare the keys. */
uint32_t table_next(struct table_search *q);
/* Grows the table to the right size for `count` elements, as far as memory allows. Call it before
 * inserting the elements, because growing a table is cheapest while the table is empty. */
void table_reserve(struct table *t, uint32_t count);
void table_prefetch(const struct table *t, uint64_t hash, struct prefetch *list);
/* Inserts an element into the hash table. `n` is the element's number, and must not be 0. The
 * insertion always succeeds, even if there is no memory for another bucket. */
void table_insert(struct table *t, uint64_t hash, uint32_t n);
/* Removes the element number `n`, which must be in the table. */
void table_remove(struct table *t, uint64_t hash, uint32_t n);

/* ---- Search tree (treap) with keys in bytewise order (tree.c) ---- */

#define TREE_KEY_BITS  10
#define TREE_RANK_BITS (32 - TREE_KEY_BITS)

/* The node's key follows it directly, so an object has the node as its last member before the text
 * of its key. */
struct tree_node {
    struct tree_node *left, *right;
    uint32_t size; /* The number of nodes in this subtree. */
    uint32_t rank : TREE_RANK_BITS;
    uint32_t key_len : TREE_KEY_BITS;
};

static inline struct span tree_key(const struct tree_node *n)
{
    return span_make((const char *)(n + 1), n->key_len);
}
/* Returns the object that has the node `n` at `offset`, or NULL if `n` is NULL. */
static inline void *tree_owner(const struct tree_node *n, size_t offset)
{
    return n != NULL ? (void *)((uintptr_t)n - offset) : NULL;
}
/* Prepares a node, and copies its key behind it. The key's length must fit into TREE_KEY_BITS. */
void tree_node_init(struct tree_node *n, struct span key);
/* Inserts a node, whose key must not be in the tree yet. */
void tree_insert(struct tree_node **root, struct tree_node *n);
/* Unlinks a node, which must be in the tree, without freeing it. */
void tree_remove(struct tree_node **root, struct tree_node *n);
/* Puts `to` in the place of `from`, which must be in the tree and have the same key. */
void tree_replace(struct tree_node **root, struct tree_node *from, struct tree_node *to);
/* Returns the node with this key, or NULL. */
struct tree_node *tree_find(struct tree_node *root, struct span key);
/* The maximum number of keys for tree_prefetch(), which loads the tree nodes on their search paths
 * into the CPU cache. A search in a large tree has a cache miss at each of about twenty levels.
 * tree_prefetch() descends for all keys together, so the CPU waits for their nodes in parallel. */
#define TREE_PREFETCH_MAX 16
void tree_prefetch(const struct tree_node *root, const struct span *keys, size_t count);
/* Returns the first node whose key is greater than `after` (or equal, if `equal` is set), or NULL
 * if there is none. */
struct tree_node *tree_after(struct tree_node *root, struct span after, bool equal);
/* Finds the first node whose key is not less than `from`, and returns the node `skip` positions
 * after it, or NULL if there is none. It takes logarithmic time. */
struct tree_node *tree_skip(struct tree_node *root, struct span from, uint64_t skip);
/* Compares two keys bytewise and returns a negative, zero or positive value. */
int span_compare(struct span a, struct span b);

#endif
