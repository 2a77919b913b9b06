/* Evaluates a request against the rules and price functions of its events.
 *
 * Rules and price functions may only read; attempting an effect raises an error. In this header,
 * `ask` is always the stack index of an ask table. */
#ifndef USHER_POLICY_RULES_H
#define USHER_POLICY_RULES_H

#include "policy/objects/places.h"

/* Stores references to the functions of engine/rule_runner.lua, whose table is on top. [-0, +0] */
void rules_open(lua_State *L);

/* Sets `*judge` if any event of the places has rules for `verb`, and `*price` if any has a price
 * function or charges. */
void rules_wanted(lua_State *L, const struct places *seats, enum verb verb, bool *judge,
                  bool *price);
/* Returns true if the places include areas and the ruleset of each of them allows overbooking. */
bool rules_overbook(lua_State *L, const struct places *seats);

/* Evaluates the rules and pushes the rejection, or nil. Pass `traced` for the actual request rather
 * than a candidate, so that a dry run reports each rule's result. [-0, +1] */
void rules_try(lua_State *L, int ask, bool traced);
/* Evaluates the rules and raises any rejection, with an alternative if there is one. [-0, +0] */
void rules_judge(lua_State *L, int ask);
/* Evaluates the `seat` rules for one candidate seat of a search. Pushes whether the seat is allowed
 * and, if it is not, the name of the rule that rejects it. [-0, +2] */
void rules_try_seat(lua_State *L, int ask, uint32_t event, uint32_t seat);

/* Sets the price of each place and returns the total. A price function may raise a rejection. */
int64_t rules_price(lua_State *L, int ask, struct places *seats);
/* Like rules_price(), but pushes a price function's rejection, or nil, instead of raising it. Other
 * errors propagate. [-0, +1] */
void rules_try_price(lua_State *L, int ask, struct places *seats);

/* Like lua_call(), but effects are forbidden during the call. [-(args + 1), +results] */
void rules_call(lua_State *L, int args, int results);
/* Like lua_call(), but increments `*depth` for the duration of the call, even if it raises an
 * error. [-(args + 1), +results] */
void rules_call_nested(lua_State *L, int args, int results, int *depth);

#endif
