#include "sandbox/lua_host.h"

#include <lauxlib.h>
#include <lualib.h>

#include "base/embed.h"
#include "sandbox/load_text.h"
#include "sandbox/lua_json.h"

#define LOADER "base/host"

static int built_in_source(lua_State *L)
{
    const struct embed_file *file = embed_find(luaL_checkstring(L, 1));
    if (file == NULL) {
        return 0;
    }
    lua_pushlstring(L, file->text, file->len);
    return 1;
}

/* compile(name) returns a built-in file as a function, or nothing if there is no such file. */
static int built_in_function(lua_State *L)
{
    const struct embed_file *file = embed_find(luaL_checkstring(L, 1));
    if (file == NULL) {
        return 0;
    }
    const char *chunk_name = lua_pushfstring(L, "@%s.lua", file->name);
    return load_lua_text(L, file->text, file->len, chunk_name) == LUA_OK ? 1 : lua_error(L);
}

static int built_in_names(lua_State *L)
{
    lua_newtable(L);
    for (lua_Integer i = 0; embed_files[i].name != NULL; i++) {
        lua_pushstring(L, embed_files[i].name);
        lua_rawseti(L, -2, i + 1);
    }
    return 1;
}

/* syntax_error(text, chunk_name) returns why the text does not compile, with advice. */
static int syntax_error(lua_State *L)
{
    size_t len;
    const char *text = luaL_checklstring(L, 1, &len);
    return load_lua_text(L, text, len, luaL_checkstring(L, 2)) != LUA_OK;
}

static int open_host(lua_State *L)
{
    luaL_openlibs(L);
    lua_pushcfunction(L, built_in_function);
    lua_pushliteral(L, LOADER);
    lua_call(L, 1, 1);
    lua_pushcfunction(L, built_in_source);
    lua_pushcfunction(L, built_in_names);
    (void)lua_json_open(L, NULL);
    lua_pushcfunction(L, built_in_function);
    lua_pushcfunction(L, syntax_error);
    lua_call(L, 5, 1);
    lua_getfield(L, -1, "require");
    lua_setfield(L, LUA_REGISTRYINDEX, LOADER);
    return 0;
}

lua_State *lua_host_new(struct error *e)
{
    lua_State *L = luaL_newstate();
    if (L == NULL) {
        error_set(e, ERR_NOMEM, "out of memory");
    } else if (lua_host_call(L, open_host, NULL, e) != 0) {
        lua_close(L);
        return NULL;
    }
    return L;
}

void lua_host_require(lua_State *L, const char *module)
{
    lua_getfield(L, LUA_REGISTRYINDEX, LOADER);
    lua_pushstring(L, module);
    lua_call(L, 1, 1);
}

int lua_host_call(lua_State *L, lua_CFunction f, void *arg, struct error *e)
{
    lua_pushcfunction(L, f);
    lua_pushlightuserdata(L, arg);
    if (lua_pcall(L, 1, 0, 0) == LUA_OK) {
        return 0;
    }
    error_set(e, ERR_INTERNAL, "%s", lua_isstring(L, -1) ? lua_tostring(L, -1) : "a Lua error");
    lua_pop(L, 1);
    return ERR_INTERNAL;
}

int lua_host_run(lua_CFunction f, void *arg, struct error *e)
{
    lua_State *L = lua_host_new(e);
    if (L == NULL) {
        return ERR_NOMEM;
    }
    int code = lua_host_call(L, f, arg, e);
    lua_close(L);
    return code;
}
