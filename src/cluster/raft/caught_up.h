/* ---- Whether this node has caught up since startup (caught_up.c) ----------------------------- */
#ifndef USHER_CLUSTER_CAUGHT_UP_H
#define USHER_CLUSTER_CAUGHT_UP_H

#include "cluster/core/state.h"

/* Records that the leader of `term` has announced the commit index `commit`. */
void caught_up_told(struct cluster *c, uint64_t term, uint64_t commit);
/* Checks again whether the log now contains the entry that the leader announced as committed. */
void caught_up_look(struct cluster *c);
/* Marks this node as caught up because it is the leader and has applied its whole log. */
void caught_up_by_leading(struct cluster *c);
void caught_up_forget(struct cluster *c);
bool has_caught_up(const struct cluster *c);
/* Returns the milliseconds since this node last knew that it had applied all committed entries. */
uint64_t caught_up_age_ms(const struct cluster *c);

#endif
