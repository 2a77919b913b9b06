/* What the `tx` methods for bills share. */
#ifndef USHER_POLICY_TX_BILL_H
#define USHER_POLICY_TX_BILL_H

#include <lua.h>

#include "policy/tx/orders/seats/ticket_choice.h"

/* Returns "plugin:NAME" for a plugin's `tx`, and otherwise an empty span. [-0, +1] */
struct span bill_push_plugin_source(lua_State *L);

/* Stores an order's new terms and price. `changed` marks the tickets that have got a share, and
 * receives the others whose totals have changed. [-0, +0] */
void bill_save_terms(lua_State *L, struct span id, struct terms *t, bool *changed, int64_t price);
/* Does that for the order whose ID is at stack index 2, settles the difference, and returns the
 * order to Lua. */
int bill_finish_change(lua_State *L, struct terms *t, bool *changed, int64_t price);
/* Validates the arguments (order, options) of the method `what`, whose options are `names`, and
 * returns the order. Its ID replaces it on the stack. */
const struct order *bill_begin_change(lua_State *L, const char *const *names, const char *what);

/* Implements tx:waive_price. lua/usher/types/tx.lua describes it. */
int tx_waive_price(lua_State *L);
/* tx:terms(order[, seats]) returns the terms of these tickets. */
int tx_terms(lua_State *L);

#endif
