/* The Lua library `past` of usher.house. lua/features/past/lines.lua documents its functions. */
#ifndef USHER_POLICY_PAST_LIB_H
#define USHER_POLICY_PAST_LIB_H

#include <lua.h>

#include "policy/past/past_walk.h"

/* Pushes the library's table. [-0, +1] MAY_RAISE */
void past_lib_open(lua_State *L);
/* Returns a new walk for the PastQuery at the positive stack index `query`. Its subject points into
 * the strings of that table. MAY_RAISE */
struct past_walk past_check_query(lua_State *L, int query);
/* A Lua function that takes copied log entries. It returns the lines of their erasures, and the
 * index of the last entry that has erased something, or 0. */
int past_erasures(lua_State *L);

#endif
