/* Detects outdated seat, row, area and `Place` objects. Such a Lua object stores a position in its
 * event's seating chart. The position can become wrong if the event is given another chart during
 * the current call. If a call changes no chart, the check costs only one comparison. */
#ifndef USHER_POLICY_OBJECT_CHARTS_H
#define USHER_POLICY_OBJECT_CHARTS_H

#include "policy/objects/object.h"

/* Starts recording the original seating chart of each seat, row, area and `Place` object. Call this
 * function before changing the chart of the event `ev`. Also call it before creating an event, with
 * NULL as `ev`. The first call for an event records its current chart as its original chart.
 * [-0, +0] */
void object_charts_track(lua_State *L, const struct event *ev);

/* object_charts_note() records which seating chart an object was created from. object_charts_fit()
 * returns whether the object still refers to the same seat, row or area. Call them through the
 * inline wrappers below. */
void object_charts_note(lua_State *L, struct object *o);
bool object_charts_fit(lua_State *L, const struct object *o);

static inline bool object_charts_tracked(const struct policy *p)
{
    return p->objects.charts_epoch == p->epoch;
}

/* Tags the new object `o` with its event's current seating chart. `o` is a seat, row, area or
 * `Place` object. Does nothing unless object_charts_track() has run during the current call.
 * [-0, +0] */
static inline void object_note_chart(lua_State *L, struct object *o)
{
    if (object_charts_tracked(vm_of(L))) {
        object_charts_note(L, o);
    }
}

/* Returns whether the object `o` still refers to its original seat, row or area. `o->number` is a
 * position in a seating chart, so it can refer to something else after the event switches charts.
 * `o` must have been created in the current call. [-0, +0] */
static inline bool object_fits_chart(lua_State *L, const struct object *o)
{
    return !object_charts_tracked(vm_of(L)) || object_charts_fit(L, o);
}

#endif
