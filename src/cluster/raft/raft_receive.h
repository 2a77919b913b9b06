/* ---- Receiving Raft messages (raft_receive.c) ------------------------------------------------ */
#ifndef USHER_CLUSTER_RAFT_RECEIVE_H
#define USHER_CLUSTER_RAFT_RECEIVE_H

#include "cluster/core/state.h"

/* Decodes and checks a frame from CHANNEL_RAFT, and passes it to libraft. */
void receive_raft(struct cluster *c, const struct transport_peer *from, const uint8_t *data,
                  size_t len);

/* Records that a leader has just sent entries to this node or allowed it to join. */
void leader_heard(struct cluster *c);
/* Returns the time since the last contact from a leader. */
uint64_t leader_silent_ms(const struct cluster *c);

#endif
