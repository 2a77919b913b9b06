/* The methods of `tx`, grouped by source file. Each list is terminated by a NULL name. */
#ifndef USHER_POLICY_TX_METHODS_H
#define USHER_POLICY_TX_METHODS_H

#include <lauxlib.h>

extern const luaL_Reg tx_read_methods[], tx_write_methods[], tx_order_methods[], tx_admin_methods[],
    tx_attempt_methods[], tx_codes_methods[], tx_secret_methods[];
int tx_chart_put(lua_State *L);
int tx_event_rechart(lua_State *L);
int tx_chart_remove(lua_State *L);
int tx_chart_plan(lua_State *L);
int tx_swap(lua_State *L);
int tx_give(lua_State *L);

#endif
