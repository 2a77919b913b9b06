/* ---- Delaying a follower's apply until it has acknowledged its write (apply_wait.c) ---------- */
#ifndef USHER_CLUSTER_APPLY_WAIT_H
#define USHER_CLUSTER_APPLY_WAIT_H

#include "cluster/core/state.h"

/* The longest time that applying waits for a write, so that a slow disk does not delay reads and
 * watchers. */
#define APPLY_WAIT_MS 2

int apply_wait_open(struct cluster *c); /* Returns 0 or ERR_NOMEM. */
void apply_wait_close(struct cluster *c);
/* Returns true if committed entries should be applied now. Otherwise it arranges for the work loop
 * to run when they should. */
bool apply_is_due(struct cluster *c);
/* Resets the delay once all committed entries are applied, so that the next entries wait again. */
void apply_wait_reset(struct cluster *c);

#endif
