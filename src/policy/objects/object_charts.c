/* Detects Lua objects that became outdated because their event got another seating chart while a
 * command was running. A seat, row, area or `Place` object identifies its subject by a number, and
 * that number can mean something else in another chart.
 *
 * An event gets another chart when a command changes the chart, and again if that change is undone.
 * Also, if the creation of an event is undone, a new event with another chart can reuse the event's
 * number. Tracking therefore starts when a command first changes an event's chart or creates an
 * event. From then on, each chart gets a number, and each new object stores the number of its chart
 * in o->chart. Objects that were created before tracking started have 0 there, which stands for the
 * chart that their event had at the start of the command.
 *
 * The tracking table is a Lua table that is valid for one command. It has the entries [chart ID] =
 * chart number, [chart number] = chart ID, and [-event number] = the ID of the chart that the event
 * had at the start of the command. */
#include "policy/objects/object_charts.h"

#include "policy/vm/vm_values.h"

/* Pushes the Lua table that tracks the seating charts used by the running command. Also reserves
 * stack space for working with that table. [-0, +1] */
static void push_charts(lua_State *L)
{
    luaL_checkstack(L, 4, NULL);
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->objects.charts);
}

void object_charts_track(lua_State *L, const struct event *ev)
{
    struct policy *p = vm_of(L);
    int top = lua_gettop(L);
    if (!object_charts_tracked(p)) {
        lua_newtable(L);
        lua_rawseti(L, LUA_REGISTRYINDEX, p->objects.charts);
        p->objects.charts_epoch = p->epoch;
    }
    push_charts(L);
    /* The tracking table is at top + 1. The key for an event is its negated number, because the
     * positive keys are chart numbers. */
    if (ev != NULL && lua_rawgeti(L, top + 1, -(lua_Integer)ev->number) == LUA_TNIL) {
        vm_push_span(L, ev->chart_id);
        lua_rawseti(L, top + 1, -(lua_Integer)ev->number);
    }
    lua_settop(L, top);
}

/* Returns the event of a seat, row, area or `Place` object. Returns NULL for other objects, and if
 * the event has been removed. */
static const struct event *event_of(lua_State *L, const struct object *o)
{
    bool in_chart = o->kind == OBJECT_SEAT || o->kind == OBJECT_ROW || o->kind == OBJECT_AREA ||
                    o->kind == OBJECT_PLACE;
    return in_chart ? store_event_number(vm_store(L), o->event) : NULL;
}

/* o->chart is a small number that each command assigns to a chart on first use. */
void object_charts_note(lua_State *L, struct object *o)
{
    const struct event *ev = event_of(L, o);
    if (ev == NULL) {
        return;
    }
    push_charts(L);
    int charts = lua_gettop(L);
    /* Look up charts[chart ID], and leave the chart ID on top of the stack. */
    vm_push_span(L, ev->chart_id);
    lua_pushvalue(L, -1);
    lua_Integer number = lua_rawget(L, charts) == LUA_TNIL ? 0 : lua_tointeger(L, -1);
    lua_pop(L, 1);
    if (number == 0) {
        number = (lua_Integer)lua_rawlen(L, charts) + 1;
        if (number > UINT16_MAX) {
            vm_rejectf(L, ERR_TOOBIG, "a command can use at most %d charts", UINT16_MAX);
        }
        /* Set charts[number] = chart ID and charts[chart ID] = number. */
        lua_pushvalue(L, -1);
        lua_rawseti(L, charts, number);
        lua_pushinteger(L, number);
        lua_rawset(L, charts);
    }
    o->chart = (uint16_t)number;
    lua_settop(L, charts - 1);
}

/* Looks up the row, standing area or seat with the number o->number in the chart `c`, and sets
 * *name to its name or label. Returns false if the number is out of range for that chart. */
static bool name_in(const struct chart *c, const struct object *o, struct span *name)
{
    /* The bit PLACE_AREA marks the number of a standing area. */
    uint32_t n = o->number & ~PLACE_AREA;
    bool exists;
    if (o->kind == OBJECT_ROW) {
        exists = n < chart_rows(c);
        *name = exists ? chart_row(c, n).name : SPAN_EMPTY;
    } else if (o->kind == OBJECT_AREA || (o->number & PLACE_AREA)) {
        exists = n < chart_areas(c);
        *name = exists ? chart_area(c, n).name : SPAN_EMPTY;
    } else {
        exists = n < chart_seats(c);
        *name = exists ? chart_label(c, n) : SPAN_EMPTY;
    }
    return exists;
}

/* Compares the name under the object's number in two charts: the one for which the object was
 * created, and the event's current one. */
bool object_charts_fit(lua_State *L, const struct object *o)
{
    const struct event *ev = event_of(L, o);
    if (ev == NULL) {
        /* There is no chart to compare. Either the object is not part of a chart, or its event has
         * been removed, in which case using the object raises NOTFOUND elsewhere. */
        return true;
    }
    const struct chart *original = ev->chart;
    push_charts(L);
    /* Look up the ID of the seating chart for which the object was created. The table key is
     * o->chart, or the negated event number if o->chart is 0. If the table lacks that key, the
     * event still has the same chart. */
    if (lua_rawgeti(L, -1, o->chart != 0 ? o->chart : -(lua_Integer)o->event) != LUA_TNIL) {
        original = store_chart(vm_store(L), vm_to_span(L, -1));
    }
    lua_pop(L, 2);
    struct span before, now;
    return original != NULL && name_in(original, o, &before) && name_in(ev->chart, o, &now) &&
           span_eq(before, now);
}
