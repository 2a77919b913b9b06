/* The C functions that scripts and node commands call. All of them MAY_RAISE. */
#ifndef USHER_SCRIPT_LIBRARY_H
#define USHER_SCRIPT_LIBRARY_H

#include <lua.h>

#include "command/command.h"
#include "script/script_impl.h"

/* [-0, +1] Pushes the `host` table for the script runtime (host_lib.c). */
int script_push_host(lua_State *L);
/* [-0, +1] Pushes the `node` table for the built-in command files (node_lib.c). */
int script_push_node(lua_State *L);
/* [-0, +1] Pushes a command's definition as a table. */
void script_push_definition(lua_State *L, const struct command_def *def);
/* [-0, +0] script_add_node_member() and log_open_lib() add functions to the `node` table on top of
 * the stack. */
void script_add_node_member(lua_State *L); /* node_member.c */
void log_open_lib(lua_State *L);           /* Adds `entry` and `log_range` (log_view.c). */

/* Implements node.call_within(timeout_ms, word, ...), which is host.call() with a time limit. */
int node_call_within(lua_State *L);
int host_http(lua_State *L);
int host_mail(lua_State *L);
int host_mail_sender(lua_State *L);
int node_backup(lua_State *L);
int node_snapshot(lua_State *L);
int node_snapshot_bytes(lua_State *L);
int node_archive(lua_State *L);
int node_later_changes(lua_State *L);
int node_rehearse(lua_State *L);
void node_push_replay(lua_State *L); /* Pushes the table node.replay. [-0, +1] */
int node_sign_webhook(lua_State *L);
int node_webhooks(lua_State *L);

/* [-0, +0] Adds `feed` to the `node` table on top of the stack. MAY_RAISE */
void feed_open_lib(lua_State *L);

#endif
