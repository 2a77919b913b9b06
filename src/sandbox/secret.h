/* A secret is a Lua value that holds a key or a password without showing it. Code can pass it to
 * usher.crypto, http and mail, and can concatenate it, which gives another secret. Printing it
 * shows only its name, and encoding it as JSON fails.
 *
 * This prevents secrets from accidentally appearing in logs, errors and stored data. It does not
 * stop code that is allowed to send requests from sending the secret. */
#ifndef USHER_SANDBOX_SECRET_H
#define USHER_SANDBOX_SECRET_H

#include <lua.h>
#include <stdbool.h>

#include "base/buf.h"

/* Pushes a secret with a copy of `bytes`. tostring() shows it as "[secret NAME]". It also registers
 * the bytes for secret_redact(), unless they are shorter than REDACT_BYTES_MIN. [-0, +1]
 * MAY_RAISE */
void secret_push(lua_State *L, const char *name, struct span bytes);
/* Returns whether the value at `index` is a secret. */
bool secret_is(lua_State *L, int index);
/* Returns the bytes of the secret or string at `index`, followed by a NUL byte. The bytes stay
 * valid as long as the Lua value exists. Raises an argument error for any other type. MAY_RAISE */
struct span secret_or_string(lua_State *L, int index);
/* Replaces the string on top of the stack with a secret that has the same name as the secret at
 * index `origin`. [-1, +1] MAY_RAISE */
void secret_derive(lua_State *L, int origin);
/* Replaces each secret of this Lua state that occurs in the string on top of the stack with
 * "[secret NAME]". Secrets shorter than 8 bytes are skipped, because they could occur by chance.
 * [-1, +1] MAY_RAISE */
void secret_redact(lua_State *L);

#endif
