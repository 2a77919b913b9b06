/* Records an order's booking time and refunds when it changes. objects/orders/order_purchase.h
 * reads them. */
#ifndef USHER_POLICY_PURCHASE_NOTES_H
#define USHER_POLICY_PURCHASE_NOTES_H

#include "policy/objects/places.h"

/* Saves an order's booking time in its note. Call this before changing the order, because until
 * then the booking time is the time of its last change. [-0, +0] */
void purchase_keep_time(lua_State *L, struct span id);

/* An order's value before a cancellation, from which the refund is computed. */
struct refundable {
    uint64_t booked_ms; /* The booking time, or 0 if the order was not booked. */
    int64_t price, refund;
};
struct refundable purchase_value(lua_State *L, const struct order *o);
/* Records the refund of a cancellation, which is the drop in the order's value since `before`.
 * `gone` lists the cancelled places, or is NULL if all were cancelled. [-0, +0] */
void purchase_keep_refund(lua_State *L, struct span id, const struct refundable *before,
                          const struct places *gone);

#endif
