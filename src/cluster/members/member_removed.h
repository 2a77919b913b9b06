/* ---- Notifying removed nodes (member_removed.c) ---------------------------------------------- */
#ifndef USHER_CLUSTER_MEMBER_REMOVED_H
#define USHER_CLUSTER_MEMBER_REMOVED_H

#include "cluster/core/peers.h"

/* Sends a removal notice to the peer if node_id is not in this node's committed configuration. */
void removed_tell(struct cluster *c, struct cluster_peer *p, uint64_t node_id);
/* Handles a peer's notice that this node has not been a member since the entry at conf_index. */
void removed_on_told(struct cluster *c, struct cluster_peer *p, uint64_t conf_index, uint64_t term);
void removed_tick(struct cluster *c);

/* Marks this node as removed, so that it stops serving. `by` is the address of the peer that sent
 * the notice, or "" if the node's own log shows the removal. */
void removed_enter(struct cluster *c, const char *by);
/* Restores a removed node's membership, because a leader has sent it entries or allowed it to
 * join. */
void removed_leader_heard(struct cluster *c);

#endif
