/* The `json` library, which every Lua state has.
 *
 *   json.decode(text) -> value      integers stay integers, null is nil, arrays are marked as lists
 *   json.encode(value) -> text      keys are sorted; an empty table is {} unless it is a list
 *   json.list(t) -> t               marks t as a list (JSON array); without t, makes a new one
 *   json.is_list(t) -> boolean
 *
 * Functions marked MAY_RAISE must be called inside a protected call. */
#ifndef USHER_SANDBOX_LUA_JSON_H
#define USHER_SANDBOX_LUA_JSON_H

#include <stdbool.h>

#include <lua.h>

#include "base/buf.h"
#include "base/error.h"
#include "base/json_read.h"

/* Appends the userdata at `index` to `out` as JSON. Returns false if it has no JSON form. It must
 * leave the stack unchanged. */
typedef bool (*lua_json_other_cb)(lua_State *L, int index, struct buf *out);

/* [-0, +1] Pushes the `json` table. `other` is the callback with which json.encode encodes
 * userdata, and may be NULL. MAY_RAISE. */
int lua_json_open(lua_State *L, lua_json_other_cb other);
/* Appends the value at `index` to `out` as JSON. The caller frees `out`, even after an error. If a
 * value cannot be encoded, raises an error that gives its path. `other` is a callback that encodes
 * userdata, or NULL. The value may have JSON_DEPTH_MAX levels, so it can be stored. MAY_RAISE */
void lua_json_encode(lua_State *L, int index, struct buf *out, lua_json_other_cb other);
/* Like lua_json_encode(), for a value that may contain stored ones. MAY_RAISE */
void lua_json_encode_response(lua_State *L, int index, struct buf *out, lua_json_other_cb other);
/* Decodes JSON text and pushes the value. Invalid text raises the error "JSON: ... at line N,
 * column M". [-0, +1] MAY_RAISE */
void lua_json_decode(lua_State *L, struct span text);
/* [-1, +1] Marks the table on top of the stack as a list. MAY_RAISE. */
void lua_json_mark_list(lua_State *L);
/* Returns whether the table at `index` is marked as a list. [-0, +0] */
bool lua_json_is_marked(lua_State *L, int index);
/* Returns whether the value at `index` is what getmetatable() gives a sandboxed script for a list.
 * [-0, +0] */
bool lua_json_stands_for_mark(lua_State *L, int index);
/* Validates JSON text without a Lua state. Returns 0 or ERR_BADARG. */
static inline int lua_json_check(struct span text, struct error *e) { return json_check(text, e); }

#endif
