/* Runs order hooks, the policy functions that are called after an order changes. */
#ifndef USHER_POLICY_ORDER_HOOKS_H
#define USHER_POLICY_ORDER_HOOKS_H

#include "policy/objects/places.h"

/* Runs `hook` for each ruleset that applies to the order at stack index `order`. Errors propagate.
 *
 * `gone` lists the places that the order lost. NULL means none, or all of them if the order has
 * ended. `other` is the stack index of an extra argument (the new order of a split, or the previous
 * customer of a transferred order), or 0. [-0, +0] */
void hooks_run(lua_State *L, enum hook hook, int order, const struct places *gone, int other);
/* Calls `f`, the body of a `tx` method, and returns its result count. Hooks can add effects to the
 * method's own. If an error is raised, all of these effects are undone, even if the script catches
 * it. */
int hooks_atomic(lua_State *L, lua_CFunction f);

#endif
