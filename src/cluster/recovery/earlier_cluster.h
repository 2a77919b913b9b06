/* Keeps an empty cluster from silently taking the place of the real one. */
#ifndef USHER_CLUSTER_EARLIER_CLUSTER_H
#define USHER_CLUSTER_EARLIER_CLUSTER_H

#include "cluster/cluster.h"

/* Returns ERR_CONFLICT if this node must not found a cluster, because it has no data although its
 * archive holds a cluster. If the node is `alone` in its profile, a neighboring data directory
 * counts too. o->found overrides both. The call blocks. */
int earlier_cluster_check(struct env *env, const struct cluster_options *o, bool alone,
                          struct error *e);

#endif
