/* The orders that the open transaction has changed, also those that no effect names. */
#ifndef USHER_STORE_CHANGED_ORDERS_H
#define USHER_STORE_CHANGED_ORDERS_H

#include "store/store.h"

/* `before` is NULL for a new order, and `after` for a deleted one. Both stay valid until the log
 * entry is committed or undone. */
typedef void (*changed_order_cb)(void *arg, const struct order *before, const struct order *after);
/* Calls `cb` for each new version of an order, oldest first. */
void store_tx_changed_orders(const struct store *s, changed_order_cb cb, void *arg);

#endif
