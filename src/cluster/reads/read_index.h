/* ---- Getting a read index from the leader (read_index.c) ------------------------------------- */
#ifndef USHER_CLUSTER_READ_INDEX_H
#define USHER_CLUSTER_READ_INDEX_H

#include "cluster/core/peers.h"

void read_index_tick(struct cluster *c);
void read_index_cancel(struct cluster *c);
void read_index_on_ask(struct cluster *c, struct cluster_peer *p, uint64_t serial);
void read_index_on_answer(struct cluster *c, struct cluster_peer *p, uint64_t serial,
                          uint64_t index);

#endif
