/* Loads the compiled-in Lua code that every policy depends on. */
#ifndef USHER_POLICY_BUILTINS_H
#define USHER_POLICY_BUILTINS_H

#include <lua.h>

/* Runs the compiled-in files, defines the globals that policies use, and stores the built-in
 * commands. [-0, +0] */
void builtins_open(lua_State *L);

#endif
