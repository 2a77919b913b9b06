/* The dry-run trace records the result of each rule that was evaluated. */
#ifndef USHER_POLICY_DRY_RUN_TRACE_H
#define USHER_POLICY_DRY_RUN_TRACE_H

#include <lua.h>

#include "base/buf.h"

/* Starts an empty trace. This is a lua_CFunction. [-0, +0] */
int trace_begin(lua_State *L);
/* Appends the members "dry_run" and "rules" to an open JSON object. [-0, +0] */
void trace_put(lua_State *L, struct buf *out);
/* Formats the trace as one line, such as "dry run: one ok, two no", truncated to `cap` bytes.
 * Returns its length, or 0 if no rule was evaluated. [-0, +0] */
size_t trace_text(lua_State *L, char *out, size_t cap);

#endif
