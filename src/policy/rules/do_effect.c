/* Applies effects to the store and converts the store's errors into rejections. */
#include "policy/rules/do_effect.h"

#include <lauxlib.h>

#include "policy/objects/places.h"
#include "policy/rules/freed_seats.h"
#include "policy/vm/refuse.h"

static bool is_order(const struct order *o, struct span id)
{
    return o != NULL && span_eq(order_id(o), id);
}

/* Returns the label of the first seat in a take or reseat that is neither free nor the order's own,
 * or an empty span if there is none. */
static struct span find_taken(struct store *s, const struct effect *f)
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
    if (p->judging.depth > 0) {
        luaL_error(L, "rules, prices and scores only look: they may not change anything");
    }
    if (p->read_only) {
        luaL_error(L, "this command only reads: it may not change anything");
    }
    struct error e;
    error_clear(&e);
    sandbox_charge(L, POLICY_INSTRUCTIONS_PER_EFFECT + f->text.len / 16);
    if (f->kind != EFFECT_TAKE) { /* A take never releases seats. */
        freed_note_effect(p, f);
    }
    if (store_do(s, f, &e) == 0) {
        p->wrote = true;
        return;
    }
    if (e.code == ERR_TAKEN) {
        struct span seat = find_taken(s, f);
        if (seat.len > 0) {
            vm_refuse_seat(L, &e, seat);
        }
    }
    vm_refuse(L, &e);
}
