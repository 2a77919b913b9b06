/* The Lua tables of transaction commands: those of the bundle, and the built-in ones behind them.
 */
#ifndef USHER_POLICY_COMMAND_TABLE_H
#define USHER_POLICY_COMMAND_TABLE_H

#include <lua.h>
#include <stdbool.h>

/* Pushes the table of a command, and leaves another value below it. Refuses with NOTFOUND when
 * there is none. Never give it to a script, which could change it. [-0, +2] */
void command_table_push(lua_State *L, const char *name);
/* Neither the policy nor a folder of overrides can have changed the built-in command. [-0, +0] */
bool command_is_compiled_in(lua_State *L, const char *name);

/* Adds the command on top, or a list of them, to the table at `to`. Lists may hold lists, `depth`
 * levels in all. `from` names them in an error. [-1, +0] */
void command_table_add(lua_State *L, int to, const char *from, int depth);

int tx_completion(lua_State *L); /* tx:completion(command, argument) -> function | nil */

#endif
