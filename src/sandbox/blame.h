/* Attributes errors to the author's code. Built-in Lua code mostly fails because of what its caller
 * passed to it, and the author can only act on a line of their own. */
#ifndef USHER_SANDBOX_BLAME_H
#define USHER_SANDBOX_BLAME_H

#include <lua.h>
#include <stdbool.h>

/* Returns whether a file name, or a message that starts with one, is that of built-in code. */
bool blame_is_builtin(const char *file);
/* Like blame_is_builtin(), without the libraries that run only if an author uses them. An error
 * that is still located in such a file had no function of an author on the stack. */
bool blame_is_ours(const char *file);
/* Fills in the source and line of the innermost function on the stack of `thread` that is the
 * author's, or else of the innermost Lua function. Returns false if there is neither. */
bool blame_frame(lua_State *thread, lua_Debug *frame);
/* If the error value on top of `L` is "BUILTIN:LINE: TEXT", replaces it with "AUTHORS:LINE: TEXT
 * (in BUILTIN:LINE)". A bad argument without a location gets the author's too. `thread` is where
 * the error was raised, and must not have unwound yet. Never raises. [-1, +1] */
void blame_author(lua_State *L, lua_State *thread);

/* Like blame_author(), for an error that the function at `index` has raised. It names the first
 * line of that function, whose frame is gone after a tail call. */
void blame_function(lua_State *L, int index);

#endif
