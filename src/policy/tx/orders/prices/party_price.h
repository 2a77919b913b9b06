/* Prices the changes of an existing order. Its tickets keep the terms on which they were sold
 * (objects/orders/terms.h). All of these functions may raise rejections. */
#ifndef USHER_POLICY_PARTY_PRICE_H
#define USHER_POLICY_PARTY_PRICE_H

#include "policy/objects/orders/terms.h"
#include "policy/objects/places.h"
#include "policy/rules/rules.h"
#include "policy/tx/orders/prices/order_taxes.h"

/* ---- Reading and saving terms (party_terms.c) ------------------------------------------------ */

/* Like terms_init() and terms_load(), but they push the userdata that owns the tickets. [-0, +1] */
void terms_push(lua_State *L, struct terms *t, const struct places *places);
void terms_push_order(lua_State *L, struct terms *t, const struct order *o);
/* Like terms_set_charges(), but raises TOOBIG. */
void terms_assign(lua_State *L, struct terms *t, uint32_t ticket,
                  const struct ticket_charges *charges);
/* Appends a charge to a ticket's charges, or raises TOOBIG. */
void ticket_charges_add(lua_State *L, struct ticket_charges *all, const struct charge *c,
                        int64_t amount);
/* Likewise, but the charge gets the index `at`. */
void ticket_charges_insert(lua_State *L, struct ticket_charges *all, uint32_t at,
                           const struct charge *c, int64_t amount);
/* Gives a ticket a share of a named line, or raises TOOBIG. The share joins the ticket's last equal
 * line, unless it is a discount that needs a later named fee to cover it, or unless the unused part
 * of a discount or a set price would absorb it. Call terms_cap() afterwards if the line is
 * charge_is_usual(), because it then comes before a manager's price. */
void terms_add_named(lua_State *L, struct terms *t, uint32_t ticket, const struct charge *line,
                     int64_t amount);
/* Gives a ticket a last line with `sets_price`, in place of an earlier one, or raises TOOBIG. Call
 * terms_cap() afterwards. */
void terms_set_price(lua_State *L, struct terms *t, uint32_t ticket, const struct charge *line,
                     int64_t price);
/* Sets the price of each place to that of its tickets. */
void terms_price_places(const struct terms *t, struct places *places);
/* Like terms_price_places(), but standing tickets with other prices get entries of their own,
 * because the tickets of one entry share its price evenly. [-0, +2] */
void terms_divide_places(lua_State *L, const struct terms *t, struct places *places);
/* Stores the charges and shares of the order `id`, but not its prices. [-0, +0] */
void terms_save(lua_State *L, struct span id, struct terms *t);

/* Sets the order's price. Does nothing if the price is unchanged. */
void price_set(lua_State *L, struct span id, int64_t price);
/* Returns the order's price minus the prices of its tickets. The result equals the order's charges
 * and items plus any manual adjustment. */
int64_t price_excluding_places(const struct order *o);
/* Returns the order's manual price adjustment (tx:amend), which is the total minus the prices of
 * the tickets, charges and items. */
int64_t price_adjustment(lua_State *L, const struct order *o);
/* Returns the lowest total price that an order may have after a change of its tickets. That is the
 * price of its items, or its current total if that is lower. Older versions of Usher could leave
 * a negative total. */
int64_t lowest_price(const struct order *o);
/* Returns the order's total if its tickets, charges and adjustment cost `price`. It is at least
 * lowest_price() and 0. */
int64_t price_with_items(const struct order *o, int64_t price);

/* Divides the price `total` evenly among the tickets in `places`. Raises BADARG if `total` is
 * negative or greater than PRICE_MAX. */
void party_spread_price(lua_State *L, struct places *places, int64_t total);

/* ---- Quotes (party_quote.c) ------------------------------------------------------------------ */

/* The prices and charges that a set of tickets would have in a new sale. */
struct quote {
    /* The priced tickets. NULL if the policy has no prices, or if pricing raised a rejection. */
    struct places *places;
    /* The event of each entry of `places` as it was quoted. A swap moves the entries afterwards. */
    uint32_t events[ORDER_SEATS_MAX];
    bool changes_tariff; /* That swap is between different rulesets or price lists. */
    struct ticket_prices tickets;
    struct charges charges;
};
/* Returns the quoted price of a ticket, given its entry of `places` and its index among all. */
int64_t quote_ticket_price(const struct quote *quote, uint32_t entry, uint32_t ticket);
/* Computes what the tickets in the list `party` would cost as a new sale to the customer of the
 * order at stack index `order`, and stores that in `out`. Pushes the userdata that owns the priced
 * tickets, and then the policy's rejection or nil. Sets `out->places` to NULL unless
 * party_is_priced(), or if the policy rejects the sale. The policy also sees the tickets of the
 * other parts of a split booking (split_party.h). [-0, +2] */
void party_quote(lua_State *L, int order, const struct places *party, struct quote *out);
/* Like party_quote(), for an order that has just got `party` in place of the tickets `before`. */
void party_quote_swapped(lua_State *L, int order, const struct places *party,
                         const struct places *before, struct quote *out);
/* Like party_quote() for the tickets `before` and `after` a change, but under the policy `version`.
 * If an earlier version cannot make the quotes, they have no places, and party_require_prices()
 * refuses the change. Only --override lets the active policy stand in. With `is_whole`, the lists
 * already have the tickets of all parts. [-0, +n] */
void party_quote_change(lua_State *L, int order, uint32_t version, const struct places *before,
                        const struct places *after, bool is_whole, struct quote *old_quote,
                        struct quote *new_quote);
/* A change that may be refused calls the first function before it reprices orders, and the second
 * afterwards. That raises CONFLICT if party_quote_change() has lacked the prices of an earlier
 * version in between. It never stops work without a request, or what follows from a forced change.
 * The tickets then keep their prices. [-0, +0] */
void party_forget_refusal(lua_State *L);
void party_require_prices(lua_State *L);
/* Returns true if the policy defines the ruleset of each ticket's event, and at least one of those
 * rulesets has a price function or a charges function. */
bool party_is_priced(lua_State *L, const struct places *party);
/* Returns whether the event's ruleset has neither a price function nor charges. Such an event has
 * no terms of today, so a booked ticket there keeps its own. A price of 0 is a price. */
bool party_lacks_prices(lua_State *L, uint32_t event);
/* Like party_quote(), but ignores the request's codes unless the order already has them. If
 * `as_move` is true, the request is a move that changes nothing. Pushes the userdata or an error,
 * and returns the status of lua_pcall(). [-0, +1] */
int party_quote_with_own_codes(lua_State *L, int order, const struct places *party, bool as_move,
                               struct quote *out);

/* ---- A customer's changes (party_price.c) ---------------------------------------------------- */

/* Returns the price `paid` of a ticket after today's price for it has changed from `before` to
 * `now`. It changes by the difference, or in proportion if that would leave nothing. */
int64_t party_follow_price(int64_t paid, int64_t before, int64_t now);
/* Changes one ticket's charges by the difference between the charges of two quotes, in which it is
 * for `old_event` and for `event`. A fixed charge per order stays with its event unless `regroups`
 * is true. */
void party_change_charges(lua_State *L, struct ticket_charges *own, uint32_t old_event,
                          uint32_t event, const struct quote *old_quote,
                          const struct charges *after, bool regroups);
/* Changes a stored charge by the difference between two quoted ones. If they differ and one is a
 * tax rate, the charge becomes `after`. */
void charge_add_difference(struct charge *c, const struct charge *before,
                           const struct charge *after);
/* Returns the charge that has the text of `like` and applies at `event`, or NULL. */
const struct charge *charges_find_like(const struct charge *list, uint32_t count,
                                       const struct charge *like, uint32_t event);

enum reprice_cause {
    REPRICE_CHANGE,
    REPRICE_SWAP,
    REPRICE_FREE_LEFT, /* Only free tickets have left, so the others keep their rounding. */
};

/* Reprices an order after a change of seats. `old_quote` and `new_quote` are what the old and the
 * new seats would cost in a new sale now. Each ticket price and each charge of the order changes by
 * the difference between the two quotes. Price changes since the purchase, due to time, demand or a
 * new policy, affect both quotes and so cancel out.
 *
 * `adjustment` is the order's price_adjustment() before the change. If the new total is below
 * lowest_price(), the request is rejected if it is a swap, and otherwise the total is raised to
 * lowest_price(). In a swap, lines also lapse. [-0, +0] */
void party_reprice(lua_State *L, struct span id, const struct quote *old_quote,
                   const struct quote *new_quote, int64_t adjustment, enum reprice_cause cause);

/* Reprices a held or booked order after some of its tickets were removed. `before` has the order's
 * previous tickets, and `adjustment` is its previous price_adjustment(). The quotes are those of
 * split_party_policy(). If the price function fails, the remaining tickets keep their prices.
 * [-0, +0] */
void party_reprice_remaining(lua_State *L, struct span id, struct places *before,
                             int64_t adjustment, enum reprice_cause cause);
/* Returns how many of an order's tickets are not free (terms_is_free). [-0, +0] */
uint32_t party_count_paying(lua_State *L, const struct order *o);
/* Like party_reprice_remaining(), but for the venue's change: the tickets keep their shares. */
void party_keep_remaining(lua_State *L, struct span id, int64_t adjustment);
/* Raises each ticket's last named discount to all that the ticket costs. Call it after an order
 * that was free has lost tickets, whose shares of a fee per order have moved to the others. */
void party_keep_free(lua_State *L, struct span id);

/* ---- Splits (split_price.c) ------------------------------------------------------------------ */

/* Divides `total`, the price of the order `id` before a split, between that order and the new order
 * `part`. The original order keeps the fixed fees per order and the manual `adjustment`. The price
 * of `part` is the rest of `total`. [-0, +0] */
void party_divide_price(lua_State *L, struct span id, struct span part, int64_t total,
                        int64_t adjustment);

/* ---- Moves (move_price.c) -------------------------------------------------------------------- */

/* When an order moves to other seats, copies the prices that the customer paid from the old tickets
 * `before` to the new tickets `after`. It does this only at events that have no price function. */
void party_keep_prices(lua_State *L, struct places *after, const struct places *before);

/* A change of the tickets of the order at stack index `order`. */
struct move {
    int order;
    const struct places *before;
    struct places *after; /* The functions below set its prices. */
    const struct ask *ask;
    struct tax_check *taxes; /* Learns the rates of the quotes that the move makes. */
    /* A ticket that changes within its event gets today's price, but its fees and taxes are those
     * of its sale, changed as for a ticket that stays. */
    bool is_correction;
    /* 0, or the stack index of a table with the prices that such tickets get instead of today's, by
     * their new positions. */
    int prices;
    /* The old index of each ticket, or NULL to pair the tickets by their places and types. */
    const uint32_t *origins;
};
/* Sets the old index of each ticket in m->after, or UINT32_MAX for an added one, as the functions
 * below pair them. It needs no prices. [-0, +0] */
void move_find_origins(lua_State *L, const struct move *m, uint32_t origins[ORDER_SEATS_MAX]);
/* Returns whether each ticket keeps its event, category and type, and none is added or removed.
 * [-0, +0] */
bool move_is_between_equals(lua_State *L, const struct move *m);
/* Prices a customer's move of a booking. m->after and t->charges must have today's prices and
 * charges. A ticket that keeps its event, category and type keeps its terms, and only follows the
 * difference between today's prices. The others get today's terms. Sets `t` to the order's new
 * terms, and leaves its memory on the stack. */
void move_price(lua_State *L, const struct move *m, struct terms *t);
/* Like move_price(), but for a hold, whose tickets all get today's terms and keep only their named
 * lines. Returns false, and does nothing, if the hold has no such line. */
bool move_hold(lua_State *L, const struct move *m, struct terms *t);
/* For a move to events without prices, in which each ticket keeps all its terms. Returns false, and
 * does nothing, if the order has no charges. */
bool move_unpriced(lua_State *L, const struct move *m, struct terms *t);
/* Like move_price(), but the tickets that are moved or added get the terms at stack index `saved`,
 * from tx:terms, and the others keep their shares. */
void move_with_terms(lua_State *L, const struct move *m, int saved, struct terms *t);

/* ---- Terms as Lua values (tx_terms.c) -------------------------------------------------------- */

/* Gives the terms at stack index `saved` to those tickets of `t` for which `skipped` is false, or
 * to all if it is NULL. Returns the member `rest` of the saved terms. [-0, +0] */
int64_t terms_restore(lua_State *L, int saved, struct terms *t, const bool *skipped);

#endif
