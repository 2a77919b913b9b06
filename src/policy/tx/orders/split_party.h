/* Keeps a group discount and the fees per order tied to the whole group after a customer has split
 * its booking, for example to pass a ticket on. All of these functions may raise. */
#ifndef USHER_POLICY_SPLIT_PARTY_H
#define USHER_POLICY_SPLIT_PARTY_H

#include "policy/objects/orders/charges.h"
#include "policy/objects/places.h"
#include "policy/tx/orders/order_changes.h"

/* Records that the booking `part` was split off the order `id`. [-0, +0] */
void split_party_join(lua_State *L, struct span id, struct span part);
/* Returns the fixed fees per order that a booking is charged, or NULL if it has no charges. The
 * non-refundable ones count only if `with_kept` is true. [-0, +1] */
struct charges *split_party_push_fees(lua_State *L, const struct order *o, bool with_kept);
/* Reprices the party of the order `id`, which had the tickets `before` until the customer cancelled
 * some. Those of `fees` that the order has lost move to another order. `fees` may be NULL. Takes
 * what the other orders now cost more off `refund`, and pushes a list for split_party_settle().
 * [-0, +1] */
void split_party_reprice(lua_State *L, struct span id, const struct places *before,
                         struct charges *fees, struct refundable *refund);
/* Pays that rise from the surplus of the order `id`, as far as it goes. `list` is the stack index
 * of the list. [-0, +0] */
void split_party_settle(lua_State *L, struct span id, int list);

#endif
