/* The Lua functions that C provides to lua/node/scripts/client_script.lua. Each of them may raise a
 * Lua error (MAY_RAISE). */
#ifndef USHER_SCRIPT_CLIENT_SCRIPT_H
#define USHER_SCRIPT_CLIENT_SCRIPT_H

#include <lua.h>

/* The registry key of a VM's `host` table. */
#define SCRIPT_HOST_KEY "usher.script.host"

/* Implements copy_state(), which returns a copy of this node's committed state for a dry run. The
 * task waits while the copy is made. On failure, or if COPIES_MAX copies already exist, returns
 * nil, message, code, hint. */
int dry_run_copy_state(lua_State *L);
/* Implements copy_call(copy, arg, ...), which runs a command against `copy`, a result of
 * copy_state(). On success, Lua receives a table with the field `response`. If the command modified
 * the copy, the table also has the field `changes`. On failure, Lua receives nil, message, code,
 * hint. */
int dry_run_call(lua_State *L);
/* Implements copy_describe(copy, count). The outcomes of later writes have `lines` for up to this
 * many subjects (policy/past/past_walk.h). */
int dry_run_describe(lua_State *L);
/* send_batch(commands) sends several commands, each a list of strings, without waiting for
 * responses in between. It returns a list with one item per command, in any order: {position=,
 * response=} on success, or {position=, message=, code=, hint=} on failure. */
int batch_send(lua_State *L);

#endif
