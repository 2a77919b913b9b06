/* ---- Cluster records (cluster_record.c) ------------------------------------------------------ */
#ifndef USHER_CLUSTER_CLUSTER_RECORD_H
#define USHER_CLUSTER_CLUSTER_RECORD_H

#include "cluster/core/state.h"

/* Proposes an entry that sets the cluster record `name` to `bytes`. Stores the entry's index in
 * *index unless that is NULL. Returns the same errors as cluster_batch_open(). */
int record_save(struct cluster *c, const char *name, struct span bytes, uint64_t *index,
                struct error *e);

#endif
