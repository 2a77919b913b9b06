/* Implements the fields and methods of events, rows and areas. Every access reads the store, and
 * any table returned is a copy that the script may modify. */
#include <lauxlib.h>

#include "base/event_time.h"
#include "policy/objects/object_class.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"

static void push_counts(lua_State *L, const struct event *ev)
{
    lua_createtable(L, 0, SEAT_STATUS_COUNT);
    for (int i = 0; i < SEAT_STATUS_COUNT; i++) {
        lua_pushinteger(L, ev->counts[i]);
        lua_setfield(L, -2, seat_status_name(i));
    }
}

/* Pushes the event's decoded attributes, or {} if it has none. [-0, +1] */
static void push_attributes(lua_State *L, const struct event *ev)
{
    if (ev->attributes.len == 0) {
        lua_newtable(L);
        return;
    }
    lua_json_decode(L, ev->attributes);
}

/* Pushes the event's `starts_at`, `time_zone` or `utc_offset_ms`, as selected by `field`. Pushes
 * nil if the event has no start time. The last two fields are also nil if it has no time zone. [-0,
 * +1] */
static void push_time_field(lua_State *L, const struct event *ev, int field)
{
    struct event_time time;
    sandbox_charge(L, ev->attributes.len / 16 + 1);
    event_time_read(ev->attributes, vm_of(L)->venue_zone, &time);
    if (!time.known || (field != FIELD_starts_at && time.zone[0] == 0)) {
        lua_pushnil(L);
    } else if (field == FIELD_time_zone) {
        lua_pushstring(L, time.zone);
    } else {
        lua_pushinteger(L, field == FIELD_starts_at ? time.start_ms : time.offset_s * 1000LL);
    }
}

bool event_field(lua_State *L, const struct object *o, int field)
{
    const struct event *ev = vm_event(L, o->event);
    switch (field) {
    case FIELD_id: vm_push_span(L, ev->id); return true;
    case FIELD_status: lua_pushstring(L, ev->open ? "open" : "closed"); return true;
    case FIELD_attributes: push_attributes(L, ev); return true;
    case FIELD_attributes_text: vm_push_span(L, ev->attributes); return true;
    case FIELD_ruleset: vm_push_span(L, ev->ruleset); return true;
    case FIELD_currency: vm_push_span(L, ev->currency); return true;
    case FIELD_zone:
        push_attributes(L, ev);
        if (lua_istable(L, -1)) {
            lua_pushliteral(L, "zone");
            lua_rawget(L, -2);
            return true;
        }
        return false;
    case FIELD_starts_at:
    case FIELD_time_zone:
    case FIELD_utc_offset_ms: push_time_field(L, ev, field); return true;
    case FIELD_counts: push_counts(L, ev); return true;
    case FIELD_chart: vm_push_span(L, ev->chart_id); return true;
    case FIELD_index: lua_pushinteger(L, (lua_Integer)ev->index); return true;
    case FIELD_seats_total: lua_pushinteger(L, chart_seats(ev->chart)); return true;
    case FIELD_event: object_push_event(L, ev); return true;
    /* The getter, a Lua function, raises a rejection if the event has no start time. */
    case FIELD_start:
        lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->event_start);
        object_push_event(L, ev);
        lua_call(L, 1, 1);
        return true;
    default: return false;
    }
}

bool row_field(lua_State *L, const struct object *o, int field)
{
    const struct event *ev = vm_event(L, o->event);
    struct chart_row row = chart_row(ev->chart, o->number);
    switch (field) {
    case FIELD_name: vm_push_span(L, row.name); return true;
    case FIELD_section: vm_push_span(L, chart_section_name(ev->chart, row.section)); return true;
    case FIELD_event: object_push_event(L, ev); return true;
    default: return false;
    }
}

int row_index(lua_State *L)
{
    const struct object *o = object_check(L, 1, OBJECT_ROW);
    struct chart_row row = chart_row(vm_event(L, o->event)->chart, o->number);
    lua_Integer i = lua_tointeger(L, 2);
    if (i < 1 || i > (lua_Integer)row.count) {
        lua_pushnil(L);
    } else {
        object_push_seat(L, o->event, row.first + (uint32_t)i - 1);
    }
    return 1;
}

bool area_field(lua_State *L, const struct object *o, int field)
{
    const struct event *ev = vm_event(L, o->event);
    struct chart_area area = chart_area(ev->chart, o->number);
    struct area_use use = store_area(vm_store(L), ev, o->number);
    switch (field) {
    case FIELD_name:
    case FIELD_label: vm_push_span(L, area.name); return true;
    case FIELD_category:
        vm_push_span(L, chart_category_name(ev->chart, area.category));
        return true;
    case FIELD_capacity: lua_pushinteger(L, area.capacity); return true;
    case FIELD_held: lua_pushinteger(L, use.held); return true;
    case FIELD_booked: lua_pushinteger(L, use.booked); return true;
    case FIELD_blocked: lua_pushinteger(L, use.blocked); return true;
    case FIELD_free: lua_pushinteger(L, area.capacity - area_taken(use)); return true;
    case FIELD_overbook: lua_pushboolean(L, ruleset_of(L, ev)->overbook); return true;
    case FIELD_event: object_push_event(L, ev); return true;
    case FIELD_area: object_push_area(L, o->event, o->number); return true;
    /* When a standing area appears in a list of seats, it counts as one ticket. */
    case FIELD_count: lua_pushinteger(L, 1); return true;
    default: return false;
    }
}

/* ---- Event methods --------------------------------------------------------------------------- */

/* Implements event:seat(label), which returns the seat or nil. */
static int event_seat(lua_State *L)
{
    const struct event *ev = object_event(L, 1);
    int64_t seat = chart_find(ev->chart, vm_check_span(L, 2, "the label"));
    if (seat < 0) {
        lua_pushnil(L);
    } else {
        object_push_seat(L, ev->number, (uint32_t)seat);
    }
    return 1;
}

/* Implements event:area(name), which returns the standing area or nil. */
static int event_area(lua_State *L)
{
    const struct event *ev = object_event(L, 1);
    int64_t area = chart_find_area(ev->chart, vm_check_span(L, 2, "the area's name"));
    if (area < 0) {
        lua_pushnil(L);
    } else {
        object_push_area(L, ev->number, (uint32_t)area);
    }
    return 1;
}

/* Implements event:nearest(label), which returns the most similar label in the chart, or nil. */
static int event_nearest(lua_State *L)
{
    const struct event *ev = object_event(L, 1);
    struct span near = chart_nearest(ev->chart, vm_check_span(L, 2, "the label"));
    if (near.len == 0) {
        lua_pushnil(L);
    } else {
        vm_push_span(L, near);
    }
    return 1;
}

/* Implements event:rows(), which returns a list of the chart's rows. */
static int event_rows(lua_State *L)
{
    const struct event *ev = object_event(L, 1);
    uint32_t n = chart_rows(ev->chart);
    sandbox_charge(L, n);
    lua_createtable(L, (int)n, 0);
    for (uint32_t i = 0; i < n; i++) {
        object_push_row(L, ev->number, i);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    return 1;
}

/* Implements the internal event:wheelchair_spaces(), which returns a list of those seats. Lua could
 * not read all seats of a stadium within its budget. */
static int event_wheelchair_spaces(lua_State *L)
{
    const struct event *ev = object_event(L, 1);
    uint32_t seats = chart_seats(ev->chart);
    lua_Integer count = 0;
    sandbox_charge(L, seats);
    lua_newtable(L);
    for (uint32_t i = 0; i < seats; i++) {
        if (chart_seat_flags(ev->chart, i) & CHART_ACCESSIBLE) {
            object_push_seat(L, ev->number, i);
            lua_rawseti(L, -2, ++count);
        }
    }
    return 1;
}

/* Implements event:areas(), which returns a list of the chart's standing areas. */
static int event_areas(lua_State *L)
{
    const struct event *ev = object_event(L, 1);
    uint32_t n = chart_areas(ev->chart);
    lua_createtable(L, (int)n, 0);
    for (uint32_t i = 0; i < n; i++) {
        object_push_area(L, ev->number, i);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    return 1;
}

/* Implements event:categories(), which returns a list of the chart's category names. */
static int event_categories(lua_State *L)
{
    const struct event *ev = object_event(L, 1);
    uint32_t n = chart_categories(ev->chart);
    lua_createtable(L, (int)n, 0);
    for (uint32_t i = 0; i < n; i++) {
        vm_push_span(L, chart_category_name(ev->chart, i));
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    return 1;
}

/* Creates a list of the seats [first, end), and appends it as one element to the list at stack
 * index `list`. */
static void add_run(lua_State *L, int list, const struct event *ev, uint32_t first, uint32_t end)
{
    lua_createtable(L, (int)(end - first), 0);
    for (uint32_t i = first; i < end; i++) {
        object_push_seat(L, ev->number, i);
        lua_rawseti(L, -2, (lua_Integer)(i - first) + 1);
    }
    lua_rawseti(L, list, (lua_Integer)lua_rawlen(L, list) + 1);
}

/* event:runs{min=, category=} returns a list of runs. A run is a list of at least `min` adjacent
 * free seats in one row, and never crosses an aisle. If `category` is given, only seats of that
 * category count. */
static int event_runs(lua_State *L)
{
    enum { OPTION_MIN, OPTION_CATEGORY };
    static const char *const names[] = { "min", "category", NULL };
    const struct event *ev = object_event(L, 1);
    lua_Integer min = 1;
    int64_t category = -1; /* -1 matches every category. */
    lua_settop(L, 2);
    if (!lua_isnil(L, 2)) {
        luaL_checktype(L, 2, LUA_TTABLE);
        lua_pushnil(L);
        for (int i; (i = vm_fields_next(L, 2, names, "event:runs")) >= 0; lua_pop(L, 1)) {
            if (i == OPTION_MIN) {
                min = vm_check_integer(L, -1, "min");
            } else {
                category = chart_find_category(ev->chart, vm_check_span(L, -1, "category"));
                if (category < 0) {
                    category = INT64_MAX; /* An unknown category matches no seat. */
                }
            }
        }
    }
    lua_newtable(L);
    int list = lua_gettop(L);
    struct store *s = vm_store(L);
    uint32_t rows = chart_rows(ev->chart);
    for (uint32_t r = 0; r < rows; r++) {
        struct chart_row row = chart_row(ev->chart, r);
        uint32_t end = row.first + row.count, start = row.first;
        sandbox_charge(L, row.count / 4 + 1);
        for (uint32_t i = row.first; i < end; i++) {
            bool matches = store_seat(s, ev, i) == SEAT_FREE &&
                           (category < 0 || chart_seat_category(ev->chart, i) == category);
            bool ends_segment =
                i + 1 == end || (chart_seat_flags(ev->chart, i) & CHART_AISLE_AFTER);
            /* The current run is [start, run_end). It ends at a seat that does not match, at an
             * aisle or at the end of the row. */
            uint32_t run_end = matches ? i + 1 : i;
            if (!matches || ends_segment) {
                if (run_end > start && (lua_Integer)(run_end - start) >= min) {
                    add_run(L, list, ev, start, run_end);
                }
                start = i + 1;
            }
        }
    }
    return 1;
}

const luaL_Reg event_methods[] = {
    { "seat", event_seat },
    { "area", event_area },
    { "nearest", event_nearest },
    { "rows", event_rows },
    { "areas", event_areas },
    { "categories", event_categories },
    { "runs", event_runs },
    { "table", event_table },
    { "sections", event_sections },
    { "tables", event_tables },
    { "samples", event_samples },
    { "wheelchair_spaces", event_wheelchair_spaces },
    { NULL, NULL },
};
