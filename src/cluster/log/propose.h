/* ---- Proposing entries as the leader (propose.c) --------------------------------------------- */
#ifndef USHER_CLUSTER_PROPOSE_H
#define USHER_CLUSTER_PROPOSE_H

#include "cluster/core/state.h"

/* Checks whether a new leader has become ready, and calls the `ready` callback when a batch can be
 * opened. */
void propose_run(struct cluster *c);
/* Handles a change of the Raft state or term. It clears the leader's readiness and undoes
 * uncommitted batches. */
void propose_state_changed(struct cluster *c, bool led);

/* Returns true if this leader's oldest batch in flight has this index. */
bool propose_own(const struct cluster *c, uint64_t index);
/* Removes the oldest batch in flight after it has been applied. */
void propose_own_done(struct cluster *c);
/* Undoes all speculative batches in the store, and schedules the `undone` callback. */
void propose_undo(struct cluster *c);

/* Returns true while a batch is open. No other entry may be appended during that time. */
bool batch_is_open(const struct cluster *c);
unsigned groups_in_flight(const struct cluster *c);
/* Calls the `undone` callback if speculative batches have been undone since the last call. */
void propose_tell_undone(struct cluster *c);
/* Like cluster_batch_propose(), but for a batch of the cluster module itself, which has no client
 * responses. */
int propose_internal(struct cluster *c, struct buf *entry, struct error *e);

int log_room_open(struct cluster *c);
void log_room_close(struct cluster *c);

#endif
