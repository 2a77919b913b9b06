/* When a follower applies what has committed: after it has answered its leader. */
#ifndef USHER_CLUSTER_APPLY_WAIT_H
#define USHER_CLUSTER_APPLY_WAIT_H

#include "cluster/core/state.h"

/* The longest wait for a write: reads and watchers do not depend on a slow disk. */
#define APPLY_WAIT_MS 2

int apply_wait_open(struct cluster *c); /* 0 or ERR_NOMEM */
void apply_wait_close(struct cluster *c);
/* Entries could be applied. False: not yet, and the cluster is woken when it is time. */
bool apply_is_due(struct cluster *c);
/* All are applied: the next ones wait again. */
void apply_wait_reset(struct cluster *c);

#endif
