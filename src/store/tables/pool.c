/* Implements pools: numbered elements in pages that never move and are freed only with the pool.
 *
 * An element's number takes 4 bytes where a pointer would take 8. Free elements are linked through
 * their last 4 bytes and are otherwise zero, so a scan over all numbers can recognize them. */
#include <string.h>

#include "store/tables/tables.h"

/* The highest element number. It has 30 bits, because a seat stores its order's number and 2 status
 * bits in one 32-bit word. */
#define POOL_NUMBER_MAX ((1u << 30) - 1)

/* Returns the free-list link of element `n`, which is its last 4 bytes. */
static uint32_t *link_of(const struct pool *p, uint32_t n)
{
    return (uint32_t *)(void *)((uint8_t *)pool_at(p, n) + p->size - sizeof(uint32_t));
}

void pool_init(struct pool *p, struct slab *memory, size_t size)
{
    memset(p, 0, sizeof *p);
    p->memory = memory;
    p->size = (uint32_t)size;
    p->next = 1;
}

void pool_close(struct pool *p)
{
    for (uint32_t i = 0; i < p->pages_len; i++) {
        slab_free(p->memory, p->pages[i], (size_t)p->size * POOL_PAGE);
    }
    slab_free(p->memory, p->pages, sizeof *p->pages * p->pages_cap);
    p->pages = NULL;
    p->pages_len = p->pages_cap = 0;
}

/* Adds a page of zeroed elements to the pool. Returns false if memory runs out. */
static bool add_page(struct pool *p)
{
    if (p->pages_len == p->pages_cap) {
        uint32_t cap = p->pages_cap == 0 ? 4 : p->pages_cap * 2;
        uint8_t **pages = slab_alloc(p->memory, sizeof *pages * cap);
        if (pages == NULL) {
            return false;
        }
        if (p->pages_len > 0) {
            memcpy(pages, p->pages, sizeof *pages * p->pages_len);
        }
        slab_free(p->memory, p->pages, sizeof *pages * p->pages_cap);
        p->pages = pages;
        p->pages_cap = cap;
    }
    uint8_t *page = slab_alloc(p->memory, (size_t)p->size * POOL_PAGE);
    if (page == NULL) {
        return false;
    }
    memset(page, 0, (size_t)p->size * POOL_PAGE);
    p->pages[p->pages_len++] = page;
    return true;
}

bool pool_reserve(struct pool *p, uint32_t count)
{
    while (true) {
        uint64_t capacity = (uint64_t)p->pages_len << POOL_SHIFT;
        /* The elements from p->next on have never been used. p->free counts the freed elements. */
        uint64_t never_used = p->pages_len == 0 ? 0 : capacity - p->next;
        if (p->free + never_used >= count) {
            return true;
        }
        if (capacity >= POOL_NUMBER_MAX || !add_page(p)) {
            return false;
        }
    }
}

uint32_t pool_get(struct pool *p)
{
    if (p->first != 0) {
        uint32_t n = p->first;
        p->first = *link_of(p, n);
        *link_of(p, n) = 0;
        p->free--;
        return n;
    }
    ASSERT(p->next < (uint64_t)p->pages_len << POOL_SHIFT);
    return p->next++;
}

void pool_put(struct pool *p, uint32_t n)
{
    memset(pool_at(p, n), 0, p->size);
    *link_of(p, n) = p->first;
    p->first = n;
    p->free++;
}
