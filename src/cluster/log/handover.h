/* ---- Leadership transfer (leader_transfer.c) ------------------------------------------------- */
#ifndef USHER_CLUSTER_HANDOVER_H
#define USHER_CLUSTER_HANDOVER_H

#include "cluster/core/state.h"

void handover_run(struct cluster *c);
/* Returns the ID of the voter that is best suited to lead next, or 0 if no other voter is
 * connected. */
uint64_t handover_choose(const struct cluster *c);
/* Returns true if no leadership transfer is in progress. */
bool handover_possible(const struct cluster *c);
/* Transfers leadership to a voter with a better clock. median_ms is the offset of the majority's
 * clock from this leader's. */
void handover_for_clock(struct cluster *c, int64_t median_ms);

#endif
