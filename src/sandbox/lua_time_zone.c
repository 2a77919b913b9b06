/* Exposes time zones to Lua. lua/base/tzdata.lua documents the functions. A function that
 * fails returns nil, a message, an error code and a hint. check(), offset() and utc() accept the
 * bytes of a TZif file in place of a zone's name. */
#include "sandbox/lua_time_zone.h"

#include <lauxlib.h>

#include "base/time_zone.h"
#include "sandbox/lua_fields.h"

/* Pushes nil, the message, the error code and the hint, and returns their number. */
static int push_error(lua_State *L, const struct error *e)
{
    lua_pushnil(L);
    lua_pushstring(L, e->message);
    lua_pushstring(L, error_wire(e->code));
    lua_pushstring(L, e->hint[0] != 0 ? e->hint : NULL);
    return 4;
}

/* Implements check(zone), which returns true if the time zone exists and can be loaded. `zone` is a
 * zone's name or the bytes of a TZif file. */
static int zone_check(lua_State *L)
{
    struct span zone = fields_check_span(L, 1);
    struct tzif file;
    struct error e;
    /* If `zone` is not a valid TZif file, treat it as a zone's name. */
    if (!tzif_read(zone, &file) && time_zone_check(zone, &e) != 0) {
        return push_error(L, &e);
    }
    lua_pushboolean(L, true);
    return 1;
}

/* Implements offset(zone, utc_s), which returns the zone's offset from UTC at that time, in
 * seconds. `zone` is a zone's name or the bytes of a TZif file. */
static int zone_offset(lua_State *L)
{
    struct span zone = fields_check_span(L, 1);
    int64_t utc_s = luaL_checkinteger(L, 2);
    int32_t offset_s;
    struct tzif file;
    struct error e;
    if (tzif_read(zone, &file)) {
        offset_s = tzif_offset(&file, utc_s);
    } else if (time_zone_offset(zone, utc_s, &offset_s, &e) != 0) {
        return push_error(L, &e);
    }
    lua_pushinteger(L, offset_s);
    return 1;
}

/* Implements utc(zone, local_s), which returns two values: the local time converted to UTC, and
 * whether a clock change skips that local time. `zone` is a zone's name or the bytes of a TZif
 * file. */
static int zone_utc(lua_State *L)
{
    struct span zone = fields_check_span(L, 1);
    int64_t local_s = luaL_checkinteger(L, 2), utc_s;
    bool skipped;
    struct tzif file;
    struct error e;
    if (tzif_read(zone, &file)) {
        utc_s = tzif_utc(&file, local_s, &skipped);
    } else if (time_zone_utc(zone, local_s, &utc_s, &skipped, &e) != 0) {
        return push_error(L, &e);
    }
    lua_pushinteger(L, utc_s);
    lua_pushboolean(L, skipped);
    return 2;
}

/* Implements parse(text[, zone]), which parses a date and time. The argument `zone` (default UTC)
 * applies if the text has neither an offset nor a zone name. Returns a table with the fields `ms`
 * (the time in UTC), `is_local` (the text has neither of the two), `skipped` (a clock change skips
 * that time) and `zone` (the zone name in the text, if any). */
static int zone_parse(lua_State *L)
{
    struct span zone = lua_isnoneornil(L, 2) ? SPAN_EMPTY : fields_check_span(L, 2);
    struct parsed_time time;
    struct error e;
    if (time_zone_parse(fields_check_span(L, 1), zone, &time, &e) != 0) {
        return push_error(L, &e);
    }
    lua_createtable(L, 0, 4);
    fields_set_integer(L, "ms", time.utc_ms);
    fields_set_bool(L, "is_local", time.local);
    fields_set_bool(L, "skipped", time.skipped);
    if (time.zone.len > 0) {
        fields_set_span(L, "zone", time.zone);
    }
    return 1;
}

/* Pushes the contents of the struct buf that is passed as light userdata. */
static int push_buffer(lua_State *L)
{
    const struct buf *text = lua_touserdata(L, 1);
    lua_pushlstring(L, (const char *)text->data, text->len);
    return 1;
}

/* Implements rules(), which returns a line "NAME RULE" for each time zone, where RULE is its POSIX
 * TZ string. */
static int zone_rules(lua_State *L)
{
    struct buf text = BUF_INIT;
    time_zone_put_rules(&text);
    /* Push the text in a protected call, so that an out-of-memory error cannot leak the buffer. */
    lua_pushcfunction(L, push_buffer);
    lua_pushlightuserdata(L, &text);
    bool failed = lua_pcall(L, 1, 1, 0) != LUA_OK || text.failed;
    buf_free(&text);
    return failed ? luaL_error(L, "out of memory") : 1;
}

void lua_time_zone_open(lua_State *L)
{
    static const luaL_Reg functions[] = { { "check", zone_check }, { "offset", zone_offset },
                                          { "utc", zone_utc },     { "parse", zone_parse },
                                          { "rules", zone_rules }, { NULL, NULL } };
    luaL_newlib(L, functions);
}
