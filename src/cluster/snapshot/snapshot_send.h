/* ---- Sending snapshots to followers that are too far behind (snapshot_send.c) ---------------- */
#ifndef USHER_CLUSTER_SNAPSHOT_SEND_H
#define USHER_CLUSTER_SNAPSHOT_SEND_H

#include "cluster/core/peers.h"

/* Starts sending the snapshot that libraft's InstallSnapshot message `m` describes. */
void snapshot_send_start(struct cluster *c, const struct raft_message *m);
void snapshot_send_ack(struct cluster *c, struct cluster_peer *p, uint64_t transfer,
                       uint64_t offset, uint64_t state);
void snapshot_send_tick(struct cluster *c);
/* Clears the backoff from failed transfers to this peer, for example after it has reconnected. */
void snapshot_send_at_once(struct cluster_peer *p);

/* Aborts the transfer to `p`, if there is one. The reason `why` is logged unless it is NULL. */
void snapshot_send_abort(struct cluster_peer *p, const char *why);
void snapshot_send_abort_all(struct cluster *c, const char *why);
/* Aborts all transfers because this node has lost leadership. */
void snapshot_send_stop_leading(struct cluster *c);

bool snapshot_send_active(const struct cluster *c);
/* Returns the acknowledged and total bytes of the transfer to `p`. Both are 0 if there is no
 * transfer. */
void snapshot_send_progress(const struct cluster_peer *p, uint64_t *sent, uint64_t *total);

#endif
