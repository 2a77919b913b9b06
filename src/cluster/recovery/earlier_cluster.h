/* Keeps an empty cluster from silently taking the place of the real one. */
#ifndef USHER_CLUSTER_EARLIER_CLUSTER_H
#define USHER_CLUSTER_EARLIER_CLUSTER_H

#include "cluster/cluster.h"

/* Returns ERR_CONFLICT if this node must not take part in founding a cluster, because it has no
 * data although a neighboring data directory holds a cluster. For the founder, its archive counts
 * too. o->found overrides both. The call blocks. */
int earlier_cluster_check(struct env *env, const struct cluster_options *o, bool is_founder,
                          struct error *e);

#endif
