/* Wraps malloc with counters for tests. The counters are atomic because worker threads allocate
 * too. */
#include "base/mem.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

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

void *mem_alloc(size_t bytes)
{
    void *p = is_test_failure() ? NULL : malloc(bytes != 0 ? bytes : 1);
    if (p != NULL) {
        atomic_fetch_add_explicit(&live_blocks, 1, memory_order_relaxed);
    }
    return p;
}

void *mem_zalloc(size_t bytes)
{
    void *p = is_test_failure() ? NULL : calloc(1, bytes != 0 ? bytes : 1);
    if (p != NULL) {
        atomic_fetch_add_explicit(&live_blocks, 1, memory_order_relaxed);
    }
    return p;
}

void *mem_alloc_aligned(size_t align, size_t bytes)
{
    void *p = is_test_failure() ? NULL : aligned_alloc(align, bytes);
    if (p != NULL) {
        atomic_fetch_add_explicit(&live_blocks, 1, memory_order_relaxed);
    }
    return p;
}

void *mem_realloc(void *old, size_t bytes)
{
    if (old == NULL) {
        return mem_alloc(bytes);
    }
    return is_test_failure() ? NULL : realloc(old, bytes != 0 ? bytes : 1);
}

void mem_free(void *p)
{
    if (p != NULL) {
        atomic_fetch_sub_explicit(&live_blocks, 1, memory_order_relaxed);
        free(p);
    }
}

void *mem_map(size_t bytes)
{
    if (is_test_failure()) {
        return NULL;
    }
    void *p = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (p == MAP_FAILED) {
        return NULL;
    }
    (void)madvise(p, bytes, MADV_HUGEPAGE);
    atomic_fetch_add_explicit(&live_blocks, 1, memory_order_relaxed);
    return p;
}

void mem_unmap(void *p, size_t bytes)
{
    atomic_fetch_sub_explicit(&live_blocks, 1, memory_order_relaxed);
    (void)munmap(p, bytes);
}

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

static void *require_memory(void *p, size_t bytes)
{
    if (p == NULL) {
        (void)fprintf(stderr, "usher: out of memory while allocating %zu bytes; aborting\n", bytes);
        abort();
    }
    return p;
}

void *mem_must_alloc(size_t bytes) { return require_memory(mem_alloc(bytes), bytes); }
void *mem_must_realloc(void *p, size_t bytes)
{
    return require_memory(mem_realloc(p, bytes), bytes);
}

char *mem_must_strndup(const char *s, size_t len)
{
    return require_memory(mem_strndup(s, len), len + 1);
}

void mem_test_fail_at(uint64_t fail_at)
{
    atomic_store(&alloc_count, 0);
    atomic_store(&alloc_fail_at, fail_at);
}

uint64_t mem_test_count(void) { return atomic_load(&alloc_count); }

int64_t mem_test_live(void) { return atomic_load(&live_blocks); }
