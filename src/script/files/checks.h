/* Runs the `doctor` checks and argument completion functions that scripts define (checks.c). */
#ifndef USHER_SCRIPT_CHECKS_H
#define USHER_SCRIPT_CHECKS_H

#include <lua.h>

int host_check(lua_State *L);
int node_checks(lua_State *L);
int node_complete(lua_State *L);

#endif
