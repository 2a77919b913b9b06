/* The orders that a transaction or a log entry has changed, also those that no effect names. */
#ifndef USHER_STORE_CHANGED_ORDERS_H
#define USHER_STORE_CHANGED_ORDERS_H

#include "store/store.h"

/* `before` is NULL for a new order, and `after` for a deleted one. Both stay valid until the log
 * entry is committed or undone. */
typedef void (*changed_order_cb)(void *arg, const struct order *before, const struct order *after);
/* Calls `cb` for each new version of an order in the open transaction, oldest first. That of an
 * EFFECT_STAMP does not count. */
void store_tx_changed_orders(const struct store *s, changed_order_cb cb, void *arg);

/* `o` is the order as the entry left it. If `gone` is true, the entry has deleted the order, and
 * `o` is its last version. The callback must not change the store. */
typedef void (*entry_order_cb)(void *arg, const struct order *o, bool gone);
/* Calls `cb` once for each order that the oldest uncommitted log entry has changed, in the order of
 * their first changes. A new ledger entry counts. These are the orders that the feed lists for the
 * entry, but the function works at every feature level. */
void store_changed_orders(const struct store *s, entry_order_cb cb, void *arg);
/* The same for the newest uncommitted log entry. */
void store_newest_changed_orders(const struct store *s, entry_order_cb cb, void *arg);

#endif
