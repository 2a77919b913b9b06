/* The allocator for all of Usher's C code. It wraps malloc, so that tests can count live blocks and
 * make a chosen allocation fail.
 *
 * mem_alloc() and its variants return NULL on failure, and their callers return ERR_NOMEM. The
 * mem_must_* functions abort the process instead. They are meant for code that applies committed
 * log entries, which is not allowed to fail, and for the startup of a program. */
#ifndef USHER_BASE_MEM_H
#define USHER_BASE_MEM_H

#include <stddef.h>
#include <stdint.h>

void *mem_alloc(size_t bytes);  /* Returns NULL only on failure, even if `bytes` is 0. */
void *mem_zalloc(size_t bytes); /* Fills the block with zeros. */
void *mem_alloc_aligned(size_t align, size_t bytes); /* `bytes` must be a multiple of `align`. */
/* `p` may be NULL. On failure, it returns NULL and `p` stays valid. */
void *mem_realloc(void *p, size_t bytes);
void mem_free(void *p);                       /* `p` may be NULL. */
char *mem_strndup(const char *s, size_t len); /* Copies `len` bytes and appends a NUL. */
/* Maps `bytes` of zeros, outside the heap and aligned to a page. It asks for huge pages, so the
 * first write to each 2 MiB can take long. A mapping counts as one block for tests. */
void *mem_map(size_t bytes);
void mem_unmap(void *p, size_t bytes); /* `bytes` must be the size that was mapped. */
void *mem_must_alloc(size_t bytes);
void *mem_must_realloc(void *p, size_t bytes);
char *mem_must_strndup(const char *s, size_t len);

/* For tests: makes allocation number `fail_at` fail, counting from 1 after this call. 0 disables
 * the failure. */
void mem_test_fail_at(uint64_t fail_at);
/* Returns the number of allocations since the last mem_test_fail_at(), or 0 if that call disabled
 * the failure. */
uint64_t mem_test_count(void);
int64_t mem_test_live(void); /* Returns the number of blocks not yet freed. */

#endif
