/* The `require` function of the policy VM. */
#ifndef USHER_POLICY_MODULES_H
#define USHER_POLICY_MODULES_H

#include "policy/engine/engine.h"

/* Sets the global `require` that compiled-in files use. [-0, +0] */
void modules_open(lua_State *L);
/* Pushes a `require` function for the chunks of a bundle. `files` is the stack index of {name =
 * text}, and `loaded` that of the table that caches the bundle's modules. [-0, +1] */
void modules_push_require(lua_State *L, int files, int loaded);
/* Compiles a compiled-in file, or its override in lua_dir, and pushes the chunk. `name` is a path
 * without ".lua". [-0, +1] */
void modules_push_builtin(lua_State *L, const char *name);

#endif
