/* An excerpt is a private store with all events, but only some orders and keys. Its digest means
 * nothing, and its new ledger entries have other serial numbers than the cluster's. */
#ifndef USHER_STORE_EXCERPT_H
#define USHER_STORE_EXCERPT_H

#include "store/store.h"

struct excerpt_filter {
    bool (*keeps_key)(void *arg, struct span key);
    /* It is called before the first order is offered. */
    void (*has_events)(void *arg, const struct store *s);
    /* `order` has the ID, customer, places and fields. After all orders, the function is asked for
     * each ledger entry, with the ID alone. If it is NULL, no order is kept. */
    bool (*keeps_order)(void *arg, const struct effect *order);
    void *arg;
};

/* Like store_load_copy(), for an excerpt. The loader verifies the format and the checksums. It
 * borrows the filter. */
struct store_loader *store_load_excerpt(const struct excerpt_filter *filter);
/* From now on, a refund's `payment` only has to tell the order's payments apart. */
void store_make_excerpt(struct store *s);
/* Returns whether store_name() has a number for this ticket type, item or reason. */
bool store_has_name(const struct store *s, struct span name);

#endif
