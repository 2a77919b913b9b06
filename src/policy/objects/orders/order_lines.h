/* Breaks an order's price down into lines, as on a receipt. None of these functions raises. */
#ifndef USHER_POLICY_ORDER_LINES_H
#define USHER_POLICY_ORDER_LINES_H

#include "policy/objects/orders/items.h"
#include "policy/objects/orders/terms.h"

#define BILL_SOURCE_TERMS "terms" /* The source of the lines that `return_fee` has charged. */

#define PLACE_LINES_MAX 64
#define ORDER_LINES_MAX (PLACE_LINES_MAX + ORDER_CHARGES_MAX + ORDER_ITEMS_MAX + BILL_TAXES_MAX + 1)
struct order_line {
    uint32_t event, type, count;
    /* The event's ID and, in a line for tickets, their seat category. Each is empty if it is
     * unknown. */
    struct span event_id, category;
    int64_t each, total;
    /* The description, if the line is for a charge or a manual price adjustment. In these lines,
     * `event` may be 0. */
    struct span text;
    struct span item; /* The ID, if the line is for an item. `text` is then its name. */
    /* The amount of a charge that is already part of the price, such as VAT. The `total` of such a
     * line is 0. */
    int64_t included;
    int32_t rate;    /* Of a tax, in thousandths of a percent. */
    bool shows_rate; /* Another tax has the same name and a different rate. */
    bool kept;       /* The line is not refundable. */
};
struct order_lines {
    uint32_t count;
    struct terms terms; /* Storage for the `text` of the charge lines. It has no tickets. */
    struct order_line line[ORDER_LINES_MAX];
};
/* Breaks an order's price down into lines, as on a receipt. Tickets are grouped by event, category,
 * ticket type and unit price, in order of appearance. If there are more than PLACE_LINES_MAX
 * groups, the rest are merged into the last line, and that line's unit price (the member `each`)
 * becomes 0. The lines for the charges come next, and then the items and their taxes. If tx:amend
 * has changed the price, a final line holds the difference, so the lines always add up to the
 * price. */
void order_lines(const struct store *s, const struct order *o, struct order_lines *out);
/* Returns the amount that the customer gets back if this booked order is cancelled. That is its
 * price minus the non-refundable charges with their taxes, but at least 0. */
int64_t order_refund(const struct store *s, const struct order *o);
/* The event ID, seat label, category and currency of a ticket. Each is empty if it is unknown. */
struct place_names {
    struct span event, seat, category, currency;
};
/* Returns the saved names (event ID, seat label and so on) of the order item o->places[i]. The
 * names were saved when the event was removed. They are empty if the cluster was below feature
 * level 3 at that time. */
struct place_names removed_place_names(const struct store *s, const struct order *o, uint32_t i);
/* Like removed_place_names(), but also works if the event exists. */
struct place_names order_place_names(const struct store *s, const struct order *o, uint32_t i);
/* Returns the currency of the order's events, its items or its ledger, or an empty span if none of
 * them has one. This works even if an event has been removed. The span is valid until the next
 * write to the store. */
struct span order_currency(const struct store *s, const struct order *o);

#endif
