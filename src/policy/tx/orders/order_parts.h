/* Prepares some places of an order for a partial release or a split. */
#ifndef USHER_POLICY_ORDER_PARTS_H
#define USHER_POLICY_ORDER_PARTS_H

#include "policy/objects/places.h"

/* Moves the places `want` to the front of the order's entries if their ticket types require it, and
 * returns their total price. Raises NOTFOUND for a ticket type that the order lacks. [-0, +0] */
int64_t parts_arrange(lua_State *L, struct span id, const struct places *want);
/* Rewrites the order's places in a different order, or with different ticket types and prices, as a
 * reseat without rules or pricing. The ticket types in `all` are given by number. [-0, +0] */
void parts_put(lua_State *L, struct span id, const struct places *all, int64_t price);

#endif
