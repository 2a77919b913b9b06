/* Adds each leader's random number to the history (store/history.h). */
#ifndef USHER_CLUSTER_LEADER_NUMBER_H
#define USHER_CLUSTER_LEADER_NUMBER_H

#include "base/buf.h"
#include "base/env.h"

struct cluster;

uint64_t leader_number_draw(struct env *env); /* Never returns 0. */
/* If `entry`, the complete encoding of the open batch, is this leader's first, appends a
 * transaction that records its number. Sets entry->failed if memory runs out. */
void leader_number_record(struct cluster *c, struct buf *entry);

#endif
