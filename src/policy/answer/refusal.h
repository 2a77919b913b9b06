/* Builds the response to a call that raised an error. */
#ifndef USHER_POLICY_REFUSAL_H
#define USHER_POLICY_REFUSAL_H

#include <lua.h>

/* Fills the response's code, error and fields from the error value on top of the stack. Call it
 * with pcall, because it may run out of memory. [-1, +0] */
int refusal_answer(lua_State *L);

#endif
