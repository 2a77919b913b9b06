/* ---- Comparing wall clocks (clock.c) --------------------------------------------------------- */
#ifndef USHER_CLUSTER_CLOCK_H
#define USHER_CLUSTER_CLOCK_H

#include "cluster/core/peers.h"

void clock_tick(struct cluster *c);
void clock_send(struct cluster *c, struct cluster_peer *p);
void clock_on_sample(struct cluster *c, struct cluster_peer *p, uint64_t wall_ms);

/* Returns the peer's current wall clock minus this node's, in ms. The peer must have sent a clock
 * sample. */
int64_t clock_offset(const struct cluster *c, const struct cluster_peer *p);
/* Returns 0 if this node's clock agrees with the majority's. Returns ERR_NOTREADY with *apart set
 * to true if it is more than CLOCK_APART_MS from their median, or with *apart set to false if no
 * majority has sent recent samples. */
int clock_agrees(const struct cluster *c, bool *apart, int64_t *median_ms);
/* Returns the ID of the other voter whose clock is closest to the median, or 0 if there is none. */
uint64_t clock_best_successor(const struct cluster *c);

#endif
