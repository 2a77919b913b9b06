/* The `tx` methods that search for seats or inspect a seat's surroundings. Their source files
 * document the arguments and results. */
#ifndef USHER_POLICY_SEARCH_H
#define USHER_POLICY_SEARCH_H

#include <lua.h>

int tx_best(lua_State *L);   /* Finds the best free seats for a party. */
int tx_near(lua_State *L);   /* Finds free blocks near a seat. */
int tx_single(lua_State *L); /* Finds a seat that a request would isolate. */
int tx_within(lua_State *L); /* Finds the taken seats near a seat. */

#endif
