/* The C functions that lua/node/client_script.lua receives. All of them MAY_RAISE. */
#ifndef USHER_SCRIPT_CLIENT_SCRIPT_H
#define USHER_SCRIPT_CLIENT_SCRIPT_H

#include <lua.h>

/* The registry key of a VM's `host` table. */
#define SCRIPT_HOST_KEY "usher.script.host"

/* copy_state() returns a copy of this node's committed state, or nil, message, code. */
int dry_run_copy_state(lua_State *L);
/* copy_call(copy, arg, ...) runs a command on a copy of the state. On success it returns
 * {response=, changes=}, where `changes` is set only if the command wrote. On failure it returns
 * nil, message, code, hint. */
int dry_run_call(lua_State *L);
/* send_batch(commands) sends several commands, each a list of strings, without waiting for
 * responses in between. It returns a list with one item per command, in any order: {position=,
 * response=} on success, or {position=, message=, code=, hint=} on failure. */
int batch_send(lua_State *L);

#endif
