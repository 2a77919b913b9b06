/* Applies effects to the store and converts its errors into rejections. It also tracks the events
 * at which the call has released seats, so that their waiting lists can be served. */
#include <lauxlib.h>

#include "policy/objects/places.h"
#include "policy/rules/rules.h"
#include "policy/vm/vm_values.h"

static void record_event(struct policy *p, uint32_t event)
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

static void record_places(struct policy *p, const struct place *places, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (i == 0 || places[i].event != places[i - 1].event) {
            record_event(p, places[i].event);
        }
    }
}

void freed_record_order(struct policy *p, const struct order *o)
{
    record_places(p, o->places, o->places_count);
}

void freed_record_effect(struct policy *p, const struct effect *f)
{
    if (f->kind == EFFECT_FINISH || f->kind == EFFECT_RESEAT) {
        const struct order *o = store_order(p->store, f->id);
        if (o != NULL) {
            freed_record_order(p, o);
        }
    } else if (f->kind == EFFECT_UNBLOCK) {
        record_places(p, f->places, f->places_count);
    } else if (f->kind == EFFECT_EVENT_RECHART ||
               (f->kind == EFFECT_EVENT_SET && (f->set & (SET_OPEN | SET_CHART | SET_RULESET)))) {
        const struct event *ev = store_event(p->store, f->id);
        if (ev != NULL) {
            record_event(p, ev->number);
        }
    }
}

static bool is_order(const struct order *o, struct span id)
{
    return o != NULL && span_eq(order_id(o), id);
}

/* Returns the label of the first seat in a take or reseat that is neither free nor the order's own,
 * or an empty span if there is none. */
static struct span find_taken_seat(struct store *s, const struct effect *f)
{
    for (uint32_t i = 0; i < f->places_count; i++) {
        const struct event *ev = store_event_number(s, f->places[i].event);
        uint32_t n = f->places[i].number;
        if (ev != NULL && !(n & PLACE_AREA) && n < chart_seats(ev->chart) &&
            store_seat(s, ev, n) != SEAT_FREE && !is_order(store_seat_order(s, ev, n), f->id)) {
            return chart_label(ev->chart, n);
        }
    }
    return span_make(NULL, 0);
}

void do_effect(lua_State *L, const struct effect *f)
{
    struct policy *p = vm_of(L);
    struct store *s = vm_store(L);
    if (p->rule_state.depth > 0) {
        luaL_error(L, "rules, prices and scores are read-only and cannot change anything");
    }
    if (p->read_only) {
        luaL_error(L, "this command is read-only and cannot change anything");
    }
    struct error e;
    error_clear(&e);
    sandbox_charge(L, POLICY_INSTRUCTIONS_PER_EFFECT + f->text.len / 16);
    if (f->kind != EFFECT_TAKE) { /* A take never releases seats. */
        freed_record_effect(p, f);
    }
    if (store_do(s, f, &e) == 0) {
        p->wrote = true;
        return;
    }
    if (e.code == ERR_TAKEN) {
        struct span seat = find_taken_seat(s, f);
        if (seat.len > 0) {
            vm_reject_seat(L, &e, seat);
        }
    }
    vm_reject(L, &e);
}
