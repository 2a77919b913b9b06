/* Looks up the Lua tables that define transaction commands. A bundle's commands take precedence
 * over the built-in ones. */
#ifndef USHER_POLICY_COMMAND_TABLE_H
#define USHER_POLICY_COMMAND_TABLE_H

#include <lua.h>
#include <stdbool.h>

/* Pushes the table of the command `name`, with a temporary value below it. Raises NOTFOUND if there
 * is no such command. Never pass the table to a script, which could modify it. [-0, +2] */
void command_table_push(lua_State *L, const char *name);
/* Returns true if neither the policy nor lua_dir can have replaced the built-in command. [-0,
 * +0] */
bool command_is_compiled_in(lua_State *L, const char *name);

/* Pops a command or a list of commands and adds them to the table at index `to`. Lists may be
 * nested up to `depth` levels. `from` names their source in error messages. [-1, +0] */
void command_table_add(lua_State *L, int to, const char *from, int depth);

/* tx:completion(command, argument) returns an argument's completion function, or nil. */
int tx_completion(lua_State *L);

#endif
