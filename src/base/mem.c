/* Wraps malloc with counters for tests. The counters are atomic because worker threads allocate
 * too. */
#include "base/mem.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static _Atomic int64_t live_blocks;
static _Atomic uint64_t alloc_count;
static _Atomic uint64_t alloc_fail_at;

/* Returns nonzero if a test has asked for the current allocation to fail. The function also counts
 * the allocation, but only while a test has set alloc_fail_at. */
static int is_test_failure(void)
{
    uint64_t at = atomic_load_explicit(&alloc_fail_at, memory_order_relaxed);
    if (at == 0) {
        return 0;
    }
    return atomic_fetch_add(&alloc_count, 1) + 1 == at;
}

/* Allocates uninitialized memory. Returns NULL only on failure, even if `bytes` is 0. */
void *mem_alloc(size_t bytes)
{
    void *p = is_test_failure() ? NULL : malloc(bytes != 0 ? bytes : 1);
    if (p != NULL) {
        atomic_fetch_add_explicit(&live_blocks, 1, memory_order_relaxed);
    }
    return p;
}

/* Allocates zeroed memory. Returns NULL only on failure, even if `bytes` is 0. */
void *mem_zalloc(size_t bytes)
{
    void *p = is_test_failure() ? NULL : calloc(1, bytes != 0 ? bytes : 1);
    if (p != NULL) {
        atomic_fetch_add_explicit(&live_blocks, 1, memory_order_relaxed);
    }
    return p;
}

/* Allocates memory at an address that is a multiple of `align`. Returns NULL on failure. */
void *mem_alloc_aligned(size_t align, size_t bytes)
{
    void *p = is_test_failure() ? NULL : aligned_alloc(align, bytes);
    if (p != NULL) {
        atomic_fetch_add_explicit(&live_blocks, 1, memory_order_relaxed);
    }
    return p;
}

/* Resizes a block, or allocates one if `old` is NULL. On failure, it returns NULL and `old` stays
 * valid. */
void *mem_realloc(void *old, size_t bytes)
{
    void *p = is_test_failure() ? NULL : realloc(old, bytes != 0 ? bytes : 1);
    if (p != NULL && old == NULL) {
        atomic_fetch_add_explicit(&live_blocks, 1, memory_order_relaxed);
    }
    return p;
}

/* Frees a block from one of the mem_ functions. `p` may be NULL. */
void mem_free(void *p)
{
    if (p != NULL) {
        atomic_fetch_sub_explicit(&live_blocks, 1, memory_order_relaxed);
        free(p);
    }
}

/* Returns a NUL-terminated copy of exactly `len` bytes, or NULL if memory runs out. */
char *mem_strndup(const char *s, size_t len)
{
    char *copy = mem_alloc(len + 1);
    if (copy != NULL) {
        if (len > 0) {
            memcpy(copy, s, len);
        }
        copy[len] = 0;
    }
    return copy;
}

/* Returns `p`, the result of an allocation. Aborts the process if `p` is NULL. */
static void *require_memory(void *p, size_t bytes)
{
    if (p == NULL) {
        (void)fprintf(stderr, "usher: out of memory while allocating %zu bytes; aborting\n", bytes);
        abort();
    }
    return p;
}

/* Allocates memory like mem_alloc(), but aborts the process if memory runs out. */
void *mem_must_alloc(size_t bytes) { return require_memory(mem_alloc(bytes), bytes); }
/* Resizes a block like mem_realloc(), but aborts the process if memory runs out. */
void *mem_must_realloc(void *p, size_t bytes)
{
    return require_memory(mem_realloc(p, bytes), bytes);
}

/* Copies text like mem_strndup(), but aborts the process if memory runs out. */
char *mem_must_strndup(const char *s, size_t len)
{
    return require_memory(mem_strndup(s, len), len + 1);
}

/* For tests: makes allocation number `fail_at` fail, counting from 1 after this call. 0 makes none
 * fail. */
void mem_test_fail_at(uint64_t fail_at)
{
    atomic_store(&alloc_count, 0);
    atomic_store(&alloc_fail_at, fail_at);
}

uint64_t mem_test_count(void) { return atomic_load(&alloc_count); }

/* Returns the number of blocks that are currently allocated, so that tests can detect leaks. */
int64_t mem_test_live(void) { return atomic_load(&live_blocks); }
