/* The sandbox's `table` library.
 *
 * Lua's own functions run C loops whose length the script controls, for example through
 * table.move(t, 1, math.maxinteger, ...) or a __len that returns a huge length, and the budget hook
 * cannot interrupt them. These versions ignore metamethods and charge the budget before they do the
 * work. table.sort is a stable merge sort, so its result is the same in every process and an
 * inconsistent comparison function cannot break it. */
#include <string.h>

#include "base/limits.h"
#include "sandbox/sandbox.h"

/* Returns the raw length of the table argument at `index`, ignoring __len. */
static lua_Integer list_length(lua_State *L, int index)
{
    luaL_checktype(L, index, LUA_TTABLE);
    return (lua_Integer)lua_rawlen(L, index);
}

/* Returns the raw length of the table argument at `index`, and raises an error if the table is
 * read-only. */
static lua_Integer check_writable(lua_State *L, int index)
{
    lua_Integer n = list_length(L, index);
    if (sandbox_is_locked(L, index)) {
        luaL_error(L, "this table is read-only");
    }
    return n;
}

/* Implements table.insert without metamethods, charging the budget for the elements that it
 * moves. */
static int t_insert(lua_State *L)
{
    lua_Integer n = check_writable(L, 1), at = n + 1;
    int top = lua_gettop(L);
    luaL_argcheck(L, top == 2 || top == 3, 2, "wrong number of arguments to 'insert'");
    if (top == 3) { /* insert(list, position, value) */
        at = luaL_checkinteger(L, 2);
        luaL_argcheck(L, at >= 1 && at <= n + 1, 2, "position out of bounds");
        sandbox_charge(L, (uint64_t)(n - at + 1) / 4);
        for (lua_Integer i = n; i >= at; i--) {
            lua_rawgeti(L, 1, i);
            lua_rawseti(L, 1, i + 1);
        }
    }
    lua_settop(L, top);
    lua_rawseti(L, 1, at);
    return 0;
}

/* Implements table.remove without metamethods, charging the budget for the elements that it
 * moves. */
static int t_remove(lua_State *L)
{
    lua_Integer n = check_writable(L, 1);
    lua_Integer at = luaL_optinteger(L, 2, n);
    if (lua_gettop(L) >= 2 && !lua_isnil(L, 2)) {
        luaL_argcheck(L, (n == 0 && at == 0) || (at >= 1 && at <= n + 1), 2,
                      "position out of bounds");
    }
    sandbox_charge(L, at < n ? (uint64_t)(n - at) / 4 : 0);
    lua_rawgeti(L, 1, at); /* The result. */
    for (lua_Integer i = at; i < n; i++) {
        lua_rawgeti(L, 1, i + 1);
        lua_rawseti(L, 1, i);
    }
    /* Shorten the list, unless the position was just outside it and nothing was removed. */
    if (at >= 1 && at <= n) {
        lua_pushnil(L);
        lua_rawseti(L, 1, n);
    }
    return 1;
}

/* Implements table.concat without metamethods, charging the budget for each element. */
static int t_concat(lua_State *L)
{
    lua_Integer n = list_length(L, 1);
    size_t sep_len;
    const char *sep = luaL_optlstring(L, 2, "", &sep_len);
    lua_Integer i = luaL_optinteger(L, 3, 1), last = luaL_optinteger(L, 4, n);
    luaL_Buffer b;
    luaL_buffinit(L, &b);
    for (; i <= last; i++) {
        sandbox_charge(L, 1);
        lua_rawgeti(L, 1, i);
        if (!lua_isstring(L, -1)) {
            return luaL_error(L, "invalid value (%s) at index %I in table for 'concat'",
                              luaL_typename(L, -1), (LUAI_UACINT)i);
        }
        luaL_addvalue(&b);
        if (i < last) {
            luaL_addlstring(&b, sep, sep_len);
        } else {
            break; /* Stop before i++, which would overflow if `last` is the largest integer. */
        }
    }
    luaL_pushresult(&b);
    return 1;
}

/* Returns the number of elements from `first` to `last`, and raises an error if it exceeds `max`.
 * `what` is the verb for the error message, such as "unpack". */
static uint64_t count_range(lua_State *L, lua_Integer first, lua_Integer last, uint64_t max,
                            const char *what)
{
    uint64_t n = first > last ? 0 : (uint64_t)last - (uint64_t)first + 1;
    /* If first <= last, n can be 0 only because the addition overflowed. */
    if (first <= last && (n == 0 || n > max)) {
        luaL_error(L, "too many elements to %s (the limit is %d)", what, (int)max);
    }
    return n;
}

/* Implements table.unpack without metamethods, for at most SANDBOX_UNPACK_MAX values. */
static int t_unpack(lua_State *L)
{
    lua_Integer n = list_length(L, 1);
    lua_Integer first = luaL_optinteger(L, 2, 1), last = luaL_optinteger(L, 3, n);
    uint64_t count = count_range(L, first, last, SANDBOX_UNPACK_MAX, "unpack");
    sandbox_charge(L, count / 8);
    luaL_checkstack(L, (int)count, "too many elements to unpack");
    for (uint64_t i = 0; i < count; i++) {
        lua_rawgeti(L, 1, (lua_Integer)((uint64_t)first + i));
    }
    return (int)count;
}

static int t_pack(lua_State *L)
{
    int n = lua_gettop(L);
    lua_createtable(L, n, 1);
    lua_insert(L, 1);
    for (int i = n; i >= 1; i--) {
        lua_rawseti(L, 1, i);
    }
    lua_pushinteger(L, n);
    lua_setfield(L, 1, "n");
    return 1;
}

/* Implements table.move(source, first, last, to [, target]) without metamethods, charging the
 * budget for each element. The target table defaults to the source. */
static int t_move(lua_State *L)
{
    lua_Integer first = luaL_checkinteger(L, 2), last = luaL_checkinteger(L, 3);
    lua_Integer to = luaL_checkinteger(L, 4);
    int target = lua_isnoneornil(L, 5) ? 1 : 5;
    (void)list_length(L, 1); /* Checks that the source is a table. */
    (void)check_writable(L, target);
    uint64_t n = count_range(L, first, last, INT32_MAX, "move");
    luaL_argcheck(L, n == 0 || to <= INT64_MAX - (lua_Integer)n + 1, 4, "destination wraps around");
    sandbox_charge(L, n);
    /* If the destination overlaps the end of the source, copy from the last element down. */
    bool backwards = to > first && to <= last && lua_rawequal(L, 1, target);
    for (uint64_t k = 0; k < n; k++) {
        lua_Integer i = (lua_Integer)(backwards ? n - 1 - k : k);
        lua_rawgeti(L, 1, first + i);
        lua_rawseti(L, target, to + i);
    }
    lua_pushvalue(L, target);
    return 1;
}

/* ---- Sorting. Stack: 1 table, 2 comparison or nil, 3 and 4 scratch --------------------------- */

/* Merges the sorted halves [low, mid) and [mid, high) of the list at `from` into `to`. */
static void merge_halves(lua_State *L, int from, int to, lua_Integer low, lua_Integer mid,
                         lua_Integer high, sandbox_less less)
{
    lua_Integer a = low, b = mid;
    for (lua_Integer k = low; k < high; k++) {
        bool take_left = a < mid;
        if (a < mid && b < high) {
            lua_rawgeti(L, from, b);
            lua_rawgeti(L, from, a);
            /* Take the left element unless the right one is smaller. Equal elements thus keep
             * their order. */
            take_left = !less(L);
            lua_pop(L, 2);
        }
        lua_rawgeti(L, from, take_left ? a++ : b++);
        lua_rawseti(L, to, k);
    }
}

void sandbox_merge_sort(lua_State *L, lua_Integer n, sandbox_less less, bool charge)
{
    int from = lua_gettop(L), to = from + 1;
    lua_createtable(L, (int)n, 0);
    for (lua_Integer width = 1; width < n; width *= 2) {
        if (charge) {
            sandbox_charge(L, (uint64_t)n);
        }
        for (lua_Integer low = 1; low <= n; low += 2 * width) {
            lua_Integer mid = low + width <= n + 1 ? low + width : n + 1;
            lua_Integer high = low + 2 * width <= n + 1 ? low + 2 * width : n + 1;
            merge_halves(L, from, to, low, mid, high, less);
        }
        /* Swap the two lists, so that the next pass reads the merged one. */
        lua_pushvalue(L, from);
        lua_copy(L, to, from);
        lua_replace(L, to);
    }
    lua_settop(L, from);
}

/* Returns true if the value at stack index -2 is less than the value at -1. It calls the comparison
 * function of table.sort, which is at stack index 2, or uses `<` if no function was given. */
static bool value_less(lua_State *L)
{
    if (lua_isnil(L, 2)) {
        /* The budget hook does not run during a string comparison, so charge for it here. The cost
         * is one instruction per 64 bytes. */
        if (lua_type(L, -1) == LUA_TSTRING) {
            sandbox_charge(L, lua_rawlen(L, -1) / 64);
        }
        return lua_compare(L, -2, -1, LUA_OPLT) != 0;
    }
    /* Push the comparison function and copies of the two values. Each push shifts the relative
     * indices by one, so both values are found at -3. */
    lua_pushvalue(L, 2);
    lua_pushvalue(L, -3);
    lua_pushvalue(L, -3);
    lua_call(L, 2, 1);
    bool result = lua_toboolean(L, -1) != 0;
    lua_pop(L, 1);
    return result;
}

int sandbox_sort(lua_State *L)
{
    lua_Integer n = check_writable(L, 1);
    if (!lua_isnoneornil(L, 2)) {
        luaL_checktype(L, 2, LUA_TFUNCTION);
    }
    luaL_argcheck(L, n < INT32_MAX, 1, "array too big");
    lua_settop(L, 2);
    /* Copy the table to stack index 3 and sort the copy, because the comparison function may read
     * the original. */
    lua_createtable(L, (int)n, 0);
    for (lua_Integer i = 1; i <= n; i++) {
        lua_rawgeti(L, 1, i);
        lua_rawseti(L, 3, i);
    }
    sandbox_merge_sort(L, n, value_less, /*charge=*/true);
    for (lua_Integer i = 1; i <= n; i++) {
        lua_rawgeti(L, 3, i);
        lua_rawseti(L, 1, i);
    }
    return 0;
}

void sandbox_table_lib(lua_State *L)
{
    static const luaL_Reg functions[] = {
        { "insert", t_insert },   { "remove", t_remove }, { "concat", t_concat },
        { "unpack", t_unpack },   { "pack", t_pack },     { "move", t_move },
        { "sort", sandbox_sort }, { NULL, NULL },
    };
    luaL_newlib(L, functions);
}
