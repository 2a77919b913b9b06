/* Reads when an order was booked and what has been refunded. None of these functions raises.
 *
 * Both are stored in the order's note (see policy_note_key()) once they can no longer be derived
 * from the order itself: {"booked_at":ms,"refunds":[{"at":ms,"price":..,"seats":[..]},..]}. */
#ifndef USHER_POLICY_ORDER_PURCHASE_H
#define USHER_POLICY_ORDER_PURCHASE_H

#include "store/store.h"

struct purchase {
    uint64_t booked_ms; /* The booking time, or 0 if it was never booked or is unknown. */
    /* A JSON array, or empty if there are no refunds. Valid until the store changes. */
    struct span refunds;
};

void order_purchase(const struct store *s, const struct order *o, struct purchase *out);

#endif
