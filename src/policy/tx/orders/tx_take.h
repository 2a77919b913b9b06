/* tx:take for a caller in C. */
#ifndef USHER_POLICY_TX_TAKE_H
#define USHER_POLICY_TX_TAKE_H

#include "policy/objects/places.h"

/* How long a take holds. */
struct hold {
    uint64_t ms;
    bool held, asked; /* it is no booking; `ms` was asked for */
};

/* All of it is the caller's, and checked: an id, JSON text within its limit, places without price.
 */
struct new_order {
    struct span customer, metadata;
    struct places *places;
    struct hold hold;
};

/* Judges, prices and makes the order, runs its hooks, and gives its id. When it raises, effects may
 * have been made: the caller takes them back. [-0, +0] */
void take_new_order(lua_State *L, const struct new_order *order, char id[ORDER_ID_BYTES]);

#endif
