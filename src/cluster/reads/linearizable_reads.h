/* ---- Linearizable reads (linearizable_reads.c) ----------------------------------------------- */
#ifndef USHER_CLUSTER_LINEARIZABLE_READS_H
#define USHER_CLUSTER_LINEARIZABLE_READS_H

#include "cluster/core/peers.h"

int reads_room_open(struct cluster *c);
void reads_room_close(struct cluster *c);

void reads_run(struct cluster *c);
void reads_tick(struct cluster *c);
/* Abandons the current confirmation round, because this node has lost leadership. */
void reads_end_round(struct cluster *c);
/* Fails all pending reads, read index requests and index waits with ERR_CANCELED. */
void reads_cancel(struct cluster *c);

void reads_on_round(struct cluster *c, struct cluster_peer *p, uint64_t term, uint64_t round);
void reads_on_echo(struct cluster *c, struct cluster_peer *p, uint64_t term, uint64_t round);

#endif
