/* Helpers that the `tx` methods share to change an order: its fields, tickets and price. */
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
/* Deletes an order's note, if it has one. The note is a separate key-value entry. It holds the
 * order's fields while the cluster's feature level is less than 3. [-0, +0] */
void notes_drop(lua_State *L, struct span id);

/* Replaces the order's charges. [-0, +0] */
void charges_save(lua_State *L, struct span id, const struct charges *c);
/* Encodes the request's discount and presale codes, together with those already stored in the order
 * `o`, as a value of the field ORDER_CODES. `o` may be NULL. The result is empty if the request has
 * no codes. The result points into a Lua value, which this function leaves on the stack.
 * [-0, +n] */
struct span codes_encode(lua_State *L, const struct order *o);

/* ---- Booking time and refunds (purchase.c) --------------------------------------------------- */

/* Saves an order's booking time. Call this function before changing the order. It is needed only
 * below feature level 3, where the booking time defaults to the time of the order's last change.
 * [-0, +0] */
void purchase_save_booking_time(lua_State *L, struct span id);

/* An order's state just before a cancellation. The refund is computed from it. */
struct refundable {
    uint64_t booked_ms; /* The booking time, or 0 if the order was not booked. */
    int64_t kept;       /* The non-refundable part of the order's price. */
    struct ledger_account account;
};
struct refundable purchase_value(lua_State *L, const struct order *o);
/* Computes the refund for a cancellation, and appends it to the order's field `refunds`. `before`
 * is the order's state before the cancellation. `removed` lists the cancelled tickets, or is NULL
 * if all were cancelled.
 *
 * The refund is what the customer has paid beyond the order's new price, minus two deductions:
 *
 * - The non-refundable charges of the cancelled tickets, unless `refund_fees` is true.
 * - A cancellation fee. `keep` is the maximum amount of this fee.
 *
 * Returns the change in the amount that the venue keeps. [-0, +0] */
int64_t purchase_save_refund(lua_State *L, struct span id, const struct refundable *before,
                             const struct places *removed, bool refund_fees, int64_t keep);

/* ---- Partial releases and splits (order_parts.c) --------------------------------------------- */

/* Moves the seats and standing tickets in `want` to the front of the order's list, and returns
 * their total price. Call this function before a partial release or a split, so that the right
 * ticket types are removed. Raises NOTFOUND for a ticket type that the order lacks. Returns 0 if
 * the order is not held or booked. [-0, +0] */
int64_t parts_move_to_front(lua_State *L, struct span id, const struct places *want);
/* Replaces the order's seats and standing tickets with `all`, and sets the order's price. `all`
 * must have the same seats as the order, but their sequence, ticket types and prices can differ.
 * `all` must specify ticket types by number, not by name. The change is recorded as EFFECT_RESEAT.
 * No rules or price functions run. [-0, +0] */
void parts_rewrite(lua_State *L, struct span id, const struct places *all, int64_t price);

/* ---- Repricing after a change of seats (party_price.c) --------------------------------------- */

/* Sets the order's price. Does nothing if the price is unchanged. */
void price_set(lua_State *L, struct span id, int64_t price);
/* Returns the order's price minus the prices of its tickets. The result equals the order's charges
 * plus any manual adjustment. */
int64_t price_excluding_places(const struct order *o);
/* Returns the order's manual price adjustment (tx:amend), which is the total minus the prices of
 * the tickets and charges. */
int64_t price_adjustment(lua_State *L, const struct order *o);
/* Returns the lowest total price that an order may have after a change. That is normally 0. If an
 * older version of Usher left the order with a negative total (`before`), that total is the
 * minimum. */
static inline int64_t lowest_price(int64_t before) { return before < 0 ? before : 0; }

/* The prices and charges that a set of tickets would have in a new sale. */
struct quote {
    /* The priced tickets. NULL if the policy has no prices, or if pricing raised a rejection. */
    struct places *places;
    struct charges charges;
};
/* Computes what the tickets in the list `party` would cost as a new sale to the customer of the
 * order at stack index `order`, and stores that in `out`. Pushes the userdata that owns the priced
 * tickets, and then the policy's rejection or nil. Sets `out->places` to NULL if is_priced() in
 * party_price.c is false or the policy rejects the sale. [-0, +2] */
void party_quote(lua_State *L, int order, const struct places *party, struct quote *out);

/* Reprices an order after a change of seats. `old_quote` and `new_quote` are what the old and the
 * new seats would cost in a new sale now. Each ticket price and each charge of the order changes by
 * the difference between the two quotes. Price changes since the purchase, due to time, demand or a
 * new policy, affect both quotes and so cancel out.
 *
 * `adjustment` is the order's price_adjustment() before the change. If the new total is below
 * lowest_price(), the request is rejected when `strict` is true, and the total is raised to
 * lowest_price() when `strict` is false. [-0, +0] */
void party_reprice(lua_State *L, struct span id, const struct quote *old_quote,
                   const struct quote *new_quote, int64_t adjustment, bool strict);

/* Reprices a held or booked order after some of its tickets were removed. `before` has the order's
 * previous tickets, and `adjustment` is its previous price_adjustment(). If the price function
 * fails, the remaining tickets keep their prices, because releasing seats must never fail.
 * [-0, +0] */
void party_reprice_remaining(lua_State *L, struct span id, struct places *before,
                             int64_t adjustment);

/* Divides `total`, the price of the order `id` before a split, between that order and the new order
 * `part`. The new price of `id` is the sum of its remaining tickets, its charges (including fixed
 * per-order charges) and the manual `adjustment`. The price of `part` is the rest of `total`.
 * [-0, +0] */
void party_divide_price(lua_State *L, struct span id, struct span part, int64_t total,
                        int64_t adjustment);

/* Divides the price `total` evenly among the tickets in `places`. Raises BADARG if `total` is
 * negative or greater than PRICE_MAX. */
void party_spread_price(lua_State *L, struct places *places, int64_t total);

/* When an order moves to other seats, copies the prices that the customer paid from the old tickets
 * `before` to the new tickets `after`. It does this only at events that have no price function. */
void party_keep_prices(lua_State *L, struct places *after, const struct places *before);

#endif
