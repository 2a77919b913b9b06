/* A fast path that executes simple `book` and `hold` calls without running the commands' Lua
 * code. */
#ifndef USHER_POLICY_DIRECT_TAKE_H
#define USHER_POLICY_DIRECT_TAKE_H

#include <lua.h>
#include <stdbool.h>

/* Executes the current call and writes its response, or raises its rejection. Returns false, with
 * the store unchanged, if the command's Lua `run` function must handle the call. [-0, +0] */
bool direct_take(lua_State *L);

#endif
