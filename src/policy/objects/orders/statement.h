/* An order's statement: the lines that its bill must add up to while it has its current tickets.
 * The ledger records the differences between successive statements. No function here raises. */
#ifndef USHER_POLICY_STATEMENT_H
#define USHER_POLICY_STATEMENT_H

#include "policy/objects/orders/items.h"
#include "policy/objects/orders/terms.h"

/* The text of the line for the part of a price that no other line explains (tx:amend). */
#define ADJUSTMENT_TEXT "adjustment"

/* Adds to `out` the lines of the order `o`, whose terms are `t`, for the total `price`. The lines
 * refer to texts in `t` and in the store. An order without any amounts has no lines. */
void statement_add(struct bill_table *out, const struct store *s, const struct order *o,
                   const struct terms *t, int64_t price);
/* Calls `visit` for each line of the statement apart from the items, which `price` does not include
 * either. Equal lines are not merged, and no memory is allocated. */
void statement_visit_tickets(const struct store *s, const struct order *o, const struct terms *t,
                             int64_t price, void (*visit)(void *, const struct bill_line *),
                             void *arg);
/* Sets `out` to the amount and the taxes of the part of the adjustment that falls on the items,
 * which is what the tickets cannot bear. Returns the price of the items with that part. */
int64_t statement_adjust_items(const struct order *o, int64_t price, struct bill_line *out);
/* Returns whether each tax of each ticket is its rate of its base, within rounding. */
bool statement_meets_rates(const struct terms *t);
/* Returns the sum of the tickets' non-refundable lines, including their taxes. Those of a fee per
 * order are rounded as by fees_add_rounding(). */
int64_t statement_not_refundable(const struct terms *t);
/* Corrects the last named line of each ticket that has `changed`, so that each tax is rounded once
 * for all tickets. Those in `leaves`, which may be NULL, do not count. */
void statement_round_named(struct terms *t, const bool *changed, const bool *leaves);
/* Corrects the shares of each fee or discount per order, so that its taxes are rounded once and not
 * for each ticket. No ticket's total or tax changes, because its largest line gets the rest. */
void statement_round_shared(struct terms *t);
/* Adds a line, multiplied by `sign`, to the row that it shares with the same fee's lines for other
 * tickets at its event. */
void fees_add(struct bill_table *fees, struct bill_line line, int sign);
/* Each row of `shares` is a sum of lines with BILL_PER_ORDER, whose taxes were rounded one by one.
 * Adds to `fees`, multiplied by `sign`, what changes if each row's taxes are rounded only once. */
void fees_add_rounding(struct bill_table *fees, const struct bill_table *shares, int sign);

/* Adds the amount and the taxes of `line`, multiplied by `sign`, to those of `sum`. */
void line_accumulate(struct bill_line *sum, const struct bill_line *line, int sign);
/* Sets a line's amount, and changes its taxes in proportion. If the line's amount was 0, the taxes
 * follow from their rates. A negative amount takes back at most the taxes that the line had. */
void line_scale(struct bill_line *line, int64_t amount);

#endif
