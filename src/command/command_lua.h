/* Converts a Lua `command{...}` table to a struct command_def, for both policies and scripts. */
#ifndef USHER_COMMAND_COMMAND_LUA_H
#define USHER_COMMAND_COMMAND_LUA_H

#include <lua.h>

#include "command/command.h"

/* Reads the table at `index`, which must define a command of this `kind` (enum command_kind). On
 * success the caller frees *def with command_def_free(). Otherwise returns ERR_BADARG, with a
 * message that names the command and the field. Never raises, and leaves the stack unchanged. */
int command_def_from_lua(lua_State *L, int index, int kind, struct command_def **def,
                         struct error *e);

#endif
