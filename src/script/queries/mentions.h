/* Finds the email addresses in stored data, so that an erasure visits only what mentions its
 * address. These functions may find more than lua/features/privacy/erasure_scan.lua erases, but
 * never less, provided that text_next_address() takes the whole of the wanted address.
 *
 * A list of mentions has each address in its normal form, followed by a newline. If memory runs
 * out, the list is marked as failed. */
#ifndef USHER_SCRIPT_MENTIONS_H
#define USHER_SCRIPT_MENTIONS_H

#include "store/store.h"

/* Appends the addresses in an order's customer ID, metadata and personal fields. */
void mentions_of_order(struct buf *list, const struct store *s, const struct order *o);
/* Appends the addresses in a key and its JSON value. */
void mentions_of_value(struct buf *list, const struct kv *kv);
/* `address` is in its normal form. */
bool mentions_include(const struct buf *list, struct span address);

#endif
