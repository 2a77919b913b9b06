/* Has this node caught up since its start? Only then it answers local reads: it would show a state
 * older than one that it has shown before.
 *
 * It has once it has applied a commit index that a leader has told of its own term. A leader that
 * has just been started itself knows of its snapshot only, so what it says of earlier terms does
 * not count. */
#ifndef USHER_CLUSTER_CAUGHT_UP_H
#define USHER_CLUSTER_CAUGHT_UP_H

#include "cluster/core/state.h"

/* A leader of this term says that `commit` has committed. */
void caught_up_told(struct cluster *c, uint64_t term, uint64_t commit);
/* The entry that a leader spoke of may have come since. */
void caught_up_look(struct cluster *c);
/* This node leads and has applied its whole log: nobody knows better. */
void caught_up_by_leading(struct cluster *c);
void caught_up_forget(struct cluster *c);
bool has_caught_up(const struct cluster *c);
/* Returns the milliseconds since this node last knew that it had applied everything committed. */
uint64_t caught_up_age_ms(const struct cluster *c);

#endif
