/* Converts the lines of bills to Lua tables, which lua/usher/types/bills.lua describes. */
#ifndef USHER_POLICY_BILL_VALUES_H
#define USHER_POLICY_BILL_VALUES_H

#include <lua.h>

#include "store/ledger/ledger.h"

/* Appends encoded lines to the list on top of the stack. Each gets the number and the time of
 * `entry`, unless that is NULL. The bytes must not move while Lua allocates memory. [-0, +0] */
void bill_append_lines(lua_State *L, struct span lines, const struct ledger_entry *entry);

#endif
