/* ---- This node's role and its leader (lifecycle.c) ------------------------------------------- */
#ifndef USHER_CLUSTER_ROLE_H
#define USHER_CLUSTER_ROLE_H

#include "cluster/core/state.h"

bool cluster_leads(const struct cluster *c);
int own_role(const struct cluster *c); /* Returns this node's role as an enum cluster_role. */
/* Returns the leader's address, or "" if it is unknown. The string is valid until libraft processes
 * its next event. */
const char *leader_address(struct cluster *c);

#endif
