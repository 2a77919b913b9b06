/* Reconstructs and verifies the state in a stopped node's data directory. `usher check`, offline
 * backups and recovery use this. */
#ifndef USHER_CLUSTER_INSPECT_H
#define USHER_CLUSTER_INSPECT_H

#include "raftio/journal/opening/journal_inspect.h"
#include "store/store.h"

struct cluster_inspection {
    /* The state as far as it could be reconstructed, or NULL if that was impossible. */
    struct store *store;
    uint64_t index;  /* Index of the last entry applied to `store`. */
    struct buf conf; /* The newest encoded configuration. It is empty if there is none. */
    uint64_t conf_index;
    uint64_t commands, changes, barriers; /* Number of replayed entries of each type. */
};

/* Replays the whole local log, including uncommitted entries, and checks the store's invariants. It
 * starts from an empty store or the oldest usable snapshot, and compares the state with each newer
 * snapshot along the way. Inconsistencies are added to the damage list of `in`. Returns 0,
 * ERR_NOMEM or ERR_IO. */
int cluster_inspect(struct journal_inspection *in, struct cluster_inspection *out, struct error *e);
void cluster_inspection_free(struct cluster_inspection *out);
/* Appends the members as a JSON array, such as [{"node":"HEX","address":"a:1","role":"voter"}]. The
 * array is empty if there is no configuration. */
void cluster_inspection_members(const struct cluster_inspection *in, struct buf *json);

#endif
