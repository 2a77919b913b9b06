/* Reads a whole store, for an export and for the laws of a generated season. */
#ifndef USHER_POLICY_STATE_SCAN_H
#define USHER_POLICY_STATE_SCAN_H

#include <lauxlib.h>

#include "store/store.h"

/* Implements a method scan(visitor, prefix...), which lua/features/export/native_types.lua
 * describes. The visitor must not change the store. Returns 1. MAY_RAISE */
int state_scan(lua_State *L, const struct store *s);

#endif
