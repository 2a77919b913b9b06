/* Followers that a commit does not wait for get their entries in fewer, larger messages. */
#ifndef USHER_CLUSTER_PACING_H
#define USHER_CLUSTER_PACING_H

#include "cluster/core/peers.h"

/* While entries keep coming, a follower gets them this often. */
#define PACE_MS      10
/* What is held leaves when no entry has come for this long. When the quickest follower falls
 * silent, a commit loses that much, once; up to PACE_MS while entries keep coming. */
#define PACE_LULL_MS 3

int pacing_open(struct cluster *c); /* 0 or ERR_NOMEM */
void pacing_close(struct cluster *c);
/* Sends a message of libraft now, or within PACE_MS. stale: as for send_message(). */
void pacing_send(struct cluster *c, struct raft_message *m, bool stale);
/* Sends all that is held: before the log drops entries. */
void pacing_flush(struct cluster *c);
/* The follower says that it has the log up to index. Before libraft learns of it. */
void pacing_on_stored(struct cluster *c, struct cluster_peer *p, uint64_t index);
/* The follower has clients, who wait for what it applies: it is not paced for a while. */
void pacing_on_clients(struct cluster *c, struct cluster_peer *p);

#endif
