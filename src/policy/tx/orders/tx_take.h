/* The C interface to tx:take. */
#ifndef USHER_POLICY_TX_TAKE_H
#define USHER_POLICY_TX_TAKE_H

#include "policy/objects/places.h"

/* Specifies whether a new order is a hold, and how long it lasts. */
struct hold {
    uint64_t ms;
    bool held, asked; /* Whether the order is a hold, and whether the caller set `ms`. */
};

/* Describes an order to create. The caller owns all members and has validated them: the customer is
 * a valid ID, the metadata is JSON within its size limit, and the places have no prices. */
struct new_order {
    struct span customer, metadata;
    struct places *places;
    struct hold hold;
};

/* Evaluates the rules, prices and creates the order, runs its hooks, and writes its ID to `id`. If
 * this raises an error, the caller must undo any effects. [-0, +0] */
void take_new_order(lua_State *L, const struct new_order *order, char id[ORDER_ID_BYTES]);

#endif
