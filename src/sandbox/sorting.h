/* Sorts that can pause (slices.h). A function `x_run` returns false if it has paused, and must then
 * be called again with the same Lua stack. Without `may_pause` and `charges`, they need no sandbox.
 * All of them may raise. */
#ifndef USHER_SANDBOX_SORTING_H
#define USHER_SANDBOX_SORTING_H

#include <lua.h>
#include <stdbool.h>

/* Returns true if the value at index -2 is less than the one at index -1. [-0, +0] MAY_RAISE */
typedef bool (*merge_sort_less)(lua_State *L);

struct merge_sort {
    merge_sort_less less;
    bool charges; /* Each pass costs one instruction for each element. */
    int from;     /* The stack index of the list. The next pass fills the one above it. */
    /* The pass merges runs of `width` elements. Of the current two, [left, middle) and
     * [right, end) remain. */
    lua_Integer count, width, left, middle, right, end;
};

/* Begins a stable sort of the first `count` elements of the list on top of the stack. [-0, +1] */
void merge_sort_begin(lua_State *L, struct merge_sort *m, lua_Integer count, merge_sort_less less,
                      bool charges);
/* At the end, the sorted list has replaced the original, and is on top of the stack. */
bool merge_sort_run(lua_State *L, struct merge_sort *m, bool may_pause);

struct sorted_keys {
    int table;
    bool is_collected, is_sorted;
    lua_Integer collected;
    struct merge_sort sort;
};

/* Begins to list the `count` keys of the table at the absolute index `table` in the order of
 * pairs(). When sorted_keys_run() returns true, both have pushed that list and nothing else. */
void sorted_keys_begin(lua_State *L, struct sorted_keys *k, int table, lua_Integer count);
bool sorted_keys_run(lua_State *L, struct sorted_keys *k, bool may_pause);

#endif
