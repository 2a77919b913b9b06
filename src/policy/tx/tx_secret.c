/* Implements tx:new_secret(), which returns a random secret and its SHA-256 hash. The secret is
 * shown once and only the hash is stored. Other nodes apply effects instead of rerunning the
 * command, so the secret never enters the log. */
#include <lauxlib.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "base/hash.h"
#include "policy/tx/tx_methods.h"
#include "policy/vm/refuse.h"

#define SECRET_BYTES 24 /* 192 bits cannot be guessed, so a fast hash is sufficient. */

static int tx_new_secret(lua_State *L)
{
    unsigned char bytes[SECRET_BYTES];
    char text[sizeof "usher_" + (size_t)SECRET_BYTES * 2] = "usher_";
    char sha[SHA256_HEX_BYTES];
    if (getrandom(bytes, sizeof bytes, 0) != sizeof bytes) {
        return vm_refusef(L, ERR_INTERNAL, "no secret can be made now");
    }
    size_t at = sizeof "usher_" - 1;
    for (size_t i = 0; i < sizeof bytes; i++) {
        at += (size_t)snprintf(text + at, 3, "%02x", bytes[i]);
    }
    hash_sha256_hex(text, at, sha);
    lua_pushlstring(L, text, at);
    lua_pushstring(L, sha);
    explicit_bzero(bytes, sizeof bytes);
    explicit_bzero(text, sizeof text);
    return 2;
}

const luaL_Reg tx_secret_methods[] = { { "new_secret", tx_new_secret }, { NULL, NULL } };
