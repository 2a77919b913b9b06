/* What the `tx` methods for bills share. */
#ifndef USHER_POLICY_TX_BILL_H
#define USHER_POLICY_TX_BILL_H

#include <lua.h>

#include "policy/objects/orders/terms.h"

/* Finds the tickets that the list of seats at stack index `seats` names, or all if that is nil. `t`
 * has the terms of `o`. Stores their indexes in the sequence of the list, and returns their number.
 * Raises NOTFOUND if the order lacks a ticket. A standing place without a type matches the
 * standard tickets, and then any type unless `exact` is set. [-0, +0] */
uint32_t terms_select(lua_State *L, const struct order *o, const struct terms *t, int seats,
                      bool exact, uint32_t selected[ORDER_SEATS_MAX]);

/* Returns "plugin:NAME" for a plugin's `tx`, and otherwise an empty span. [-0, +1] */
struct span bill_push_plugin_source(lua_State *L);

/* Stores the new terms and price of the order whose ID is at stack index 2, settles the difference,
 * and returns the order to Lua. `changed` marks the tickets that have got a share, and receives the
 * others whose totals have changed. */
int bill_finish_change(lua_State *L, struct terms *t, bool *changed, int64_t price);
/* Validates the arguments (order, options) of the method `what`, whose options are `names`, and
 * returns the order. Its ID replaces it on the stack. */
const struct order *bill_begin_change(lua_State *L, const char *const *names, const char *what);

/* Implements tx:waive_price. lua/usher/types/tx.lua describes it. */
int tx_waive_price(lua_State *L);
/* tx:terms(order[, seats]) returns the terms of these tickets. */
int tx_terms(lua_State *L);

#endif
