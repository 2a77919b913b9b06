/* Reads the parts of a Lua `command{...}` table, for command_lua.c. These functions raise a Lua
 * error for a mistake in the table. What they allocate belongs to the command's definition. */
#ifndef USHER_COMMAND_DECLARED_H
#define USHER_COMMAND_DECLARED_H

#include <lua.h>

#include "command/command.h"

#define ARGS_MAX 64 /* The maximum number of arguments and options that one command may have. */

/* Returns a heap copy of the Lua string at `index`. Raises an error if memory runs out. */
char *declared_copy(lua_State *L, int index);

/* Returns a copy of the field `name` of the table at `t`, or NULL if it is absent. Numbers and
 * booleans are converted to text. */
char *declared_text(lua_State *L, int t, const char *name);

/* Raises an error if the table at `t` has a key that is neither in `names` nor an integer from 1 to
 * `positions`. This catches misspelled keys. The message starts with `what`. */
void declared_check_keys(lua_State *L, int t, const char *const *names, lua_Integer positions,
                         const char *what);

/* Copies the list of strings at stack index `list` into a new NULL-terminated array. The array is
 * stored in *to before the strings are copied, so that an error leaks nothing. `what` names the
 * list in error messages. */
void declared_list(lua_State *L, int list, char ***to, const char *what);

/* Converts the string field `name` of the table at `t` to an enum value by calling `parse`. If the
 * field is absent, returns the default, `otherwise`. Raises an error if `parse` returns -1. */
int declared_enum(lua_State *L, int t, const char *name, int (*parse)(struct span), int otherwise);

/* Adds an empty argument to the definition and returns it. Raises an error if there are too
 * many. */
struct arg_def *declared_new_arg(lua_State *L, struct command_def *def);

/* Reads the `guest` table at stack index `t`, which declares what shop guests may do with the
 * command. Raises an error if the table does not match the command's arguments.
 *
 * That check is skipped if the table has the flag `inherited`. The flag is set when a policy's
 * replacement borrows the `guest` table of a built-in command, whose arguments may differ. */
void declared_guest(lua_State *L, int t, struct command_def *def);

#endif
