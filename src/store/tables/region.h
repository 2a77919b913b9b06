/* Allocates blocks from memory mappings of its own, so that all of them go back to the kernel when
 * the region ends. malloc() would keep them, because any other live block pins the heap around it.
 *
 * A freed block is reused only for a block of nearly the same size. A region therefore suits a copy
 * of the state that lives for minutes, and not the store that a node serves for months. */
#ifndef USHER_STORE_REGION_H
#define USHER_STORE_REGION_H

#include <stddef.h>

#define REGION_ALIGN 128 /* Every block's address is a multiple of this. */

struct region;

struct region *region_new(void); /* Returns NULL if out of memory. */
/* Returns a block of at least one byte with undefined contents, or NULL if out of memory. */
void *region_alloc(struct region *r, size_t bytes);
/* Keeps a block for reuse. `bytes` must be the size that it was allocated with. */
void region_release(struct region *r, void *p, size_t bytes);
/* Frees the region with all its blocks. `r` may be NULL. The time grows with the region's size, so
 * free a large one on a worker thread. */
void region_free(struct region *r);

#endif
