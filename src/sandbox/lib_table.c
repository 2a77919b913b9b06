/* The sandbox's `table` library: Lua's own ltablib.c, with a bound around it.
 *
 * Its functions run C loops whose length the script controls, as in table.move(t, 1, 1 << 60, 2),
 * and the budget hook cannot interrupt them. Every such loop reads an element, so each read counts
 * as a step. table.sort is a stable merge sort, so its result is the same in every process and an
 * inconsistent comparison function cannot break it. It can pause, and so can table.concat. */
#define LUA_LIB
#include <lualib.h>

#include "sandbox/slices.h"
#include "sandbox/sorting.h"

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

static void begin_pass(lua_State *L, struct merge_sort *m, lua_Integer width)
{
    m->width = width;
    m->left = m->middle = m->right = m->end = 1;
    if (m->charges && width < m->count) {
        sandbox_charge(L, (uint64_t)m->count);
    }
}

void merge_sort_begin(lua_State *L, struct merge_sort *m, lua_Integer count, merge_sort_less less,
                      bool charges)
{
    *m = (struct merge_sort){
        .less = less, .charges = charges, .from = lua_gettop(L), .count = count
    };
    lua_createtable(L, (int)count, 0);
    begin_pass(L, m, 1);
}

/* Merges what remains of the current two runs. */
static bool merge_runs(lua_State *L, struct merge_sort *m, bool may_pause)
{
    for (lua_Integer at = m->left + m->right - m->middle; at < m->end; at++) {
        if (may_pause && slices_pause_is_due(L)) {
            return false;
        }
        bool take_left = m->left < m->middle;
        if (take_left && m->right < m->end) {
            lua_rawgeti(L, m->from, m->right);
            lua_rawgeti(L, m->from, m->left);
            /* Take the left element unless the right one is smaller. Equal elements thus keep
             * their order. */
            take_left = !m->less(L);
            lua_pop(L, 2);
        }
        lua_rawgeti(L, m->from, take_left ? m->left++ : m->right++);
        lua_rawseti(L, m->from + 1, at);
    }
    return true;
}

bool merge_sort_run(lua_State *L, struct merge_sort *m, bool may_pause)
{
    const lua_Integer last = m->count + 1;
    while (m->width < m->count) {
        if (!merge_runs(L, m, may_pause)) {
            return false;
        }
        if (m->end == last) {
            lua_insert(L, m->from); /* The next pass reads the merged list. */
            begin_pass(L, m, 2 * m->width);
        }
        m->left = m->end;
        m->middle = m->right = m->left + m->width < last ? m->left + m->width : last;
        m->end = m->middle + m->width < last ? m->middle + m->width : last;
    }
    lua_settop(L, m->from);
    return true;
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
    slices_begin_indivisible(L, "one comparison of table.sort");
    lua_call(L, 2, 1);
    slices_end_indivisible(L);
    bool result = lua_toboolean(L, -1) != 0;
    lua_pop(L, 1);
    return result;
}

struct table_sort {
    bool may_pause, is_sorted;
    lua_Integer count, copied, stored;
    struct merge_sort sort;
};

/* It sorts a copy at stack index 3, because the comparison function may read the original. */
static int sort_work(lua_State *L, void *state)
{
    struct table_sort *s = state;
    while (s->copied < s->count) {
        if (s->may_pause && slices_pause_is_due(L)) {
            return SANDBOX_PAUSE;
        }
        lua_geti(L, 1, ++s->copied);
        lua_rawseti(L, 3, s->copied);
    }
    s->is_sorted = s->is_sorted || merge_sort_run(L, &s->sort, s->may_pause);
    while (s->is_sorted && s->stored < s->count && !(s->may_pause && slices_pause_is_due(L))) {
        lua_rawgeti(L, 3, ++s->stored);
        lua_seti(L, 1, s->stored);
    }
    return s->stored == s->count ? 0 : SANDBOX_PAUSE;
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
    struct table_sort s = { .may_pause = slices_may_pause(L), .count = n };
    lua_createtable(L, (int)n, 0);
    merge_sort_begin(L, &s.sort, n, value_less, /*charges=*/true);
    return slices_run(L, sort_work, &s, sizeof s);
}

/* ---- Joining ---- */

/* A shorter list takes less than a time slice. */
#define CONCAT_AT_ONCE_MAX 4096

struct table_concat {
    struct span separator;
    lua_Integer at, last;
    luaL_Buffer text;
};

static int concat_work(lua_State *L, void *state)
{
    struct table_concat *c = state;
    for (; c->at < c->last; c->at++) {
        if (slices_pause_is_due(L)) {
            return SANDBOX_PAUSE;
        }
        addfield(L, &c->text, c->at);
        luaL_addlstring(&c->text, c->separator.data, c->separator.len);
    }
    addfield(L, &c->text, c->last);
    luaL_pushresult(&c->text);
    return 1;
}

static int sandbox_concat(lua_State *L)
{
    if (!lua_istable(L, 1) || lua_rawlen(L, 1) <= CONCAT_AT_ONCE_MAX || !slices_may_pause(L)) {
        return tconcat(L);
    }
    struct table_concat c = { .last = aux_getn(L, 1, TAB_R) };
    c.separator.data = luaL_optlstring(L, 2, "", &c.separator.len);
    c.at = luaL_optinteger(L, 3, 1);
    c.last = luaL_optinteger(L, 4, c.last);
    if (c.at > c.last) {
        lua_pushliteral(L, "");
        return 1;
    }
    /* This size moves the text out of the struct, which must not point into itself. */
    (void)luaL_buffinitsize(L, &c.text, sizeof c.text);
    return slices_run(L, concat_work, &c, sizeof c);
}

/* ---- Shifting elements cannot pause ---- */

static int call_indivisible(lua_State *L, lua_CFunction f, const char *name)
{
    slices_begin_indivisible(L, name);
    int results = f(L);
    slices_end_indivisible(L);
    return results;
}

static int sandbox_insert(lua_State *L) { return call_indivisible(L, tinsert, "table.insert"); }
static int sandbox_remove(lua_State *L) { return call_indivisible(L, tremove, "table.remove"); }
static int sandbox_move(lua_State *L) { return call_indivisible(L, tmove, "table.move"); }

int sandbox_table_lib(lua_State *L)
{
    static const luaL_Reg own[] = {
        { "sort", sandbox_sort },     { "concat", sandbox_concat }, { "insert", sandbox_insert },
        { "remove", sandbox_remove }, { "move", sandbox_move },     { NULL, NULL },
    };
    sandbox_own_table_lib(L);
    luaL_setfuncs(L, own, 0);
    return 1;
}
