/* Queries about a seat's surroundings. They are written in C because rules run them for every
 * booking:
 *
 * - tx:single(ask[, aisles]) finds a free seat that the request would isolate.
 * - tx:within(seat, distance[, same_row]) finds the taken seats closer than `distance`.
 *
 * Both read the current state. The table `ask` describes a request: ask.gains lists the seats that
 * the request takes, and ask.leaves the seats that it gives up. In a swap, the seats that are given
 * up go to the other order and do not become free. */
#include "policy/search/lone_seats.h"

#include <float.h>
#include <lauxlib.h>
#include <math.h>
#include <stdlib.h>

#include "policy/objects/places.h"
#include "policy/search/best_order.h"
#include "policy/search/search.h"

/* A list of up to this many entries is scanned. A longer list is sorted and searched. */
#define UNSORTED_PLACES_MAX 16

/* ---- tx:single ------------------------------------------------------------------------ */

struct view {
    const struct store *store;
    const struct event *ev;
    /* `gains` lists the tickets that the request reserves. `leaves` lists the tickets that it
     * releases, and may be NULL. A list longer than UNSORTED_PLACES_MAX is sorted by event and
     * number. */
    const struct places *gains, *leaves;
};

static int compare_places(const void *a, const void *b)
{
    const struct place *x = a, *y = b;
    if (x->event != y->event) {
        return x->event < y->event ? -1 : 1;
    }
    return x->number < y->number ? -1 : x->number > y->number;
}

/* Returns whether the list contains the seat. Short lists are scanned, which is faster than a
 * binary search. */
static bool is_listed(const struct places *p, uint32_t event, uint32_t seat)
{
    struct place key = { .event = event, .number = seat };
    if (p == NULL) {
        return false;
    }
    if (p->count > UNSORTED_PLACES_MAX) {
        return bsearch(&key, p->place, p->count, sizeof(key), compare_places) != NULL;
    }
    for (uint32_t i = 0; i < p->count; i++) {
        if (p->place[i].number == seat && p->place[i].event == event) {
            return true;
        }
    }
    return false;
}

/* Returns true if a seat would be free after the request that `arg` describes. */
static bool is_free_after(const void *arg, uint32_t seat)
{
    const struct view *v = arg;
    /* The request releases the seats in `leaves`, and takes those in `gains`. */
    bool free_or_released =
        store_seat(v->store, v->ev, seat) == SEAT_FREE || is_listed(v->leaves, v->ev->number, seat);
    return free_or_released && !is_listed(v->gains, v->ev->number, seat);
}

/* Returns true if the request would leave this seat free without a free neighbor. If `ignore_ends`
 * is true, a seat at an aisle or at the end of a row does not count. */
static bool is_isolated(const struct view *v, const struct chart_row *row, uint32_t seat,
                        bool ignore_ends)
{
    if (!is_free_after(v, seat)) {
        return false;
    }
    enum single single = classify_single(v->ev->chart, row, seat, is_free_after, v);
    return single == SINGLE_INSIDE || (single == SINGLE_AT_END && !ignore_ends);
}

/* Returns a free seat that the request would leave without a free neighbor, or -1. If `gained` is
 * true, the request takes `seat`, and its neighbors are checked. Otherwise the request releases
 * `seat`, and that seat itself is checked. If `ignore_ends` is true, seats at an aisle or row end
 * are ignored. */
static int64_t find_isolated_near(const struct view *v, uint32_t seat, bool gained,
                                  bool ignore_ends)
{
    const struct chart *c = v->ev->chart;
    struct chart_row row = chart_row(c, chart_seat_row(c, seat));
    if (!gained) {
        return is_isolated(v, &row, seat, ignore_ends) ? (int64_t)seat : (int64_t)-1;
    }
    if (seat > row.first && !has_aisle_after(c, seat - 1) &&
        is_isolated(v, &row, seat - 1, ignore_ends)) {
        return seat - 1;
    }
    bool has_next_neighbor = seat + 1 < row.first + row.count && !has_aisle_after(c, seat);
    return has_next_neighbor && is_isolated(v, &row, seat + 1, ignore_ends) ? (int64_t)seat + 1
                                                                            : (int64_t)-1;
}

/* Returns a free seat that would be left without a free neighbor because of the seats in `list`,
 * or -1. `gained` is true if the request reserves those seats, and false if it releases them. If
 * `ignore_ends` is true, seats at an aisle or row end are ignored. */
static int64_t find_isolated(lua_State *L, struct view *v, const struct places *list, bool gained,
                             bool ignore_ends)
{
    for (uint32_t i = 0; i < list->count; i++) {
        const struct place *p = &list->place[i];
        if (p->number & PLACE_AREA) {
            continue;
        }
        if (v->ev == NULL || v->ev->number != p->event) {
            v->ev = vm_event(L, p->event);
        }
        int64_t seat = find_isolated_near(v, p->number, gained, ignore_ends);
        if (seat >= 0) {
            return seat;
        }
    }
    return -1;
}

/* Reads the list of seats and standing tickets in the field `name` of the request table at stack
 * index 2. A long list is sorted for binary search. Returns NULL if the list is missing or empty.
 * Leaves the field's value on the stack, and above it the userdata that owns the result, if any.
 * [-0, +1 or 2] */
static struct places *read_list(lua_State *L, const char *name)
{
    lua_pushstring(L, name);
    if (lua_rawget(L, 2) != LUA_TTABLE || lua_rawlen(L, -1) == 0) {
        return NULL;
    }
    struct places *p = places_read(L, -1, NULL);
    if (p->count > UNSORTED_PLACES_MAX) {
        qsort(p->place, p->count, sizeof(p->place[0]), compare_places);
    }
    return p;
}

int tx_single(lua_State *L)
{
    static const struct places none = { 0 };
    object_check_tx(L);
    luaL_checktype(L, 2, LUA_TTABLE);
    lua_settop(L, 3);
    bool ignore_ends = lua_toboolean(L, 3);
    struct view v = { .store = vm_store(L) };
    /* `gains` are the seats that the request takes, and `leaves` are those that it gives up. In an
     * exchange between two orders, no seat becomes free, so `leaves` is ignored. */
    lua_pushliteral(L, "exchange");
    bool exchange = lua_rawget(L, 2) != LUA_TNIL;
    struct places *gains = read_list(L, "gains");
    struct places *leaves = exchange ? NULL : read_list(L, "leaves");
    v.gains = gains != NULL ? gains : &none;
    v.leaves = leaves;
    int64_t seat = gains != NULL ? find_isolated(L, &v, gains, /*gained=*/true, ignore_ends) : -1;
    if (seat < 0 && leaves != NULL) {
        seat = find_isolated(L, &v, leaves, /*gained=*/false, ignore_ends);
    }
    if (seat < 0) {
        lua_pushnil(L);
    } else {
        object_push_seat(L, v.ev->number, (uint32_t)seat);
    }
    return 1;
}

/* ---- tx:within -------------------------------------------------------------------------- */

/* Returns the distance between two points, plus a small allowance for rounding errors. Coordinates
 * are stored as floats, which are inexact. Without the allowance, seats at 0.55 and 1.65 would
 * measure just under 1.1 apart, and violate a minimum distance of 1.1. */
static double measure_distance(double x, double y, double other_x, double other_y)
{
    double magnitude = fabs(x) + fabs(y) + fabs(other_x) + fabs(other_y);
    return hypot(other_x - x, other_y - y) + magnitude * (double)FLT_EPSILON;
}

/* Returns false if all seats of row `r` are more than `distance` from the point. */
static bool is_row_in_reach(const struct chart *c, uint32_t r, double x, double y, double distance)
{
    if (!chart_has_xy(c)) {
        return fabs((double)r + 1 - y) <= distance; /* As in seat_coordinates(). */
    }
    struct chart_bounds box = chart_row_bounds(c, r);
    return (double)box.x_min - x <= distance && x - (double)box.x_max <= distance &&
           (double)box.y_min - y <= distance && y - (double)box.y_max <= distance;
}

int tx_within(lua_State *L)
{
    uint32_t event, seat;
    object_check_tx(L);
    luaL_argcheck(L, object_seat(L, 2, &event, &seat), 2, "a seat expected");
    double distance = luaL_checknumber(L, 3);
    bool same_row = lua_toboolean(L, 4);
    const struct event *ev = vm_event(L, event);
    const struct store *s = vm_store(L);
    uint32_t first_row = same_row ? chart_seat_row(ev->chart, seat) : 0;
    uint32_t end_row = same_row ? first_row + 1 : chart_rows(ev->chart);
    uint64_t visited = end_row - first_row;
    double x, y;
    seat_coordinates(ev->chart, seat, &x, &y);
    lua_newtable(L);
    for (uint32_t r = first_row; r < end_row; r++) {
        if (!same_row && !is_row_in_reach(ev->chart, r, x, y, distance)) {
            continue;
        }
        struct chart_row row = chart_row(ev->chart, r);
        visited += row.count;
        for (uint32_t i = row.first; i < row.first + row.count; i++) {
            enum seat_status status = store_seat(s, ev, i);
            if (i == seat || (status != SEAT_HELD && status != SEAT_BOOKED)) {
                continue;
            }
            /* With `same_row`, the distance is the difference between the seat numbers. Otherwise
             * it is measured between the seats' coordinates on the chart. */
            double seat_distance = i > seat ? (double)(i - seat) : (double)(seat - i);
            if (!same_row) {
                double other_x, other_y;
                seat_coordinates(ev->chart, i, &other_x, &other_y);
                seat_distance = measure_distance(x, y, other_x, other_y);
            }
            if (seat_distance < distance) {
                object_push_seat(L, event, i);
                lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
            }
        }
    }
    sandbox_charge(L, visited / 8 + 1);
    return 1;
}
