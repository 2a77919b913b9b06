/* The C functions of the client's Lua code, which lua/console/native.lua describes. Each file of
 * this folder adds a group of them to that module. Everything declared here MAY_RAISE. */
#ifndef USHER_CONSOLE_NATIVE_H
#define USHER_CONSOLE_NATIVE_H

#include <lauxlib.h>
#include <stdbool.h>

#include "base/buf.h"
#include "base/error.h"
#include "sandbox/lua_fields.h"

extern const luaL_Reg native_file_functions[], native_process_functions[],
    native_terminal_functions[], native_client_functions[], native_draft_functions[],
    native_http_functions[], native_backup_functions[], native_sqlite_functions[],
    native_node_functions[], native_data_functions[], native_socket_functions[];
int native_open_terminal(lua_State *L);
int native_restorer(lua_State *L);
int native_generate_load(lua_State *L);

/* Pushes `e` as a Problem. [-0, +1] */
void native_push_error(lua_State *L, const struct error *e);
/* Raises `e` as a Problem, unless `code` is 0. */
void native_check(lua_State *L, int code, const struct error *e);
/* Frees `text` in any case. If `code` is 0, pushes the text first and returns 1. Otherwise raises
 * `e`. */
int native_result(lua_State *L, int code, struct buf *text, const struct error *e);
/* Pushes a Lua file that owns the descriptor `fd`, and returns 1. If `fd` is negative, it reports
 * errno like luaL_fileresult(). */
int native_push_file(lua_State *L, int fd);
/* Pushes a zeroed object of `size` bytes. `release` is its __gc, its __close and its method
 * `close`, so it may be called more than once. `methods` may be NULL. */
void *native_new_object(lua_State *L, size_t size, const char *class, const luaL_Reg *methods,
                        lua_CFunction release);
/* Pushes a Password that takes ownership of `password`, which may be NULL. */
void native_push_password(lua_State *L, char *password);
/* Sets the numbers of charts, events, orders and so on in the table on top of the stack. */
struct store_stats;
void native_set_counts(lua_State *L, const struct store_stats *n);
void native_push_texts(lua_State *L, const char *const *texts); /* `texts` ends with NULL. */

/* What these functions return is valid as long as the Lua value at `index` holds it. */
struct span native_span(lua_State *L, int index);
const char *native_text_field(lua_State *L, int index,
                              const char *key);             /* NULL if it is missing. */
const char *native_password_field(lua_State *L, int index); /* NULL without a user. */
/* Converts a list of strings to an array that ends with NULL, and pushes its owner. [-0, +1] */
char **native_texts(lua_State *L, int index);

#endif
