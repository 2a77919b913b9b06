/* Gives access to the newest snapshot and the committed entries after it, so that past requests can
 * be replayed against another policy.
 *
 * These functions change nothing and do not block the event loop. Entries are copied in slices, and
 * the snapshot is loaded on a background thread. */
#ifndef USHER_CLUSTER_REPLAY_H
#define USHER_CLUSTER_REPLAY_H

#include "cluster/cluster.h"

struct cluster_replay {
    /* Both are 0 if there is no snapshot and the log starts from an empty state. */
    uint64_t snapshot_index, snapshot_term;
    uint64_t commit;
};
void cluster_replay_begin(const struct cluster *c, struct cluster_replay *out);

/* Appends about `bytes` bytes of committed commands after index *at to `out`, and advances *at.
 * Each command is written as a varint index and a length-prefixed entry. Returns 0, ERR_NOMEM, or
 * ERR_NOTFOUND if the entries have been compacted, in which case the caller must begin again. */
int cluster_replay_copy(const struct cluster *c, const struct cluster_replay *r, uint64_t *at,
                        size_t bytes, struct buf *out);

/* Receives the store that cluster_replay_state() has loaded from the snapshot, and takes ownership
 * of it. The status is ERR_NOTFOUND if that snapshot no longer exists. The callback runs exactly
 * once on the event loop, never from inside the call. */
typedef void (*cluster_replay_cb)(void *arg, int status, struct store *store,
                                  const struct error *e);
void cluster_replay_state(struct cluster *c, const struct cluster_replay *r, cluster_replay_cb cb,
                          void *arg);

#endif
