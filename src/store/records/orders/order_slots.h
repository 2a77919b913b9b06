/* Gives local indexes, such as the search index, access to orders by slot number, and reports which
 * slots have changed.
 *
 * A slot identifies an order on this node for the order's whole life, and is then reused for
 * another order. Slot numbers differ between nodes. Recording a change sets one bit, so an index
 * can do its work later, outside the booking path. A store reports its changes to only one
 * index. */
#ifndef USHER_STORE_ORDER_SLOTS_H
#define USHER_STORE_ORDER_SLOTS_H

#include "store/store.h"

/* Returns a number that is greater than every order slot number in use. */
uint32_t store_slot_end(const struct store *s);
/* Returns the order in a slot, and sets *serial to its creation sequence number, which is at least
 * 1. For a free slot, it returns NULL and sets *serial to 0. */
const struct order *store_slot_order(const struct store *s, uint32_t slot, uint64_t *serial);
/* Returns the creation sequence number of the order with this ID, so that a list can continue after
 * it. It may be in store/removals.h. Returns 0 for an unknown order. */
uint64_t store_order_serial(const struct store *s, struct span id);

/* Returns true on the first call for a store, and false afterwards. An index of orders, such as the
 * search index, calls this function to detect a new store. If the result is true, the caller must
 * discard its old index. All orders of a new store count as changed. */
bool store_claim_changes(struct store *s);
/* Returns the first changed slot at or after `from`, or 0 if there is none. A slot is changed if
 * its order was created, modified or removed since store_acknowledge_slot() was last called for
 * that slot. Undoing a change also counts as a change. */
uint32_t store_next_changed_slot(const struct store *s, uint32_t from);
/* Marks an order slot as processed, so that store_next_changed_slot() skips it until its order
 * changes again. */
void store_acknowledge_slot(struct store *s, uint32_t slot);

#endif
