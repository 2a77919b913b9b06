/* The amounts of an order's items (store/order_items.h). No function here raises a Lua error. */
#ifndef USHER_POLICY_ITEMS_H
#define USHER_POLICY_ITEMS_H

#include "store/ledger/bill.h"
#include "store/order_items.h"

/* Sets `out` to the item's line on a bill. Each tax is rounded once for the whole count. Included
 * taxes share one net amount, and added ones are percentages of the price. */
void item_line(const struct sold_item *item, struct bill_line *out);
/* Returns the price of the encoded items that have all of `flags`, with their taxes. */
int64_t items_total(struct span items, unsigned flags);
/* Appends the encoded items as a JSON list. */
void items_put_json(struct buf *out, struct span items);

#endif
