/* The `tx` object, through which commands read and change the store. */
#ifndef USHER_POLICY_TX_H
#define USHER_POLICY_TX_H

#include <lauxlib.h>

#include "policy/vm/vm.h"

/* Creates the `tx` object. `more` is a NULL-terminated list of extra methods that the engine
 * implements. [-0, +0] */
void tx_open(lua_State *L, const luaL_Reg *more);
/* Makes the next access to tx.user rebuild the table. Does not raise. */
static inline void tx_forget_user(struct policy *p) { p->user_table.epoch = 0; }

#endif
