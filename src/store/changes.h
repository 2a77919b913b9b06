/* More about the changes of uncommitted log entries, besides store_changes(). */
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
/* Returns the event that had this ID after the oldest uncommitted log entry, or NULL. A later entry
 * may have changed it since. */
const struct event *store_event_after_entry(const struct store *s, struct span id);
/* Calls `cb` once, while each event has the chart that it had after the oldest uncommitted log
 * entry. `cb` must not change the store. */
void store_with_charts_after_entry(struct store *s, void (*cb)(void *arg), void *arg);

/* For effects whose meaning the two versions of an order do not show. Notes that the tickets in the
 * newest change of an order have only moved (TICKETS_MOVED), or the enum order_status with which
 * they have left it. */
void store_note_cause(struct store *s, int cause);
#define TICKETS_MOVED 0xff

#endif
