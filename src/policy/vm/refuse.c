/* Raises rejections as Lua error values. */
#include "policy/vm/refuse.h"

#include <stdarg.h>

static void push_refusal(lua_State *L, const struct error *e)
{
    lua_createtable(L, 0, 4);
    lua_pushstring(L, error_wire(e->code));
    lua_setfield(L, -2, "code");
    lua_pushstring(L, e->message);
    lua_setfield(L, -2, "message");
    if (e->hint[0] != 0) {
        lua_pushstring(L, e->hint);
        lua_setfield(L, -2, "hint");
    }
}

int vm_refuse(lua_State *L, const struct error *e)
{
    push_refusal(L, e);
    return lua_error(L);
}

int vm_refuse_seat(lua_State *L, const struct error *e, struct span seat)
{
    push_refusal(L, e);
    lua_pushlstring(L, seat.data, seat.len);
    lua_setfield(L, -2, "seat");
    return lua_error(L);
}

int vm_refusef(lua_State *L, int code, const char *fmt, ...)
{
    struct error e;
    error_clear(&e);
    va_list args;
    va_start(args, fmt);
    (void)error_vset(&e, code, fmt, args);
    va_end(args);
    return vm_refuse(L, &e);
}
