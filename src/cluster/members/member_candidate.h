/* ---- Checking a node before it is added (member_candidate.c) --------------------------------- */
#ifndef USHER_CLUSTER_MEMBER_CANDIDATE_H
#define USHER_CLUSTER_MEMBER_CANDIDATE_H

#include "cluster/core/state.h"

/* Checks whether the node at `address` can become a member. Returns 0 and its ID in *node_id if it
 * can. Returns ERR_NOTREADY if the caller should try again, with the reason in st->text. Any other
 * error is final and is stored in `st`. */
int candidate_check(struct cluster *c, const char *address, uint64_t *node_id,
                    struct cluster_change_state *st);
/* Like candidate_check(), but for a node with an erased disk that now runs at the address of the
 * member `old`. */
int candidate_check_replaced(struct cluster *c, const struct raft_server *old, uint64_t *node_id,
                             struct cluster_change_state *st);

#endif
