/* ---- Status reports and pings (vitals.c) ----------------------------------------------------- */
#ifndef USHER_CLUSTER_VITALS_H
#define USHER_CLUSTER_VITALS_H

#include "cluster/core/peers.h"

int health_room_open(struct cluster *c);
void health_room_close(struct cluster *c);

void vitals_tick(struct cluster *c);
/* Resets the counts of missed pings when a new term starts. */
void vitals_new_term(struct cluster *c);
void vitals_on_ping(struct cluster *c, struct cluster_peer *p, uint64_t stamp);
void vitals_on_pong(struct cluster *c, struct cluster_peer *p, uint64_t stamp);
void vitals_on_frame(struct cluster *c, struct cluster_peer *p, struct reader *r);

/* A peer is unresponsive after this many missed pings, which takes two to three report
 * intervals. */
#define UNHEARD_MAX 3
/* Returns true if the peer has missed MISSED_PINGS_MAX pings in a row, which suggests that it does
 * not receive this node's frames. */
bool peer_is_deaf(const struct cluster_peer *p);

#endif
