/* Memory that will be wanted soon.
 *
 * In a large heap the processor stands still at a prefetch until it has looked the page up, which
 * takes as long as the read itself. It looks several up at once when the prefetches stand side by
 * side. So addresses are collected first, and asked for together. */
#ifndef USHER_BASE_PREFETCH_H
#define USHER_BASE_PREFETCH_H

#include <stddef.h>

#define PREFETCH_LINES 64

/* Only `count` needs to be 0 at first. The addresses are never read through. */
struct prefetch {
    size_t count;
    const void *lines[PREFETCH_LINES];
};

/* Asks for what was added, and empties the list. */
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
