/* Writes the response to a successful call. */
#ifndef USHER_POLICY_ANSWER_H
#define USHER_POLICY_ANSWER_H

#include <lua.h>

#include "base/buf.h"

struct order;

/* Encodes the command's return value at `index` as the JSON response, and records which orders it
 * names. [-0, +0] */
void answer_put(lua_State *L, int index);
/* Writes the order with this ID as the response. The call must not be a dry run. [-0, +0] */
void answer_put_order(lua_State *L, struct span id);
/* Appends the facts for a response that consists of this order. */
void answer_put_order_facts(struct buf *facts, const struct order *o);

#endif
