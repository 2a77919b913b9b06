/* Queries about events that are used both by the policy and by the streams of seat changes. */
#ifndef USHER_STORE_EVENT_CATALOG_H
#define USHER_STORE_EVENT_CATALOG_H

#include "store/store.h"

/* Returns a hash of the IDs and settings of all events. Bookings do not change the hash, so callers
 * can use it to check whether data derived from event attributes is still valid. */
uint64_t store_events_hash(const struct store *s);

/* Returns whether the event is a draft, which only operators may see. A draft is closed, and its
 * attribute `production_draft` is true. `ev` may be NULL. */
bool event_is_draft(const struct event *ev);

#endif
