/* Maintains the linked lists of orders. Each list starts with its oldest order.
 *
 * Each order is in three lists: the list of all orders, its customer's list, and the list of its
 * first ticket's event. An order can also have tickets for other events, such as the legs of a
 * train journey. Each of those events stores the order's index in a sorted array (`extra`).
 *
 * A removed order keeps its links. Changes are undone from newest to oldest, so the order's old
 * neighbors are adjacent again when the removal is undone. The order is then reinserted without a
 * search ("dancing links", Knuth 2000).
 *
 * Invariants
 *   1 The lists and arrays are sorted by serial.
 *   2 After an event is removed, its list and its array are neither read nor updated, so they are
 *     still valid if the removal is undone. There is one exception: EFFECT_REINSTATE books an
 *     order of a removed event again, and overwrites the order's links. lists_repair() restores
 *     those links. */
#include <string.h>

#include "store/records/records.h"

struct list {
    uint32_t *first, *last; /* The list's head and tail, or NULL if its event has been removed. */
    enum { LIST_OF_EVENT, LIST_OF_CUSTOMER, LIST_OF_ALL } kind;
};

static uint32_t *next_link(const struct list *l, struct order_record *r)
{
    if (l->kind == LIST_OF_ALL) {
        return &r->all_next;
    }
    return l->kind == LIST_OF_EVENT ? &r->event_next : &r->customer_next;
}

static uint32_t *previous_link(const struct list *l, struct order_record *r)
{
    if (l->kind == LIST_OF_ALL) {
        return &r->all_prev;
    }
    return l->kind == LIST_OF_EVENT ? &r->event_prev : &r->customer_prev;
}

/* Returns the per-event list that an order belongs in. The event is taken from the order's first
 * ticket. The list's `first` and `last` pointers are NULL if there is no such event. */
static struct list event_list(const struct store *s, const struct order *o)
{
    struct event_object *ev = o->places_count > 0 ? event_at(s, o->places[0].event) : NULL;
    return (struct list){ ev ? &ev->first : NULL, ev ? &ev->last : NULL, LIST_OF_EVENT };
}

static struct list customer_list(const struct order *o)
{
    struct customer *c = customer_of(o);
    return (struct list){ &c->first, &c->last, LIST_OF_CUSTOMER };
}

static struct list list_of_all(struct store *s)
{
    return (struct list){ &s->order_first, &s->order_last, LIST_OF_ALL };
}

/* Makes the orders in slots a and b neighbors in the list. If `a` is 0, `b` becomes the first
 * order. If `b` is 0, `a` becomes the last. */
static void join_slots(struct store *s, const struct list *l, uint32_t a, uint32_t b)
{
    /* The pointer `first` is NULL if the list's event was removed. Leave such a list unchanged. */
    if (l->first == NULL) {
        return;
    }
    /* Set a's next link (or the list's head) to b, and b's previous link (or the tail) to a. */
    *(a != 0 ? next_link(l, record_at(s, a)) : l->first) = b;
    *(b != 0 ? previous_link(l, record_at(s, b)) : l->last) = a;
}

/* Unlinks the order in `slot` from the list. The order keeps its own links for list_restore(). */
static void list_remove(struct store *s, const struct list *l, uint32_t slot)
{
    struct order_record *r = record_at(s, slot);
    join_slots(s, l, *previous_link(l, r), *next_link(l, r));
}

/* Reinserts an order between the neighbors that it had when it was removed. */
static void list_restore(struct store *s, const struct list *l, uint32_t slot)
{
    struct order_record *r = record_at(s, slot);
    uint32_t a = *previous_link(l, r), b = *next_link(l, r);
    join_slots(s, l, a, slot);
    join_slots(s, l, slot, b);
}

/* Inserts an order into a list that is sorted by creation order (serial number). The position is
 * nearly always at one of the ends. */
static void list_insert(struct store *s, const struct list *l, uint32_t slot)
{
    struct order_record *r = record_at(s, slot);
    if (l->first == NULL) { /* The list's event has been removed. */
        *next_link(l, r) = *previous_link(l, r) = 0;
        return;
    }
    /* Find the order after which to insert, searching backward from the tail. If the inserted order
     * is older than the head, skip the search: `previous` = 0 inserts at the front. */
    uint32_t previous = *l->last;
    if (*l->first != 0 && record_at(s, *l->first)->serial > r->serial) {
        previous = 0;
    }
    while (previous != 0 && record_at(s, previous)->serial > r->serial) {
        previous = *previous_link(l, record_at(s, previous));
    }
    uint32_t next = previous != 0 ? *next_link(l, record_at(s, previous)) : *l->first;
    join_slots(s, l, previous, slot);
    join_slots(s, l, slot, next);
}

/* ---- Orders with tickets for several events ---- */

/* Returns true if the event of o->places[i] differs from the events of all earlier entries of that
 * array. Callers use this to visit each additional event of a multi-event order once. `i` must be
 * at least 1. */
static bool is_first_of_extra_event(const struct order *o, uint32_t i)
{
    uint32_t event = o->places[i].event;
    /* The first entry and the preceding entry are the most likely to have the same event, so
     * compare them before the others. */
    if (event == o->places[0].event || event == o->places[i - 1].event) {
        return false;
    }
    for (uint32_t j = 1; j + 1 < i; j++) {
        if (o->places[j].event == event) {
            return false;
        }
    }
    return true;
}

uint32_t extra_position(const struct store *s, const struct event_object *ev, uint64_t serial)
{
    uint32_t low = 0, high = ev->extra_len;
    while (low < high) {
        uint32_t mid = low + (high - low) / 2;
        if (record_at(s, ev->extra[mid])->serial < serial) {
            low = mid + 1;
        } else {
            high = mid;
        }
    }
    return low;
}

/* An order can have tickets for several events. For every event except the first, this function
 * adds the order to the event's `extra` array. If `add` is false, it removes the order instead. */
static void update_extra_arrays(struct store *s, uint32_t slot, const struct order *o, bool add)
{
    for (uint32_t i = 1; i < o->places_count; i++) {
        struct event_object *ev =
            is_first_of_extra_event(o, i) ? event_at(s, o->places[i].event) : NULL;
        if (ev == NULL) {
            continue;
        }
        uint32_t at = extra_position(s, ev, record_at(s, slot)->serial);
        uint32_t *p = ev->extra + at;
        if (add) {
            ASSERT(ev->extra_len < ev->extra_cap);
            memmove(p + 1, p, sizeof *p * (ev->extra_len - at));
            *p = slot;
            ev->extra_len++;
        } else {
            ASSERT(at < ev->extra_len && *p == slot);
            ev->extra_len--;
            memmove(p, p + 1, sizeof *p * (ev->extra_len - at));
        }
    }
}

bool lists_reserve(struct store *s, const struct order *to)
{
    for (uint32_t i = 1; i < to->places_count; i++) {
        struct event_object *ev =
            is_first_of_extra_event(to, i) ? event_at(s, to->places[i].event) : NULL;
        if (ev == NULL || ev->extra_len < ev->extra_cap) {
            continue;
        }
        uint32_t cap = ev->extra_cap == 0 ? 8 : ev->extra_cap + ev->extra_cap / 2;
        uint32_t *extra = slab_alloc(&s->slab, sizeof *extra * cap);
        if (extra == NULL) {
            return false;
        }
        if (ev->extra_len > 0) {
            memcpy(extra, ev->extra, sizeof *extra * ev->extra_len);
        }
        slab_free(&s->slab, ev->extra, sizeof *extra * ev->extra_cap);
        ev->extra = extra;
        ev->extra_cap = cap;
    }
    return true;
}

/* ---- Adding, removing and moving orders ---- */

void lists_add(struct store *s, uint32_t slot, const struct order *o, bool first)
{
    struct list by_event = event_list(s, o), by_customer = customer_list(o), all = list_of_all(s);
    if (first) {
        list_insert(s, &by_event, slot);
        list_insert(s, &by_customer, slot);
        list_insert(s, &all, slot);
    } else {
        list_restore(s, &by_event, slot);
        list_restore(s, &by_customer, slot);
        list_restore(s, &all, slot);
    }
    update_extra_arrays(s, slot, o, /* add= */ true);
}

void lists_remove(struct store *s, uint32_t slot, const struct order *o)
{
    struct list by_event = event_list(s, o), by_customer = customer_list(o), all = list_of_all(s);
    list_remove(s, &by_event, slot);
    list_remove(s, &by_customer, slot);
    list_remove(s, &all, slot);
    update_extra_arrays(s, slot, o, /* add= */ false);
}

/* Returns the event number of an order's first ticket, or 0 if it has no tickets. */
static uint32_t first_event(const struct order *o)
{
    return o->places_count > 0 ? o->places[0].event : 0;
}

void lists_move(struct store *s, uint32_t slot, const struct order *from, const struct order *to)
{
    if (from->customer != to->customer) {
        struct list old_list = customer_list(from), new_list = customer_list(to);
        list_remove(s, &old_list, slot);
        list_insert(s, &new_list, slot);
    }
    update_extra_arrays(s, slot, from, /* add= */ false);
    if (first_event(from) != first_event(to)) {
        struct list old_list = event_list(s, from), new_list = event_list(s, to);
        list_remove(s, &old_list, slot);
        list_insert(s, &new_list, slot);
    }
    update_extra_arrays(s, slot, to, /* add= */ true);
}

/* While the event was removed, EFFECT_REINSTATE may have moved an order to another event. Such an
 * order has lost its links, so its `event_next` is 0. This function finds the order's successor by
 * walking the list of all orders. It also rebuilds the backward links. */
void lists_repair(struct store *s, struct event_object *ev)
{
    for (uint32_t slot = ev->first; slot != ev->last;) {
        struct order_record *r = record_at(s, slot);
        if (r->event_next == 0) {
            r->event_next = r->all_next;
            while (first_event(record_at(s, r->event_next)->v) != ev->pub.number) {
                r->event_next = record_at(s, r->event_next)->all_next;
            }
        }
        record_at(s, r->event_next)->event_prev = slot;
        slot = r->event_next;
    }
}
