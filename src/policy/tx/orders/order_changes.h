/* Helpers that the `tx` methods share to change an order: its fields, places and price. */
#ifndef USHER_POLICY_ORDER_CHANGES_H
#define USHER_POLICY_ORDER_CHANGES_H

#include "policy/objects/orders/charges.h"
#include "policy/objects/places.h"
#include "policy/vm/vm.h"
#include "store/ledger/ledger.h"

/* ---- Charges, codes and notes (field_changes.c, tx_codes.c) ---------------------------------- */

/* Copies the fields of the order `from` to the order `to`, which was split off it. Refunds are not
 * copied. This is needed only below feature level 3, where the fields are stored as a separate JSON
 * value, called the order's note. From level 3 on, the store copies the fields itself. [-0, +0] */
void notes_copy(lua_State *L, struct span from, struct span to);
/* Deletes an order's note, if it has one. The note is the key-value entry in which the order's
 * fields are stored below feature level 3. [-0, +0] */
void notes_drop(lua_State *L, struct span id);

/* Replaces the order's charges. [-0, +0] */
void charges_save(lua_State *L, struct span id, const struct charges *c);
/* Encodes the request's discount and presale codes, together with those already stored in the order
 * `o`, as a value of the field ORDER_CODES. `o` may be NULL. The result is empty if the request has
 * no codes. It points into a value that is left on the stack. [-0, +n] */
struct span codes_encode(lua_State *L, const struct order *o);

/* ---- Booking time and refunds (purchase.c) --------------------------------------------------- */

/* Stores an order's booking time explicitly, if the feature level is below 3. At those levels, the
 * time of the order's last change serves as its booking time, so call this before changing the
 * order. [-0, +0] */
void purchase_save_booking_time(lua_State *L, struct span id);

/* An order's state just before a cancellation. The refund is computed from it. */
struct refundable {
    uint64_t booked_ms; /* The booking time, or 0 if the order was not booked. */
    int64_t kept;       /* The non-refundable part of the order's price. */
    struct ledger_account account;
};
struct refundable purchase_value(lua_State *L, const struct order *o);
/* Appends a cancellation to the order's field `refunds`. The refund is what has been paid beyond
 * the new price, minus two deductions: the non-refundable charges of the cancelled places (unless
 * `refund_fees` is true), and an extra fee of up to `keep`. `removed` lists the cancelled places,
 * or is NULL if all were cancelled. Returns the change in the amount that the venue keeps.
 * [-0, +0] */
int64_t purchase_save_refund(lua_State *L, struct span id, const struct refundable *before,
                             const struct places *removed, bool refund_fees, int64_t keep);

/* ---- Partial releases and splits (order_parts.c) --------------------------------------------- */

/* Reorders the order's list of places so that a partial release or split removes exactly the places
 * listed in `want`, with the right ticket types. Returns the total price of those places. Raises
 * NOTFOUND for a ticket type that the order lacks. [-0, +0] */
int64_t parts_move_to_front(lua_State *L, struct span id, const struct places *want);
/* Replaces the order's list of places with `all`, and sets its price. `all` must have the same
 * seats, but their sequence, ticket types and prices may differ. The change is applied as a reseat
 * without rules or pricing. The ticket types in `all` are given by number. [-0, +0] */
void parts_rewrite(lua_State *L, struct span id, const struct places *all, int64_t price);

/* ---- Repricing after a change of seats (party_price.c) --------------------------------------- */

/* Sets the order's price. Records no effect if the price is unchanged. */
void price_set(lua_State *L, struct span id, int64_t price);
/* Returns the order's price minus the prices of its places. The result equals the order's charges
 * plus any manual adjustment. */
int64_t price_excluding_places(const struct order *o);
/* Returns the order's manual price adjustment (tx:amend), which is the total minus the prices of
 * the places and charges. */
int64_t price_adjustment(lua_State *L, const struct order *o);
/* Returns the lowest total price that an order may have after a change. That is normally 0. If an
 * older version of Usher left the order with a negative total (`before`), that total is the
 * minimum. */
static inline int64_t lowest_price(int64_t before) { return before < 0 ? before : 0; }

/* The prices and charges that a set of places would have in a new sale. */
struct quote {
    /* The priced places. NULL if the policy has no prices, or if pricing raised a rejection. */
    struct places *places;
    struct charges charges;
};
/* Computes what the places in the list `party` would cost as a new sale to the customer of the
 * order at stack index `order`, and stores that in `out`. Pushes the userdata that owns the priced
 * places, and then the policy's rejection or nil. [-0, +2] */
void party_quote(lua_State *L, int order, const struct places *party, struct quote *out);

/* Adjusts the price of each place and charge of the order by the difference between `old_quote` and
 * `new_quote`. Both quotes use today's prices, so changes due to time, demand or a new policy
 * cancel out.
 *
 * `adjustment` is the order's price_adjustment() before the change. If the new total is below
 * lowest_price(), the request is rejected if `strict` is true. Otherwise the total is raised to
 * lowest_price(). [-0, +0] */
void party_reprice(lua_State *L, struct span id, const struct quote *old_quote,
                   const struct quote *new_quote, int64_t adjustment, bool strict);

/* Reprices a live order after some of its places were removed. If the price function fails, the
 * remaining places keep their prices, because releasing seats must never fail. [-0, +0] */
void party_reprice_remaining(lua_State *L, struct span id, struct places *before,
                             int64_t adjustment);

/* Divides `total`, the price of an order before a split, between that order and the new order
 * `part`. Fixed charges for the whole order and the manual `adjustment` stay with the original. The
 * new order's price is the remainder, so the two prices add up exactly. [-0, +0] */
void party_divide_price(lua_State *L, struct span id, struct span part, int64_t total,
                        int64_t adjustment);

/* Divides a total evenly among the tickets of these places. Raises BADARG if it is out of range. */
void party_spread_price(lua_State *L, struct places *places, int64_t total);

/* When an order moves to other seats, copies the prices that the customer paid from the old places
 * `before` to the new places `after`. It does this only at events that have no price function. */
void party_keep_prices(lua_State *L, struct places *after, const struct places *before);

#endif
