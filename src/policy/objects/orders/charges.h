/* A charge is an amount that is added to an order's ticket prices, such as a booking fee, a tax or
 * a discount.
 *
 * An order stores how to calculate each charge. The amount is computed from the order's current
 * tickets. The order's price includes the charges. No function here raises a Lua error. */
#ifndef USHER_POLICY_CHARGES_H
#define USHER_POLICY_CHARGES_H

#include "base/limits.h"
#include "store/store.h"

struct charge {
    /* The charge's fixed amount in minor currency units. It is negative for a discount, and 0 if
     * the charge is a percentage. */
    int64_t price;
    /* The charge's percentage in thousandths of a percent, or 0 if the charge has a fixed price. */
    int32_t rate;
    /* The number of the event that the charge applies to, or 0 for all of the order's events. */
    uint32_t event;
    bool per_ticket;
    bool included;  /* The charge is already part of the price, like VAT, and adds nothing. */
    bool kept;      /* The charge is not refundable. */
    bool same_base; /* This charge and the previous one are computed from the same subtotal. */
    bool skip_free; /* The charge does not count tickets that cost nothing. */
    /* True if the charge is a placeholder with a price of 0. When an order is split, the original
     * order keeps each fixed per-order charge. The new order gets a placeholder, so that the buyer
     * does not pay the charge twice. */
    bool split_off;
    uint8_t text_len;
    char text[CHARGE_TEXT_BYTES_MAX];
};

struct charges {
    uint32_t count;
    struct charge list[ORDER_CHARGES_MAX];
};

/* Returns how many of the tickets in `places` the charge applies to. */
uint32_t charge_tickets(const struct charge *c, const struct place *places, uint32_t count);
/* Computes the amount of each charge (fee, discount or tax) for the priced tickets in `places`, and
 * returns how much the charges add to the price.
 *
 * The base of a percentage is the price of the tickets plus the preceding charges. The amount is
 * rounded to the nearest minor unit, with halves away from zero. An included charge, such as VAT,
 * is already part of its base and adds nothing. Consecutive included percentages are all computed
 * from the same net amount. A discount is capped so that the total does not become negative. */
int64_t charges_amounts(const struct charges *c, const struct place *places, uint32_t count,
                        int64_t out[ORDER_CHARGES_MAX]);

/* Reads the charges stored for an order. */
void charges_of_order(const struct store *s, const struct order *o, struct charges *out);
/* Appends the charges as a value of the field ORDER_CHARGES. */
void charges_put(struct buf *out, const struct charges *c);
/* Makes sure that a fixed per-order fee, such as a booking fee, is not charged twice after an order
 * is split. `stored` has the order's existing charges, and `computed` has its new ones. For each
 * stored charge that is marked `split_off`, the function finds the fee with the same text in
 * `computed`. It marks that fee too, and sets its price to 0. */
void charges_keep_split_off(struct charges *computed, const struct charges *stored);
/* Updates `stored`, the charges of an order, after the order's seats have changed. `previous` and
 * `after` are the charges that the policy computes for the old and the new seats. Only their
 * difference is applied. Returns whether `stored` changed. */
bool charges_apply_difference(struct charges *stored, const struct charges *previous,
                              const struct charges *after);

#endif
