/* Implements pairs and next with an iteration order that is the same in every process.
 *
 * Lua's own order depends on a hash seed derived from addresses and the time, so a policy that
 * loops over a table could decide differently when a run is replayed. Here, keys are sorted:
 * numbers, strings (bytewise), booleans, and finally other values in the table's own order. A plain
 * list needs no sorting, so pairs simply walks from 1 to n.
 *
 * As in standard Lua, a loop may change or remove fields. Removed fields are skipped, and added
 * fields are not visited. */
#include <string.h>

#include "sandbox/sandbox.h"

/* RANK_OBJECT covers tables, functions and userdata. */
enum { RANK_NUMBER, RANK_STRING, RANK_BOOLEAN, RANK_OBJECT };

/* Returns the sort rank of a key's type: numbers, strings, booleans, then everything else. */
static int rank_type(int type)
{
    switch (type) {
    case LUA_TNUMBER: return RANK_NUMBER;
    case LUA_TSTRING: return RANK_STRING;
    case LUA_TBOOLEAN: return RANK_BOOLEAN;
    default: return RANK_OBJECT;
    }
}

static int compare_numbers(lua_State *L, int a, int b)
{
    if (lua_compare(L, a, b, LUA_OPLT)) {
        return -1;
    }
    return lua_compare(L, b, a, LUA_OPLT);
}

static struct span text_at(lua_State *L, int index)
{
    struct span text;
    text.data = lua_tolstring(L, index, &text.len);
    return text;
}

/* Compares bytewise, regardless of the locale. */
static int compare_strings(struct span a, struct span b)
{
    int c = memcmp(a.data, b.data, a.len < b.len ? a.len : b.len);
    return c != 0 ? c : (a.len > b.len) - (a.len < b.len);
}

/* Compares the keys at stack indices `a` and `b`. Tables, functions and userdata all compare as
 * equal, so the stable sort keeps their order. */
static int compare_keys(lua_State *L, int a, int b)
{
    int rank_a = rank_type(lua_type(L, a)), rank_b = rank_type(lua_type(L, b));
    if (rank_a != rank_b) {
        return rank_a - rank_b;
    }
    switch (rank_a) {
    case RANK_NUMBER: return compare_numbers(L, a, b);
    case RANK_STRING: return compare_strings(text_at(L, a), text_at(L, b));
    case RANK_BOOLEAN: return lua_toboolean(L, a) - lua_toboolean(L, b);
    default: return 0;
    }
}

/* Returns true if every key of the table at stack index `t` is an integer from 1 to the table's
 * length. In either case, sets *count to the number of keys. */
static bool is_list(lua_State *L, int t, lua_Integer *count)
{
    lua_Integer length = (lua_Integer)lua_rawlen(L, t), n = 0;
    bool all_in_range = true;
    lua_pushnil(L);
    while (lua_next(L, t)) {
        lua_pop(L, 1);
        n++;
        if (all_in_range &&
            (!lua_isinteger(L, -1) || lua_tointeger(L, -1) < 1 || lua_tointeger(L, -1) > length)) {
            all_in_range = false;
        }
    }
    *count = n;
    return all_in_range;
}

static bool key_less(lua_State *L) { return compare_keys(L, -2, -1) < 0; }

#define FEW_KEYS 24

/* Fills the list on top of the stack with the sorted keys of the table at `t`, if they are at most
 * FEW_KEYS strings. Most tables are such records, and sorting them in C is several times faster. */
static bool sort_few_strings(lua_State *L, int t)
{
    struct {
        struct span text;
        int index;
    } keys[FEW_KEYS];
    int list = lua_gettop(L), n = 0;
    luaL_checkstack(L, FEW_KEYS + 3, NULL);
    for (lua_pushnil(L); lua_next(L, t); lua_copy(L, -2, -1)) { /* Each key stays on the stack. */
        if (n == FEW_KEYS || lua_type(L, -2) != LUA_TSTRING) {
            lua_settop(L, list);
            return false;
        }
        struct span text = text_at(L, -2);
        int at = n++;
        for (; at > 0 && compare_strings(keys[at - 1].text, text) > 0; at--) {
            keys[at] = keys[at - 1];
        }
        keys[at].text = text;
        keys[at].index = list + n;
    }
    for (int i = 0; i < n; i++) {
        lua_pushvalue(L, keys[i].index);
        lua_rawseti(L, list, i + 1);
    }
    lua_settop(L, list);
    return true;
}

/* Pushes the sorted list of the `n` keys of the table at stack index `t`. [-0, +1] */
static void push_keys(lua_State *L, int t, lua_Integer n)
{
    lua_createtable(L, (int)n, 0);
    if (sort_few_strings(L, t)) {
        return;
    }
    int list = lua_absindex(L, -1);
    lua_Integer i = 0;
    lua_pushnil(L);
    while (lua_next(L, t)) {
        lua_pop(L, 1);
        lua_pushvalue(L, -1);
        lua_rawseti(L, list, ++i);
    }
    sandbox_merge_sort(L, n, key_less, false);
}

/* Returns the number of bits needed to represent `n`. The result is at least 1. */
static unsigned bit_width(uint64_t n)
{
    unsigned bits = 1;
    while (n >>= 1) {
        bits++;
    }
    return bits;
}

/* The iterator of pairs() for lists. Given (t, i), it returns the next index after `i` whose value
 * is not nil, and that value. It stops at the length that the list had when the loop started, which
 * is upvalue 1. */
static int list_step(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_Integer length = lua_tointeger(L, lua_upvalueindex(1));
    lua_Integer i = luaL_optinteger(L, 2, 0);
    while (i < length) {
        i++;
        lua_pushinteger(L, i);
        if (lua_rawgeti(L, 1, i) != LUA_TNIL) {
            return 2;
        }
        lua_pop(L, 2);
    }
    lua_pushnil(L);
    return 1;
}

/* The iterator of pairs() for tables that are not lists. Its upvalues are the table's sorted keys
 * and the current position among them. It returns the next key and its value, or nil after the last
 * key. */
static int keys_step(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_Integer at = lua_tointeger(L, lua_upvalueindex(2));
    for (;;) {
        if (lua_rawgeti(L, lua_upvalueindex(1), ++at) == LUA_TNIL) {
            return 1;
        }
        lua_pushvalue(L, -1);
        if (lua_rawget(L, 1) != LUA_TNIL) {
            lua_pushinteger(L, at);
            lua_replace(L, lua_upvalueindex(2));
            return 2;
        }
        lua_pop(L, 2); /* The loop's body has removed this key, so skip it. */
    }
}

int sandbox_pairs(lua_State *L)
{
    luaL_checkany(L, 1);
    if (luaL_getmetafield(L, 1, "__pairs") != LUA_TNIL) {
        lua_pushvalue(L, 1);
        lua_call(L, 1, 3);
        return 3;
    }
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_settop(L, 1);
    lua_Integer n;
    bool list = is_list(L, 1, &n);
    sandbox_charge(L, (uint64_t)n / 8);
    if (list) {
        lua_pushinteger(L, (lua_Integer)lua_rawlen(L, 1));
        lua_pushcclosure(L, list_step, 1);
        lua_pushvalue(L, 1);
        lua_pushnil(L);
        return 3;
    }
    sandbox_charge(L, (uint64_t)n * bit_width((uint64_t)n)); /* Sorting costs n log n. */
    /* Return the iterator, the table and nil. The iterator holds the sorted keys and a position. */
    push_keys(L, 1, n);
    lua_pushinteger(L, 0);
    lua_pushcclosure(L, keys_step, 2);
    lua_pushvalue(L, 1);
    lua_pushnil(L);
    return 3;
}

int sandbox_next(lua_State *L)
{
    /* Stack indices. BEST is the smallest key after KEY that has been found so far, and CURRENT is
     * the key that the loop is examining. */
    enum { TABLE = 1, KEY = 2, BEST = 3, CURRENT = 4 };
    luaL_checktype(L, TABLE, LUA_TTABLE);
    lua_settop(L, 2);
    bool key_is_object = !lua_isnil(L, KEY) && rank_type(lua_type(L, KEY)) == RANK_OBJECT;
    /* Tables, functions and userdata cannot be sorted, so such keys keep the order of lua_next().
     * If KEY is such a key, `key_seen` becomes true once the loop has passed KEY. */
    bool key_seen = false;
    lua_pushnil(L); /* Creates the stack slot BEST. It is nil until a candidate key is found. */
    uint64_t keys_scanned = 0;
    lua_pushnil(L); /* CURRENT starts as nil, so lua_next() begins at the first key. */
    while (lua_next(L, TABLE)) {
        lua_pop(L, 1);
        keys_scanned++;
        bool is_object = rank_type(lua_type(L, CURRENT)) == RANK_OBJECT;
        bool follows_key;
        if (key_is_object) {
            follows_key = is_object && key_seen;
            key_seen = key_seen || lua_rawequal(L, CURRENT, KEY);
        } else {
            follows_key = lua_isnil(L, KEY) || compare_keys(L, CURRENT, KEY) > 0;
        }
        if (follows_key && (lua_isnil(L, BEST) || compare_keys(L, CURRENT, BEST) < 0)) {
            lua_copy(L, CURRENT, BEST);
        }
    }
    sandbox_charge(L, keys_scanned / 4);
    if (lua_isnil(L, BEST)) {
        return 1;
    }
    lua_pushvalue(L, BEST);
    lua_rawget(L, TABLE);
    return 2;
}
