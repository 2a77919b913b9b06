/* The changes in a private store, whose log entries may stay uncommitted. */
#ifndef USHER_STORE_CHANGES_H
#define USHER_STORE_CHANGES_H

#include "store/store.h"

/* Like store_changes(), but for the newest uncommitted log entry. */
void store_newest_changes(struct store *s, void (*cb)(void *arg, const struct change *c),
                          void *arg);
/* Calls `cb` at least once for each event that an uncommitted log entry has added, changed or
 * removed. A change of its seats or orders counts. `id` is valid during the call. */
void store_uncommitted_events(const struct store *s, void (*cb)(void *arg, struct span id),
                              void *arg);

#endif
