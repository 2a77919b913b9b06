/* Finds the recently changed ones among numbered objects, without keeping them sorted. Each
 * STAMP_WIDTH numbers share a stamp, which is at least as late as their last changes. Stamps never
 * fall, so a search may return too much after an undo. */
#ifndef USHER_STORE_STAMPS_H
#define USHER_STORE_STAMPS_H

#include "store/tables/tables.h"

#define STAMP_WIDTH        32u
/* A second level lets a search skip this many numbers at once. */
#define STAMP_COARSE_WIDTH (64u * STAMP_WIDTH)

struct stamp {
    uint64_t time_ms, index;
};

struct stamps {
    struct pool fine, coarse;
    uint32_t reserved; /* Numbers below this one have stamps. */
};

void stamps_init(struct stamps *t, struct slab *memory);
void stamps_close(struct stamps *t); /* `t` may be all zeros. */
bool stamps_grow(struct stamps *t, uint32_t number);
/* Makes room for the numbers up to `number`. Returns false if out of memory. */
static inline bool stamps_reserve(struct stamps *t, uint32_t number)
{
    return number < t->reserved || stamps_grow(t, number);
}
void stamps_raise(struct stamps *t, uint32_t number, struct stamp to);
/* Advances *first, a multiple of STAMP_WIDTH, to the next numbers that may have changed at or after
 * both members of `since`. Returns false if there are none below `end`. */
bool stamps_find(const struct stamps *t, struct stamp since, uint32_t *first, uint32_t end);

#endif
