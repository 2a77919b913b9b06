/* ---- Sending Raft messages (raft_send.c) ----------------------------------------------------- */
#ifndef USHER_CLUSTER_RAFT_SEND_H
#define USHER_CLUSTER_RAFT_SEND_H

#include "cluster/raft/raft_room.h"

/* Writes the current term and vote to the journal. Later messages are held until that write is
 * durable. */
void persist_vote(struct cluster *c);
/* Encodes and sends one of libraft's messages. `stale` is true if it responds to a message from an
 * older term. */
void send_message(struct cluster *c, struct raft_message *m, bool stale);

#endif
