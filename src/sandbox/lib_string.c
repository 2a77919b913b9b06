/* The sandbox's `string` library.
 *
 * Functions that make a single pass over their argument are used unchanged from Lua. They cannot
 * run long, and allocating their results counts against the script's instruction budget. find,
 * match, gmatch and gsub use the bounded pattern matcher. rep limits the size of its result. format
 * allows at most two digits of width and never prints addresses. dump, pack and unpack are
 * omitted. */
#include <lauxlib.h>
#include <limits.h>
#include <lualib.h>
#include <string.h>

#include "base/limits.h"
#include "sandbox/lua_pattern.h"
#include "sandbox/sandbox.h"

/* Implements string.rep, with a limit on the size of the result. */
static int s_rep(lua_State *L)
{
    size_t len, sep_len;
    const char *s = luaL_checklstring(L, 1, &len);
    lua_Integer n = luaL_checkinteger(L, 2);
    const char *sep = luaL_optlstring(L, 3, "", &sep_len);
    if (n <= 0 || (len == 0 && sep_len == 0)) {
        lua_pushliteral(L, "");
        return 1;
    }
    /* The result may be at most half as large as the largest allowed memory block. Dividing the
     * limit, instead of multiplying by n, avoids an overflow. */
    if ((lua_Unsigned)n > SANDBOX_BLOCK_BYTES_MAX / 2 / (len + sep_len)) {
        return luaL_error(L, "resulting string too large");
    }
    size_t total = (size_t)n * len + (size_t)(n - 1) * sep_len;
    sandbox_charge(L, (uint64_t)n / 8 + total / 64);
    luaL_Buffer b;
    char *p = luaL_buffinitsize(L, &b, total);
    for (lua_Integer i = 0; i < n; i++) {
        memcpy(p, s, len);
        p += len;
        if (sep_len > 0 && i < n - 1) {
            memcpy(p, sep, sep_len);
            p += sep_len;
        }
    }
    luaL_pushresultsize(&b, total);
    return 1;
}

/* Converts a Lua start position (1-based, or negative from the end) to a 0-based offset. The result
 * may be past the end of the string. */
static size_t start_of(lua_Integer at, size_t len)
{
    if (at > 0) {
        return (size_t)at - 1;
    }
    if (at == 0 || at < -(lua_Integer)len) {
        return 0;
    }
    return len - (size_t)(-at);
}

/* Searches `s` from offset `at` for the literal text `p`, and pushes the results of string.find. */
static int find_plain(lua_State *L, const char *s, size_t len, size_t at, const char *p,
                      size_t plen)
{
    sandbox_charge(L, (len - at) / 64);
    const char *hit = plen == 0 ? s + at : memmem(s + at, len - at, p, plen);
    if (hit == NULL) {
        lua_pushnil(L);
        return 1;
    }
    lua_pushinteger(L, hit - s + 1);
    lua_pushinteger(L, hit - s + (ptrdiff_t)plen);
    return 2;
}

/* Returns true if `p` has a character that is special in Lua patterns, so that a plain search is
 * not enough. A NUL byte also counts as special. */
static bool has_specials(const char *p, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (p[i] == 0 || strchr("^$*+?.([%-", p[i]) != NULL) {
            return true;
        }
    }
    return false;
}

/* Implements string.find if `find` is true, and string.match otherwise. */
static int find_or_match(lua_State *L, bool find)
{
    size_t len, plen;
    const char *s = luaL_checklstring(L, 1, &len), *p = luaL_checklstring(L, 2, &plen);
    size_t at = start_of(luaL_optinteger(L, 3, 1), len);
    if (at > len) {
        lua_pushnil(L);
        return 1;
    }
    if (find && (lua_toboolean(L, 4) || !has_specials(p, plen))) { /* Argument 4 is `plain`. */
        return find_plain(L, s, len, at, p, plen);
    }
    struct pattern m;
    pattern_init(&m, L, s, len, p + plen);
    bool anchor = plen > 0 && *p == '^';
    p += anchor;
    for (const char *from = s + at; from <= s + len; from++) {
        from = anchor ? from : pattern_skip(&m, from, p);
        const char *end = pattern_match(&m, from, p);
        if (end != NULL) {
            if (!find) {
                return pattern_push_all(&m, from, end);
            }
            lua_pushinteger(L, from - s + 1);
            lua_pushinteger(L, end - s);
            return 2 + pattern_push_all(&m, NULL, NULL); /* The start, the end and any captures. */
        }
        if (anchor) {
            break;
        }
    }
    lua_pushnil(L);
    return 1;
}

static int s_find(lua_State *L) { return find_or_match(L, true); }
static int s_match(lua_State *L) { return find_or_match(L, false); }

/* The iterator of gmatch. Its upvalues are the string, the pattern, the offset at which to
 * continue, and the end of the last match (-1 if none). */
static int gmatch_step(lua_State *L)
{
    size_t len, plen;
    const char *s = lua_tolstring(L, lua_upvalueindex(1), &len);
    const char *p = lua_tolstring(L, lua_upvalueindex(2), &plen);
    lua_Integer at = lua_tointeger(L, lua_upvalueindex(3));
    lua_Integer last_end = lua_tointeger(L, lua_upvalueindex(4));
    struct pattern m;
    pattern_init(&m, L, s, len, p + plen);
    for (; at <= (lua_Integer)len; at++) {
        const char *end = pattern_match(&m, s + at, p);
        /* Skip an empty match at the position where the previous match ended. */
        if (end != NULL && end - s != last_end) {
            lua_pushinteger(L, end - s);
            lua_copy(L, -1, lua_upvalueindex(3));
            lua_replace(L, lua_upvalueindex(4));
            return pattern_push_all(&m, s + at, end);
        }
    }
    return 0;
}

/* Implements string.gmatch with the pattern matcher that the budget can interrupt. */
static int s_gmatch(lua_State *L)
{
    size_t len;
    (void)luaL_checklstring(L, 1, &len);
    (void)luaL_checkstring(L, 2);
    size_t at = start_of(luaL_optinteger(L, 3, 1), len);
    lua_settop(L, 2);
    /* The iterator's upvalues are the string, the pattern, the offset at which to start, and the
     * end of the last match (-1 for none). An offset past the end is clamped to len + 1, where the
     * iterator finds nothing. */
    lua_pushinteger(L, at > len ? (lua_Integer)len + 1 : (lua_Integer)at);
    lua_pushinteger(L, -1);
    lua_pushcclosure(L, gmatch_step, 4);
    return 1;
}

/* Appends the replacement string (argument 3 of gsub) to `b` for the match from `s` to `e`. %0
 * expands to the whole match, %1 to %9 to the captures, and %% to a percent sign. */
static void add_template(struct pattern *m, luaL_Buffer *b, const char *s, const char *e)
{
    size_t len;
    const char *t = lua_tolstring(m->L, 3, &len);
    for (size_t i = 0; i < len; i++) {
        if (t[i] != '%') {
            luaL_addchar(b, t[i]);
            continue;
        }
        i++;
        if (i < len && t[i] == '%') {
            luaL_addchar(b, '%');
        } else if (i < len && t[i] == '0') {
            luaL_addlstring(b, s, (size_t)(e - s));
        } else if (i < len && t[i] >= '1' && t[i] <= '9') {
            pattern_push(m, t[i] - '1', s, e);
            /* Replace the capture with its string form, because a position capture is an
             * integer. */
            (void)luaL_tolstring(m->L, -1, NULL);
            lua_remove(m->L, -2);
            luaL_addvalue(b);
        } else {
            luaL_error(m->L, "invalid use of '%%' in replacement string");
        }
    }
}

/* Appends the replacement for the match from `s` to `e`, according to gsub's third argument. */
static void add_replacement(struct pattern *m, luaL_Buffer *b, const char *s, const char *e)
{
    lua_State *L = m->L;
    switch (lua_type(L, 3)) {
    case LUA_TFUNCTION: {
        lua_pushvalue(L, 3);
        int n = pattern_push_all(m, s, e);
        lua_call(L, n, 1);
        break;
    }
    case LUA_TTABLE:
        pattern_push(m, 0, s, e);
        lua_gettable(L, 3);
        break;
    default: add_template(m, b, s, e); return;
    }
    if (!lua_toboolean(L, -1)) { /* A replacement of nil or false keeps the matched text. */
        lua_pop(L, 1);
        luaL_addlstring(b, s, (size_t)(e - s));
    } else if (!lua_isstring(L, -1)) {
        luaL_error(L, "invalid replacement value (a %s)", luaL_typename(L, -1));
    } else {
        luaL_addvalue(b);
    }
}

/* Implements string.gsub. Unlike Lua's own version, it stops when the script's instruction budget
 * runs out. */
static int s_gsub(lua_State *L)
{
    size_t len, plen;
    const char *src = luaL_checklstring(L, 1, &len), *p = luaL_checklstring(L, 2, &plen);
    int type = lua_type(L, 3);
    luaL_argexpected(L,
                     type == LUA_TNUMBER || type == LUA_TSTRING || type == LUA_TFUNCTION ||
                         type == LUA_TTABLE,
                     3, "string/function/table");
    lua_Integer max = luaL_optinteger(L, 4, (lua_Integer)len + 1), replaced = 0;
    bool anchor = plen > 0 && *p == '^';
    struct pattern m;
    pattern_init(&m, L, src, len, p + plen);
    p += anchor;
    const char *s = src, *copied = src, *last_end = NULL;
    luaL_Buffer b;
    luaL_buffinit(L, &b);
    while (replaced < max) {
        s = anchor ? s : pattern_skip(&m, s, p);
        const char *end = pattern_match(&m, s, p);
        /* An empty match where the previous match ended does not count. */
        if (end != NULL && end != last_end) {
            replaced++;
            luaL_addlstring(&b, copied, (size_t)(s - copied));
            add_replacement(&m, &b, s, end);
            s = copied = last_end = end;
        } else if (s < src + len) {
            s++;
        } else {
            break;
        }
        if (anchor) {
            break;
        }
    }
    if (replaced == 0) {
        lua_pushvalue(L, 1);
    } else {
        luaL_addlstring(&b, copied, (size_t)(src + len - copied));
        luaL_pushresult(&b);
    }
    lua_pushinteger(L, replaced);
    return 2;
}

/* Validates one format specifier and returns its conversion letter. *p must point just after the
 * '%', and is advanced past the specifier. The width and the precision may have at most two digits
 * each. An invalid specifier raises an error. */
static char read_specifier(lua_State *L, const char **p)
{
    const char *s = *p;
    s += strspn(s, "-+ #0");
    size_t width_digits = strspn(s, "0123456789");
    s += width_digits;
    size_t precision_digits = 0;
    if (*s == '.') {
        s++;
        precision_digits = strspn(s, "0123456789");
        s += precision_digits;
    }
    if (width_digits > 2 || precision_digits > 2 || *s == 0 ||
        strchr("diuoxXcsqaAeEfFgG%", *s) == NULL) {
        luaL_error(L, "invalid conversion '%%%s' to 'format'", *p);
    }
    *p = s + 1;
    return *s;
}

#define SIMPLE_WIDTH_MAX 20 /* The number of digits of the largest 64-bit integer. */

/* Appends an integer in base 10 or 16, padded with zeros to `width` digits. */
static void add_digits(luaL_Buffer *out, lua_Unsigned value, bool is_hex, size_t width)
{
    char text[SIMPLE_WIDTH_MAX];
    size_t at = sizeof text;
    do {
        text[--at] = "0123456789abcdef"[is_hex ? value % 16 : value % 10];
        value = is_hex ? value / 16 : value / 10;
    } while (value > 0 || sizeof text - at < width);
    luaL_addlstring(out, text + at, sizeof text - at);
}

/* Implements the common cases of string.format, for the format string from `p` to `end`. It is
 * faster than Lua's own version, which calls snprintf() for every number. It supports %s with a
 * string, and %d or %x with a non-negative integer and optional zero padding, as in %016x. On
 * success, it pushes the result and returns true. For anything else it returns false, and may leave
 * extra values on the stack. */
static bool format_simple(lua_State *L, const char *p, const char *end)
{
    int top = lua_gettop(L), arg = 1;
    luaL_Buffer out;
    luaL_buffinit(L, &out);
    for (const char *percent; (percent = memchr(p, '%', (size_t)(end - p))) != NULL; p++) {
        luaL_addlstring(&out, p, (size_t)(percent - p));
        p = percent + 1;
        size_t width = 0;
        if (*p == '0') {
            /* Read at most two digits of width after the "%0". */
            for (p++; *p >= '0' && *p <= '9' && p - percent < 4; p++) {
                width = width * 10 + (size_t)(*p - '0');
            }
        }
        if (++arg > top || width > SIMPLE_WIDTH_MAX) {
            return false;
        }
        if (*p == 's' && p == percent + 1 && lua_type(L, arg) == LUA_TSTRING) {
            size_t len;
            const char *text = lua_tolstring(L, arg, &len);
            luaL_addlstring(&out, text, len);
        } else if ((*p == 'd' || *p == 'x') && lua_isinteger(L, arg) &&
                   lua_tointeger(L, arg) >= 0) {
            add_digits(&out, (lua_Unsigned)lua_tointeger(L, arg), *p == 'x', width);
        } else {
            return false;
        }
    }
    luaL_addlstring(&out, p, (size_t)(end - p));
    luaL_pushresult(&out);
    return true;
}

/* Implements string.format. It tries format_simple() first. If that cannot handle the format, it
 * validates the specifiers, converts %s arguments to strings, and calls Lua's own string.format
 * (upvalue 1). */
static int s_format(lua_State *L)
{
    size_t len;
    const char *p = luaL_checklstring(L, 1, &len), *end = p + len;
    int top = lua_gettop(L), arg = 1;
    if (format_simple(L, p, end)) {
        return 1;
    }
    lua_settop(L, top);
    while (p < end) {
        if (*p++ != '%') {
            continue;
        }
        char letter = read_specifier(L, &p);
        if (letter == '%') {
            continue;
        }
        if (++arg > top) {
            return luaL_argerror(L, arg, "no value");
        }
        if (letter == 's' && lua_type(L, arg) != LUA_TSTRING) {
            sandbox_tostring(L, arg, NULL);
            lua_replace(L, arg);
            lua_settop(L, top);
        }
    }
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_insert(L, 1);
    lua_call(L, top, 1);
    return 1;
}

/* Functions that could use too much time or memory are replaced by versions with limits, and the
 * rest are Lua's own. */
void sandbox_string_lib(lua_State *L)
{
    static const char *const unchanged[] = { "byte",    "char", "len",   "lower",
                                             "reverse", "sub",  "upper", NULL };
    static const luaL_Reg replacements[] = {
        { "rep", s_rep },       { "find", s_find }, { "match", s_match },
        { "gmatch", s_gmatch }, { "gsub", s_gsub }, { NULL, NULL },
    };
    lua_newtable(L);
    luaL_requiref(L, LUA_STRLIBNAME, luaopen_string, 0);
    /* The stack now holds the new library, with Lua's own library above it. Copy the functions that
     * are used unchanged. */
    for (const char *const *name = unchanged; *name != NULL; name++) {
        lua_getfield(L, -1, *name);
        lua_setfield(L, -3, *name);
    }
    /* s_format() gets Lua's own format function as its upvalue. */
    lua_getfield(L, -1, "format");
    lua_pushcclosure(L, s_format, 1);
    lua_setfield(L, -3, "format");
    lua_pop(L, 1);
    luaL_setfuncs(L, replacements, 0);
}
