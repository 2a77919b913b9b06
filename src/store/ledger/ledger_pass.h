/* A shortcut for a pass over the whole ledger, as when a snapshot is loaded. Private to src/store.
 */
#ifndef USHER_STORE_LEDGER_PASS_H
#define USHER_STORE_LEDGER_PASS_H

#include "store/ledger/ledger.h"

/* Returns the slot of the order with the entry's order ID, or 0. `cursor` starts at 0, and must be
 * kept for the next entry. */
uint32_t ledger_find_order(const struct store *s, const struct ledger_entry *entry,
                           uint32_t *cursor);

#endif
