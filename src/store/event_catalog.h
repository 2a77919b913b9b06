/* Queries about events that are used both by the policy and by the streams of seat changes. */
#ifndef USHER_STORE_EVENT_CATALOG_H
#define USHER_STORE_EVENT_CATALOG_H

#include "store/store.h"

/* Returns whether the event is a draft, which only operators may see. A draft is closed, and its
 * attribute `production_draft` is true. `ev` may be NULL. */
bool event_is_draft(const struct event *ev);

#endif
