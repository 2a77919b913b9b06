/* The Lua functions that C provides to lua/node/scripts/client_script.lua. Each of them may raise a
 * Lua error (MAY_RAISE). */
#ifndef USHER_SCRIPT_CLIENT_SCRIPT_H
#define USHER_SCRIPT_CLIENT_SCRIPT_H

#include <lua.h>

#include "base/buf.h"
#include "base/error.h"

/* The registry key of a VM's `host` table. */
#define SCRIPT_HOST_KEY "usher.script.host"

/* Implements copy_state(), which returns a copy of this node's committed state for a dry run. The
 * task waits while the copy is made. On failure, or if COPIES_MAX copies already exist, returns
 * nil, message, code, hint. */
int dry_run_copy_state(lua_State *L);
/* Implements copy_call(copy, arg, ...), which runs a command against `copy`, a result of
 * copy_state(). Lua receives a CopyOutcome (lua/node/scripts/dry_run.lua), or nil, message, code,
 * hint. */
int dry_run_call(lua_State *L);
/* Implements copy_batch(copy, commands), which runs several commands, each a list of strings. Lua
 * receives a CopyOutcome for each, up to the first that stops the run, or nil, message, code. */
int dry_run_batch(lua_State *L);
/* Implements copy_describe(copy, count). The outcomes of later writes have `lines` for up to this
 * many subjects (policy/past/past_walk.h). */
int dry_run_describe(lua_State *L);
/* send_batch(commands, is_brief) sends several commands, each a list of strings, without waiting
 * for responses in between. It returns a list with one item per command, in any order: {position=,
 * response=} on success, or {position=, message=, code=, hint=} on failure. With `is_brief`, a
 * response has only its members `order` and `dry_run`. */
int batch_send(lua_State *L);
/* Checks the list of commands at the absolute index `list`, and returns how many words it has. */
size_t batch_count_words(lua_State *L, int list);
/* Appends the JSON members `message`, `code` and `hint` of an outcome. It does not raise. */
void batch_put_rejection(struct buf *out, int code, const struct error *e);

#endif
