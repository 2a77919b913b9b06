/* The sandbox's `string` library: Lua's own lstrlib.c, with a bound around it.
 *
 * Lua's pattern matcher backtracks in C, where no hook runs: matching ("a"):rep(30) against
 * ("a*"):rep(30).."b" would take years. contrib/package/lua_strings.cmake therefore renames the
 * definitions of the functions that loop to unbounded_NAME. This file defines NAME, which counts
 * the work and calls the original. The other functions make one pass over their argument, and
 * allocating their results counts against the budget. */
#define LUA_LIB
#include <lauxlib.h>
#include <lualib.h>
#include <string.h>

#include "base/limits.h"
#include "sandbox/slices.h"

struct MatchState;
static const char *classend(struct MatchState *ms, const char *p);
static int singlematch(struct MatchState *ms, const char *s, const char *p, const char *ep);
static const char *matchbalance(struct MatchState *ms, const char *s, const char *p);
static const char *match_capture(struct MatchState *ms, const char *s, int l);
static const char *lmemfind(const char *s1, size_t l1, const char *s2, size_t l2);
static void add_s(struct MatchState *ms, luaL_Buffer *b, const char *s, const char *e);
static int str_rep(lua_State *L);
static int str_format(lua_State *L);
static int str_find_aux(lua_State *L, int find);
static int gmatch_aux(lua_State *L);
static int str_gsub(lua_State *L);
static const char *skip(struct MatchState *ms, const char *s, const char *p);
static const char *copy_skipped(struct MatchState *ms, luaL_Buffer *b, const char *s,
                                const char *p);

/* A result that grows byte by byte, as the padding of string.pack does, stops with the budget. */
static char *grow_buffer(luaL_Buffer *b, size_t size)
{
    sandbox_charge(b->L, 0);
    return luaL_prepbuffsize(b, size);
}

/* An address would differ between two runs of the same request. */
static const void *refuse_address(lua_State *L)
{
    luaL_error(L, "invalid conversion '%%p' to 'format': addresses are not available");
    return NULL;
}

#define luaL_prepbuffsize       grow_buffer
#define luaL_tolstring          sandbox_tostring
#define lua_topointer(L, index) refuse_address(L)
#define luaopen_string          sandbox_string_lib
#include <usher_lstrlib.h>

static const char *match(MatchState *ms, const char *s, const char *p)
{
    sandbox_step(ms->L, 1);
    return unbounded_match(ms, s, p);
}

static const char *classend(MatchState *ms, const char *p)
{
    const char *end = unbounded_classend(ms, p);
    sandbox_step(ms->L, (size_t)(end - p) / 2);
    return end;
}

static int singlematch(MatchState *ms, const char *s, const char *p, const char *ep)
{
    sandbox_step(ms->L, 1 + (size_t)(ep - p) / 8);
    return unbounded_singlematch(ms, s, p, ep);
}

static const char *matchbalance(MatchState *ms, const char *s, const char *p)
{
    const char *end = unbounded_matchbalance(ms, s, p);
    if (*s == *p) {
        sandbox_step(ms->L, (size_t)((end != NULL ? end : ms->src_end) - s));
    }
    return end;
}

static const char *match_capture(MatchState *ms, const char *s, int l)
{
    sandbox_step(ms->L, 1 + (size_t)(ms->capture[check_capture(ms, l)].len - CAP_POSITION) / 16);
    return unbounded_match_capture(ms, s, l);
}

/* Lua's own search is quadratic in the worst case. */
static const char *lmemfind(const char *s1, size_t l1, const char *s2, size_t l2)
{
    return l2 <= 2 ? unbounded_lmemfind(s1, l1, s2, l2) : memmem(s1, l1, s2, l2);
}

static void add_s(MatchState *ms, luaL_Buffer *b, const char *s, const char *e)
{
    sandbox_step(ms->L, lua_rawlen(ms->L, 3) / 4); /* Argument 3 of gsub is the replacement. */
    unbounded_add_s(ms, b, s, e);
}

static int str_rep(lua_State *L)
{
    size_t len, sep_len;
    (void)luaL_checklstring(L, 1, &len);
    lua_Integer n = luaL_checkinteger(L, 2);
    (void)luaL_optlstring(L, 3, "", &sep_len);
    if (n <= 0 || len + sep_len == 0) {
        lua_pushliteral(L, "");
        return 1;
    }
    if ((lua_Unsigned)n > SANDBOX_BLOCK_BYTES_MAX / 2 / (len + sep_len)) {
        return luaL_error(L, "resulting string too large");
    }
    sandbox_charge(L, (uint64_t)n / 8 + (uint64_t)n * (len + sep_len) / 64);
    return unbounded_str_rep(L);
}

/* ---- A search cannot pause ---- */

static int end_search(lua_State *L, int results)
{
    slices_end_indivisible(L);
    return results;
}

static int str_find_aux(lua_State *L, int find)
{
    slices_begin_indivisible(L, find ? "string.find" : "string.match");
    return end_search(L, unbounded_str_find_aux(L, find));
}

static int gmatch_aux(lua_State *L)
{
    slices_begin_indivisible(L, "one step of string.gmatch");
    return end_search(L, unbounded_gmatch_aux(L));
}

static int str_gsub(lua_State *L)
{
    slices_begin_indivisible(L, "string.gsub");
    return end_search(L, unbounded_str_gsub(L));
}

/* ---- Shortcuts for what pages and mails do most ---- */

/* Returns the first position from `s` on at which a match of `p` may start. Escaping and validating
 * text are searches for a rare character, so each byte value is tested once. */
static const char *skip(MatchState *ms, const char *s, const char *p)
{
    p += *p == '(';
    if (p == ms->p_end || *p == '(' || *p == ')' || *p == '$' ||
        (*p == L_ESC && (p[1] == 'b' || p[1] == 'f' || isdigit(uchar(p[1]))))) {
        return s; /* The first item is no character class. */
    }
    const char *end = classend(ms, p), *from = s;
    if (*end == '?' || *end == '*' || *end == '-') {
        return s;
    }
    if (end == p + 1 && *p != '.') {
        s = memchr(s, *p, (size_t)(ms->src_end - s));
        s = s != NULL ? s : ms->src_end;
    } else {
        bool fails[UCHAR_MAX + 1], only_lists = *p == '[' && p + strcspn(p, "^%-]") == end - 1;
        memset(fails, only_lists, sizeof fails);
        for (const char *listed = p + 1; only_lists && listed < end - 1; listed++) {
            fails[uchar(*listed)] = false;
        }
        for (; s < ms->src_end && (fails[uchar(*s)] || !singlematch(ms, s, p, end)); s++) {
            fails[uchar(*s)] = true;
        }
    }
    sandbox_step(ms->L, (size_t)(s - from));
    return s;
}

/* Appends the character at `s`, and those after it at which no match starts. Returns their end. */
static const char *copy_skipped(MatchState *ms, luaL_Buffer *b, const char *s, const char *p)
{
    const char *end = skip(ms, s + 1, p);
    luaL_addlstring(b, s, (size_t)(end - s));
    return end;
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

static int str_format(lua_State *L)
{
    size_t len;
    const char *p = luaL_checklstring(L, 1, &len);
    int top = lua_gettop(L);
    if (format_simple(L, p, p + len)) {
        return 1;
    }
    lua_settop(L, top);
    return unbounded_str_format(L);
}
