/* Verifies the invariants listed in store.h, and the store's indexes, by recomputing everything.
 *
 * check_order() verifies one order. Debug builds run it on every order that a transaction touched.
 * store_check() verifies the whole store, and needs time and memory in proportion to the store's
 * size. */
#include <string.h>

#include "store/order_items.h"
#include "store/records/records.h"
#include "store/snapshot/snapshot.h"
#include "store/undo.h"

static int fail_invariant(struct error *e, const char *invariant, const char *what, struct span id)
{
    return error_set(e, ERR_CORRUPT, "%s: %s (%.*s)", invariant, what, SPAN_ARG(id));
}

/* Verifies that a live order's seats and areas exist, and that each seat refers back to it. */
static int check_places(const struct store *s, uint32_t slot, const struct order *o,
                        struct error *e)
{
    struct span id = order_id(o);
    if (!order_live(o)) {
        return 0;
    }
    if (o->places_count == 0 && order_items(o).len == 0) {
        return fail_invariant(e, "I1", "a live order has no seats and no items", id);
    }
    uint32_t status = o->status == ORDER_HELD ? SEAT_HELD : SEAT_BOOKED;
    for (uint32_t i = 0; i < o->places_count; i++) {
        const struct place *p = &o->places[i];
        const struct event_object *ev = event_at(s, p->event);
        if (ev == NULL) {
            return fail_invariant(e, "S1", "a live order refers to a missing event", id);
        }
        /* Standing tickets need an existing area and a nonzero count. A seat must exist, and its
         * packed state must hold the order's status and slot. */
        if (p->number & PLACE_AREA) {
            if ((p->number & ~PLACE_AREA) >= chart_areas(ev->pub.chart) || p->count == 0) {
                return fail_invariant(e, "S1", "an order has places of an unknown area", id);
            }
        } else if (p->number >= chart_seats(ev->pub.chart) || p->count != 1 ||
                   ev->body->seats[p->number] != (status << WORD_SHIFT | slot)) {
            return fail_invariant(e, "S1", "a seat does not refer back to its order", id);
        }
    }
    return 0;
}

static int check_stock(const struct store *s, const struct order *o, struct error *e)
{
    struct sold_item item;
    for (struct span items = order_items(o); order_live(o) && sold_item_next(&items, &item);) {
        if (item_stock_left(s, item.id) < 0) {
            return fail_invariant(e, "I3", "an item's stock is exceeded", item.id);
        }
    }
    return 0;
}

int check_loaded_order(const struct store *s, uint32_t slot, struct error *e)
{
    const struct order *o = record_at(s, slot)->v;
    int rc = check_places(s, slot, o, e);
    return rc != 0 ? rc : check_stock(s, o, e);
}

int check_order(const struct store *s, uint32_t slot, struct error *e)
{
    const struct order_record *r = record_at(s, slot);
    const struct order *o = r->v;
    struct span id = order_id(o);
    if (order_find(s, id) != slot) {
        return fail_invariant(e, "S1", "an order is not found by its id", id);
    }
    if (o->status > ORDER_EXPIRED || r->serial >= s->next_serial) {
        return fail_invariant(e, "S1", "an order has an impossible status or serial", id);
    }
    const struct heap *h = o->status == ORDER_HELD ? &s->held : &s->ended;
    bool belongs_in_heap = o->status != ORDER_BOOKED;
    if (belongs_in_heap && (r->pos >= h->len || h->entries[r->pos].slot != slot)) {
        return fail_invariant(e, "S4", "an order is not in its queue", id);
    }
    if ((o->status == ORDER_HELD) != (o->expires_ms != 0)) {
        return fail_invariant(e, "S4", "an order's expiry time does not match its status", id);
    }
    return check_places(s, slot, o, e);
}

/* Verifies every order and the order counts, and adds the number of seats in live orders to
 * `seats`. */
static int check_orders(const struct store *s, uint64_t *seats, struct error *e)
{
    uint64_t live = 0, ended = 0, held = 0, untyped = 0;
    for (uint32_t slot = 1; slot < s->records.next; slot++) {
        const struct order *o = record_at(s, slot)->v;
        if (o == NULL) {
            continue;
        }
        int rc = check_order(s, slot, e);
        if (rc != 0) {
            return rc;
        }
        *(order_live(o) ? &live : &ended) += 1;
        held += o->status == ORDER_HELD;
        /* An untyped order still stores its optional fields in the older JSON format. */
        untyped += !order_typed(o);
        for (uint32_t i = 0; order_live(o) && i < o->places_count; i++) {
            *seats += !(o->places[i].number & PLACE_AREA); /* Standing tickets do not count. */
        }
    }
    struct span subject = span_of("orders");
    if (live != s->orders_live || ended != s->orders_ended || live + ended != s->orders.count ||
        untyped != s->orders_untyped) {
        return fail_invariant(e, "S3", "orders are miscounted", subject);
    }
    if (held != s->held.len || ended != s->ended.len) {
        return fail_invariant(e, "S4", "the expiry queues do not match the orders", subject);
    }
    return 0;
}

/* ---- Customers and their counts ---- */

/* Verifies a customer's list of orders, and adds its length to `listed`. */
static int check_customer(const struct store *s, const struct customer *c, uint64_t *listed,
                          struct error *e)
{
    struct span id = span_make(c->id, c->len);
    uint32_t previous_slot = 0, orders = 0;
    for (uint32_t slot = c->first; slot != 0; slot = record_at(s, slot)->customer_next) {
        const struct order_record *r = record_at(s, slot);
        /* Each order (r->v) must belong to the customer, so its `customer` must point to c->id.
         * `customer_prev` must refer to the previous order in the list. The serial numbers must
         * increase along the list. */
        if (r->v == NULL || r->v->customer != c->id || r->customer_prev != previous_slot ||
            (previous_slot != 0 && record_at(s, previous_slot)->serial >= r->serial)) {
            return fail_invariant(e, "S3", "a customer's list is broken", id);
        }
        previous_slot = slot;
        orders++;
    }
    *listed += orders;
    if (orders != customer_ref_at(s, c->number)->orders) {
        return fail_invariant(e, "S3", "a customer's orders are miscounted", id);
    }
    return c->last == previous_slot
               ? 0
               : fail_invariant(e, "S3", "a customer's list has the wrong tail", id);
}

static void count_place(struct customer_use *use, const struct order *o, const struct place *p)
{
    *(o->status == ORDER_HELD ? &use->held : &use->booked) += p->count;
}

/* Adds the tickets of `p`, one item of the order `o`, to the recomputed counters in `use`. The
 * store has one counter for each (event, customer) pair, and `use` has the same indexes. Returns
 * false if the store has no counter for this event and customer. */
static bool count_in_pair(const struct store *s, struct customer_use *use, const struct order *o,
                          const struct place *p, uint32_t customer)
{
    uint32_t at = pair_number(s, p->event, customer);
    /* `at` is 0 if the store has no counter for this event and customer. Adding to use[0] is
     * harmless, because use[0] is never checked. */
    count_place(&use[at], o, p);
    return at != 0;
}

/* Adds an order's tickets to the recomputed counts in `use`. The store has a counter for each pair
 * (event, customer) and (event, ticket type). Returns ERR_CORRUPT if a counter is missing. */
static int count_in_pairs(const struct store *s, struct customer_use *use, const struct order *o,
                          struct error *e)
{
    const struct customer *c = customer_of(o);
    for (const struct place *p = o->places; p < o->places + o->places_count; p++) {
        if (customer_has_pairs(s, c) && !count_in_pair(s, use, o, p, c->number)) {
            return fail_invariant(e, "S3", "a live order is not counted for its customer",
                                  order_id(o));
        }
        if (p->type != 0 && !count_in_pair(s, use, o, p, ticket_type_customer(p->type))) {
            return fail_invariant(e, "S3", "a live order is not counted for its ticket type",
                                  order_id(o));
        }
    }
    struct sold_item item;
    for (struct span items = order_items(o); sold_item_next(&items, &item);) {
        struct place p = { .event = ITEM_PAIRS, .count = (uint32_t)item.count };
        if (!count_in_pair(s, use, o, &p, name_find(s, item.id))) {
            return fail_invariant(e, "I2", "an item of a live order is not counted", order_id(o));
        }
    }
    return check_stock(s, o, e);
}

/* Recounts each customer's held and booked tickets at each event, and compares the results with the
 * stored counts. s->pairs stores these counts for each (customer, event) pair. */
static int check_pairs(const struct store *s, struct error *e)
{
    uint32_t n = s->pairs.next;
    /* Cast away const to allocate a temporary array from the store's allocator. */
    struct slab *slab = (struct slab *)(uintptr_t)&s->slab;
    struct customer_use *use = slab_alloc(slab, sizeof *use * n);
    if (use == NULL) {
        return no_memory(e);
    }
    memset(use, 0, sizeof *use * n);
    int rc = 0;
    for (uint32_t slot = 1; slot < s->records.next && rc == 0; slot++) {
        const struct order *o = record_at(s, slot)->v;
        rc = o != NULL && order_live(o) ? count_in_pairs(s, use, o, e) : 0;
    }
    uint32_t pairs_count = 0;
    for (uint32_t i = 1; i < n && rc == 0; i++) {
        const struct pair *p = pool_at(&s->pairs, i);
        /* An event number of 0 marks a free element of the pool. */
        if (p->event != 0 && (p->held != use[i].held || p->booked != use[i].booked)) {
            rc = fail_invariant(e, "S3", "a customer's count differs from the orders",
                                span_of("pair"));
        }
        pairs_count += p->event != 0;
    }
    if (rc == 0 && pairs_count != s->pair_table.count) {
        rc = fail_invariant(e, "S3", "customers' counts are left over", span_of("pair"));
    }
    slab_free(slab, use, sizeof *use * n);
    return rc;
}

/* Verifies every customer's order list, and the customer's counts of held and booked tickets. */
static int check_customers(const struct store *s, struct error *e)
{
    uint64_t listed = 0;
    for (uint32_t i = 1; i < s->customers.next; i++) {
        const struct customer_ref *r = customer_ref_at(s, i);
        int rc = r->customer != NULL ? check_customer(s, r->customer, &listed, e) : 0;
        if (rc != 0) {
            return rc;
        }
    }
    if (listed != s->orders.count) {
        return fail_invariant(e, "S3", "customers' lists do not hold all orders",
                              span_of("orders"));
    }
    return check_pairs(s, e);
}

/* ---- Events ---- */

/* Adds an order's standing tickets at `event` to the per-area counts in `use`. Only a held or
 * booked order counts. Also sets over[area] if the order was allowed to exceed the capacity. */
static void add_areas(const struct order *o, uint32_t event, struct area_use *use, bool *over)
{
    for (uint32_t i = 0; order_live(o) && i < o->places_count; i++) {
        const struct place *p = &o->places[i];
        if (p->event == event && (p->number & PLACE_AREA)) {
            struct area_use *u = &use[p->number & ~PLACE_AREA];
            *(o->status == ORDER_HELD ? &u->held : &u->booked) += p->count;
            over[p->number & ~PLACE_AREA] |= o->overbook;
        }
    }
}

/* Verifies both indexes of an event's orders: the linked list, and the `extra` array of orders
 * whose first ticket is for another event. Also adds the orders' standing tickets to use[area], and
 * sets over[area] if an order was allowed to exceed that area's capacity. */
static int check_lists(const struct store *s, const struct event_object *ev, struct area_use *use,
                       bool *over, struct error *e)
{
    uint32_t previous_slot = 0;
    for (uint32_t slot = ev->first; slot != 0; slot = record_at(s, slot)->event_next) {
        const struct order_record *r = record_at(s, slot);
        /* The order's first ticket must be for this event. The order must also link back to the
         * previous order in the list, and be newer than that order. */
        if (r->v == NULL || r->v->places_count == 0 || r->v->places[0].event != ev->pub.number ||
            r->event_prev != previous_slot ||
            (previous_slot != 0 && record_at(s, previous_slot)->serial >= r->serial)) {
            return fail_invariant(e, "S3", "an event's list is broken", ev->pub.id);
        }
        add_areas(r->v, ev->pub.number, use, over);
        previous_slot = slot;
    }
    for (uint32_t i = 0; i < ev->extra_len; i++) {
        const struct order_record *r = record_at(s, ev->extra[i]);
        /* The first ticket of each order in ev->extra must be for an event other than `ev`. The
         * array must be sorted from oldest to newest. */
        if (r->v == NULL || r->v->places[0].event == ev->pub.number ||
            (i > 0 && record_at(s, ev->extra[i - 1])->serial >= r->serial)) {
            return fail_invariant(e, "S3", "an event's array of extra orders is broken",
                                  ev->pub.id);
        }
        add_areas(r->v, ev->pub.number, use, over);
    }
    return previous_slot == ev->last
               ? 0
               : fail_invariant(e, "S3", "an event's list has the wrong tail", ev->pub.id);
}

/* Verifies an event's standing area counts against its orders and capacities. */
static int check_areas(const struct store *s, const struct event_object *ev, struct error *e)
{
    uint32_t n = chart_areas(ev->pub.chart);
    /* Allocate two temporary arrays in one block. check_lists() fills them from the orders.
     * counted[i] is the number of held and booked tickets in area i. overbooked[i] is true if some
     * order was allowed to exceed that area's capacity. */
    size_t bytes = (sizeof(struct area_use) + sizeof(bool)) * n;
    struct slab *slab = (struct slab *)(uintptr_t)&s->slab; /* Casts away const. */
    struct area_use *counted = slab_alloc(slab, bytes);
    if (counted == NULL) {
        return no_memory(e);
    }
    memset(counted, 0, bytes);
    bool *overbooked = (bool *)(counted + n);
    int rc = check_lists(s, ev, counted, overbooked, e);
    for (uint32_t i = 0; i < n && rc == 0; i++) {
        struct area_use stored = ev->body->areas[i];
        if (stored.held != counted[i].held || stored.booked != counted[i].booked) {
            rc = fail_invariant(e, "S7", "area places differ from the orders", ev->pub.id);
        } else if (area_taken(stored) > chart_area(ev->pub.chart, i).capacity && !overbooked[i]) {
            rc = fail_invariant(e, "S7", "an area is over its capacity", ev->pub.id);
        }
    }
    slab_free(slab, counted, bytes);
    return rc;
}

int check_event(const struct store *s, const struct event_object *ev, struct error *e)
{
    uint32_t counts[SEAT_STATUS_COUNT] = { 0 };
    uint64_t sum = 0;
    for (uint32_t i = 0; i < chart_seats(ev->pub.chart); i++) {
        uint32_t word = ev->body->seats[i], slot = word & WORD_MASK;
        enum seat_status status = word_status(word);
        counts[status]++;
        sum += seat_hash(ev->pub.number, i, word);
        bool taken = status == SEAT_HELD || status == SEAT_BOOKED;
        if (taken && (slot == 0 || slot >= s->records.next || record_at(s, slot)->v == NULL ||
                      !order_live(record_at(s, slot)->v))) {
            return fail_invariant(e, "S1", "a taken seat does not refer to a live order",
                                  ev->pub.id);
        }
        /* A free or blocked seat has no order, so `slot` has another meaning. For a free seat, it
         * must be 0. For a blocked seat, it is the ID of the interned string that gives the
         * reason. */
        if ((status == SEAT_FREE && slot != 0) ||
            (status == SEAT_BLOCKED && slot >= s->names_len)) {
            return fail_invariant(e, "S1", "a seat's word is malformed", ev->pub.id);
        }
    }
    for (uint32_t i = 0; i < chart_areas(ev->pub.chart); i++) {
        sum += area_hash(ev->pub.number, i, ev->body->areas[i].blocked);
    }
    if (memcmp(counts, ev->pub.counts, sizeof counts) != 0) {
        return fail_invariant(e, "S2", "counts do not add up to the seats", ev->pub.id);
    }
    if (sum != ev->seat_sum) {
        return fail_invariant(e, "S6", "the digest of an event's seats is wrong", ev->pub.id);
    }
    return check_areas(s, ev, e);
}

/* ---- Digest ---- */

/* Returns the digest contribution of a tree node. `kind` is the hash seed that identifies the
 * node's type. */
static uint64_t hash_node(const struct tree_node *n, int kind)
{
    switch (kind) {
    case SEED_KV: return kv_hash(kv_of(n));
    case SEED_CHART: return chart_cell_of(n)->hash;
    default: return blob_hash(blob_of(n));
    }
}

/* Returns the sum of the hashes of all nodes in a tree. `kind` specifies the type of the nodes:
 * SEED_KV, SEED_CHART or SEED_RECORD. */
static uint64_t sum_tree(const struct tree_node *root, int kind)
{
    uint64_t sum = 0;
    struct tree_node *tree = (struct tree_node *)(uintptr_t)root; /* Casts away const. */
    for (const struct tree_node *n = tree_after(tree, SPAN_EMPTY, /* equal= */ true); n != NULL;
         n = tree_after(tree, tree_key(n), /* equal= */ false)) {
        sum += hash_node(n, kind);
    }
    return sum;
}

uint64_t digest_sum(const struct store *s)
{
    uint64_t sum = sum_tree(s->kv, SEED_KV) + sum_tree(s->charts, SEED_CHART) +
                   sum_tree(s->blobs, SEED_RECORD) + ledger_digest_sum(s);
    for (uint32_t slot = 1; slot < s->records.next; slot++) {
        const struct order_record *r = record_at(s, slot);
        sum += r->v != NULL ? order_hash(r->v, r->serial) : 0;
    }
    for (uint32_t n = s->event_first; n != 0; n = s->events[n]->next) {
        sum += event_digest_sum(s->events[n]);
    }
    for (uint64_t at = s->results.head; at < s->results.tail; at++) {
        sum += result_hash(result_at(s, at));
    }
    for (uint32_t i = 1; i < s->names_len; i++) {
        sum += name_hash(s->names[i]);
    }
    for (uint32_t i = 0; i < s->policies_len; i++) {
        sum += s->policies[i]->hash;
    }
    return sum;
}

uint64_t digest_of(const struct store *s, uint64_t sum)
{
    uint64_t h = hash_mix(sum, s->next_serial);
    return hash_mix(h, (uint64_t)s->next_event << 32 | s->names_len);
}

uint64_t store_digest(const struct store *s) { return digest_of(s, s->sum); }

int check_loaded_store(const struct store *s, struct error *e)
{
    int rc = 0;
    for (uint32_t n = s->event_first; n != 0 && rc == 0; n = s->events[n]->next) {
        rc = chart_areas(s->events[n]->pub.chart) > 0 ? check_areas(s, s->events[n], e) : 0;
    }
    return rc != 0 ? rc : ledger_check(s, e);
}

int store_check(const struct store *s, struct error *e)
{
    uint64_t seats_in_orders = 0, seats_taken = 0;
    int rc = check_orders(s, &seats_in_orders, e);
    if (rc == 0) {
        rc = check_customers(s, e);
    }
    for (uint32_t n = s->event_first; n != 0 && rc == 0; n = s->events[n]->next) {
        rc = check_event(s, s->events[n], e);
        seats_taken +=
            (uint64_t)s->events[n]->pub.counts[SEAT_HELD] + s->events[n]->pub.counts[SEAT_BOOKED];
    }
    if (rc == 0 && seats_taken != seats_in_orders) {
        rc = fail_invariant(e, "S1", "some taken seats belong to no order", span_of("seats"));
    }
    if (rc == 0) {
        rc = ledger_check(s, e);
    }
    if (rc == 0 && digest_sum(s) != s->sum) {
        rc = fail_invariant(e, "S6", "the digest does not match the state", span_of("digest"));
    }
    return rc;
}
