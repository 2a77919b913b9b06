/* Detects seat, row, area and place objects whose event has received another chart during the
 * current call. A call that changes no chart pays only for one comparison. */
#ifndef USHER_POLICY_OBJECT_CHARTS_H
#define USHER_POLICY_OBJECT_CHARTS_H

#include "policy/objects/object.h"

/* Starts tracking the charts of objects. Call it before an effect that changes the chart of `ev`,
 * or with NULL before an effect that creates an event. [-0, +0] */
void object_charts_track(lua_State *L, const struct event *ev);

/* The implementations of the two functions below for a call that tracks charts. */
void object_charts_note(lua_State *L, struct object *o);
bool object_charts_fit(lua_State *L, const struct object *o);

static inline bool object_charts_tracked(const struct policy *p)
{
    return p->objects.charts_epoch == p->epoch;
}

/* Records in a new object which chart its number refers to. [-0, +0] */
static inline void object_note_chart(lua_State *L, struct object *o)
{
    if (object_charts_tracked(vm_of(L))) {
        object_charts_note(L, o);
    }
}

/* Returns false if the number in an object of the current call no longer denotes the seat, row or
 * area for which the object was created. [-0, +0] */
static inline bool object_fits_chart(lua_State *L, const struct object *o)
{
    return !object_charts_tracked(vm_of(L)) || object_charts_fit(L, o);
}

#endif
