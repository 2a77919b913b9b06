/* The sandbox's `table` library: Lua's own ltablib.c, with a bound around it.
 *
 * Its functions run C loops whose length the script controls, as in table.move(t, 1, 1 << 60, 2),
 * and the budget hook cannot interrupt them. Every such loop reads an element, so each read counts
 * as a step. Only table.sort is replaced. It is a stable merge sort, so its result is the same in
 * every process and an inconsistent comparison function cannot break it. */
#define LUA_LIB
#include <lualib.h>

#include "sandbox/sandbox.h"

static int read_element(lua_State *L, int list, lua_Integer i)
{
    sandbox_step(L, 1);
    return lua_geti(L, list, i);
}

int sandbox_own_table_lib(lua_State *L);
#define lua_geti      read_element
#define luaopen_table sandbox_own_table_lib
#include <ltablib.c> /* NOLINT(bugprone-suspicious-include) */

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
    lua_Integer n = aux_getn(L, 1, TAB_RW);
    if (n <= 1) {
        return 0;
    }
    luaL_argcheck(L, n < INT32_MAX, 1, "array too big");
    if (!lua_isnoneornil(L, 2)) {
        luaL_checktype(L, 2, LUA_TFUNCTION);
    }
    lua_settop(L, 2);
    sandbox_charge(L, (uint64_t)n / 4); /* `n` may come from __len, and is allocated next. */
    /* Copy the table to stack index 3 and sort the copy, because the comparison function may read
     * the original. */
    lua_createtable(L, (int)n, 0);
    for (lua_Integer i = 1; i <= n; i++) {
        lua_geti(L, 1, i);
        lua_rawseti(L, 3, i);
    }
    sandbox_merge_sort(L, n, value_less, /*charge=*/true);
    for (lua_Integer i = 1; i <= n; i++) {
        lua_rawgeti(L, 3, i);
        lua_seti(L, 1, i);
    }
    return 0;
}

int sandbox_table_lib(lua_State *L)
{
    sandbox_own_table_lib(L);
    lua_pushcfunction(L, sandbox_sort);
    lua_setfield(L, -2, "sort");
    return 1;
}
