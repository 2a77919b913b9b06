/* Implements EFFECT_TAKE, which creates an order or reserves the seats of an expired order again.
 * This is the store's hottest path. It normally allocates only the order and, for a new customer,
 * the customer. */
#include "store/effects/effects_impl.h"
#include "store/order_fields.h"

/* Sets an order version's status, times, price and policy version from an EFFECT_TAKE. The order is
 * held if the effect has an expiry time, and booked otherwise. */
static void set_take_fields(const struct store *s, const struct effect *f, struct order *o)
{
    set_changed_now(s, o);
    o->status = f->until_ms != 0 ? ORDER_HELD : ORDER_BOOKED;
    o->expires_ms = f->until_ms;
    o->price = f->price;
    o->policy = f->version;
    o->unjudged = f->unjudged;
    o->overbook |= f->overbook;
    /* booked_ms stays 0 for a hold, and for an order in the legacy format (without ORDER_TYPED). */
    o->booked_ms = order_typed(o) && f->until_ms == 0 ? s->time_ms : 0;
}

static int create_order(struct store *s, const struct effect *f, const struct effect_places *p,
                        struct error *e)
{
    struct customer *customer = customer_intern(s, f->customer);
    if (customer == NULL) {
        return no_memory(e);
    }
    struct order *o =
        order_make_with_fields(s, NULL, f->id, customer, p->places, p->count, f->text, f->fields);
    customer_unref(s, customer); /* The order holds its own reference. */
    if (o == NULL) {
        return no_memory(e);
    }
    o->flags = f->typed ? ORDER_TYPED : 0;
    set_take_fields(s, f, o);
    o->first_held_ms = s->time_ms;
    uint32_t slot = order_slot(s);
    if (slot == 0) {
        order_free(s, o);
        return no_memory(e);
    }
    return change_order(s, slot, o, e);
}

/* Returns true if `p` lists exactly the order's seats and standing tickets in the same sequence,
 * ignoring prices and ticket types. */
static bool lists_same_places(const struct effect_places *p, const struct order *o)
{
    bool same = p->count == o->places_count;
    for (uint32_t i = 0; same && i < p->count; i++) {
        const struct place *a = &p->places[i], *b = &o->places[i];
        same = a->event == b->event && a->number == b->number && a->count == b->count;
    }
    return same;
}

/* Holds or books an expired order again, if its original seats are still available. If `p` is
 * empty, the function fills `p` with those seats. Otherwise `p` must list exactly those seats.
 * If given, f->text replaces the order's metadata, and f->fields updates its optional fields. */
static int confirm_late(struct store *s, const struct effect *f, struct effect_places *p,
                        struct error *e)
{
    uint32_t slot = order_find(s, f->id);
    if (slot == 0) {
        return fail_no_order(f->id, e);
    }
    const struct order *o = record_at(s, slot)->v;
    struct span id = order_id(o);
    if (o->status != ORDER_EXPIRED) {
        return error_set(e, ERR_CONFLICT, "order %.*s is %s, not expired", SPAN_ARG(id),
                         order_status_name(o->status));
    }
    if (f->customer.len > 0 && !span_eq(f->customer, order_customer(o))) {
        return error_set(e, ERR_CONFLICT, "order %.*s belongs to another customer", SPAN_ARG(id));
    }
    if (p->count == 0) { /* If no seats were given, use the order's original seats. */
        p->places = o->places;
        p->count = o->places_count;
    } else if (!lists_same_places(p, o)) {
        return error_set(e, ERR_BADARG, "a late confirm must use the order's original seats");
    }
    int rc = check_events(s, p->places, p->count, /* must_be_open= */ false, e);
    if (rc == 0) {
        rc = check_contents(s, 0 /* no current seats */, p, order_fields(o), f->overbook, e);
    }
    if (rc != 0) {
        return rc;
    }
    struct span metadata = f->text.len > 0 ? f->text : order_metadata(o);
    struct order *to = order_make(s, o, id, customer_of(o), p->places, p->count, metadata);
    to = draft_patch(s, to, f->fields);
    if (to == NULL) {
        return no_memory(e);
    }
    set_take_fields(s, f, to);
    return change_order(s, slot, to, e);
}

void effect_prefetch_take(const struct store *s, const struct effect *f, struct prefetch *list)
{
    store_prefetch_order(s, f->id, list);
    store_prefetch_customer(s, f->customer, list);
    for (uint32_t i = 0; i < f->places_count && i < 8; i++) {
        const struct event_object *ev = event_at(s, f->places[i].event);
        uint32_t number = f->places[i].number;
        /* Prefetch only seats that exist. `number` is still unvalidated, and can also denote a
         * standing area. */
        if (ev != NULL && number < chart_seats(ev->pub.chart)) {
            prefetch_add(list, &ev->body->seats[number]);
        }
    }
}

/* Normally creates a held or booked order. If f->late is set, the effect instead reserves the seats
 * of an expired order again, and f->fields is a patch for that order. */
int do_take(struct store *s, const struct effect *f, struct error *e)
{
    struct effect_places p;
    int rc = check_json(f->text, "metadata", e);
    if (rc == 0) {
        rc = check_price(f->price, e);
    }
    if (rc == 0 && f->fields.len > 0 && !order_fields_valid(f->fields, /* patch= */ f->late)) {
        rc = error_set(e, ERR_BADARG, "the order's fields are malformed or too large");
    }
    if (rc == 0 && f->until_ms != 0) {
        rc = check_expiry_time(s, f->until_ms, e);
    }
    /* These checks are for a new order. For an expired order, confirm_late() does the checks. */
    if (rc == 0 && !f->late) {
        rc = check_new_order_id(s, f->id, e);
        if (rc == 0) {
            rc = check_id(f->customer, "the customer", e);
        }
        if (rc == 0) {
            rc = check_events(s, f->places, f->places_count, /* must_be_open= */ true, e);
        }
        if (rc == 0) {
            p = (struct effect_places){ f->places, f->places_count, NULL };
            rc = check_contents(s, 0 /* no current seats */, &p, f->fields, f->overbook, e);
        }
    }
    if (rc == 0) {
        rc = effect_places_init(s, f, &p, e);
    }
    if (rc != 0) {
        return rc;
    }
    /* Save p.count and restore it after the call. confirm_late() may change it, but
     * effect_places_free() computes the size of the allocation from it. */
    uint32_t count = p.count;
    rc = f->late ? confirm_late(s, f, &p, e) : create_order(s, f, &p, e);
    p.count = count;
    effect_places_free(s, &p);
    return rc;
}
