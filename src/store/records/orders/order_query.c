/* Lists the orders that match a filter, in order of creation.
 *
 * A customer's orders are already in a linked list. An event's orders are merged from its list and
 * its `extra` array. Without a customer or event, all slots are scanned once for every WINDOW
 * matching orders. One scan takes about 10 ms with a million orders. */
#include <stdlib.h>

#include "store/records/records.h"

#define WINDOW 1024

struct listing {
    const struct store *s;
    const struct order_filter *f;
    bool (*cb)(void *arg, const struct order *o);
    void *arg;
    uint64_t after; /* Only orders with a higher serial are listed. */
};

static bool is_at_event(const struct order *o, uint32_t number)
{
    for (uint32_t i = 0; i < o->places_count; i++) {
        if (o->places[i].event == number) {
            return true;
        }
    }
    return false;
}

static bool is_order_wanted(const struct order_filter *f, const struct order *o)
{
    if ((f->status >= 0 && o->status != f->status) || (f->status == -2 && !order_live(o))) {
        return false;
    }
    return o->changed_ms >= f->since_ms &&
           (f->customer.len == 0 || span_eq(order_customer(o), f->customer)) &&
           (f->event == NULL || is_at_event(o, f->event->number));
}

/* Passes the order in `slot` to the callback if it matches. Returns false if the callback wants to
 * stop. */
static bool list_one(const struct listing *l, uint32_t slot)
{
    const struct order_record *r = record_at(l->s, slot);
    return r->serial <= l->after || !is_order_wanted(l->f, r->v) || l->cb(l->arg, r->v);
}

static void list_by_customer(const struct listing *l)
{
    const struct customer *c = customer_find(l->s, l->f->customer);
    for (uint32_t slot = c != NULL ? c->first : 0; slot != 0 && list_one(l, slot);) {
        slot = record_at(l->s, slot)->customer_next;
    }
}

/* Lists an event's orders by merging its linked list with its `extra` array. */
static void list_by_event(const struct listing *l)
{
    const struct event_object *ev = event_at(l->s, l->f->event->number);
    uint32_t slot = ev->first, i = 0;
    uint32_t resume = l->f->after.len > 0 ? order_find(l->s, l->f->after) : 0;
    const struct order *o = resume != 0 ? record_at(l->s, resume)->v : NULL;
    if (o != NULL && o->places_count > 0 && o->places[0].event == ev->pub.number) {
        slot = record_at(l->s, resume)->event_next;
    }
    bool more = true;
    while (more && (slot != 0 || i < ev->extra_len)) {
        bool extra = slot == 0 || (i < ev->extra_len && record_at(l->s, ev->extra[i])->serial <
                                                            record_at(l->s, slot)->serial);
        more = list_one(l, extra ? ev->extra[i] : slot);
        if (extra) {
            i++;
        } else {
            slot = record_at(l->s, slot)->event_next;
        }
    }
}

/* ---- Scanning all slots ---- */

struct found_order {
    uint64_t serial;
    uint32_t slot;
};

static int compare_serials(const void *a, const void *b)
{
    const struct found_order *x = a, *y = b;
    return (x->serial > y->serial) - (x->serial < y->serial);
}

/* Finds the next WINDOW matching orders by serial and returns how many there are. `found` must have
 * space for 2 * WINDOW entries. Whenever it fills up, it is sorted and its second half is
 * discarded. */
static uint32_t find_next_orders(const struct listing *l, struct found_order *found)
{
    uint32_t n = 0;
    uint64_t last = UINT64_MAX; /* Orders with a higher serial cannot be in this window. */
    for (uint32_t slot = 1; slot < l->s->records.next; slot++) {
        const struct order_record *r = record_at(l->s, slot);
        if (r->v == NULL || r->serial <= l->after || r->serial > last ||
            !is_order_wanted(l->f, r->v)) {
            continue;
        }
        found[n++] = (struct found_order){ r->serial, slot };
        if (n == 2 * WINDOW) {
            qsort(found, n, sizeof *found, compare_serials);
            n = WINDOW;
            last = found[n - 1].serial;
        }
    }
    qsort(found, n, sizeof *found, compare_serials);
    return n < WINDOW ? n : WINDOW;
}

static void list_all(struct listing *l)
{
    struct found_order found[2 * WINDOW];
    uint32_t n;
    do {
        n = find_next_orders(l, found);
        for (uint32_t i = 0; i < n; i++) {
            if (!l->cb(l->arg, record_at(l->s, found[i].slot)->v)) {
                return;
            }
            l->after = found[i].serial;
        }
    } while (n == WINDOW);
}

void store_orders(const struct store *s, const struct order_filter *f,
                  bool (*cb)(void *arg, const struct order *o), void *arg)
{
    struct listing l = { s, f, cb, arg, 0 };
    if (f->after.len > 0) {
        uint32_t slot = order_find(s, f->after);
        if (slot == 0) {
            return;
        }
        l.after = record_at(s, slot)->serial;
    }
    if (f->customer.len > 0) {
        list_by_customer(&l);
    } else if (f->event != NULL) {
        list_by_event(&l);
    } else {
        list_all(&l);
    }
}
