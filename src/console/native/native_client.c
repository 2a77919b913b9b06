/* Connections to a node, and their credentials. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/json_find.h"
#include "base/machine_id.h"
#include "console/client/client.h"
#include "console/client/client_tls.h"
#include "console/native/native.h"
#include "console/programs/node/node_programs.h"
#include "node/machine.h"
#include "sandbox/lua_host.h"

#define PASSWORD_CLASS "usher.password"

/* ---- Passwords, which stay out of Lua strings so that they can be overwritten ---- */

static int release_password(lua_State *L)
{
    char **box = lua_touserdata(L, 1);
    password_free(*box);
    *box = NULL;
    return 0;
}

void native_push_password(lua_State *L, char *password)
{
    char **box = native_new_object(L, sizeof *box, PASSWORD_CLASS, NULL, release_password);
    *box = password;
}

const char *native_password_field(lua_State *L, int index)
{
    lua_getfield(L, index, "password");
    char **box = luaL_testudata(L, -1, PASSWORD_CLASS);
    lua_pop(L, 1);
    return box != NULL ? *box : NULL;
}

static int read_password(lua_State *L)
{
    struct error e;
    char *password;
    native_check(L, password_get(luaL_optstring(L, 1, NULL), &password, &e), &e);
    native_push_password(L, password);
    return 1;
}

/* ---- Connecting ---- */

static int connect_client(lua_State *L)
{
    lua_settop(L, 2);
    lua_host_require(L, "console.connection.connection");
    lua_getfield(L, -1, "open");
    lua_rotate(L, 1, 2);
    lua_call(L, 2, 1);
    return 1;
}

/* Every one-shot command needs an ID, and would spend a sixth of its time to start OpenSSL's
 * generator. */
static int random_id(lua_State *L)
{
    unsigned long long bits[2];
    char hex[33];
    int rc = getentropy(bits, sizeof bits);
    ASSERT(rc == 0);
    (void)snprintf(hex, sizeof hex, "%016llx%016llx", bits[0], bits[1]);
    lua_pushstring(L, hex);
    return 1;
}

static int is_listening(lua_State *L)
{
    lua_pushboolean(L, client_is_listening(luaL_checkstring(L, 1)));
    return 1;
}

static int can_listen(lua_State *L)
{
    const int failure = machine_try_bind(luaL_checkstring(L, 1), luaL_checkstring(L, 2));
    errno = failure;
    return luaL_fileresult(L, failure == 0, NULL);
}

static int identify_machine(lua_State *L)
{
    lua_pushinteger(L, (lua_Integer)machine_id(luaL_checkstring(L, 1)));
    return 1;
}

static int trust_file(lua_State *L)
{
    struct error e;
    native_check(L, client_tls_trust_file(luaL_checkstring(L, 1), &e), &e);
    return 0;
}

static int trust_profile_later(lua_State *L)
{
    client_tls_defer_profile(native_text_field(L, 1, "file"), native_text_field(L, 1, "profile"));
    lua_settop(L, 1);
    (void)luaL_ref(L, LUA_REGISTRYINDEX); /* Keeps both strings alive. */
    return 0;
}

static int address_with_scheme(lua_State *L)
{
    bool tls;
    const char *given = luaL_checkstring(L, 1), *bare = client_tls_address(given, &tls);
    lua_pushfstring(L, "%s%s", tls ? "rediss://" : "", tls ? bare : given);
    return 1;
}

static int json_string(lua_State *L)
{
    struct buf json = BUF_INIT;
    json_put_string(&json, native_span(L, 1));
    return native_result(L, 0, &json, NULL);
}

static int hash_text(lua_State *L)
{
    struct span text = native_span(L, 1);
    lua_pushinteger(L, (lua_Integer)hash64(text.data, text.len));
    return 1;
}

static int json_member(lua_State *L)
{
    struct span object = native_span(L, 1), member;
    if (!json_find(object, luaL_checkstring(L, 2), &member)) {
        return 0;
    }
    lua_pushinteger(L, member.data - object.data + 1);
    lua_pushinteger(L, member.data - object.data + (lua_Integer)member.len);
    return 2;
}

/* Returns the elements that remain in the struct json_scan that argument 1 points to. */
static int push_elements(lua_State *L)
{
    struct json_scan *scan = lua_touserdata(L, 1);
    struct span element;
    lua_newtable(L);
    for (lua_Integer i = 1; json_next_element(scan, &element); i++) {
        lua_pushlstring(L, element.data, element.len);
        lua_rawseti(L, -2, i);
    }
    return 1;
}

static int json_elements(lua_State *L)
{
    struct json_scan scan;
    json_scan_init(&scan, native_span(L, 1));
    bool is_list = json_next(&scan) == JSON_LIST;
    lua_pushcfunction(L, push_elements);
    lua_pushlightuserdata(L, &scan);
    int status = is_list ? lua_pcall(L, 1, 1, 0) : LUA_OK;
    json_scan_free(&scan);
    return status == LUA_OK ? is_list : lua_error(L);
}

const luaL_Reg native_client_functions[] = {
    { "connect", connect_client },
    { "read_password", read_password },
    { "can_listen", can_listen },
    { "machine_id", identify_machine },
    { "is_listening", is_listening },
    { "trust_file", trust_file },
    { "trust_profile_later", trust_profile_later },
    { "address_with_scheme", address_with_scheme },
    { "json_member", json_member },
    { "json_elements", json_elements },
    { "random_id", random_id },
    { "hash64", hash_text },
    { "json_string", json_string },
    { NULL, NULL },
};
