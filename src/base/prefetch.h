/* Prefetches memory that will be needed soon.
 *
 * In a large heap, a prefetch instruction usually needs a page table lookup. The processor waits
 * for that lookup, which takes as long as reading the memory would, so a single prefetch gains
 * little. Adjacent prefetch instructions do their lookups in parallel. This module therefore
 * collects addresses and prefetches them together. */
#ifndef USHER_BASE_PREFETCH_H
#define USHER_BASE_PREFETCH_H

#include <stddef.h>

#define PREFETCH_LINES 64

/* A list of addresses to prefetch. Only `count` must be initialized, to 0. The addresses are never
 * dereferenced. */
struct prefetch {
    size_t count;
    const void *lines[PREFETCH_LINES];
};

/* Prefetches the collected addresses and empties the list. */
static inline void prefetch_flush(struct prefetch *list)
{
    for (size_t i = 0; i < list->count; i++) {
        __builtin_prefetch(list->lines[i]);
    }
    list->count = 0;
}

static inline void prefetch_add(struct prefetch *list, const void *address)
{
    if (list->count == PREFETCH_LINES) {
        prefetch_flush(list);
    }
    list->lines[list->count++] = address;
}

#endif
