/* Event methods that group seats by table, section or category. */
#include <stdlib.h>
#include <string.h>

#include "policy/objects/object_class.h"
#include "policy/vm/vm_values.h"

int event_table(lua_State *L)
{
    const struct event *ev = object_event(L, 1);
    struct span name = vm_check_span(L, 2, "the table's name");
    uint32_t seat_count = chart_seats(ev->chart);
    lua_Integer found = 0;
    sandbox_charge(L, seat_count / 8 + 1);
    lua_newtable(L);
    for (uint32_t i = 0; i < seat_count; i++) {
        struct chart_seat seat;
        chart_seat(ev->chart, i, &seat);
        if (seat.table >= 0 && span_eq(chart_table_name(ev->chart, (uint32_t)seat.table), name)) {
            object_push_seat(L, ev->number, i);
            lua_rawseti(L, -2, ++found);
        }
    }
    if (found == 0) {
        lua_pushnil(L);
    }
    return 1;
}

struct table_use {
    uint32_t table, seats;
    bool taken; /* At least one seat is not free. */
};

static int by_size(const void *a, const void *b)
{
    const struct table_use *x = a, *y = b;
    if (x->seats != y->seats) {
        return x->seats < y->seats ? -1 : 1;
    }
    return x->table < y->table ? -1 : x->table > y->table;
}

/* Ranks the chart's seating tables by size for event:tables. Returns an array with each table's
 * rank, where 1 is the smallest. The rank is 0 if the table has fewer than `min` seats, or if
 * `free_only` is set and one of its seats is not free. Sets `*found` to the number of ranked
 * tables. The memory is userdata, so an error cannot leak it. [-0, +2] */
static uint32_t *rank_tables(lua_State *L, const struct event *ev, bool free_only, lua_Integer min,
                             int *found)
{
    uint32_t tables = chart_tables(ev->chart), seats = chart_seats(ev->chart);
    sandbox_charge(L, tables + seats / 4 + 1);
    struct table_use *usage = lua_newuserdatauv(L, (tables + 1) * sizeof *usage, 0);
    uint32_t *ranks = lua_newuserdatauv(L, (tables + 1) * sizeof *ranks, 0);
    for (uint32_t t = 0; t < tables; t++) {
        usage[t] = (struct table_use){ .table = t };
    }
    for (uint32_t i = 0; i < seats; i++) {
        struct chart_seat seat;
        chart_seat(ev->chart, i, &seat);
        if (seat.table >= 0) {
            usage[seat.table].seats++;
            usage[seat.table].taken |= store_seat(vm_store(L), ev, i) != SEAT_FREE;
        }
    }
    qsort(usage, tables, sizeof *usage, by_size);
    *found = 0;
    for (uint32_t t = 0; t < tables; t++) {
        bool wanted = usage[t].seats > 0 && usage[t].seats >= min && !(free_only && usage[t].taken);
        ranks[usage[t].table] = wanted ? (uint32_t)(++(*found)) : 0;
    }
    return ranks;
}

int event_tables(lua_State *L)
{
    enum { OPTION_FREE, OPTION_MIN };
    static const char *const names[] = { "free", "min", NULL };
    const struct event *ev = object_event(L, 1);
    bool free_only = false;
    lua_Integer min = 1;
    lua_settop(L, 2);
    if (!lua_isnil(L, 2)) {
        luaL_checktype(L, 2, LUA_TTABLE);
        lua_pushnil(L);
        for (int i; (i = vm_fields_next(L, 2, names, "event:tables")) >= 0; lua_pop(L, 1)) {
            if (i == OPTION_FREE) {
                free_only = lua_toboolean(L, -1);
            } else {
                min = vm_check_integer(L, -1, "min");
            }
        }
    }
    int found;
    /* ranks[t] is the position of the seating table t in the result, or 0 if it is not selected. */
    const uint32_t *ranks = rank_tables(L, ev, free_only, min, &found);
    /* Create an empty list for each selected table, and then append each seat to its table's
     * list. */
    lua_createtable(L, found, 0);
    for (int i = 1; i <= found; i++) {
        lua_newtable(L);
        lua_rawseti(L, -2, i);
    }
    for (uint32_t i = 0; i < chart_seats(ev->chart); i++) {
        struct chart_seat seat;
        chart_seat(ev->chart, i, &seat);
        if (seat.table >= 0 && ranks[seat.table] > 0) {
            lua_rawgeti(L, -1, ranks[seat.table]);
            object_push_seat(L, ev->number, i);
            lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
            lua_pop(L, 1);
        }
    }
    return 1;
}

int event_sections(lua_State *L)
{
    const struct event *ev = object_event(L, 1);
    const struct store *s = vm_store(L);
    uint32_t rows = chart_rows(ev->chart);
    lua_Integer found = 0;
    lua_newtable(L);
    for (uint32_t r = 0; r < rows;) {
        struct chart_row row = chart_row(ev->chart, r);
        uint32_t section = row.section, first_seat = row.first, counts[SEAT_STATUS_COUNT] = { 0 };
        /* Count the seats of all consecutive rows of this section. */
        for (; r < rows && (row = chart_row(ev->chart, r)).section == section; r++) {
            sandbox_charge(L, row.count / 8 + 1);
            for (uint32_t i = row.first; i < row.first + row.count; i++) {
                counts[store_seat(s, ev, i)]++;
            }
        }
        uint32_t total =
            counts[SEAT_FREE] + counts[SEAT_HELD] + counts[SEAT_BOOKED] + counts[SEAT_BLOCKED];
        if (total == 0) {
            continue;
        }
        lua_createtable(L, 0, 6);
        vm_push_span(L, chart_section_name(ev->chart, section));
        lua_setfield(L, -2, "name");
        object_push_seat(L, ev->number, first_seat);
        lua_setfield(L, -2, "first");
        for (int i = 0; i < SEAT_STATUS_COUNT; i++) {
            lua_pushinteger(L, counts[i]);
            lua_setfield(L, -2, seat_status_name(i));
        }
        lua_rawseti(L, -2, ++found);
    }
    return 1;
}

int event_samples(lua_State *L)
{
    const struct event *ev = object_event(L, 1);
    const struct store *s = vm_store(L);
    uint32_t categories = chart_categories(ev->chart), seats = chart_seats(ev->chart),
             free_examples = 0;
    /* example[category] has one of three forms:
     * - 0, if the category has no example yet.
     * - A seat's number plus 1.
     * - A standing area's number, with the flag PLACE_AREA set. */
    uint32_t *example = lua_newuserdatauv(L, (categories + 1) * sizeof(*example), 0);
    bool *example_is_free = lua_newuserdatauv(L, (categories + 1) * sizeof(*example_is_free), 0);
    memset(example, 0, (categories + 1) * sizeof(*example));
    memset(example_is_free, 0, (categories + 1) * sizeof(*example_is_free));
    sandbox_charge(L, seats / 8 + 1);
    for (uint32_t i = 0; i < seats && free_examples < categories; i++) {
        uint32_t category = chart_seat_category(ev->chart, i);
        if (!example_is_free[category] &&
            (example[category] == 0 || store_seat(s, ev, i) == SEAT_FREE)) {
            example[category] = i + 1;
            example_is_free[category] = store_seat(s, ev, i) == SEAT_FREE;
            free_examples += example_is_free[category];
        }
    }
    for (uint32_t i = 0; i < chart_areas(ev->chart); i++) {
        uint32_t category = chart_area(ev->chart, i).category;
        example[category] = example[category] == 0 ? PLACE_AREA | i : example[category];
    }
    lua_newtable(L);
    lua_Integer found = 0;
    for (uint32_t i = 0; i < categories; i++) {
        if (example[i] & PLACE_AREA) {
            object_push_area(L, ev->number, example[i] & ~PLACE_AREA);
        } else if (example[i] > 0) {
            object_push_seat(L, ev->number, example[i] - 1);
        } else {
            continue;
        }
        lua_rawseti(L, -2, ++found);
    }
    return 1;
}
