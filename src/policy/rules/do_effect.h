/* Applies effects to the store on behalf of Lua code. */
#ifndef USHER_POLICY_DO_EFFECT_H
#define USHER_POLICY_DO_EFFECT_H

#include "policy/vm/vm.h"

/* Applies an effect, or raises the store's rejection. Raises an error inside rules and read-only
 * commands. Invalidates all pointers to events and orders, because they may move. [-0, +0] */
void do_effect(lua_State *L, const struct effect *f);

#endif
