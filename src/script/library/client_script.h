/* The C functions that lua/node/client_script.lua receives. All of them MAY_RAISE. */
#ifndef USHER_SCRIPT_CLIENT_SCRIPT_H
#define USHER_SCRIPT_CLIENT_SCRIPT_H

#include <lua.h>

/* The registry key of a VM's `host` table. */
#define SCRIPT_HOST_KEY "usher.script.host"

/* copy_state() returns a copy of this node's committed state, or nil, message, code. */
int dry_run_copy_state(lua_State *L);
/* copy_call(copy, arg, ...) runs a command on the copy. It returns {response=, changes=}, where
 * `changes` is set only if the command wrote, or nil, message, code, hint. */
int dry_run_call(lua_State *L);
/* send_batch(commands) sends lists of strings without waiting in between. It returns a list, in any
 * order, of {position=, response=} and {position=, message=, code=, hint=}. */
int batch_send(lua_State *L);

#endif
