/* Creates the stores that a process needs only for a while, such as the copy for a dry run. Such a
 * store has memory mappings of its own, which store_free() returns to the kernel. A node must not
 * serve one, because it reuses freed memory less well (tables/region.h). */
#ifndef USHER_STORE_PRIVATE_COPY_H
#define USHER_STORE_PRIVATE_COPY_H

#include "store/store.h"

struct store *store_new_copy(void);         /* Like store_new(). */
struct store_loader *store_load_copy(void); /* Like store_load_begin(). */
/* Like store_load_copy(), but the loader does not add up the ledger's accounts and bills again,
 * which the node has done. It still verifies the format, the checksums and the digest. Never use it
 * to verify a file. */
struct store_loader *store_load_private_copy(void);

#endif
