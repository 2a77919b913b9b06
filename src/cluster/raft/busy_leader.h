/* ---- "Still leading" frames (busy_leader.c) -------------------------------------------------- */
#ifndef USHER_CLUSTER_BUSY_LEADER_H
#define USHER_CLUSTER_BUSY_LEADER_H

#include "cluster/core/state.h"

void busy_leader_on_told(struct cluster *c, struct cluster_peer *p, uint64_t term);

#endif
