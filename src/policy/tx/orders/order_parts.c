/* Selects places of an order by ticket type, for a partial release or a split.
 *
 * The log records a release or a split with an event, place and count, but no ticket type. The
 * store removes a standing area's tickets from the start of the order's list of places
 * (effect_split.c), and existing logs depend on that. To remove tickets of another type, this file
 * first moves them to the start of that list, in the sequence given in the request. The reordering
 * is logged as an EFFECT_RESEAT, which every version of Usher can read. It changes nothing else, so
 * it needs no rules or pricing.
 *
 * These invariants hold:
 * P1: If the request names no ticket type, the first matching tickets of any type are selected.
 * P2: The removed places have the prices and types that the order recorded for them. */
#include "policy/tx/orders/order_changes.h"

#include "policy/rules/rules.h"
#include "policy/vm/vm_values.h"

struct division {
    const struct order *o;
    const struct places *want;
    /* The order's places in two lists: `selected` has the places to remove, and `remaining` has the
     * places to keep. The tickets of one standing area may be divided between the lists. */
    struct places *selected, *remaining;
    /* True if the selected places must be moved to the front of the order's list, because the store
     * would otherwise remove tickets of the wrong type. */
    bool needs_reorder;
};

/* Returns true if a place of an order has the requested ticket type. The result is always true if
 * the place is a numbered seat, or if `type` is empty. */
static bool type_fits(lua_State *L, const struct place *own, struct span type)
{
    if (type.len == 0 || !(own->number & PLACE_AREA)) {
        return true;
    }
    return own->type != 0 && span_eq(store_name(vm_store(L), own->type), type);
}

/* Moves `count` tickets of the place `from`, with their share of its price, into a new entry of the
 * list d->selected. */
static void move_part(struct division *d, struct place *from, uint32_t count)
{
    struct place *to = &d->selected->place[d->selected->count++];
    *to = *from;
    to->count = count;
    to->price = place_share(from, count);
    from->count -= count;
    from->price -= to->price;
}

/* Finds the order's tickets for place `k` of d->want, and moves them from d->remaining to
 * d->selected. Returns the number of requested tickets that the order does not have. */
static uint32_t select_part(lua_State *L, struct division *d, uint32_t k)
{
    const struct place *want = &d->want->place[k];
    uint32_t left = want->count;
    for (uint32_t i = 0; i < d->o->places_count && left > 0; i++) {
        struct place *from = &d->remaining->place[i];
        if (from->event != want->event || from->number != want->number || from->count == 0) {
            continue;
        }
        if (!type_fits(L, from, d->want->type[k])) {
            /* This entry has the wrong ticket type. The store ignores types, and would remove it
             * instead of a later entry that has the right type. */
            d->needs_reorder = true;
            continue;
        }
        uint32_t count = left < from->count ? left : from->count;
        move_part(d, from, count);
        left -= count;
    }
    return left;
}

/* Raises NOTFOUND because the order has too few tickets of the type that place `k` of d->want
 * requests. The store cannot detect this, because it ignores ticket types. */
static void reject_missing_type(lua_State *L, const struct division *d, uint32_t k)
{
    const struct place *want = &d->want->place[k];
    struct span id = order_id(d->o), type = d->want->type[k];
    struct span label = place_label(vm_event(L, want->event), want->number);
    vm_rejectf(L, ERR_NOTFOUND, "order %.*s does not have that many places of %.*s=%.*s",
               (int)id.len, id.data, (int)label.len, label.data, (int)type.len, type.data);
}

/* Returns true if any standing area of the order is overbooked. */
static bool over_capacity(lua_State *L, const struct order *o)
{
    bool over = false;
    for (uint32_t i = 0; i < o->places_count && !over; i++) {
        const struct place *p = &o->places[i];
        if (p->number & PLACE_AREA) {
            uint32_t area = p->number & ~PLACE_AREA;
            const struct event *ev = vm_event(L, p->event);
            struct area_use use = store_area(vm_store(L), ev, area);
            over = (uint64_t)use.held + use.booked > chart_area(ev->chart, area).capacity;
        }
    }
    return over;
}

/* Replaces an order's list of places and its price, without evaluating rules or price functions. */
void parts_rewrite(lua_State *L, struct span id, const struct places *all, int64_t price)
{
    const struct order *o = store_order(vm_store(L), id);
    /* Keep the order's policy version, and its flag for skipped rules (`unjudged`). If one of its
     * areas is already overbooked, set `overbook` so that the store accepts the same places
     * again. */
    struct effect f = { .kind = EFFECT_RESEAT,
                        .id = id,
                        .places = all->place,
                        .places_count = all->count,
                        .price = price,
                        .version = o->policy,
                        .unjudged = o->unjudged,
                        .overbook = over_capacity(L, o) };
    do_effect(L, &f);
}

/* Rewrites an order's list of places so that the places in d->selected come first. The order's
 * price does not change. */
static void write_selected_first(lua_State *L, struct span id, struct division *d)
{
    const struct order *o = d->o;
    /* Append the remaining places to the list of selected ones, which has space for them. */
    struct places *all = d->selected;
    for (uint32_t i = 0; i < o->places_count; i++) {
        if (d->remaining->place[i].count > 0) {
            all->place[all->count++] = d->remaining->place[i];
        }
    }
    parts_rewrite(L, id, all, o->price);
}

/* Prepares a partial release or a split of the places in `want`, and returns their total price. If
 * the store would otherwise remove the wrong ticket types, moves these places to the front of the
 * order's list. Returns 0 if the order is not held or booked. */
int64_t parts_move_to_front(lua_State *L, struct span id, const struct places *want)
{
    int top = lua_gettop(L);
    const struct order *o = store_order(vm_store(L), id);
    if (o == NULL || !order_live(o)) {
        return 0; /* The store will reject the caller's release or split with the proper error. */
    }
    struct division d = { .o = o, .want = want };
    /* d.selected needs at most one entry per requested place plus one per place of the order.
     * write_selected_first() may then append up to one more per place of the order. */
    d.selected = places_new(L, want->count + 2u * o->places_count);
    d.remaining = places_new(L, o->places_count);
    d.selected->count = 0;
    int64_t price = 0;
    for (uint32_t i = 0; i < o->places_count; i++) {
        d.remaining->place[i] = o->places[i];
    }
    for (uint32_t k = 0; k < want->count; k++) {
        /* select_part() returns the number of tickets that it did not find. */
        if (select_part(L, &d, k) > 0 && want->type[k].len > 0) {
            reject_missing_type(L, &d, k);
        }
    }
    for (uint32_t i = 0; i < d.selected->count; i++) {
        price += d.selected->place[i].price;
    }
    if (d.needs_reorder) {
        write_selected_first(L, id, &d);
    }
    lua_settop(L, top);
    return price;
}
