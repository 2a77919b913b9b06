/* The operator's hold on the feature level, which keeps the way back to an older release open.
 *
 * Nothing is written below FEATURE_LEVEL_MIN, and a rise would close that way. So a node refuses
 * data that is held below that level, unless it was started with --raise-level. The level then
 * rises to FEATURE_LEVEL_MIN, and the hold remains. */
#ifndef USHER_CLUSTER_LEVEL_HOLD_H
#define USHER_CLUSTER_LEVEL_HOLD_H

#include "raftio/journal/journal.h"
#include "store/store.h"

struct cluster;

bool level_hold_is_set(const struct store *s);
/* Returns 0, or ERR_CONFLICT if this node refuses its current state. `e` may be NULL. */
int level_hold_check(const struct cluster *c, struct error *e);
/* Like level_hold_check(), for the state that c->store would have after `entries`, which need not
 * be committed. */
int level_hold_check_log(const struct cluster *c, const struct journal_entry *entries, size_t count,
                         struct error *e);

#endif
