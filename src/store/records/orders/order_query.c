/* Lists the orders that match a filter, in order of creation.
 *
 * Every listing follows one of the linked lists of order_links.c. It resumes at the order that
 * ended the previous page, so reading all pages takes linear time. If few orders match, a listing
 * changes over to a shortcut once that is the cheaper way: the heap that has all orders of the
 * wanted status, or else the slots that have changed recently. */
#include <stdlib.h>

#include "base/work.h"
#include "store/records/records.h"
#include "store/removals.h"

struct listing {
    const struct store *s;
    const struct order_filter *f;
    bool (*cb)(void *arg, const struct order *o);
    void *arg;
    const struct order_record *after; /* The listing resumes after this order. May be NULL. */
    const struct heap *heap;          /* Has every order of the wanted status. May be NULL. */
    uint32_t misses, misses_max;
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

/* Returns true if an order matches the filter. The filter's `status` is an order status, or -1 for
 * any, or -2 for held and booked orders. */
static bool is_order_wanted(const struct order_filter *f, const struct order *o)
{
    bool only_live = f->status == -2;
    if ((f->status >= 0 && o->status != f->status) || (only_live && !order_live(o))) {
        return false;
    }
    return o->changed_ms >= f->since_ms && order_changed_index(o) >= f->since_index &&
           (f->customer.len == 0 || span_eq(order_customer(o), f->customer)) &&
           (f->event == NULL || is_at_event(o, f->event->number));
}

#define BATCH_ORDERS 1024

struct candidate {
    uint64_t serial;
    const struct order *order;
};

static int compare_candidates(const void *a, const void *b)
{
    const struct candidate *x = a, *y = b;
    return (x->serial > y->serial) - (x->serial < y->serial);
}

/* The oldest matching orders whose serials are between `after` and `before`. */
struct order_batch {
    uint64_t after, before;
    size_t count;
    struct candidate orders[2 * BATCH_ORDERS];
};

static void keep_oldest(struct order_batch *b)
{
    qsort(b->orders, b->count, sizeof b->orders[0], compare_candidates);
    if (b->count > BATCH_ORDERS) {
        b->count = BATCH_ORDERS;
        b->before = b->orders[BATCH_ORDERS].serial;
    }
}

static void consider(const struct listing *l, struct order_batch *b, uint32_t slot)
{
    const struct order_record *r = record_at(l->s, slot);
    work_done += WORK_PER_RECORD;
    if (r->v != NULL && r->serial > b->after && r->serial < b->before &&
        is_order_wanted(l->f, r->v)) {
        b->orders[b->count++] = (struct candidate){ r->serial, r->v };
    }
    if (b->count == sizeof b->orders / sizeof b->orders[0]) {
        keep_oldest(b);
    }
}

/* Returns the number of slots in the shortcut, and adds them to the batch if there is one. */
static uint32_t visit_shortcut(const struct listing *l, struct order_batch *b)
{
    if (l->heap != NULL) {
        for (uint32_t i = 0; b != NULL && i < l->heap->len; i++) {
            consider(l, b, l->heap->entries[i].slot);
        }
        return l->heap->len;
    }
    const struct stamps *stamps = &l->s->indexes.order_stamps;
    const struct stamp since = { l->f->since_ms, l->f->since_index };
    const uint32_t end = l->s->records.next;
    uint32_t count = 0;
    for (uint32_t first = 0; stamps_find(stamps, since, &first, end); first += STAMP_WIDTH) {
        count += STAMP_WIDTH;
        for (uint32_t i = 0; b != NULL && i < STAMP_WIDTH; i++) {
            consider(l, b, first + i);
        }
    }
    return count;
}

/* Counts an order that does not match, and returns whether they have cost more than the shortcut.
 */
static bool shortcut_pays(struct listing *l)
{
    /* Reading all coarse stamps takes about as long as this many misses. */
    uint32_t patience = l->heap != NULL ? 0 : l->s->records.next / (32 * STAMP_COARSE_WIDTH);
    bool has_shortcut = l->heap != NULL || l->f->since_ms > 0 || l->f->since_index > 0;
    if (l->misses++ == patience && has_shortcut) {
        l->misses_max = visit_shortcut(l, NULL);
    }
    return l->misses > l->misses_max;
}

static void list_by_shortcut(const struct listing *l, uint64_t after)
{
    struct order_batch b;
    b.after = after;
    do {
        b.before = UINT64_MAX;
        b.count = 0;
        (void)visit_shortcut(l, &b);
        keep_oldest(&b);
        for (size_t i = 0; i < b.count; i++) {
            b.after = b.orders[i].serial;
            if (!l->cb(l->arg, b.orders[i].order)) {
                return;
            }
        }
    } while (b.count == BATCH_ORDERS);
}

/* Records are mostly read in the order of their addresses, but each order costs a cache miss. */
static bool may_have_changed(const struct listing *l, uint32_t slot)
{
    const struct stamp since = { l->f->since_ms, l->f->since_index };
    uint32_t first = slot - slot % STAMP_WIDTH;
    return (since.time_ms == 0 && since.index == 0) ||
           stamps_find(&l->s->indexes.order_stamps, since, &first, slot + 1);
}

/* Passes the order in `slot` to the callback, unless it was on an earlier page or does not match
 * the filter. Returns false if the listing has ended. */
static bool list_one(struct listing *l, uint32_t slot)
{
    work_done += WORK_PER_RECORD;
    const struct order_record *r = record_at(l->s, slot);
    bool listed_before = l->after != NULL && r->serial <= l->after->serial;
    bool skip = listed_before || !may_have_changed(l, slot) || !is_order_wanted(l->f, r->v);
    if (skip && !listed_before && shortcut_pays(l)) {
        list_by_shortcut(l, r->serial);
        return false;
    }
    return skip || l->cb(l->arg, r->v);
}

static void list_by_customer(struct listing *l)
{
    const struct customer *c = customer_find(l->s, l->f->customer);
    uint32_t slot = c != NULL ? c->first : 0;
    /* l->after is the last order of the previous page. If that order belongs to another customer,
     * start at this customer's first order. list_one() then skips the orders of earlier pages. */
    if (l->after != NULL && customer_of(l->after->v) == c) {
        slot = l->after->customer_next;
    }
    while (slot != 0 && list_one(l, slot)) {
        slot = record_at(l->s, slot)->customer_next;
    }
}

/* Returns true if the order is in this event's linked list. An order is in the list of the event
 * that its first item is for. */
static bool is_in_event_list(const struct order *o, const struct event_object *ev)
{
    return o->places_count > 0 && o->places[0].event == ev->pub.number;
}

/* Returns the slot of the first order in the event's linked list that is newer than l->after, or 0
 * if there is none. If l->after is NULL, returns the head of the list.
 *
 * l->after can be in another event's list, so the function has to search. It runs three searches in
 * step, and the first to succeed gives the result:
 * - `head` walks forward through the event's list.
 * - `tail` walks backward through the event's list.
 * - `earlier` walks backward from l->after through the list of all orders. */
static uint32_t event_list_resume(const struct listing *l, const struct event_object *ev)
{
    const struct order_record *earlier = l->after;
    uint32_t head = ev->first, tail = ev->last;
    /* The loop ends when `head` is the result: an order that is newer than l->after, or 0.
     * If l->after is NULL, `earlier` starts as NULL, and the loop is skipped. */
    while (head != 0 && earlier != NULL && record_at(l->s, head)->serial <= l->after->serial) {
        if (is_in_event_list(earlier->v, ev)) {
            return earlier->event_next; /* `earlier` has reached an order in the event's list. */
        }
        if (record_at(l->s, tail)->serial <= l->after->serial) {
            return record_at(l->s, tail)->event_next; /* `tail` is no longer newer than l->after. */
        }
        head = record_at(l->s, head)->event_next;
        tail = record_at(l->s, tail)->event_prev;
        /* `all_prev` is 0 for the oldest order in the store. */
        earlier = earlier->all_prev != 0 ? record_at(l->s, earlier->all_prev) : NULL;
    }
    return head;
}

/* Lists an event's orders, oldest first, by merging two sorted collections. The event's
 * linked list has the orders whose first item is for this event. The array ev->extra has the
 * event's other orders. */
static void list_by_event(struct listing *l)
{
    const struct event_object *ev = event_at(l->s, l->f->event->number);
    /* `slot` identifies the next order in the linked list, and is 0 at the end of that list. `i` is
     * the next position in ev->extra. */
    uint32_t slot = event_list_resume(l, ev);
    uint32_t i = l->after != NULL ? extra_position(l->s, ev, l->after->serial) : 0;
    bool more = true;
    while (more && (slot != 0 || i < ev->extra_len)) {
        /* Take the older order, which is the one with the lower serial number. */
        bool take_from_extra =
            slot == 0 || (i < ev->extra_len &&
                          record_at(l->s, ev->extra[i])->serial < record_at(l->s, slot)->serial);
        more = list_one(l, take_from_extra ? ev->extra[i] : slot);
        if (take_from_extra) {
            i++;
        } else {
            slot = record_at(l->s, slot)->event_next;
        }
    }
}

static void list_all(struct listing *l)
{
    uint32_t slot = l->after != NULL ? l->after->all_next : l->s->order_first;
    while (slot != 0 && list_one(l, slot)) {
        slot = record_at(l->s, slot)->all_next;
    }
}

/* Returns whether the filter's event has fewer orders than its customer. It reads no further than
 * the shorter list, and gives up on two long ones. */
static bool event_has_fewer(const struct store *s, const struct order_filter *f)
{
    const struct customer *c = customer_find(s, f->customer);
    const struct event_object *ev = event_at(s, f->event->number);
    uint32_t own = c != NULL ? c->first : 0, other = ev->first;
    for (uint32_t i = 0; own != 0 && i < LIST_MAX; i++) {
        if (i >= ev->extra_len) {
            if (other == 0) {
                return true;
            }
            other = record_at(s, other)->event_next;
        }
        own = record_at(s, own)->customer_next;
    }
    return false;
}

uint32_t order_at_or_before(const struct store *s, uint64_t serial)
{
    uint32_t slot = s->order_first;
    if (slot == 0 || record_at(s, slot)->serial > serial) {
        return 0;
    }
    if (serial - record_at(s, slot)->serial > s->next_serial - serial) {
        for (slot = s->order_last; record_at(s, slot)->serial > serial;) {
            work_done += WORK_PER_RECORD;
            slot = record_at(s, slot)->all_prev;
        }
        return slot;
    }
    for (uint32_t next = slot; next != 0 && record_at(s, next)->serial <= serial;) {
        work_done += WORK_PER_RECORD;
        slot = next;
        next = record_at(s, slot)->all_next;
    }
    return slot;
}

bool store_orders(const struct store *s, const struct order_filter *f,
                  bool (*cb)(void *arg, const struct order *o), void *arg)
{
    struct listing l = { .s = s, .f = f, .cb = cb, .arg = arg, .misses_max = UINT32_MAX };
    if (f->status >= 0 && f->status != ORDER_BOOKED) {
        l.heap = f->status == ORDER_HELD ? &s->held : &s->ended;
    }
    if (f->after.len > 0) {
        uint32_t slot = order_find(s, f->after);
        if (slot == 0) {
            uint64_t serial = store_removed_order_serial(s, f->after);
            if (serial == 0) {
                return false;
            }
            slot = order_at_or_before(s, serial);
        }
        l.after = slot != 0 ? record_at(s, slot) : NULL;
    }
    if (f->customer.len > 0 && (f->event == NULL || !event_has_fewer(s, f))) {
        list_by_customer(&l);
    } else if (f->event != NULL) {
        list_by_event(&l);
    } else {
        list_all(&l);
    }
    return true;
}
