/* The usual `book` and `hold`, without the Lua of the commands. */
#ifndef USHER_POLICY_DIRECT_TAKE_H
#define USHER_POLICY_DIRECT_TAKE_H

#include <lua.h>
#include <stdbool.h>

/* Carries out the running call and writes its answer, or raises its refusal. False: the call is for
 * its command's `run`, and the store is as it was. [-0, +0] */
bool direct_take(lua_State *L);

#endif
