/* ---- Write probes for the `health` command (write_probe.c) ----------------------------------- */
#ifndef USHER_CLUSTER_WRITE_PROBE_H
#define USHER_CLUSTER_WRITE_PROBE_H

#include "cluster/core/state.h"

/* Starts the write probe `id` on the leader or reports its progress. The requester polls until the
 * stage is STAGE_DONE. */
void write_probe_answer(struct cluster *c, uint64_t id, struct cluster_change_state *st);
void write_probe_applied(struct cluster *c, uint64_t index);
/* Discards all write probes, because their entries may be lost after a change of leader. */
void write_probe_forget(struct cluster *c);

#endif
