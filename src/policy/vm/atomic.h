/* Atomic calls: one that raises an error has changed nothing, even if Lua code catches the error.
 *
 * An atomic call only notes the store's savepoint, and the protected call that catches its error
 * undoes it. The call therefore costs a few instructions, and needs no stack frame of its own. */
#ifndef USHER_POLICY_ATOMIC_H
#define USHER_POLICY_ATOMIC_H

#include <lauxlib.h>

/* The value of `unfinished` in struct policy while no atomic call is running. */
#define ATOMIC_NONE SIZE_MAX

/* Replaces the globals `pcall` and `error` with versions that know atomic calls. [-0, +0] */
void atomic_open(lua_State *L);
/* Adds atomic versions of a NULL-terminated list of functions to the table on top of the stack. */
void atomic_add_methods(lua_State *L, const luaL_Reg *methods);
/* The Lua function atomic(f), which returns an atomic version of f. */
int atomic_wrap(lua_State *L);
/* Like lua_pcall(), and undoes the atomic call that an error has interrupted. */
int atomic_pcall(lua_State *L, int args, int results, int handler);

#endif
