/* ---- Receiving and installing the leader's snapshot (snapshot_receive.c) --------------------- */
#ifndef USHER_CLUSTER_SNAPSHOT_RECEIVE_H
#define USHER_CLUSTER_SNAPSHOT_RECEIVE_H

#include "cluster/core/peers.h"

void snapshot_receive_begin(struct cluster *c, struct cluster_peer *p,
                            const struct wire_snapshot *s);
void snapshot_receive_chunk(struct cluster *c, struct cluster_peer *p, struct reader *r);
void snapshot_receive_tick(struct cluster *c);
void snapshot_receive_abort(struct cluster *c);

/* Starts replacing the log and the store with a snapshot that libraft has accepted. Takes ownership
 * of the configuration in `meta`. */
void snapshot_install(struct cluster *c, struct raft_snapshot_metadata *meta);

#endif
