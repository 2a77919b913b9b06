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

#include "sandbox/slices.h"
#include "sandbox/sorting.h"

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

void sorted_keys_begin(lua_State *L, struct sorted_keys *k, int table, lua_Integer count)
{
    k->table = table;
    k->is_collected = false;
    k->collected = 0;
    lua_createtable(L, (int)count, 0);
    k->is_sorted = count <= FEW_KEYS && sort_few_strings(L, table);
    if (!k->is_sorted) {
        lua_pushnil(L);
    }
}

bool sorted_keys_run(lua_State *L, struct sorted_keys *k, bool may_pause)
{
    if (k->is_sorted) {
        return true;
    }
    while (!k->is_collected) { /* The stack ends with the list and the last key. */
        if (may_pause && slices_pause_is_due(L)) {
            return false;
        }
        k->is_collected = !lua_next(L, k->table);
        if (k->is_collected) {
            merge_sort_begin(L, &k->sort, k->collected, key_less, /*charges=*/false);
        } else {
            lua_copy(L, -2, -1);
            lua_rawseti(L, -3, ++k->collected);
        }
    }
    return merge_sort_run(L, &k->sort, may_pause);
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

struct pairs_start {
    bool may_pause, is_counted;
    bool is_list; /* Every key so far is an integer from 1 to `length`. */
    lua_Integer length, count;
    struct sorted_keys keys;
};

/* Continues after the key on top of the stack. Returns false to pause, or else pops that key. */
static bool count_keys(lua_State *L, struct pairs_start *s)
{
    while (lua_next(L, 1)) {
        lua_pop(L, 1);
        s->count++;
        s->is_list = s->is_list && lua_isinteger(L, -1) && lua_tointeger(L, -1) >= 1 &&
                     lua_tointeger(L, -1) <= s->length;
        if (s->may_pause && slices_pause_is_due(L)) {
            return false;
        }
    }
    return true;
}

static int pairs_work(lua_State *L, void *state)
{
    struct pairs_start *s = state;
    if (!s->is_counted) {
        if (!count_keys(L, s)) {
            return SANDBOX_PAUSE;
        }
        s->is_counted = true;
        uint64_t n = (uint64_t)s->count;
        sandbox_charge(L, n / 8 + (s->is_list ? 0 : n * bit_width(n))); /* Sorting costs n log n. */
        if (!s->is_list) {
            sorted_keys_begin(L, &s->keys, 1, s->count);
        }
    }
    if (s->is_list) {
        lua_pushinteger(L, s->length);
        lua_pushcclosure(L, list_step, 1);
    } else if (sorted_keys_run(L, &s->keys, s->may_pause)) {
        lua_pushinteger(L, 0);
        lua_pushcclosure(L, keys_step, 2);
    } else {
        return SANDBOX_PAUSE;
    }
    lua_pushvalue(L, 1);
    lua_pushnil(L);
    return 3;
}

static int give_iterator(lua_State *L, int status, lua_KContext context)
{
    (void)L, (void)status, (void)context;
    return 3;
}

int sandbox_pairs(lua_State *L)
{
    luaL_checkany(L, 1);
    if (luaL_getmetafield(L, 1, "__pairs") != LUA_TNIL) {
        lua_pushvalue(L, 1);
        lua_callk(L, 1, 3, 0, give_iterator);
        return 3;
    }
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_settop(L, 1);
    struct pairs_start s = { .may_pause = slices_may_pause(L),
                             .is_list = true,
                             .length = (lua_Integer)lua_rawlen(L, 1) };
    lua_pushnil(L);
    return slices_run(L, pairs_work, &s, sizeof s);
}

/* The stack indices of `next`. BEST is the smallest key after KEY that has been found so far, or
 * nil, and CURRENT is the key that the loop is examining. */
enum { TABLE = 1, KEY, BEST, CURRENT };

struct next_search {
    bool may_pause;
    /* Tables, functions and userdata cannot be sorted, so such keys keep the order of lua_next().
     * If KEY is such a key, the loop begins after it. lua_next() finds it even if it was cleared.
     */
    bool key_is_object;
    uint64_t keys_scanned;
};

static int next_work(lua_State *L, void *state)
{
    struct next_search *s = state;
    while (lua_next(L, TABLE)) {
        lua_pop(L, 1);
        s->keys_scanned++;
        bool is_object = rank_type(lua_type(L, CURRENT)) == RANK_OBJECT;
        bool follows_key;
        if (s->key_is_object) {
            follows_key = is_object;
        } else {
            follows_key = lua_isnil(L, KEY) || compare_keys(L, CURRENT, KEY) > 0;
        }
        if (follows_key && (lua_isnil(L, BEST) || compare_keys(L, CURRENT, BEST) < 0)) {
            lua_copy(L, CURRENT, BEST);
        }
        if (s->may_pause && slices_pause_is_due(L)) {
            return SANDBOX_PAUSE;
        }
    }
    sandbox_charge(L, s->keys_scanned / 4);
    if (lua_isnil(L, BEST)) {
        return 1;
    }
    lua_pushvalue(L, BEST);
    lua_rawget(L, TABLE);
    return 2;
}

int sandbox_next(lua_State *L)
{
    luaL_checktype(L, TABLE, LUA_TTABLE);
    lua_settop(L, KEY);
    lua_settop(L, CURRENT);
    struct next_search s = {
        .may_pause = slices_may_pause(L),
        .key_is_object = !lua_isnil(L, KEY) && rank_type(lua_type(L, KEY)) == RANK_OBJECT,
    };
    if (s.key_is_object) {
        lua_copy(L, KEY, CURRENT);
    }
    return slices_run(L, next_work, &s, sizeof s);
}
