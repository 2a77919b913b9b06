/* ---- Submitting and reporting configurations (member_configuration.c) ------------------------ */
#ifndef USHER_CLUSTER_MEMBER_CONFIGURATION_H
#define USHER_CLUSTER_MEMBER_CONFIGURATION_H

#include "cluster/core/state.h"

/* Returns the number of reachable voters, including this node but excluding the node without_id. */
unsigned conf_reachable(const struct cluster *c, uint64_t without_id);

/* Submits a configuration in which node_id has the libraft role `role`, or is removed if `role` is
 * -1. Returns false if that is not possible right now. */
bool conf_submit(struct cluster *c, uint64_t node_id, const char *address, int role);
/* Reports the differences between two encoded configurations to the log, the cluster's owner and
 * any removed nodes. `index` is the entry that made the change. */
void conf_tell(struct cluster *c, uint64_t index, struct span before, struct span after);

#endif
