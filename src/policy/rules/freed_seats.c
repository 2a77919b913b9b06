/* Tracks the events at which the current call has released seats. */
#include "policy/rules/freed_seats.h"

#include "policy/objects/places.h"

static void note_event(struct policy *p, uint32_t event)
{
    struct freed_events *f = &p->freed;
    for (uint32_t i = 0; i < f->count; i++) {
        if (f->event[i] == event) {
            return;
        }
    }
    if (f->count < FREED_EVENTS_MAX) {
        f->event[f->count++] = event;
    }
}

static void note_places(struct policy *p, const struct place *places, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (i == 0 || places[i].event != places[i - 1].event) {
            note_event(p, places[i].event);
        }
    }
}

void freed_note_order(struct policy *p, const struct order *o)
{
    note_places(p, o->places, o->places_count);
}

void freed_note_effect(struct policy *p, const struct effect *f)
{
    if (f->kind == EFFECT_FINISH || f->kind == EFFECT_RESEAT) {
        const struct order *o = store_order(p->store, f->id);
        if (o != NULL) {
            freed_note_order(p, o);
        }
    } else if (f->kind == EFFECT_UNBLOCK) {
        note_places(p, f->places, f->places_count);
    } else if (f->kind == EFFECT_EVENT_RECHART ||
               (f->kind == EFFECT_EVENT_SET && (f->set & (SET_OPEN | SET_CHART | SET_RULESET)))) {
        const struct event *ev = store_event(p->store, f->id);
        if (ev != NULL) {
            note_event(p, ev->number);
        }
    }
}
