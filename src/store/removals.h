/* The orders and events that have been deleted lately, whatever the reason, from LEVEL_FEED on. The
 * feed lists them, and a list of orders can continue after one. */
#ifndef USHER_STORE_REMOVALS_H
#define USHER_STORE_REMOVALS_H

#include "store/store.h"

struct store_removal {
    uint64_t number; /* Counts from 1, and may begin again once the list is empty. */
    uint64_t index;  /* Of the log entry. */
    uint64_t serial; /* The order's serial number, or 0 for an event. */
    struct span id;  /* Valid during the callback. */
};

/* Calls `cb` for the removals after the log entry `index` whose numbers are above `number`, oldest
 * first, until it returns false. */
void store_removals(const struct store *s, uint64_t index, uint64_t number,
                    bool (*cb)(void *arg, const struct store_removal *r), void *arg);
/* Returns the serial number that a deleted order had, or 0. It may read the whole list. */
uint64_t store_removed_order_serial(const struct store *s, struct span id);
/* Returns the log index after which the list is complete. */
uint64_t store_removals_horizon(const struct store *s);

/* The list is stored and dropped in chunks. This returns the time of the last removal in the oldest
 * chunk, or UINT64_MAX if the list is empty. */
uint64_t store_oldest_removals_ms(const struct store *s);
/* Drops that chunk in the open transaction, and raises the horizon. The list must not be empty.
 * Returns 0 or ERR_NOMEM. */
int store_drop_oldest_removals(struct store *s, struct error *e);

#endif
