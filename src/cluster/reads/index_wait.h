/* ---- Waiting until an index is applied (index_wait.c) ---------------------------------------- */
#ifndef USHER_CLUSTER_INDEX_WAIT_H
#define USHER_CLUSTER_INDEX_WAIT_H

#include "cluster/core/state.h"

void index_waits_run(struct cluster *c);
void index_waits_expire(struct cluster *c, uint64_t now);
/* Fails all index waits with ERR_CANCELED and frees their heap. */
void index_waits_cancel(struct cluster *c);

#endif
