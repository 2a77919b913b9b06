/* Implements the store's slab allocator, which has no per-block header and tracks its total memory
 * use.
 *
 * A two-seat order has a budget of 230 bytes, and malloc's header and rounding would take about
 * twelve of them. Size classes go up to 512 bytes in steps of 8. Each class has a free list and the
 * unused part of its newest chunk. Chunks and larger blocks come from the heap, or from the slab's
 * region. Chunks are freed only with the store, and freed blocks are reused for objects of the same
 * size.
 *
 * Under AddressSanitizer every block comes from mem_alloc(), also in a slab that has asked for a
 * region, so that overruns and use after free are detected. */
#include <string.h>

#include "base/mem.h"
#include "store/tables/tables.h"

#ifdef __SANITIZE_ADDRESS__
#define SLAB_DIRECT 1
#else
#define SLAB_DIRECT 0
#endif

#define CACHE_LINE_BYTES 64

#define CHUNK_MIN 1024
#define CHUNK_MAX (32 * 1024)

struct slab_chunk {
    struct slab_chunk *next;
    uint64_t bytes;
};

/* Returns the size class of a block, which is its size in units of SLAB_STEP, rounded up. An empty
 * block gets the smallest class, 1. */
static size_t class_of(size_t bytes)
{
    return bytes == 0 ? 1 : (bytes + SLAB_STEP - 1) / SLAB_STEP;
}

bool slab_use_region(struct slab *m)
{
    if (SLAB_DIRECT) {
        return true;
    }
    m->region = region_new();
    return m->region != NULL;
}

/* Allocates a block that has no size class, and counts its bytes in the slab's total. */
static void *alloc_direct(struct slab *m, size_t bytes)
{
    void *p = m->region != NULL ? region_alloc(m->region, bytes) : mem_alloc(bytes);
    if (p != NULL) {
        m->bytes += bytes;
    }
    return p;
}

static void free_direct(struct slab *m, void *p, size_t bytes)
{
    m->bytes -= bytes;
    if (m->region != NULL) {
        region_release(m->region, p, bytes);
    } else {
        mem_free(p);
    }
}

/* Allocates a new chunk for a size class. Chunk sizes double from CHUNK_MIN to CHUNK_MAX, so a
 * rarely used class wastes little memory and a busy one needs few allocations. */
static bool add_chunk(struct slab *m, size_t class)
{
    size_t bytes = m->chunk[class] == 0 ? CHUNK_MIN : (size_t)m->chunk[class] * 2;
    bytes = bytes > CHUNK_MAX ? CHUNK_MAX : bytes;
    struct slab_chunk *c = alloc_direct(m, bytes);
    if (c == NULL) {
        return false;
    }
    c->next = m->chunks;
    c->bytes = bytes;
    m->chunks = c;
    m->chunk[class] = (uint32_t)bytes;
    m->bump[class] = (uint8_t *)(c + 1); /* The blocks start after the chunk's header. */
    m->bump_left[class] = (uint32_t)(bytes - sizeof *c);
    return true;
}

void *slab_alloc(struct slab *m, size_t bytes)
{
    if (SLAB_DIRECT || bytes > SLAB_MAX) {
        return alloc_direct(m, bytes);
    }
    size_t class = class_of(bytes), size = class * SLAB_STEP;
    void *p = m->free[class];
    if (p != NULL) {
        memcpy(&m->free[class], p, sizeof p); /* A free block starts with a link to the next. */
        return p;
    }
    /* `bump` points to the unused part of the newest chunk, and `bump_left` is that part's size. */
    if (m->bump_left[class] < size && !add_chunk(m, class)) {
        return NULL;
    }
    p = m->bump[class];
    m->bump[class] += size;
    m->bump_left[class] -= (uint32_t)size;
    /* The chunk's unused part is not in the CPU cache, so prefetch the next block of this size for
     * writing. That block's last byte is at p + 2 * size - 1. The loop goes backward from there. */
    for (size_t at = 0; at < size; at += CACHE_LINE_BYTES) {
        __builtin_prefetch((const void *)((uintptr_t)p + 2 * size - 1 - at), 1);
    }
    return p;
}

void *slab_alloc_aligned(struct slab *m, size_t align, size_t bytes)
{
    ASSERT(bytes > SLAB_MAX && REGION_ALIGN % align == 0);
    if (m->region != NULL) {
        return alloc_direct(m, bytes);
    }
    void *p = mem_alloc_aligned(align, bytes);
    m->bytes += p != NULL ? bytes : 0;
    return p;
}

void slab_free(struct slab *m, void *p, size_t bytes)
{
    if (p == NULL) {
        return;
    }
    if (SLAB_DIRECT || bytes > SLAB_MAX) {
        free_direct(m, p, bytes);
        return;
    }
    size_t class = class_of(bytes);
    /* Push the block onto its class's free list. Its first bytes become the link to the next. */
    memcpy(p, &m->free[class], sizeof p);
    m->free[class] = p;
}

void slab_close(struct slab *m)
{
    for (struct slab_chunk *c = m->chunks, *next; c != NULL; c = next) {
        next = c->next;
        free_direct(m, c, c->bytes);
    }
    m->chunks = NULL;
    region_free(m->region);
    m->region = NULL;
}
