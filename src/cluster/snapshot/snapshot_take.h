/* ---- Taking and loading this node's own snapshots (snapshot_take.c) -------------------------- */
#ifndef USHER_CLUSTER_SNAPSHOT_TAKE_H
#define USHER_CLUSTER_SNAPSHOT_TAKE_H

#include "cluster/core/state.h"

void snapshot_run(struct cluster *c); /* Starts a snapshot if one is due or has been requested. */
/* Abandons the snapshot in progress, so that the store can be replaced or freed. Callers that wait
 * for it get ERR_CANCELED. */
void snapshot_abandon(struct cluster *c);

/* Handles the error `status` from reading the snapshot at `index`. Returns true if the file is
 * damaged, in which case the newest snapshot is rewritten. Returns false for a temporary error,
 * such as a lack of memory or file descriptors. */
bool snapshot_unreadable(struct cluster *c, uint64_t index, int status, const struct error *e);
/* Returns true if the newest snapshot file is unreadable and has not been replaced yet. */
bool snapshot_is_bad(const struct cluster *c);

int snapshot_room_open(struct cluster *c);
void snapshot_room_close(struct cluster *c);

/* Loads a snapshot into c->store and c->conf at startup. The call blocks. */
int snapshot_restore(struct cluster *c, uint64_t index, uint64_t term, struct error *e);

#endif
