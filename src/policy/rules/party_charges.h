/* Determines which charges (fees, taxes and discounts) a policy applies to a request. */
#ifndef USHER_POLICY_PARTY_CHARGES_H
#define USHER_POLICY_PARTY_CHARGES_H

#include "policy/objects/orders/charges.h"
#include "policy/rules/ask.h"

/* Appends to `out` the Lua list at `index`, which engine/charges.lua has normalized. [-0, +0] */
void charges_read(lua_State *L, int index, uint32_t event, struct charges *out);

/* Pushes the charges as a Lua list in the form that charges_read() accepts. [-0, +1] */
void charges_push(lua_State *L, const struct charges *c);

/* Returns whether any of the places belongs to an event with charges. */
bool charges_wanted(lua_State *L, const struct places *seats);
/* Finds the charges for an ask whose seats are already priced. If all events share a ruleset, its
 * charges apply to the whole order. Otherwise each event is charged like a separate order, so that
 * a seat at one event cannot earn a discount at another. A `charges` function may raise a
 * rejection. [-0, +0] */
void charges_find(lua_State *L, const struct ask *ask, struct charges *out);
/* Like charges_find(), but pushes the rejection, or nil, instead of raising it. [-0, +1] */
void charges_try(lua_State *L, const struct ask *ask, struct charges *out);

#endif
