/* ---- Batching messages to followers that a commit does not need (pacing.c) ------------------- */
#ifndef USHER_CLUSTER_PACING_H
#define USHER_CLUSTER_PACING_H

#include "cluster/core/peers.h"

/* Under continuous load, a paced follower receives a message at this interval. */
#define PACE_MS      10
/* Held-back entries are sent once no new entry has arrived for this long. If the fastest follower
 * stops responding, one commit is delayed by this time, or by up to PACE_MS under continuous
 * load. */
#define PACE_LULL_MS 3

int pacing_open(struct cluster *c); /* Returns 0 or ERR_NOMEM. */
void pacing_close(struct cluster *c);
/* Sends one of libraft's messages, either now or within PACE_MS. `stale` is passed on to
 * send_message(). */
void pacing_send(struct cluster *c, struct raft_message *m, bool stale);
/* Sends all held-back entries. Call this before removing entries from the log. */
void pacing_flush(struct cluster *c);
/* Records that a follower has stored the log up to `index`. Call this before libraft sees the
 * follower's response. */
void pacing_on_stored(struct cluster *c, struct cluster_peer *p, uint64_t index);
/* Suspends pacing for a follower for a while, because it has clients that are waiting for it to
 * apply entries. */
void pacing_on_clients(struct cluster *c, struct cluster_peer *p);

#endif
