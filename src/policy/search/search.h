/* The `tx` methods that search for seats or inspect a seat's surroundings. Their source files
 * document the arguments and results. */
#ifndef USHER_POLICY_SEARCH_H
#define USHER_POLICY_SEARCH_H

#include <lua.h>

int tx_best(lua_State *L); /* Finds the best free seats for a party. */
int tx_near(lua_State *L); /* Finds blocks of adjacent free seats near a seat. */
/* Finds a free seat that a request would leave without a free neighbor. */
int tx_single(lua_State *L);
int tx_within(lua_State *L); /* Finds the held or booked seats near a given seat. */

#endif
