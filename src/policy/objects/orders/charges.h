/* A charge is an amount that is added to an order's ticket prices, such as a booking fee, a tax or
 * a discount.
 *
 * An order stores how to calculate each charge, and terms.h says which tickets pay how much of it.
 * The order's price includes the charges. No function here raises a Lua error. */
#ifndef USHER_POLICY_CHARGES_H
#define USHER_POLICY_CHARGES_H

#include "base/limits.h"
#include "store/store.h"

#define BILL_SOURCE_LIST "price-list" /* The source of a price list's lines. */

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
    /* The rest of a fixed charge per order is elsewhere, so a new quote does not change its price.
     * After a split, the original order keeps the charge, and the new one has it with a price of 0.
     * A hold that loses a date keeps the shares of its other tickets. */
    bool split_off;
    bool marked, tax;     /* `marked` is true if the policy has said whether the charge is a tax. */
    bool capped;          /* A discount per ticket never spills onto other tickets. */
    bool skip_discounted; /* The charge does not count tickets that discounts have made free. */
    /* A line that was added to an existing order. Only its shares have amounts, which include
     * taxes. */
    bool named;
    bool whole_order; /* A named fee that was not added for particular tickets. */
    /* A ticket loses its share of this named line when the customer moves it to another event or
     * price. */
    bool lapses;
    /* The named line stores what each of its tickets costs, and not an amount. A ticket costs the
     * lower of that, with terms_upgrade(), and what its earlier lines add up to. */
    bool sets_price;
    /* Such a line also applies as a fee, while its ticket has the list price in `price`. */
    bool raises;
    uint8_t text_len, source_len;
    char text[CHARGE_TEXT_BYTES_MAX];
    char source[CHARGE_SOURCE_BYTES_MAX]; /* As BILL_SOURCE, or empty for "policy". */
};

struct charges {
    uint32_t count;
    struct charge list[ORDER_CHARGES_MAX];
};

static inline struct span charge_text(const struct charge *c)
{
    return span_make(c->text, c->text_len);
}
static inline struct span charge_source(const struct charge *c)
{
    return span_make(c->source, c->source_len);
}
/* Sets a charge's text and source. Each is cut after the last character that fits. */
void charge_set_texts(struct charge *c, struct span text, struct span source);

static inline bool charge_is_tax(const struct charge *c)
{
    return !c->named && (c->marked ? c->tax : c->included && c->rate != 0);
}
/* Returns whether the charge is a fixed amount for the whole order, such as a voucher. */
static inline bool charge_is_per_order(const struct charge *c)
{
    return c->rate == 0 && !c->per_ticket && !c->named;
}
/* Returns whether a named line is a part of its tickets' usual price, such as that of a series or
 * a package. A manager's price comes after all of these. */
static inline bool charge_is_usual(const struct charge *c)
{
    return c->named && (c->lapses || span_is(charge_source(c), BILL_SOURCE_LIST));
}
static inline bool charge_applies_at(const struct charge *c, uint32_t event)
{
    return c->event == 0 || c->event == event;
}
/* Returns whether two tickets with these charges share one charge of their order. Of fixed charges
 * per order, only the events and the texts are compared. */
bool charges_are_equal(const struct charge *a, const struct charge *b);
void charges_copy(struct charges *to, const struct charges *from);

/* Convert between a charge's boolean members and the number in the column CHARGE_FLAGS. */
int64_t charge_flags(const struct charge *c);
void charge_set_flags(struct charge *c, int64_t flags);
/* Reads the charges stored for an order. */
void charges_of_order(const struct store *s, const struct order *o, struct charges *out);
/* Appends the charges as a value of the field ORDER_CHARGES. */
void charges_put(struct buf *out, const struct charges *c);
/* Makes sure that a fixed per-order fee, such as a booking fee, is not charged twice after an order
 * is split. `stored` has the order's existing charges, and `computed` has its new ones. For each
 * stored charge that is marked `split_off`, the function finds the fee with the same text in
 * `computed`. It marks that fee too, and gives it the stored price. */
void charges_keep_split_off(struct charges *computed, const struct charges *stored);

#endif
