/* Validates a bundle before it is deployed. */
#ifndef USHER_POLICY_BUNDLE_TRY_H
#define USHER_POLICY_BUNDLE_TRY_H

#include <lua.h>

#include "base/buf.h"

/* Loads a bundle without activating it, and raises any error found. Pushes the ID of an event whose
 * ruleset the bundle lacks (or nil), and then the policy's name. [-0, +2] */
void bundle_try(lua_State *L, struct span bundle);

#endif
