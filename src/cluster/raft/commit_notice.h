/* ---- Announcing commits to followers early (commit_notice.c) --------------------------------- */
#ifndef USHER_CLUSTER_COMMIT_NOTICE_H
#define USHER_CLUSTER_COMMIT_NOTICE_H

#include "cluster/core/peers.h"

int notice_open(struct cluster *c);
void notice_close(struct cluster *c);
void commit_advanced(struct cluster *c);
void commit_on_notice(struct cluster *c, struct cluster_peer *p, uint64_t term, uint64_t index);

#endif
