/* The `tx` methods that search for seats or inspect a seat's surroundings. Their source files
 * document the arguments and results. */
#ifndef USHER_POLICY_SEARCH_H
#define USHER_POLICY_SEARCH_H

#include <lua.h>

int tx_best(lua_State *L); /* Finds the best free seats for a party. */
/* tx:near(seat, count[, options]) returns a list of blocks of `count` adjacent free seats that are
 * close to `seat`. Each block is a list of seats. If `seat` is a standing area, the result is a
 * list of other areas instead (see near_areas()). */
int tx_near(lua_State *L);
/* tx:single(ask[, aisles]) returns a free seat that the request `ask` would leave without a free
 * neighbor, or nil. If `aisles` is true, the function never returns a seat that is next to an aisle
 * or at the end of a row. */
int tx_single(lua_State *L);
/* tx:within(seat, distance[, same_row]) returns the held or booked seats closer than `distance`.
 * With `same_row`, it searches only the seat's row, and counts seats to measure distance (adjacent
 * seats are 1 apart). */
int tx_within(lua_State *L);

#endif
