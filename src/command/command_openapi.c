/* Generates the OpenAPI document (see command_openapi.h). Only Lua code that is embedded in the
 * binary runs here, so the Lua state needs no sandbox. */
#include "command/command_openapi.h"

#include <lauxlib.h>
#include <lualib.h>
#include <string.h>

#include "base/embed.h"
#include "base/json.h"
#include "sandbox/lua_json.h"

/* Appends the JSON member "errors", which lists the public error codes with their HTTP statuses.
 * Internal codes are skipped, because clients see them under the name of a public one. */
static void put_error_codes(struct buf *out)
{
    json_put_key(out, "errors");
    buf_put_u8(out, '[');
    for (int code = ERR_OK + 1; code < ERR_COUNT_; code++) {
        const char *name = error_wire(code);
        /* An internal error code is sent to clients under another code's name. Skip such codes,
         * which are the ones whose name parses back to a different code. */
        if (error_from_wire(name, strlen(name)) == code) {
            json_put_comma(out);
            buf_printf(out, "{\"code\":\"%s\",\"status\":%d}", name, error_http(code));
        }
    }
    buf_put_u8(out, ']');
}

void command_openapi_input(const struct registry *r, const char *server, bool streams,
                           struct buf *input)
{
    buf_put_u8(input, '{');
    json_field_string(input, "version", span_of(USHER_VERSION));
    json_field_string(input, "server", span_of(server));
    json_field_bool(input, "streams", streams);
    put_error_codes(input);
    json_put_key(input, "commands");
    buf_put_u8(input, '[');
    for (size_t i = 0; i < registry_count(r); i++) {
        json_put_comma(input);
        command_json(registry_at(r, i), input);
    }
    buf_put_str(input, "]}");
}

/* A Lua function that runs a module embedded in the binary, and returns the module's result. Its
 * Lua argument is the module's name, such as "node.api.openapi". */
static int run_module(lua_State *L)
{
    const char *name = luaL_gsub(L, luaL_checkstring(L, 1), ".", "/");
    const struct embed_file *file = embed_find(name);
    if (file == NULL) {
        return luaL_error(L, "there is no module %s", name);
    }
    /* The "=" makes Lua show the name unchanged in error messages. Mode "t" accepts only source
     * text, not bytecode. */
    if (luaL_loadbufferx(L, file->text, file->len, lua_pushfstring(L, "=%s", name), "t") !=
        LUA_OK) {
        return lua_error(L);
    }
    lua_call(L, 0, 1);
    return 1;
}

static int require_module(lua_State *L)
{
    luaL_requiref(L, luaL_checkstring(L, 1), run_module, 0);
    return 1;
}

/* Builds the OpenAPI document by running lua/node/api/openapi.lua. This function is called through
 * lua_pcall(). Lua argument 1 points to the input JSON (struct span), and argument 2 points to the
 * output buffer (struct buf). */
static int build(lua_State *L)
{
    const struct span *input = lua_touserdata(L, 1);
    struct buf *out = lua_touserdata(L, 2);
    luaL_openlibs(L);
    lua_register(L, "require", require_module);
    (void)lua_json_open(L, NULL);
    lua_setglobal(L, "json");
    /* The module returns a function. Call it with the decoded input, and encode its result. */
    luaL_requiref(L, "node.api.openapi", run_module, 0);
    lua_json_decode(L, *input);
    lua_call(L, 1, 1);
    lua_json_encode(L, lua_gettop(L), out, NULL);
    return 0;
}

int command_openapi_build(struct span input, struct buf *out, struct error *e)
{
    lua_State *L = luaL_newstate();
    if (L == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    int rc = 0;
    lua_pushcfunction(L, build);
    lua_pushlightuserdata(L, &input);
    lua_pushlightuserdata(L, out);
    if (lua_pcall(L, 2, 0, 0) != LUA_OK) {
        rc = error_set(e, ERR_INTERNAL, "cannot build the OpenAPI document: %s",
                       lua_tostring(L, -1));
    } else if (out->failed) {
        rc = error_set(e, ERR_NOMEM, "out of memory");
    }
    lua_close(L);
    return rc;
}
