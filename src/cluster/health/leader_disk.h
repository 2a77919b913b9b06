/* ---- Transferring leadership when the leader's disk fails (leader_disk.c) -------------------- */
#ifndef USHER_CLUSTER_LEADER_DISK_H
#define USHER_CLUSTER_LEADER_DISK_H

#include "cluster/core/state.h"

void disk_run(struct cluster *c);
/* Returns this node's DISK_* flags for its status report. */
uint64_t disk_state(const struct cluster *c);

#endif
