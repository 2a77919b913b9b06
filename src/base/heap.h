/* A min-heap in an array that the caller owns. The first item in the ordering is at index 0.
 *
 * heap_put() is the only operation. To add an item, increase the count and put the item into the
 * new last slot. To remove an item, decrease the count and put the former last item into the freed
 * slot, unless the removed item was itself the last one.
 *
 * Each node has four children, which halves the depth of a binary heap and keeps siblings adjacent
 * in memory. The functions are inlined, so the comparison costs no call. */
#ifndef USHER_BASE_HEAP_H
#define USHER_BASE_HEAP_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#define HEAP_CHILDREN 4

struct heap_rules {
    size_t item_bytes;
    bool (*before)(const void *context, const void *a, const void *b);
    /* Called with an item's new index whenever the item moves, so that the heap's owner knows the
     * index when it needs to remove the item. May be NULL. */
    void (*moved)(void *context, const void *item, size_t at);
};

static inline __attribute__((always_inline)) void
heap_place(const struct heap_rules *r, void *context, char *place, const void *item, size_t at)
{
    memcpy(place, item, r->item_bytes);
    if (r->moved != NULL) {
        r->moved(context, item, at);
    }
}

/* Inserts *item into the heap and restores the heap order. The array `items` has `count` slots, and
 * exactly one of them, at index `at`, must be vacant. `item` must not point into the array. */
static inline __attribute__((always_inline)) void heap_put(const struct heap_rules *r,
                                                           void *context, void *items, size_t count,
                                                           size_t at, const void *item)
{
    char *base = items;
    const size_t bytes = r->item_bytes;
    while (at > 0 && r->before(context, item, base + (at - 1) / HEAP_CHILDREN * bytes)) {
        size_t above = (at - 1) / HEAP_CHILDREN;
        heap_place(r, context, base + at * bytes, base + above * bytes, at);
        at = above;
    }
    for (size_t first; (first = at * HEAP_CHILDREN + 1) < count;) {
        size_t least = first;
        for (size_t i = first + 1; i < count && i < first + HEAP_CHILDREN; i++) {
            if (r->before(context, base + i * bytes, base + least * bytes)) {
                least = i;
            }
        }
        if (!r->before(context, base + least * bytes, item)) {
            break;
        }
        heap_place(r, context, base + at * bytes, base + least * bytes, at);
        at = least;
    }
    heap_place(r, context, base + at * bytes, item, at);
}

#endif
