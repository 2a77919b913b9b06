/* The interface of the reads submodule to the work loop and the frame router. cluster.h declares
 * the functions that start reads. */
#ifndef USHER_CLUSTER_READS_H
#define USHER_CLUSTER_READS_H

#include "cluster/core/peers.h"

/* ---- Linearizable reads (linearizable_reads.c) ----------------------------------------------- */

int reads_state_open(struct cluster *c);
void reads_state_close(struct cluster *c);

void reads_run(struct cluster *c);
void reads_tick(struct cluster *c);
/* Abandons the running leadership check for linearizable reads, because this node is no longer the
 * leader. */
void reads_end_round(struct cluster *c);
/* Fails all pending linearizable reads, read index requests and cluster_wait_index() calls with
 * ERR_CANCELED. */
void reads_cancel(struct cluster *c);

void reads_on_round(struct cluster *c, struct cluster_peer *p, uint64_t term, uint64_t round);
void reads_on_echo(struct cluster *c, struct cluster_peer *p, uint64_t term, uint64_t round);

/* ---- Getting a read index from the leader (read_index.c) ------------------------------------- */

void read_index_tick(struct cluster *c);
void read_index_cancel(struct cluster *c);
void read_index_on_request(struct cluster *c, struct cluster_peer *p, uint64_t serial);
void read_index_on_response(struct cluster *c, struct cluster_peer *p, uint64_t serial,
                            uint64_t index);

#endif
