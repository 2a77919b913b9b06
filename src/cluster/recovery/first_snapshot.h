/* The snapshot with which `restore` and `recover` start a new cluster of one node.
 *
 * The old cluster may have run long past the state that survives, and its clients remember its log
 * indices. The snapshot therefore gets an index beyond any that the old cluster can have used. */
#ifndef USHER_CLUSTER_FIRST_SNAPSHOT_H
#define USHER_CLUSTER_FIRST_SNAPSHOT_H

#include "raftio/journal/journal.h"
#include "store/store.h"

struct first_snapshot {
    /* The state to write. The caller keeps ownership, and the store's log index is advanced to that
     * of the snapshot. */
    struct store *store;
    uint64_t last_index; /* The last known log index of the old cluster. */
    uint64_t term;
    uint64_t node_id; /* ID of the new cluster's only voter. */
    const char *address;
};

/* Writes and syncs the snapshot, and stores its index in *index. It blocks, and must precede any
 * append to the journal. Returns 0, ERR_NOMEM, a file error, or ERR_CONFLICT if the machine's clock
 * is far in the future. */
int first_snapshot_write(struct env *env, struct journal *j, const struct first_snapshot *o,
                         uint64_t *index, struct error *e);

#endif
