/* The orders that a recorded request has created. Their IDs are random, so a replay reuses them. */
#ifndef USHER_POLICY_RECORDED_ORDERS_H
#define USHER_POLICY_RECORDED_ORDERS_H

#include "policy/trial/state_copy.h"

/* Reads encoded effects from `in` until one creates an order, and sets *id to that order's ID.
 * Returns false if none does. `scratch` is for effect_decode(). */
bool recorded_order_next(struct reader *in, struct buf *scratch, struct span *id);
/* Makes the copy's next orders get the IDs of those that `effects` create. */
void recorded_orders_preset(struct state_copy *c, struct span effects, struct buf *scratch);

#endif
