/* The pools serve as arrays that grow without moving. Their elements are never allocated. */
#include "store/tables/stamps.h"

void stamps_init(struct stamps *t, struct slab *memory)
{
    pool_init(&t->fine, memory, sizeof(struct stamp));
    pool_init(&t->coarse, memory, sizeof(struct stamp));
    t->reserved = 0;
}

void stamps_close(struct stamps *t)
{
    if (t->fine.memory != NULL) {
        pool_close(&t->fine);
        pool_close(&t->coarse);
    }
}

bool stamps_grow(struct stamps *t, uint32_t number)
{
    if (!pool_reserve(&t->fine, number / STAMP_WIDTH + 1) ||
        !pool_reserve(&t->coarse, number / STAMP_COARSE_WIDTH + 1)) {
        return false;
    }
    t->reserved = (number / STAMP_WIDTH + 1) * STAMP_WIDTH;
    return true;
}

static inline void raise_to(struct stamp *stamp, struct stamp to)
{
    stamp->time_ms = to.time_ms > stamp->time_ms ? to.time_ms : stamp->time_ms;
    stamp->index = to.index > stamp->index ? to.index : stamp->index;
}

static inline bool has_reached(const struct stamp *stamp, struct stamp since)
{
    return stamp->index >= since.index && stamp->time_ms >= since.time_ms;
}

void stamps_raise(struct stamps *t, uint32_t number, struct stamp to)
{
    struct stamp *fine = pool_at(&t->fine, number / STAMP_WIDTH);
    if (!has_reached(fine, to)) {
        raise_to(fine, to);
        raise_to(pool_at(&t->coarse, number / STAMP_COARSE_WIDTH), to);
    }
}

bool stamps_find(const struct stamps *t, struct stamp since, uint32_t *first, uint32_t end)
{
    while (*first < end && *first < t->reserved) {
        if (!has_reached(pool_at(&t->coarse, *first / STAMP_COARSE_WIDTH), since)) {
            *first += STAMP_COARSE_WIDTH - *first % STAMP_COARSE_WIDTH;
        } else if (!has_reached(pool_at(&t->fine, *first / STAMP_WIDTH), since)) {
            *first += STAMP_WIDTH;
        } else {
            return true;
        }
    }
    return false;
}
