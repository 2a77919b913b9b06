/* ---- Initializing, starting and closing libraft (raft_start.c) ------------------------------- */
#ifndef USHER_CLUSTER_RAFT_START_H
#define USHER_CLUSTER_RAFT_START_H

#include "cluster/core/state.h"

int raft_room_open(struct cluster *c);
void raft_room_close(struct cluster *c);

int driver_open(struct cluster *c, struct error *e);
/* Starts libraft with the given term and vote, and with the log and configuration that are loaded
 * in `c`. */
int driver_start(struct cluster *c, uint64_t term, uint64_t vote, struct error *e);

/* Returns true if the entry at `index` was already in the log at startup. */
bool driver_had_entry(const struct cluster *c, uint64_t index);

#endif
