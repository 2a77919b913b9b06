/* The sandbox's Lua allocator.
 *
 * Lua allocates many small blocks, about 30 per booking, and malloc would take a third of a
 * booking's time. Lua passes the size when it frees a block, so small blocks come from free lists
 * by size class. New small blocks are cut from large chunks, which are freed only with the Lua
 * state. Larger blocks come from mem_alloc().
 *
 * Every byte counts against the memory limit. Every allocation also counts against the script's
 * instruction budget, because a few instructions that concatenate long strings could otherwise take
 * seconds. The size of the largest block determines how often the budget is checked (see
 * sandbox.h).
 *
 * These invariants hold:
 * P1: memory_bytes equals the sum of the sizes that Lua requested for the live blocks.
 * P2: Shrinking a block never fails, as Lua requires. */
#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "sandbox/sandbox.h"

#define CLASS_BYTES           16
#define CLASSES               32 /* Blocks of up to 512 bytes are pooled. */
#define CHUNK_BYTES           (64 * 1024)
#define BYTES_PER_INSTRUCTION 32 /* Allocating this many bytes costs one instruction. */
#define LARGE_BYTES           (64 * 1024)
#define QUANTUM_MIN           16

struct pool_chunk {
    struct pool_chunk *next;
};

struct sandbox_pool {
    void *free[CLASSES + 1];
    struct pool_chunk *chunks;
    char *at;
    size_t left; /* The unused bytes of the current chunk, starting at `at`. */
};

struct sandbox_pool *sandbox_pool_new(void) { return mem_zalloc(sizeof(struct sandbox_pool)); }

void sandbox_pool_free(struct sandbox_pool *pool)
{
    if (pool == NULL) {
        return;
    }
    while (pool->chunks != NULL) {
        struct pool_chunk *next = pool->chunks->next;
        mem_free(pool->chunks);
        pool->chunks = next;
    }
    mem_free(pool);
}

static size_t class_of(size_t bytes) { return (bytes + CLASS_BYTES - 1) / CLASS_BYTES; }
static bool is_small(size_t bytes) { return bytes <= (size_t)CLASSES * CLASS_BYTES; }

/* Takes a block from the free list of its size class, or cuts one from the current chunk. Returns
 * NULL if memory runs out. */
static void *small_alloc(struct sandbox_pool *pool, size_t bytes)
{
    size_t class = class_of(bytes);
    void *block = pool->free[class];
    if (block != NULL) {
        /* A free block starts with a pointer to the next free block. */
        memcpy(&pool->free[class], block, sizeof(void *));
        return block;
    }
    size_t need = class * CLASS_BYTES;
    if (pool->left < need) {
        struct pool_chunk *chunk = mem_alloc(CHUNK_BYTES);
        if (chunk == NULL) {
            return NULL;
        }
        chunk->next = pool->chunks;
        pool->chunks = chunk;
        /* The chunk's first CLASS_BYTES bytes hold its header. */
        pool->at = (char *)chunk + CLASS_BYTES;
        pool->left = CHUNK_BYTES - CLASS_BYTES;
    }
    block = pool->at;
    pool->at += need;
    pool->left -= need;
    return block;
}

static void small_free(struct sandbox_pool *pool, void *block, size_t bytes)
{
    size_t class = class_of(bytes);
    /* The block's first bytes point to the next free block. */
    memcpy(block, &pool->free[class], sizeof(void *));
    pool->free[class] = block;
}

static void *alloc_block(struct sandbox *sb, size_t bytes)
{
    return is_small(bytes) ? small_alloc(sb->pool, bytes) : mem_alloc(bytes);
}

static void free_block(struct sandbox *sb, void *ptr, size_t bytes)
{
    if (is_small(bytes)) {
        small_free(sb->pool, ptr, bytes);
    } else {
        mem_free(ptr);
    }
}

/* Shrinks a block in place, so that it becomes one of the pool's small blocks. This is the fallback
 * if no new block can be allocated, because Lua requires that shrinking never fails. If the block
 * is already in the pool, its unused end goes to a free list. A block from mem_alloc() becomes a
 * new chunk of the pool, and its contents move to just after the chunk header. */
static void *shrink_in_place(struct sandbox *sb, void *ptr, size_t osize, size_t nsize)
{
    struct sandbox_pool *pool = sb->pool;
    size_t kept_bytes = class_of(nsize) * CLASS_BYTES;
    if (is_small(osize)) {
        small_free(pool, (char *)ptr + kept_bytes, class_of(osize) * CLASS_BYTES - kept_bytes);
        return ptr;
    }
    /* The memory must hold a chunk header (CLASS_BYTES) followed by the shrunken block
     * (`kept_bytes`). Enlarge the memory if it is too small for both. */
    if (osize < CLASS_BYTES + kept_bytes) {
        ptr = mem_must_realloc(ptr, CLASS_BYTES + kept_bytes);
    }
    struct pool_chunk *chunk = ptr;
    void *block = memmove((char *)ptr + CLASS_BYTES, ptr, nsize);
    chunk->next = pool->chunks;
    pool->chunks = chunk;
    return block;
}

/* Resizes a block, and moves it if its size class changes. Returns NULL if memory runs out. If
 * there is no memory to move a shrinking block to, the block is shrunk in place. */
static void *resize_block(struct sandbox *sb, void *ptr, size_t osize, size_t nsize)
{
    if (is_small(osize) && is_small(nsize) && class_of(osize) == class_of(nsize)) {
        return ptr;
    }
    if (!is_small(osize) && !is_small(nsize)) {
        return mem_realloc(ptr, nsize);
    }
    void *block = alloc_block(sb, nsize);
    if (block == NULL && nsize < osize) {
        return shrink_in_place(sb, ptr, osize, nsize);
    }
    if (block != NULL) {
        memcpy(block, ptr, osize < nsize ? osize : nsize);
        free_block(sb, ptr, osize);
    }
    return block;
}

/* ---- Large blocks ---------------------------------------------------------------------------- */

/* Returns the number of instructions between budget checks, which is at least QUANTUM_MIN. The
 * interval is shorter while large memory blocks are allocated, because a single instruction can
 * scan a whole block. The aim is to scan at most 64 MiB between two checks. */
static int quantum_of(const struct sandbox *sb)
{
    int largest_class = SANDBOX_LARGE_CLASSES - 1;
    while (largest_class >= 0 && sb->large_blocks[largest_class] == 0) {
        largest_class--;
    }
    /* `quantum` is the number of instructions between budget checks. Each size class doubles the
     * time that one instruction can spend on a memory block, so each class halves `quantum`. */
    int quantum = SANDBOX_QUANTUM >> (largest_class + 1);
    return quantum > QUANTUM_MIN ? quantum : QUANTUM_MIN;
}

/* Adds `change` (1 or -1) to the count of large blocks in the size class of `bytes`, and recomputes
 * how often the script's budget is checked. Does nothing if `bytes` is below LARGE_BYTES. */
static void count_large_block(struct sandbox *sb, size_t bytes, int change)
{
    /* The size class is log2(bytes / LARGE_BYTES), rounded down, or -1 for a smaller block. */
    int size_class = -1;
    for (size_t n = bytes / LARGE_BYTES; n > 0; n /= 2) {
        size_class++;
    }
    if (size_class >= 0) {
        sb->large_blocks[size_class] += (uint32_t)change;
        sb->quantum = quantum_of(sb);
    }
}

/* The general case of the sandbox's Lua allocator. It allocates, resizes or frees a block of any
 * size, and enforces the limits on total memory and on the size of one block. */
static void *alloc_any(struct sandbox *sb, void *ptr, size_t osize, size_t nsize)
{
    if (nsize == 0) {
        if (ptr != NULL) {
            free_block(sb, ptr, osize);
            sb->memory_bytes -= osize;
            count_large_block(sb, osize, -1);
        }
        return NULL;
    }
    if (nsize > osize) {
        size_t more = nsize - osize;
        /* The first two tests check memory_bytes + more > memory_max without overflowing. */
        if (more > sb->memory_max || sb->memory_bytes > sb->memory_max - more ||
            nsize > SANDBOX_BLOCK_BYTES_MAX) {
            sb->no_memory = true;
            /* Lua reacts to a failed allocation with a full garbage collection. That can be slow,
             * so check the time limit right after it. */
            sandbox_check_soon(sb);
            return NULL;
        }
        sb->spent += more / BYTES_PER_INSTRUCTION;
    }
    void *block = ptr == NULL ? alloc_block(sb, nsize) : resize_block(sb, ptr, osize, nsize);
    if (block != NULL) {
        sb->memory_bytes = sb->memory_bytes - osize + nsize;
        /* Update the statistics of large blocks, which determine how often the budget is
         * checked. */
        count_large_block(sb, osize, -1);
        count_large_block(sb, nsize, 1);
        sandbox_shorten_interval(sb);
    }
    return block;
}

/* Handles the two common cases directly: taking a small block from a free list, and freeing a small
 * block. */
void *sandbox_alloc(void *arg, void *ptr, size_t osize, size_t nsize)
{
    struct sandbox *sb = arg;
    if (ptr == NULL) {
        /* Allocate a new block. Ignore `osize`, which holds a Lua type tag in this case. If `nsize`
         * is 0, `block` is always NULL, so alloc_any() handles the request. */
        void *block = is_small(nsize) ? sb->pool->free[class_of(nsize)] : NULL;
        if (block == NULL || sb->memory_bytes + nsize > sb->memory_max) {
            return alloc_any(sb, NULL, 0, nsize);
        }
        /* Unlink the block, which starts with a pointer to the next free block. */
        memcpy(&sb->pool->free[class_of(nsize)], block, sizeof(void *));
        /* Load the next free block into the CPU cache, ready for the next allocation. */
        __builtin_prefetch(sb->pool->free[class_of(nsize)], 1);
        sb->memory_bytes += nsize;
        sb->spent += nsize / BYTES_PER_INSTRUCTION;
        return block;
    }
    if (nsize == 0 && is_small(osize)) {
        small_free(sb->pool, ptr, osize);
        sb->memory_bytes -= osize;
        return NULL;
    }
    return alloc_any(sb, ptr, osize, nsize);
}
