/* Decides which of an order's tickets a list of seats means, and makes the store agree.
 *
 * The log names standing tickets only by their area and number. The store takes the first of them
 * in a cancellation or a split, and the last in a move. So the chosen tickets are put there before
 * the change, with their codes, prices, shares and answers. All of these functions may raise. */
#ifndef USHER_POLICY_TICKET_CHOICE_H
#define USHER_POLICY_TICKET_CHOICE_H

#include "policy/objects/orders/terms.h"
#include "policy/objects/places.h"

/* Finds the tickets that the list of seats at stack index `seats` names, or all if that is nil. `t`
 * has the terms of `o`. Stores their indexes in the sequence of the list, and returns their number.
 * Raises NOTFOUND if the order lacks a ticket.
 *
 * A standing place without a type matches the standard tickets, and then any type unless `exact` is
 * set. Of equal tickets, unscanned ones come first. If the list is for one event, those that share
 * their price with other dates come last. [-0, +0] */
uint32_t terms_select(lua_State *L, const struct order *o, const struct terms *t, int seats,
                      bool exact, uint32_t selected[ORDER_SEATS_MAX]);

/* Makes the tickets in the list at stack index `seats` the first of their area and type, in the
 * order at stack index `order`. The list is replaced by one that has their types. [-0, +0] */
void tickets_put_first(lua_State *L, int order, int seats);
/* Likewise, but they become the order's last tickets, in the sequence of the list. Does nothing
 * unless the list names a ticket (ticket_names.h). [-0, +0] */
void tickets_put_last(lua_State *L, int order, int seats);
/* tx:put_last(order, seats) calls that. */
int tx_put_last(lua_State *L);

/* Which ticket becomes which in a move. */
struct ticket_origins {
    const uint32_t *old; /* The old index of each ticket. */
    struct span rows;    /* A patch that gives the moved tickets their codes and answers. */
};
/* Reads the list of positions at stack index `list`, for the move of the order at stack index
 * `order` to `after`. The order may move in memory. The result stays valid while the pushed values
 * are on the stack. [-0, +n] */
struct ticket_origins tickets_read_origins(lua_State *L, int order, int list,
                                           const struct places *after);

#endif
