/* Loads a private copy of a running node's state, such as that of a dry run. */
#ifndef USHER_STORE_PRIVATE_COPY_H
#define USHER_STORE_PRIVATE_COPY_H

#include "store/store.h"

/* Like store_load_begin(), but the loader does not add up the ledger's accounts and bills again,
 * which the node has done. It still verifies the format, the checksums and the digest. Never use it
 * for a state that a node will serve, or to verify a file. */
struct store_loader *store_load_private_copy(void);

#endif
