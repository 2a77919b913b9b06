/* Keeps an order's bill in step with the order, whichever effect changes it.
 *
 * Each sale in the ledger gets the difference between the order's statement
 * (objects/orders/statement.h) and the lines that the ledger already has. No function here raises a
 * Lua error. */
#ifndef USHER_POLICY_ORDER_BILL_H
#define USHER_POLICY_ORDER_BILL_H

#include "policy/objects/orders/terms.h"
#include "store/ledger/ledger.h"

/* The text of the line for an amount that the venue keeps, other than a non-refundable fee. */
#define RETAINED_TEXT "retained"

/* Describes the lines for a sale's `kept`. Each member is optional. */
struct kept_lines {
    struct span text;   /* Of the lines to credit first, or of the line without taxes to add. */
    struct span source; /* Of the line to add. */
    struct span event;  /* Its lines are credited or undone first. */
    /* If this is set, the sale undoes the kept lines of a change that was made up to this time. */
    uint64_t undo_until_ms;
    int64_t spent; /* The part of `kept` that was spent of cancelled gift cards. */
    /* Gets each line that the venue keeps, and may change its taxes. It must not raise. */
    void (*correct)(void *arg, struct bill_line *line);
    void *arg;
};

/* Applies the effect like store_do(), with the lines of the bill if it records a sale. If it
 * changes the amounts of an order from before feature level 4, the order first gets its shares and
 * an opening bill. After an error, the caller must undo what was done.
 * A sale that already has SET_BILL gets no lines. */
int bill_do_effect(struct store *s, const struct effect *f, struct error *e);

/* Adds to `out` the lines that the ledger lacks for a hold or for an order without a bill: its
 * statement if it is held or booked, and any fees that were kept before feature level 4. `t` has
 * the order's terms. */
void bill_add_unrecorded(struct bill_table *out, const struct store *s, const struct order *o,
                         const struct terms *t);

#endif
