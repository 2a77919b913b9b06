/* ---- Applying committed entries (apply.c) ---------------------------------------------------- */
#ifndef USHER_CLUSTER_APPLY_H
#define USHER_CLUSTER_APPLY_H

#include "cluster/core/state.h"

void apply_run(struct cluster *c);
/* Finalizes this leader's committed batches in the store. Call this when leadership ends, before
 * the other batches are undone. */
void apply_own_committed(struct cluster *c);
/* Returns the total size of the entries applied since startup. */
uint64_t applied_bytes(const struct cluster *c);
/* Stores a copy of an encoded configuration as the newest applied one. */
void apply_set_conf(struct cluster *c, uint64_t index, const void *data, size_t len);

#endif
