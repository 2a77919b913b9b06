/* Detects outdated seat, row, area and place objects. Such a Lua object stores a position in its
 * event's seating chart. The position can become wrong if the event is given another chart during
 * the current call. If a call changes no chart, the check costs only one comparison. */
#ifndef USHER_POLICY_OBJECT_CHARTS_H
#define USHER_POLICY_OBJECT_CHARTS_H

#include "policy/objects/object.h"

/* Starts recording which seating chart each seat, row, area or place object was created from. Call
 * it before an effect that changes the chart of the event `ev`. Before an effect that creates an
 * event, call it with NULL as `ev`. [-0, +0] */
void object_charts_track(lua_State *L, const struct event *ev);

/* These are the slow paths of object_note_chart() and object_fits_chart(). They run only if the
 * current call has called object_charts_track(). */
void object_charts_note(lua_State *L, struct object *o);
bool object_charts_fit(lua_State *L, const struct object *o);

static inline bool object_charts_tracked(const struct policy *p)
{
    return p->objects.charts_epoch == p->epoch;
}

/* Records in a new seat, row, area or place object which seating chart its event has now. Does
 * nothing unless the current call has called object_charts_track(). [-0, +0] */
static inline void object_note_chart(lua_State *L, struct object *o)
{
    if (object_charts_tracked(vm_of(L))) {
        object_charts_note(L, o);
    }
}

/* Returns whether the object `o` still refers to the seat, row or area for which it was created.
 * `o->number` is a position in a seating chart, so its meaning can change if the event is given
 * another chart. `o` must have been created in the current call. [-0, +0] */
static inline bool object_fits_chart(lua_State *L, const struct object *o)
{
    return !object_charts_tracked(vm_of(L)) || object_charts_fit(L, o);
}

#endif
