/* Tracks which chart the number in each seat, row, area or place object refers to.
 *
 * An event's chart changes with an effect, and again if the effect is undone. Undoing the creation
 * of an event also frees its number for an event with another chart. From the first such effect on,
 * a call therefore gives each chart a number and stores it in new objects. Older objects have the
 * number 0, which stands for the chart that their event had at first.
 *
 * The call's table maps a chart's ID to its number and back, and the negated number of an event to
 * the ID of its first chart. */
#include "policy/objects/object_charts.h"

#include "policy/vm/vm_values.h"

/* Pushes the call's table, with enough stack space to work with it. [-0, +1] */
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
    if (ev != NULL && lua_rawgeti(L, top + 1, -(lua_Integer)ev->number) == LUA_TNIL) {
        vm_push_span(L, ev->chart_id);
        lua_rawseti(L, top + 1, -(lua_Integer)ev->number);
    }
    lua_settop(L, top);
}

/* Returns the event of a seat, row, area or place object. Returns NULL for other objects, and if
 * the event has been removed. */
static const struct event *event_of(lua_State *L, const struct object *o)
{
    bool in_chart = o->kind == OBJECT_SEAT || o->kind == OBJECT_ROW || o->kind == OBJECT_AREA ||
                    o->kind == OBJECT_PLACE;
    return in_chart ? store_event_number(vm_store(L), o->event) : NULL;
}

void object_charts_note(lua_State *L, struct object *o)
{
    const struct event *ev = event_of(L, o);
    if (ev == NULL) {
        return;
    }
    push_charts(L);
    int charts = lua_gettop(L);
    vm_push_span(L, ev->chart_id);
    lua_pushvalue(L, -1);
    lua_Integer number = lua_rawget(L, charts) == LUA_TNIL ? 0 : lua_tointeger(L, -1);
    lua_pop(L, 1);
    if (number == 0) {
        number = (lua_Integer)lua_rawlen(L, charts) + 1;
        if (number > UINT16_MAX) {
            vm_rejectf(L, ERR_TOOBIG, "a command can use at most %d charts", UINT16_MAX);
        }
        lua_pushvalue(L, -1);
        lua_rawseti(L, charts, number);
        lua_pushinteger(L, number);
        lua_rawset(L, charts);
    }
    o->chart = (uint16_t)number;
    lua_settop(L, charts - 1);
}

/* Gets the label or name that the object's number has in a chart. Returns false if the chart has no
 * such number. */
static bool name_in(const struct chart *c, const struct object *o, struct span *name)
{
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

bool object_charts_fit(lua_State *L, const struct object *o)
{
    const struct event *ev = event_of(L, o);
    if (ev == NULL) {
        return true; /* Using an object of a removed event raises NOTFOUND. */
    }
    const struct chart *original = ev->chart;
    push_charts(L);
    if (lua_rawgeti(L, -1, o->chart != 0 ? o->chart : -(lua_Integer)o->event) != LUA_TNIL) {
        original = store_chart(vm_store(L), vm_to_span(L, -1));
    }
    lua_pop(L, 2);
    struct span before, now;
    return original != NULL && name_in(original, o, &before) && name_in(ev->chart, o, &now) &&
           span_eq(before, now);
}
