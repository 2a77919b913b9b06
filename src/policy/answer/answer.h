/* The answer of the running call. */
#ifndef USHER_POLICY_ANSWER_H
#define USHER_POLICY_ANSWER_H

#include <lua.h>

#include "base/buf.h"

struct order;

/* Writes the value at `index`, which the command returned, as the answer's JSON text, and notes the
 * orders that it names. [-0, +0] */
void answer_put(lua_State *L, int index);
/* The same for the order of that id, in a call that is no dry run. [-0, +0] */
void answer_put_order(lua_State *L, struct span id);
/* Appends the facts of a response that is this order. */
void answer_put_order_facts(struct buf *facts, const struct order *o);

#endif
