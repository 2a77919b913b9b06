/* Keeps and loads the earlier policy versions that price the orders which they have sold. */
#ifndef USHER_POLICY_FORMER_POLICY_H
#define USHER_POLICY_FORMER_POLICY_H

#include <lua.h>

#include "store/store.h"

/* Call this before the policy `version` is stored. If that drops a version which an order still
 * has, it copies that version to keys. It also deletes the copies that no order needs any more.
 * `apply` makes each of these changes in `s`, and may raise. [-0, +0] MAY_RAISE */
void former_policy_keep(lua_State *L, const struct store *s, uint32_t version,
                        void (*apply)(lua_State *L, const struct effect *f));
/* Implements `load` of struct former_policy. */
const char *former_policy_load(lua_State *L, uint32_t version);

#endif
