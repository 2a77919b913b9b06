/* Raises rejections, which end a request that is not granted.
 *
 * Every rejection, whether from a rule, a command or the store, is a Lua table with `code`,
 * `message`, `hint` and optional details (seat, rule, alternative). Scripts may catch it with
 * pcall. An uncaught rejection becomes the response.
 *
 * None of these functions returns. */
#ifndef USHER_POLICY_REFUSE_H
#define USHER_POLICY_REFUSE_H

#include <lua.h>

#include "base/buf.h"
#include "base/error.h"

int vm_refuse(lua_State *L, const struct error *e) __attribute__((cold));
int vm_refusef(lua_State *L, int code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4), cold));
/* Raises a rejection whose response also names the seat. */
int vm_refuse_seat(lua_State *L, const struct error *e, struct span seat) __attribute__((cold));

#endif
