/* Implements secrets as userdata whose two user values are the name and the bytes. The sandbox has
 * no debug library, so Lua code cannot read user values. */
#include "sandbox/secret.h"

#include <lauxlib.h>
#include <string.h>

#define SECRET_TYPE      "secret"
/* The Lua registry key of a table that maps each secret's bytes to the secret's name. */
#define SECRET_NAMES     "secret names"
#define REDACT_BYTES_MIN 8

enum { SECRET_NAME = 1, SECRET_BYTES };

bool secret_is(lua_State *L, int index) { return luaL_testudata(L, index, SECRET_TYPE) != NULL; }

struct span secret_or_string(lua_State *L, int index)
{
    struct span bytes;
    if (!secret_is(L, index)) {
        bytes.data = luaL_checklstring(L, index, &bytes.len);
        return bytes;
    }
    lua_getiuservalue(L, index, SECRET_BYTES);
    bytes.data = lua_tolstring(L, -1, &bytes.len);
    lua_pop(L, 1);
    return bytes;
}

/* The __tostring metamethod of secrets, which shows only the name. */
static int secret_tostring(lua_State *L)
{
    lua_getiuservalue(L, 1, SECRET_NAME);
    lua_pushfstring(L, "[secret %s]", lua_tostring(L, -1));
    return 1;
}

/* Implements the `..` operator for secrets. At least one operand is a secret, and the result is
 * always a secret. */
static int secret_concat(lua_State *L)
{
    struct span left = secret_or_string(L, 1), right = secret_or_string(L, 2);
    lua_pushlstring(L, left.data, left.len);
    lua_pushlstring(L, right.data, right.len);
    lua_concat(L, 2);
    /* Turn the result into a secret with the name of the first secret operand. */
    secret_derive(L, secret_is(L, 1) ? 1 : 2);
    return 1;
}

/* Pops two strings, and pushes a new secret object. The top string is the secret's name, and the
 * string below it is the secret's value. [-2, +1] */
static void make_secret(lua_State *L)
{
    static const luaL_Reg methods[] = { { "__tostring", secret_tostring },
                                        { "__concat", secret_concat },
                                        { NULL, NULL } };
    (void)lua_newuserdatauv(L, /*size=*/0, /*nuvalue=*/2);
    if (luaL_newmetatable(L, SECRET_TYPE)) {
        luaL_setfuncs(L, methods, 0);
        /* Setting __metatable hides the metatable from scripts. */
        lua_pushliteral(L, SECRET_TYPE);
        lua_setfield(L, -2, "__metatable");
    }
    lua_setmetatable(L, -2);
    lua_insert(L, -3); /* Stack: secret, bytes, name. */
    lua_setiuservalue(L, -3, SECRET_NAME);
    lua_setiuservalue(L, -2, SECRET_BYTES);
}

void secret_derive(lua_State *L, int origin)
{
    lua_getiuservalue(L, origin, SECRET_NAME);
    make_secret(L);
}

void secret_push(lua_State *L, const char *name, struct span bytes)
{
    lua_pushlstring(L, bytes.data, bytes.len);
    lua_pushstring(L, name);
    if (bytes.len >= REDACT_BYTES_MIN) {
        /* registry[SECRET_NAMES][bytes] = name */
        (void)luaL_getsubtable(L, LUA_REGISTRYINDEX, SECRET_NAMES);
        lua_pushvalue(L, -3); /* Stack: bytes, name, table, bytes. */
        lua_pushvalue(L, -3); /* Stack: bytes, name, table, bytes, name. */
        lua_rawset(L, -3);
        lua_pop(L, 1); /* Stack: bytes, name. */
    }
    make_secret(L); /* Replaces the bytes and the name with the secret. */
}

/* Replaces every occurrence of `bytes` in the string at stack index `index` with the secret's
 * printed form. */
static void redact_one(lua_State *L, int index, struct span bytes, const char *name)
{
    size_t len;
    const char *at = lua_tolstring(L, index, &len), *end = at + len;
    const char *found = memmem(at, len, bytes.data, bytes.len);
    if (found == NULL) {
        return;
    }
    luaL_Buffer out;
    luaL_buffinit(L, &out);
    for (; found != NULL; found = memmem(at, (size_t)(end - at), bytes.data, bytes.len)) {
        luaL_addlstring(&out, at, (size_t)(found - at));
        lua_pushfstring(L, "[secret %s]", name);
        luaL_addvalue(&out);
        at = found + bytes.len;
    }
    luaL_addlstring(&out, at, (size_t)(end - at));
    luaL_pushresult(&out);
    lua_replace(L, index);
}

/* Redacts the secrets of exactly `len` bytes in the string at stack index `text`. The table of
 * secret names must be on top of the stack. Returns the length of the longest secret that is
 * shorter than `len`, or 0 if there is none. */
static size_t redact_length(lua_State *L, int text, size_t len)
{
    int names = lua_gettop(L);
    size_t next_len = 0;
    for (lua_pushnil(L); lua_next(L, names) != 0; lua_pop(L, 1)) {
        struct span bytes;
        bytes.data = lua_tolstring(L, -2, &bytes.len);
        if (bytes.len == len) {
            redact_one(L, text, bytes, lua_tostring(L, -1));
        } else if (bytes.len < len && bytes.len > next_len) {
            next_len = bytes.len;
        }
    }
    return next_len;
}

/* Longer secrets are replaced first, because one secret may contain another. */
void secret_redact(lua_State *L)
{
    int text = lua_gettop(L);
    if (lua_getfield(L, LUA_REGISTRYINDEX, SECRET_NAMES) == LUA_TTABLE) {
        for (size_t len = SIZE_MAX; len > 0;) {
            len = redact_length(L, text, len);
        }
    }
    lua_settop(L, text);
}
