/* Charges are amounts that an order costs in addition to its places, such as a booking fee, a tax
 * or a discount.
 *
 * An order stores how its charges are calculated, and the amounts are derived from its current
 * places. The order's price includes them. None of these functions raises. */
#ifndef USHER_POLICY_CHARGES_H
#define USHER_POLICY_CHARGES_H

#include "base/limits.h"
#include "store/store.h"

struct charge {
    int64_t price;  /* In minor units; negative for a discount, 0 for a percentage. */
    int32_t rate;   /* In thousandths of a percent; 0 for a fixed price. */
    uint32_t event; /* Number of the event that it applies to, or 0 for all. */
    bool per_ticket;
    bool included;  /* It is already part of the price, like VAT, and adds nothing. */
    bool kept;      /* It is not refundable. */
    bool same_base; /* Its percentage applies to the same amount as the preceding charge. */
    bool skip_free; /* It does not count tickets that cost nothing. */
    /* It is a fixed charge per order that stayed with the order from which this one was split. Its
     * price is 0, and it only keeps the charge from being added again. */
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
/* Computes the amount of each charge for these priced places, and returns the sum that they add.
 *
 * A percentage applies to the places plus the preceding charges. It is rounded to the nearest minor
 * unit, with halves away from zero. An included charge is a share of that base and adds nothing.
 * Adjacent included percentages are all contained in that base, so they share one net amount. A
 * discount is capped so that the total does not become negative. */
int64_t charges_amounts(const struct charges *c, const struct place *places, uint32_t count,
                        int64_t out[ORDER_CHARGES_MAX]);

/* Reads the charges stored for an order. */
void charges_of_order(const struct store *s, const struct order *o, struct charges *out);
/* Appends the charges as a value of the field ORDER_CHARGES. */
void charges_put(struct buf *out, const struct charges *c);
/* Sets to 0 the fixed charges per order in `found` that the order's charges `own` mark as
 * `split_off`. */
void charges_keep_split_off(struct charges *found, const struct charges *own);
/* Applies the difference between the policy's charges before (`previous`) and after (`after`) a
 * change of seats to the order's charges `own`. Returns whether `own` changed. */
bool charges_apply_difference(struct charges *own, const struct charges *previous,
                              const struct charges *after);

#endif
