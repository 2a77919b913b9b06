/* Exports a chart to Lua. */
#ifndef USHER_POLICY_TX_PLAN_H
#define USHER_POLICY_TX_PLAN_H

#include <lua.h>

struct chart;
struct store;

#define PLAN_INSTRUCTIONS_PER_SEAT 10 /* What plan_push() costs a script. */

/* Pushes the chart as tx:chart_put accepts it, with seats and areas in the order of their numbers.
 * Calls store_still_busy(s) regularly. `L` may be any Lua state. [-0, +1] MAY_RAISE */
void plan_push(lua_State *L, const struct store *s, const struct chart *c);

/* lua/usher/types/tx.lua describes these. */
int tx_chart_encoded(lua_State *L);
int tx_occupants(lua_State *L);

#endif
