/* Runs the fuzzer in the Lua file that LUA_TARGET names. The file gets the module checks.lua and
 * the function sandboxed() as its arguments, and returns a function of the input. A Lua error is a
 * finding. Each pair of consecutive lines of Lua counts as coverage. Start the program in the root
 * of the source tree.
 *
 * The state has no sandbox, because the sandbox's pool would hide overruns from ASan. */
#include <lstate.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "sandbox/lua_codecs.h"
#include "sandbox/lua_host.h"
#include "sandbox/lua_json.h"
#include "sandbox/lua_time_zone.h"
#include "sandbox/sandbox.h"

#define SANDBOX_BYTES        (64u << 20)
#define SANDBOX_INSTRUCTIONS 100000
#define COUNTERS             32768

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

__attribute__((used, section("__libfuzzer_extra_counters"))) static uint8_t counters[COUNTERS];
static uint32_t last_place;
static struct sandbox sandbox;

/* Reads Lua's own structures, because lua_getinfo() would take most of the run time. */
__attribute__((no_sanitize("address", "undefined"))) static void count_line(lua_State *L,
                                                                            lua_Debug *event)
{
    const Proto *f = clLvalue(s2v(L->ci->func.p))->p;
    uint32_t place = (uint32_t)f->sizecode * 7919 + (uint32_t)event->currentline;
    place = place * 2654435761u >> 16;
    uint8_t *counter = &counters[(place ^ last_place >> 1) % COUNTERS];
    *counter = (uint8_t)(*counter + (*counter < UINT8_MAX));
    last_place = place;
}

/* Copies the values from index `first` on. Tables and functions become nil. */
static void copy_values(lua_State *from, int first, lua_State *to)
{
    luaL_checkstack(to, lua_gettop(from), NULL);
    for (int i = first; i <= lua_gettop(from); i++) {
        if (lua_isinteger(from, i)) {
            lua_pushinteger(to, lua_tointeger(from, i));
        } else if (lua_type(from, i) == LUA_TNUMBER) {
            lua_pushnumber(to, lua_tonumber(from, i));
        } else if (lua_type(from, i) == LUA_TSTRING) {
            lua_pushlstring(to, lua_tostring(from, i), lua_rawlen(from, i));
        } else if (lua_isboolean(from, i)) {
            lua_pushboolean(to, lua_toboolean(from, i));
        } else {
            lua_pushnil(to);
        }
    }
}

static int call_sandboxed(lua_State *L)
{
    int results;
    lua_State *co = lua_newthread(sandbox.L);
    lua_rawgeti(co, LUA_REGISTRYINDEX, lua_tointeger(L, lua_upvalueindex(1)));
    copy_values(L, 1, co);
    sandbox_arm(&sandbox, co, SANDBOX_INSTRUCTIONS);
    int status = lua_resume(co, NULL, lua_gettop(L), &results);
    sandbox_disarm(co);
    lua_settop(L, 0);
    if (!sandbox.over && !sandbox.no_memory) {
        lua_pushboolean(L, status == LUA_OK);
        copy_values(co, status == LUA_OK ? 1 : lua_gettop(co), L);
    }
    lua_settop(sandbox.L, 0);
    return lua_gettop(L);
}

/* sandboxed(code) returns a function that runs the code in the sandbox. Its results are those of
 * pcall(), or none if the code has reached a limit. */
static int sandboxed(lua_State *L)
{
    struct error e;
    if (sandbox_compile(sandbox.L, span_of(luaL_checkstring(L, 1)), "sandboxed", &e) != 0) {
        return luaL_error(L, "%s", e.message);
    }
    lua_pushinteger(L, luaL_ref(sandbox.L, LUA_REGISTRYINDEX));
    lua_pushcclosure(L, call_sandboxed, 1);
    return 1;
}

static void load_file(lua_State *L, const char *path)
{
    if (luaL_loadfile(L, path) != LUA_OK) {
        lua_error(L);
    }
}

static int open_target(lua_State *L)
{
    lua_json_open(sandbox.L, NULL);
    sandbox_set_global(sandbox.L, "json");

    lua_host_require(L, "base.host");
    lua_getfield(L, -1, "require");
    lua_setglobal(L, "require");
    lua_getfield(L, -1, "json");
    lua_setglobal(L, "json");
    lua_getfield(L, -1, "provided");
    lua_codecs_open(L);
    lua_setfield(L, -2, "base/codecs");
    lua_time_zone_open(L);
    lua_setfield(L, -2, "base/tzdata");

    load_file(L, LUA_TARGET);
    load_file(L, "tests/fuzz/checks.lua");
    lua_call(L, 0, 1);
    lua_pushcfunction(L, sandboxed);
    lua_call(L, 2, 1);
    lua_setfield(L, LUA_REGISTRYINDEX, LUA_TARGET);
    return 0;
}

static int report(lua_State *L)
{
    luaL_traceback(L, L, luaL_tolstring(L, 1, NULL), 1);
    (void)fprintf(stderr, "finding: %s\n", lua_tostring(L, -1));
    abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static lua_State *L;
    if (L == NULL) {
        struct error e;
        if (sandbox_open(&sandbox, SANDBOX_BYTES, &e) != 0 || (L = lua_host_new(&e)) == NULL ||
            lua_host_call(L, open_target, NULL, &e) != 0) {
            (void)fprintf(stderr, "%s\n", e.message);
            abort();
        }
        lua_sethook(L, count_line, LUA_MASKLINE, 0);
        lua_pushcfunction(L, report);
    }
    last_place = 0;
    lua_getfield(L, LUA_REGISTRYINDEX, LUA_TARGET);
    lua_pushlstring(L, (const char *)data, size);
    if (lua_pcall(L, 1, 0, 1) != LUA_OK) {
        abort(); /* Lua does not call report() if it runs out of memory. */
    }
    return 0;
}
