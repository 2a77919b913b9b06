/* Reprices an order after its seats change. */
#ifndef USHER_POLICY_PARTY_PRICE_H
#define USHER_POLICY_PARTY_PRICE_H

#include "policy/objects/orders/charges.h"
#include "policy/objects/places.h"

/* Returns the order's price minus the prices of its places, that is, its charges plus any manual
 * adjustment. */
int64_t price_beside(const struct order *o);
/* Returns the manual adjustment (tx:amend): the part of the price that neither places nor charges
 * explain. */
int64_t price_adjustment(lua_State *L, const struct order *o);
/* Returns the lowest total that a change may leave: 0, or the previous total if an older release
 * left it negative. */
static inline int64_t lowest_price(int64_t before) { return before < 0 ? before : 0; }

/* The prices and charges that a set of places would have in a new sale. */
struct quote {
    /* The priced places, or NULL if the policy has no prices or rejects them. */
    struct places *places;
    struct charges charges;
};
/* Quotes the places `party` for the order at stack index `order`. Pushes the userdata that owns the
 * quoted places, and then the rejection or nil. [-0, +2] */
void party_quote(lua_State *L, int order, const struct places *party, struct quote *out);

/* Adjusts each place and charge of the order by the difference between the quotes `was` and `is`.
 * Both quotes use today's prices, so changes due to time, demand or a new policy cancel out.
 *
 * `by_hand` is the order's price_adjustment() before the change. A negative total is rejected if
 * `strict`, and otherwise raised to lowest_price(). [-0, +0] */
void party_settle(lua_State *L, struct span id, const struct quote *was, const struct quote *is,
                  int64_t by_hand, bool strict);

/* Reprices a live order after some of its places were removed. If the price function fails, the
 * remaining places keep their prices, because releasing seats must never fail. [-0, +0] */
void party_shrunk(lua_State *L, struct span id, struct places *before, int64_t by_hand);

/* Carries the paid prices over from `before` to `after` in a move, for events that have no price
 * function. */
void party_keep_prices(lua_State *L, struct places *after, const struct places *before);

#endif
