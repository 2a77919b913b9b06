/* Implements the exchange of seats between two orders, which is an EFFECT_RESEAT with a second
 * order.
 *
 * As in any reseat, f->places lists all tickets that the first order has afterward. Any ticket that
 * the first order does not have yet must be for a seat of the second order. In return, the second
 * order receives the seats that the first order gives up.
 *
 * A seat can never belong to two live orders, so the exchange takes three steps. The first order
 * releases the seats that it gives up, the second order gets its final tickets, and then the first
 * order gets its final tickets. The first order's intermediate version may have no tickets at all,
 * and is not visible after the effect.
 *
 * Each seat keeps the price that it was sold for, so the total of both orders stays the same.
 *
 * A list cannot say which of several equal standing tickets leaves. With f->swapped_count, the
 * effect therefore exchanges the places of the orders' last entries, which keep their types and
 * prices. */
#include <string.h>

#include "store/changes.h"
#include "store/effects/effects_impl.h"

/* Working state of an exchange. `kept` has the tickets that the first order keeps, and `second` has
 * the second order's final tickets. Both arrays are in one allocation. */
struct exchange {
    struct place *kept, *second;
    uint32_t kept_count, second_count;
    uint32_t given, gained; /* The numbers of seats that the first order gives up and receives. */
    /* Price of the seats that the second order receives, minus the price of the seats that it gives
     * up. */
    int64_t balance;
    size_t bytes;
};

/* Returns true if `a` and `b` are the same seat, or the same number of standing tickets in the same
 * area. Prices and ticket types are ignored. */
static bool same_place(const struct place *a, const struct place *b)
{
    return a->event == b->event && a->number == b->number && a->count == b->count;
}

/* Returns how many entries of `list` match `p`. A match has the same event, the same seat or area,
 * and the same number of tickets. */
static uint32_t count_same_places(const struct place *list, uint32_t count, const struct place *p)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < count; i++) {
        n += same_place(&list[i], p);
    }
    return n;
}

/* Divides the first order's tickets for an exchange between two orders. `p` lists the tickets that
 * the first order will have after the exchange. A ticket that is in `p` is added to x->kept. Any
 * other ticket is added to x->second, and its price is added to x->balance. Returns ERR_BADARG if a
 * standing area would be exchanged. Also returns ERR_BADARG if a kept ticket does not occur equally
 * often in `p` and in the order. */
static int divide_first_order(struct exchange *x, const struct order *first,
                              const struct effect_places *p, struct error *e)
{
    for (uint32_t i = 0; i < first->places_count; i++) {
        const struct place *own = &first->places[i];
        uint32_t listed = count_same_places(p->places, p->count, own);
        if (listed > 0 && listed != count_same_places(first->places, first->places_count, own)) {
            return error_set(e, ERR_BADARG, "an exchange lists a seat more than once");
        }
        if (listed > 0) {
            x->kept[x->kept_count++] = *own;
        } else if (own->number & PLACE_AREA) {
            return error_set(e, ERR_BADARG, "only numbered seats can be exchanged");
        } else {
            x->second[x->second_count++] = *own;
            x->balance += own->price;
            x->given++;
        }
    }
    return 0;
}

/* Takes the seat `want` from the second order of a seat exchange. x->second lists that order's
 * seats, and the first `own_count` entries are the seats that it had before the exchange. Returns
 * ERR_CONFLICT if `want` is not among those entries, or is a standing area. */
static int take_from_second(struct exchange *x, const struct order *second, uint32_t own_count,
                            const struct place *want, struct error *e)
{
    for (uint32_t i = 0; i < own_count; i++) {
        if (same_place(&x->second[i], want) && !(want->number & PLACE_AREA)) {
            x->balance -= x->second[i].price;
            x->gained++;
            x->second[i].count = 0; /* exchange_init() removes the empty entries afterward. */
            return 0;
        }
    }
    struct span id = order_id(second);
    return error_set(e, ERR_CONFLICT, "order %.*s does not hold the seats to be exchanged",
                     SPAN_ARG(id));
}

/* Prepares an exchange of seats between two orders. `p` lists the first order's final seats. Fills
 * x->kept with the seats that the first order keeps, and x->second with the second order's final
 * seats. Fails unless each order gives up as many seats as it receives. */
static int exchange_init(struct store *s, const struct order *first, const struct order *second,
                         const struct effect_places *p, struct exchange *x, struct error *e)
{
    memset(x, 0, sizeof *x);
    /* One allocation holds x->kept followed by x->second. x->kept needs room for the entries of
     * first->places. x->second needs room for the entries of both orders. */
    x->bytes = sizeof(struct place) * (first->places_count * 2u + second->places_count);
    x->kept = slab_alloc(&s->slab, x->bytes);
    if (x->kept == NULL) {
        return no_memory(e);
    }
    x->second = x->kept + first->places_count;
    memcpy(x->second, second->places, sizeof(struct place) * second->places_count);
    x->second_count = second->places_count;
    int rc = divide_first_order(x, first, p, e);
    /* `p` lists the first order's final tickets. Any of them that the first order does not have yet
     * must be taken from the second order. */
    for (uint32_t i = 0; i < p->count && rc == 0; i++) {
        if (count_same_places(first->places, first->places_count, &p->places[i]) == 0) {
            rc = take_from_second(x, second, second->places_count, &p->places[i], e);
        }
    }
    /* Remove the seats that the second order gave up, which now have a count of 0. */
    uint32_t n = 0;
    for (uint32_t i = 0; i < x->second_count; i++) {
        if (x->second[i].count > 0) {
            x->second[n++] = x->second[i];
        }
    }
    x->second_count = n;
    /* The first order must receive at least one seat, and give up as many as it receives. */
    if (rc == 0 && (x->gained == 0 || x->gained != x->given || p->count != first->places_count)) {
        rc = error_set(e, ERR_BADARG, "both orders must exchange the same number of seats");
    }
    return rc;
}

/* Like exchange_init(), for the last `count` entries of both orders. x->kept is followed by the
 * rest of the first order's final tickets. */
static int exchange_ends_init(struct store *s, const struct order *first,
                              const struct order *second, uint32_t count, struct exchange *x,
                              struct error *e)
{
    memset(x, 0, sizeof *x);
    if (count > first->places_count || count > second->places_count) {
        return error_set(e, ERR_BADARG, "an order has fewer places than it should exchange");
    }
    x->bytes = sizeof(struct place) * ((size_t)first->places_count + second->places_count);
    x->kept = slab_alloc(&s->slab, x->bytes);
    if (x->kept == NULL) {
        return no_memory(e);
    }
    x->second = x->kept + first->places_count;
    x->kept_count = first->places_count - count;
    x->second_count = second->places_count;
    memcpy(x->kept, first->places, sizeof(struct place) * first->places_count);
    memcpy(x->second, second->places, sizeof(struct place) * second->places_count);
    for (uint32_t i = 1; i <= count; i++) {
        struct place *a = &x->kept[first->places_count - i], *b = &x->second[x->second_count - i];
        const struct place was = *a;
        if (a->count != b->count) {
            return error_set(e, ERR_BADARG, "both orders must exchange the same number of seats");
        }
        *a = (struct place){ b->event, b->number, a->count, a->type, a->price };
        *b = (struct place){ was.event, was.number, b->count, b->type, b->price };
    }
    return 0;
}

/* Records in the order `o` the time of the exchange, the policy version that evaluated it, and
 * whether the policy's rules were skipped (`unjudged`). */
static void mark_exchanged(const struct store *s, const struct effect *f, struct order *o)
{
    set_changed_now(s, o);
    o->policy = f->version;
    o->unjudged = f->unjudged;
}

/* Checks that the total price stays the same, and exchanges the seats of the orders in slot[0] and
 * slot[1]. A seat can never be in two orders, so this takes three steps: the first order releases
 * the seats that it gives up, the second order gets its final seats, and then the first order gets
 * its final seats. */
static int exchange_orders(struct store *s, const struct effect *f, const uint32_t slot[2],
                           const struct effect_places *p, const struct exchange *x, struct error *e)
{
    const struct order *first = record_at(s, slot[0])->v, *second = record_at(s, slot[1])->v;
    /* x->balance is the amount by which the second order's price rises. The first order's new
     * price, f->price, must be lower than its old price by the same amount. */
    int64_t second_price = second->price + x->balance;
    int64_t first_price = f->swapped_count > 0 ? first->price : f->price;
    if (first_price != first->price - x->balance || (second_price < 0 && f->swapped_count == 0)) {
        return error_set(e, ERR_BADARG,
                         "an exchange must not change the total price of both orders");
    }
    /* The order versions to install, in sequence: the first order with only the tickets that it
     * keeps, the second order with its final tickets, and the first order with its final
     * tickets. */
    struct order *steps[3] = {
        order_make(s, first, order_id(first), customer_of(first), x->kept, x->kept_count,
                   order_metadata(first)),
        order_make(s, second, order_id(second), customer_of(second), x->second, x->second_count,
                   order_metadata(second)),
        order_make(s, first, order_id(first), customer_of(first), p->places, p->count,
                   order_metadata(first)),
    };
    for (int i = 0; i < 3; i++) {
        const struct order *original = i == 1 ? second : first;
        steps[i] = draft_follow_tickets(s, steps[i], original, /* keeps_last= */ false);
    }
    /* An area that is over its capacity must keep an order that was allowed to overbook it. */
    bool overbook = f->swapped_count > 0 && (first->overbook || second->overbook);
    int rc = steps[0] == NULL || steps[1] == NULL || steps[2] == NULL ? no_memory(e) : 0;
    for (int i = 0; i < 3 && rc == 0; i++) {
        struct order *to = steps[i];
        ASSERT(to != NULL);
        steps[i] = NULL; /* change_order() takes ownership, even if it fails. */
        mark_exchanged(s, f, to);
        to->overbook |= overbook;
        bool is_second_order = i == 1;
        to->price = is_second_order ? second_price : first_price;
        rc = change_order(s, slot[is_second_order ? 1 : 0], to, e);
        if (rc == 0) {
            store_note_cause(s, TICKETS_MOVED);
        }
    }
    for (int i = 0; i < 3; i++) {
        order_free(s, steps[i]);
    }
    return rc;
}

int do_exchange(struct store *s, const struct effect *f, struct error *e)
{
    const uint32_t slot[2] = { order_find(s, f->id), order_find(s, f->id2) };
    if (slot[0] == 0 || slot[1] == 0) {
        return fail_no_order(slot[0] == 0 ? f->id : f->id2, e);
    }
    if (slot[0] == slot[1]) {
        return error_set(e, ERR_BADARG, "an order cannot exchange seats with itself");
    }
    const struct order *first = record_at(s, slot[0])->v, *second = record_at(s, slot[1])->v;
    struct effect_places requested;
    int rc = check_live(s, first, e);
    if (rc == 0) {
        rc = check_live(s, second, e);
    }
    if (rc == 0 && f->places_count > ORDER_SEATS_MAX) {
        rc = error_set(e, ERR_TOOBIG, "the order has %u places, but the limit is %d",
                       f->places_count, ORDER_SEATS_MAX);
    }
    if (rc == 0) {
        rc = effect_places_init(s, f, &requested, e);
    }
    if (rc != 0) {
        return rc;
    }
    struct exchange exchange;
    struct effect_places final = requested;
    if (f->swapped_count > 0) {
        rc = exchange_ends_init(s, first, second, f->swapped_count, &exchange, e);
        final = (struct effect_places){ .places = exchange.kept, .count = first->places_count };
    } else {
        rc = exchange_init(s, first, second, &requested, &exchange, e);
    }
    if (rc == 0) {
        rc = check_events(s, final.places, final.count, /* must_be_open= */ false, e);
    }
    if (rc == 0) {
        rc = check_events(s, exchange.second, exchange.second_count, /* must_be_open= */ false, e);
    }
    if (rc == 0) {
        rc = exchange_orders(s, f, slot, &final, &exchange, e);
    }
    if (exchange.kept != NULL) {
        slab_free(&s->slab, exchange.kept, exchange.bytes);
    }
    effect_places_free(s, &requested);
    return rc;
}
