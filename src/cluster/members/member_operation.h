/* ---- Performing a membership change on the leader (member_operation.c) ----------------------- */
#ifndef USHER_CLUSTER_MEMBER_OPERATION_H
#define USHER_CLUSTER_MEMBER_OPERATION_H

#include "cluster/members/member_record.h"

void member_run(struct cluster *c);
/* Makes the next member_run() check the membership change again. */
void member_look(struct cluster *c);
/* Fills `st` with the progress of the running membership change `op`. */
void member_progress(struct cluster *c, const struct member_op *op,
                     struct cluster_change_state *st);
/* Returns the cluster time in ms: the wall clock or the time of the newest entry, whichever is
 * later. */
uint64_t member_time(const struct cluster *c);

#endif
