/* Tells whether one state has the sales of another, however many restores lie between them. A state
 * that has a history's last change also has the earlier ones. */
#ifndef USHER_CLUSTER_LAST_SALES_H
#define USHER_CLUSTER_LAST_SALES_H

#include "store/store.h"

struct last_sales {
    uint32_t ledger_serial, ledger_hash; /* Of the newest ledger entry, or 0. */
    /* The booked order that changed last, or "". A change of seats may leave no ledger entry. */
    char order[UINT8_MAX + 1];
    uint64_t order_ms;
};

/* Visits all orders, so call it on a worker thread. */
struct last_sales last_sales_of(const struct store *s);
/* Returns whether `s` has these changes, in O(1). */
bool last_sales_are_in(const struct last_sales *last, const struct store *s);

#endif
