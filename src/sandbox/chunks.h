/* The functions with which lua/engine/bundle.lua loads the files of a policy or a plugin. Only
 * built-in code may receive them.
 *
 *   compile(text, name, env) -> function    compiles source text, or raises the syntax error
 *   lock(t) -> table                        returns a read-only view of t
 *   globals() -> table                      returns a copy of the sandbox's globals
 *   raising(f) -> function                  returns a wrapper that turns f's failures into errors
 *
 * For raising(), f must return ok, value[, add_location]. If `ok` is true, the wrapper returns the
 * value. Otherwise it raises the value as an error, prefixed with the caller's file and line if
 * `add_location` is true. The wrapper is written in C, so that Lua still knows the caller's line
 * after a tail call. */
#ifndef USHER_SANDBOX_CHUNKS_H
#define USHER_SANDBOX_CHUNKS_H

#include <lua.h>

/* Pushes a table with the Lua functions compile, lock, globals and raising, with which built-in
 * code loads the files of a policy or a plugin. `L` must be sandboxed. [-0, +1] MAY_RAISE */
void chunks_open(lua_State *L);

#endif
