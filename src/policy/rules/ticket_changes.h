/* Keeps ticket codes valid, or voids them, when orders change. objects/orders/order_tickets.h
 * explains how tickets are identified.
 *
 * do_effect() calls this module for every effect (a state change recorded in the log), so no
 * command can bypass these updates. */
#ifndef USHER_POLICY_TICKET_CHANGES_H
#define USHER_POLICY_TICKET_CHANGES_H

#include "policy/vm/vm.h"

/* Returns whether the effect changes the seats, the standing tickets or the customer of a booked
 * order that has ticket codes. Does not raise. */
bool tickets_affected_by(const struct store *s, const struct effect *f);
/* Calls `apply` to apply the effect `f`, and updates the order's tickets to match. Use it for
 * effects for which tickets_affected_by() is true. If an error is raised, all of these changes are
 * undone. If `apply` is NULL, only the codes are updated. [-0, +0] */
void tickets_apply_effect(lua_State *L, const struct effect *f,
                          void (*apply)(lua_State *L, const struct effect *f));

/* tx:reissue(order) gives all tickets of a booked order new codes, and returns the order. */
int tx_reissue(lua_State *L);
/* tx:pin_tickets(order) stores the identity of each ticket of a booked order in its field
 * `tickets`, and indexes the identities that other orders issued. */
int tx_pin_tickets(lua_State *L);

#endif
