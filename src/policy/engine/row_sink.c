/* See row_sink.h. */
#include "policy/engine/row_sink.h"

struct row_sink row_sink_open(lua_State *L, int index, const char *name)
{
    luaL_checkstack(L, LUA_MINSTACK, NULL);
    if (lua_getfield(L, index, name) == LUA_TNIL) {
        return (struct row_sink){ .L = L };
    }
    return (struct row_sink){ L, lua_gettop(L), luaL_testudata(L, -1, ROW_WRITER_CLASS) };
}

bool row_sink_put(const struct row_sink *sink, const struct cell *cells, size_t count)
{
    lua_State *L = sink->L;
    if (sink->writer != NULL) {
        sink->writer->put(L, sink->writer, cells, count);
        return false;
    }
    luaL_checkstack(L, (int)count + 1, NULL);
    lua_pushvalue(L, sink->index);
    for (const struct cell *c = cells; c < cells + count; c++) {
        switch (c->type) {
        case CELL_NULL: lua_pushnil(L); break;
        case CELL_INTEGER: lua_pushinteger(L, c->integer); break;
        case CELL_REAL: lua_pushnumber(L, c->real); break;
        case CELL_TEXT: lua_pushlstring(L, c->text.data, c->text.len); break;
        }
    }
    lua_call(L, (int)count, 1);
    bool result = lua_toboolean(L, -1);
    lua_pop(L, 1);
    return result;
}
