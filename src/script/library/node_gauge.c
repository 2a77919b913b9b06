/* Keeps the text of each metric of script/gauges.h, by its name, in the registry of the built-in
 * commands' VM. */
#include "script/gauges.h"
#include "script/library/library.h"
#include "script/tasks/script_vm.h"

static const char gauges_key = 0;

int node_gauge(lua_State *L)
{
    const char *name = luaL_checkstring(L, 1), *help = luaL_checkstring(L, 2);
    lua_settop(L, 3);
    if (lua_rawgetp(L, LUA_REGISTRYINDEX, &gauges_key) != LUA_TTABLE) {
        lua_newtable(L);
        lua_pushvalue(L, -1);
        lua_rawsetp(L, LUA_REGISTRYINDEX, &gauges_key);
    }
    if (lua_isnil(L, 3)) {
        lua_pushnil(L);
    } else {
        lua_pushfstring(L, "# HELP %s %s\n# TYPE %s gauge\n%s %I\n", name, help, name, name,
                        luaL_checkinteger(L, 3));
    }
    lua_setfield(L, -2, name);
    return 0;
}

void scripts_gauges(const struct scripts *s, struct buf *out)
{
    lua_State *L = s->shipped->sandbox.L;
    if (lua_rawgetp(L, LUA_REGISTRYINDEX, &gauges_key) == LUA_TTABLE) {
        for (lua_pushnil(L); lua_next(L, -2) != 0; lua_pop(L, 1)) {
            buf_put_str(out, lua_tostring(L, -1));
        }
    }
    lua_pop(L, 1);
}
