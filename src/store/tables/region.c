/* Implements regions. A block comes from the free list of its size class, or else from the unused
 * end of the newest mapping. The store uses no region under AddressSanitizer (slab.c). */
#include "store/tables/region.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/mem.h"

#define MAPPING_BYTES_MIN    ((size_t)256 * 1024)
/* While the kernel unmaps one mapping, other threads may have to wait for new memory. */
#define MAPPING_BYTES_MAX    ((size_t)4 * 1024 * 1024)
/* Each doubling of the size has 16 classes, so rounding adds at most a sixteenth to large blocks.
 */
#define CLASSES_PER_DOUBLING ((size_t)16)
#define CLASSES              (64 * CLASSES_PER_DOUBLING)

/* The header of a mapping. The first block follows at REGION_ALIGN. */
struct mapping {
    struct mapping *older;
    size_t bytes;
};

struct region {
    struct mapping *newest;
    size_t used_bytes;   /* How much of the newest mapping has been handed out. */
    void *free[CLASSES]; /* A free block starts with a link to the next. */
};

struct size_class {
    size_t number, bytes;
};

static struct size_class class_of(size_t bytes)
{
    size_t steps = (bytes + REGION_ALIGN - 1) / REGION_ALIGN, doublings = 0;
    for (; steps >= 2 * CLASSES_PER_DOUBLING; doublings++) {
        steps = (steps + 1) / 2;
    }
    return (struct size_class){ .number = doublings * CLASSES_PER_DOUBLING + steps,
                                .bytes = (steps << doublings) * REGION_ALIGN };
}

/* Adds a mapping with room for `block_bytes`. Mappings double in size, so that a small region stays
 * small. Returns NULL if out of memory. */
static struct mapping *add_mapping(struct region *r, size_t block_bytes)
{
    size_t bytes = r->newest != NULL ? 2 * r->newest->bytes : MAPPING_BYTES_MIN;
    if (bytes > MAPPING_BYTES_MAX) {
        bytes = MAPPING_BYTES_MAX;
    }
    if (bytes < REGION_ALIGN + block_bytes) {
        bytes = REGION_ALIGN + block_bytes;
    }
    struct mapping *m = mem_map(bytes);
    if (m != NULL) {
        *m = (struct mapping){ .older = r->newest, .bytes = bytes };
        r->newest = m;
        r->used_bytes = REGION_ALIGN;
    }
    return m;
}

struct region *region_new(void) { return mem_zalloc(sizeof(struct region)); }

void *region_alloc(struct region *r, size_t bytes)
{
    const struct size_class class = class_of(bytes);
    void *p = r->free[class.number];
    if (p != NULL) {
        memcpy(&r->free[class.number], p, sizeof p);
        return p;
    }
    bool fits = r->newest != NULL && class.bytes <= r->newest->bytes - r->used_bytes;
    if (!fits && add_mapping(r, class.bytes) == NULL) {
        return NULL;
    }
    p = (uint8_t *)r->newest + r->used_bytes;
    r->used_bytes += class.bytes;
    return p;
}

void region_release(struct region *r, void *p, size_t bytes)
{
    void **list = &r->free[class_of(bytes).number];
    memcpy(p, list, sizeof p);
    *list = p;
}

void region_free(struct region *r)
{
    if (r == NULL) {
        return;
    }
    for (struct mapping *m = r->newest, *older; m != NULL; m = older) {
        older = m->older;
        mem_unmap(m, m->bytes);
    }
    mem_free(r);
}
