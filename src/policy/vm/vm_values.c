/* Converts and validates plain values that pass between C and the policy's Lua code, and raises
 * rejections. */
#include <lauxlib.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"

void vm_push_builtin_function(lua_State *L, const char *module, const char *name)
{
    lua_rawgeti(L, LUA_REGISTRYINDEX, sandbox_of(L)->globals);
    lua_getfield(L, -1, "require");
    lua_pushstring(L, module);
    lua_call(L, 1, 1);
    lua_getfield(L, -1, name);
    lua_replace(L, -3);
    lua_pop(L, 1);
}

int vm_script_error(lua_State *L, const char *fmt, ...)
{
    char text[ERROR_MESSAGE_BYTES], where[SANDBOX_WHERE_BYTES];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    sandbox_where(L, where);
    lua_pushfstring(L, "%s%s%s", where, where[0] != 0 ? ": " : "", text);
    return lua_error(L);
}

void vm_where_defined(lua_State *L, int index, char where[SANDBOX_WHERE_BYTES])
{
    lua_Debug at;
    lua_pushvalue(L, index);
    lua_getinfo(L, ">S", &at);
    if (at.linedefined > 0) {
        (void)snprintf(where, SANDBOX_WHERE_BYTES, "%s:%d", at.short_src, at.linedefined);
    } else {
        (void)snprintf(where, SANDBOX_WHERE_BYTES, "a built-in function");
    }
}

void vm_push_span(lua_State *L, struct span s)
{
    lua_pushlstring(L, s.data != NULL ? s.data : "", s.len);
}

struct span vm_to_span(lua_State *L, int index)
{
    size_t len;
    const char *s = lua_tolstring(L, index, &len);
    return span_make(s, len);
}

struct span vm_check_span(lua_State *L, int index, const char *what)
{
    if (lua_type(L, index) != LUA_TSTRING) {
        vm_script_error(L, "%s must be a string, not %s", what, luaL_typename(L, index));
    }
    return vm_to_span(L, index);
}

void vm_check_type(lua_State *L, int index, int type, const char *what)
{
    if (lua_type(L, index) != type) {
        vm_script_error(L, "%s must be a %s, not a %s", what, lua_typename(L, type),
                        luaL_typename(L, index));
    }
}

lua_Integer vm_check_integer(lua_State *L, int index, const char *what)
{
    int is_integer = 0;
    lua_Integer n = lua_tointegerx(L, index, &is_integer);
    if (!is_integer || lua_type(L, index) != LUA_TNUMBER) {
        vm_script_error(L, "%s must be an integer", what);
    }
    return n;
}

uint64_t vm_check_duration(lua_State *L, int index, const char *what)
{
    uint64_t ms = 0;
    if (lua_type(L, index) == LUA_TNUMBER) {
        vm_script_error(L, "%s needs a unit, as in \"15m\" or ms .. \"ms\"", what);
    }
    if (lua_type(L, index) != LUA_TSTRING || !text_duration_ms(vm_to_span(L, index), &ms)) {
        vm_script_error(L, "%s must be a duration such as \"15m\"", what);
    }
    return ms;
}

struct span vm_check_json(lua_State *L, int index, const char *what)
{
    struct span text = vm_check_span(L, index, what);
    struct error e;
    error_clear(&e);
    if (text.len > JSON_TEXT_BYTES_MAX) {
        vm_rejectf(L, ERR_TOOBIG, "%s has %zu bytes, but the limit is %d", what, text.len,
                   JSON_TEXT_BYTES_MAX);
    }
    if (text.len > 0 && lua_json_check(text, &e) != 0) {
        error_prefix(&e, "%s", what);
        vm_reject(L, &e);
    }
    return text;
}

int vm_fields_next(lua_State *L, int table, const char *const *names, const char *what)
{
    if (!lua_next(L, table)) {
        return -1;
    }
    if (lua_type(L, -2) == LUA_TSTRING) {
        const char *key = lua_tostring(L, -2);
        for (int i = 0; names[i] != NULL; i++) {
            /* Comparing the first characters avoids most calls of strcmp(). */
            if (names[i][0] == key[0] && strcmp(names[i], key) == 0) {
                return i;
            }
        }
        const char *near = text_nearest(span_of(key), names);
        if (near != NULL) {
            vm_script_error(L, "%s: unknown field '%s', did you mean '%s'?", what, key, near);
        }
        vm_script_error(L, "%s: unknown field '%s'", what, key);
    }
    return vm_script_error(L, "%s: field names must be strings", what);
}

/* ---- Rejections ------------------------------------------------------------------------------ */

/* Sets `reason` and `values` in the table on top of the stack. [-0, +0] */
static void set_reason(lua_State *L, const struct error *e)
{
    const char *reason = error_reason_name(e);
    if (reason == NULL) {
        return;
    }
    lua_pushstring(L, reason);
    lua_setfield(L, -2, "reason");
    lua_createtable(L, 0, e->values_count);
    for (unsigned i = 0; i < e->values_count; i++) {
        struct error_value value = error_value(e, i);
        if (value.is_number) {
            lua_pushinteger(L, strtoll(value.text, NULL, 10));
        } else {
            lua_pushlstring(L, value.text, value.len);
        }
        lua_setfield(L, -2, value.name);
    }
    lua_setfield(L, -2, "values");
}

static void push_rejection(lua_State *L, const struct error *e)
{
    luaL_checkstack(L, 3, NULL);
    lua_createtable(L, 0, 8);
    set_reason(L, e);
    lua_pushstring(L, error_wire(e->code));
    lua_setfield(L, -2, "code");
    lua_pushstring(L, e->message);
    lua_setfield(L, -2, "message");
    if (e->hint[0] != 0) {
        lua_pushstring(L, e->hint);
        lua_setfield(L, -2, "hint");
    }
}

int vm_reject(lua_State *L, const struct error *e)
{
    push_rejection(L, e);
    return lua_error(L);
}

int vm_reject_seat(lua_State *L, const struct error *e, struct span seat)
{
    push_rejection(L, e);
    lua_pushlstring(L, seat.data, seat.len);
    lua_setfield(L, -2, "seat");
    return lua_error(L);
}

int vm_rejectf(lua_State *L, int code, const char *fmt, ...)
{
    struct error e;
    error_clear(&e);
    va_list args;
    va_start(args, fmt);
    (void)error_vset(&e, code, fmt, args);
    va_end(args);
    return vm_reject(L, &e);
}

int vm_reject_because(lua_State *L, int code, enum error_reason reason, const char *fmt, ...)
{
    struct error e;
    va_list args;
    va_start(args, fmt);
    (void)error_vbecause(&e, code, reason, fmt, args);
    va_end(args);
    return vm_reject(L, &e);
}

struct span vm_text_member(lua_State *L, int table, const char *name)
{
    int type = lua_getfield(L, table, name);
    if (type != LUA_TNIL) {
        vm_check_type(L, -1, LUA_TSTRING, name);
    }
    struct span text = type != LUA_TNIL ? vm_to_span(L, -1) : SPAN_EMPTY;
    lua_pop(L, 1);
    return text;
}

int64_t vm_integer_member(lua_State *L, int table, const char *name)
{
    int64_t value = lua_getfield(L, table, name) != LUA_TNIL ? vm_check_integer(L, -1, name) : 0;
    lua_pop(L, 1);
    return value;
}

uint64_t vm_unsigned_member(lua_State *L, int table, const char *name, int64_t max)
{
    int64_t value = vm_integer_member(L, table, name);
    if (value < 0 || value > max) {
        vm_rejectf(L, ERR_BADARG, "%s is out of range", name);
    }
    return (uint64_t)value;
}

bool vm_flag_member(lua_State *L, int table, const char *name)
{
    lua_getfield(L, table, name);
    bool value = lua_toboolean(L, -1) != 0;
    lua_pop(L, 1);
    return value;
}

void vm_set_integer(lua_State *L, const char *name, int64_t value)
{
    lua_pushinteger(L, value);
    lua_setfield(L, -2, name);
}
