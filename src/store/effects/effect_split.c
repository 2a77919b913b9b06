/* Implements the effects that split an order (EFFECT_SPLIT), transfer it to another customer
 * (EFFECT_GIVE) or anonymize a customer's orders (EFFECT_FORGET). */
#include <string.h>

#include "store/changes.h"
#include "store/effects/effects_impl.h"
#include "store/order_items.h"

void parts_free(struct store *s, struct parts *p)
{
    slab_free(&s->slab, p->kept, p->bytes);
    p->kept = NULL;
}

/* Sets the error for an order that does not have the requested seat or standing tickets (`want`).
 * The message contains the label of the seat or area. */
static int fail_not_held(const struct store *s, const struct order *o, const struct place *want,
                         struct error *e)
{
    const struct event *ev = store_event_number(s, want->event);
    struct span id = order_id(o), label = span_make("?", 1);
    uint32_t number = want->number & ~PLACE_AREA;
    if (ev != NULL && (want->number & PLACE_AREA) && number < chart_areas(ev->chart)) {
        label = chart_area(ev->chart, number).name;
    } else if (ev != NULL && !(want->number & PLACE_AREA) && number < chart_seats(ev->chart)) {
        label = chart_label(ev->chart, number);
    }
    return error_set(e, ERR_NOTFOUND, "order %.*s does not hold %.*s%s", SPAN_ARG(id),
                     SPAN_ARG(label), want->number & PLACE_AREA ? " in that quantity" : "");
}

/* Moves `count` tickets from the order item `from` to the list p->taken. Their share of the item's
 * price moves with them. */
static void move_part(struct parts *p, struct place *from, uint32_t count)
{
    struct place *to = &p->taken[p->taken_count++];
    *to = *from;
    to->count = count;
    to->price = place_share(from, count);
    from->count -= count;
    from->price -= to->price;
    p->taken_price += to->price;
}

/* Moves the requested tickets (`want`) from p->kept to p->taken. Returns ERR_NOTFOUND if the order
 * does not have them, or if want->count is 0. */
static int take_part(const struct store *s, const struct order *o, struct parts *p,
                     const struct place *want, struct error *e)
{
    uint32_t left = want->count;
    for (uint32_t i = 0; i < o->places_count && left > 0; i++) {
        struct place *from = &p->kept[i];
        if (from->event == want->event && from->number == want->number && from->count > 0) {
            uint32_t count = left < from->count ? left : from->count;
            move_part(p, from, count);
            left -= count;
        }
    }
    return left > 0 || want->count == 0 ? fail_not_held(s, o, want, e) : 0;
}

int divide_places(struct store *s, const struct order *o, const struct effect *f, struct parts *p,
                  struct error *e)
{
    memset(p, 0, sizeof *p);
    if (f->places_count > ORDER_SEATS_MAX) {
        return error_set(e, ERR_TOOBIG, "the request lists %u places, but the limit is %d",
                         f->places_count, ORDER_SEATS_MAX);
    }
    /* The arrays `kept` and `taken` share one allocation. `kept` needs o->places_count elements.
     * `taken` needs up to o->places_count + f->places_count, because each entry of f->places can
     * split an entry for a standing area in two. */
    uint32_t capacity = o->places_count * 2u + f->places_count;
    p->bytes = sizeof(struct place) * capacity;
    p->kept = slab_alloc(&s->slab, p->bytes);
    if (p->kept == NULL) {
        return no_memory(e);
    }
    p->taken = p->kept + o->places_count;
    memcpy(p->kept, o->places, sizeof(struct place) * o->places_count);
    int rc = 0;
    for (uint32_t i = 0; i < f->places_count && rc == 0; i++) {
        rc = take_part(s, o, p, &f->places[i], e);
    }
    if (rc != 0) {
        parts_free(s, p);
        return rc;
    }
    /* Remove the entries of p->kept that have no tickets left. */
    for (uint32_t i = 0; i < o->places_count; i++) {
        if (p->kept[i].count > 0) {
            p->kept[p->kept_count++] = p->kept[i];
        }
    }
    return 0;
}

/* Splits the order `o` in two. The original order keeps the tickets in p->kept. A new order with
 * the ID f->id2 gets the tickets in p->taken. The new order's price is f->price, and the original
 * order's price drops by that amount. */
static int split_off(struct store *s, const struct order *o, uint32_t slot, const struct effect *f,
                     const struct parts *p, struct error *e)
{
    struct span metadata = order_metadata(o);
    struct order *rest =
        order_make(s, o, order_id(o), customer_of(o), p->kept, p->kept_count, metadata);
    struct order *new_order =
        order_make(s, o, f->id2, customer_of(o), p->taken, p->taken_count, metadata);
    /* Copy the per-ticket data to both orders. Among identical tickets, the first ones go to the
     * new order, and the last ones stay in the original order (`rest`). */
    rest = draft_follow_tickets(s, rest, o, /* keeps_last= */ true);
    new_order = draft_follow_tickets(s, new_order, o, /* keeps_last= */ false);
    new_order = draft_erase(s, new_order, NOT_COPIED_BY_SPLIT);
    uint32_t new_slot = rest != NULL && new_order != NULL ? order_slot(s) : 0;
    if (new_slot == 0) {
        order_free(s, rest);
        order_free(s, new_order);
        return no_memory(e);
    }
    set_changed_now(s, rest);
    set_changed_now(s, new_order);
    rest->price = o->price - f->price;
    new_order->price = f->price;
    int rc = change_order(s, slot, rest, e);
    if (rc != 0) {
        order_free(s, new_order);
        pool_put(&s->records, new_slot);
        return rc;
    }
    store_note_cause(s, TICKETS_MOVED);
    rc = change_order(s, new_slot, new_order, e);
    if (rc == 0) {
        store_note_cause(s, TICKETS_MOVED);
    }
    return rc;
}

int do_split(struct store *s, const struct effect *f, struct error *e)
{
    uint32_t slot = order_find(s, f->id);
    if (slot == 0) {
        return fail_no_order(f->id, e);
    }
    const struct order *o = record_at(s, slot)->v;
    int rc = check_live(s, o, e);
    if (rc == 0) {
        rc = check_new_order_id(s, f->id2, e);
    }
    if (rc == 0) {
        rc = check_price(f->price, e);
    }
    if (rc == 0 && f->places_count == 0) {
        rc = error_set(e, ERR_BADARG, "a split needs the seats of the new order");
    }
    struct parts p;
    if (rc == 0) {
        rc = divide_places(s, o, f, &p, e);
    }
    if (rc != 0) {
        return rc;
    }
    if (p.kept_count == 0 && order_items(o).len == 0) {
        rc = error_set(e, ERR_BADARG, "a split must leave a seat in order %.*s", SPAN_ARG(f->id));
    } else if (p.taken_count > ORDER_SEATS_MAX) {
        rc = error_set(e, ERR_TOOBIG, "the new order has too many places; the limit is %d",
                       ORDER_SEATS_MAX);
    } else {
        rc = split_off(s, o, slot, f, &p, e);
    }
    parts_free(s, &p);
    return rc;
}

/* ---- Give ---- */

int do_give(struct store *s, const struct effect *f, struct error *e)
{
    uint32_t slot = order_find(s, f->id);
    if (slot == 0) {
        return fail_no_order(f->id, e);
    }
    const struct order *o = record_at(s, slot)->v;
    int rc = check_live(s, o, e);
    if (rc == 0) {
        rc = check_id(f->customer, "the customer's id", e);
    }
    if (rc == 0 && span_eq(f->customer, order_customer(o))) {
        rc = error_set(e, ERR_CONFLICT, "order %.*s already belongs to this customer",
                       SPAN_ARG(f->id));
    }
    if (rc != 0) {
        return rc;
    }
    struct customer *customer = customer_intern(s, f->customer);
    struct order *new_version = NULL;
    if (customer != NULL) {
        new_version =
            order_make(s, o, order_id(o), customer, o->places, o->places_count, order_metadata(o));
    }
    new_version = draft_erase(s, new_version, ERASED_BY_GIVE);
    if (new_version == NULL) {
        rc = no_memory(e);
    } else {
        set_changed_now(s, new_version);
        rc = change_order(s, slot, new_version, e);
    }
    if (customer != NULL) {
        customer_unref(s, customer);
    }
    return rc;
}

/* ---- Forget ---- */

/* Gives the order in `slot` to the customer `owner`, and erases its metadata and personal fields.
 * The order's log index is updated, but its `changed_ms` stays the same. */
static int anonymize_order(struct store *s, uint32_t slot, struct customer *owner, struct error *e)
{
    const struct order *o = record_at(s, slot)->v;
    struct order *copy =
        order_make(s, o, order_id(o), owner, o->places, o->places_count, SPAN_EMPTY);
    copy = draft_erase(s, copy, ERASED_BY_FORGET);
    if (copy == NULL) {
        return no_memory(e);
    }
    copy->index = s->index;
    return change_order(s, slot, copy, e);
}

int do_forget(struct store *s, const struct effect *f, struct error *e)
{
    struct customer *from = customer_find(s, f->id);
    if (from == NULL || from->first == 0) {
        return error_set(e, ERR_NOTFOUND, "customer %.*s has no orders", SPAN_ARG(f->id));
    }
    int rc = check_id(f->id2, "the customer's new id", e);
    const struct customer *known = rc == 0 ? customer_find(s, f->id2) : NULL;
    if (known != NULL && known->first != 0) {
        rc = error_set(e, ERR_CONFLICT, "the customer's new id is in use");
    }
    if (rc != 0) {
        return rc;
    }
    struct customer *to = customer_intern(s, f->id2);
    if (to == NULL) {
        return no_memory(e);
    }
    /* from->first is the head of the old customer's order list. anonymize_order() moves that order
     * to the new customer, so the loop ends when the list is empty. */
    while (rc == 0 && from->first != 0) {
        rc = anonymize_order(s, from->first, to, e);
    }
    customer_unref(s, to);
    return rc;
}

int do_forget_order(struct store *s, const struct effect *f, struct error *e)
{
    uint32_t slot = order_find(s, f->id);
    int rc = slot != 0 ? check_id(f->customer, "the customer's id", e) : fail_no_order(f->id, e);
    if (rc != 0) {
        return rc;
    }
    struct customer *to = customer_intern(s, f->customer);
    if (to == NULL) {
        return no_memory(e);
    }
    rc = anonymize_order(s, slot, to, e);
    customer_unref(s, to);
    return rc;
}
