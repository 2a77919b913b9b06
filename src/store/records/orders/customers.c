/* Interns customer IDs and counts each customer's held and booked tickets per event.
 *
 * A customer exists as long as any order version refers to it, including versions in undo records.
 *
 * Most customers have few orders, so a limit such as "six per customer" adds up their tickets. For
 * a customer with more orders, a hash table maps each (event, customer) pair to the two counts. An
 * entry is removed when both counts are zero. For quotas, the table also has entries for (event,
 * ticket type) pairs.
 *
 * Invariant: the table's entries depend only on the current orders, so undoing a change never needs
 * more entries than the pool has had before. */
#include <string.h>

#include "store/records/records.h"

static uint64_t pair_key(uint32_t event, uint32_t customer) { return hash_mix(event, customer); }

/* Hash table callback that returns the hash of the (event, customer) counter with index `n`. `arg`
 * is the store. */
static uint64_t pair_hash_of(const void *arg, uint32_t n)
{
    const struct pair *p = pool_at(&((const struct store *)arg)->pairs, n);
    return pair_key(p->event, p->customer);
}

/* Hash table callback that returns the overflow chain link of the (event, customer) counter with
 * index `n`. `arg` is the store. */
static uint32_t *pair_chain(const void *arg, uint32_t n)
{
    const struct store *s = arg;
    struct pair *p = pool_at(&s->pairs, n);
    return &p->chain;
}

static uint64_t id_hash(struct span id) { return hash64_seed(id.data, id.len, SEED_CUSTOMER); }

static uint64_t customer_hash_of(const void *arg, uint32_t n)
{
    const struct customer *c = customer_ref_at(arg, n)->customer;
    return id_hash(span_make(c->id, c->len));
}

static uint32_t *customer_chain(const void *arg, uint32_t n)
{
    return &customer_ref_at(arg, n)->chain;
}

bool customers_init(struct store *s)
{
    pool_init(&s->pairs, &s->slab, sizeof(struct pair));
    pool_init(&s->customers, &s->slab, sizeof(struct customer_ref));
    return table_init(&s->pair_table, &s->slab, TABLE_LOAD, pair_hash_of, pair_chain, s) &&
           table_init(&s->customer_table, &s->slab, TABLE_LOAD, customer_hash_of, customer_chain,
                      s);
}

/* Returns the customer with this ID, or NULL. `hash` is the precomputed hash of the ID. */
static struct customer *find_hashed(const struct store *s, struct span id, uint64_t hash)
{
    struct table_search q = table_search(&s->customer_table, hash);
    for (uint32_t n; (n = table_next(&q)) != 0;) {
        struct customer *c = customer_ref_at(s, n)->customer;
        if (c->len == id.len && memcmp(c->id, id.data, id.len) == 0) {
            return c;
        }
    }
    return NULL;
}

/* Returns the number of bytes to allocate for a customer. The struct's trailing padding is left out
 * to save memory, because there can be as many customers as orders. */
static size_t customer_bytes(size_t id_len) { return offsetof(struct customer, id) + id_len; }

void store_prefetch_customer(const struct store *s, struct span id, struct prefetch *list)
{
    table_prefetch(&s->customer_table, id_hash(id), list);
}

struct customer *customer_find(const struct store *s, struct span id)
{
    return find_hashed(s, id, id_hash(id));
}

struct customer *customer_intern(struct store *s, struct span id)
{
    uint64_t hash = id_hash(id);
    struct customer *c = find_hashed(s, id, hash);
    if (c != NULL) {
        c->refs++;
        return c;
    }
    if (!pool_reserve(&s->customers, 1) || !sorted_reserve(&s->indexes.customer_ids, 1) ||
        (c = slab_alloc(&s->slab, customer_bytes(id.len))) == NULL) {
        return NULL;
    }
    c->refs = 1;
    c->first = c->last = 0;
    c->len = (uint8_t)id.len;
    memcpy(c->id, id.data, id.len);
    c->number = pool_get(&s->customers);
    customer_ref_at(s, c->number)->customer = c;
    table_insert(&s->customer_table, hash, c->number);
    (void)sorted_insert(&s->indexes.customer_ids, c->number);
    return c;
}

void customer_unref(struct store *s, struct customer *c)
{
    if (--c->refs > 0) {
        return;
    }
    ASSERT(c->first == 0 && c->last == 0);
    table_remove(&s->customer_table, customer_hash_of(s, c->number), c->number);
    (void)sorted_remove(&s->indexes.customer_ids, span_make(c->id, c->len));
    pool_put(&s->customers, c->number);
    slab_free(&s->slab, c, customer_bytes(c->len));
}

uint32_t pair_number(const struct store *s, uint32_t event, uint32_t customer)
{
    struct table_search q = table_search(&s->pair_table, pair_key(event, customer));
    for (uint32_t n; (n = table_next(&q)) != 0;) {
        const struct pair *p = pool_at(&s->pairs, n);
        if (p->event == event && p->customer == customer) {
            return n;
        }
    }
    return 0;
}

/* Returns the counts in s->pairs, or zeros if there is no entry. */
static struct customer_use pair_use(const struct store *s, uint32_t event, uint32_t customer)
{
    uint32_t n = pair_number(s, event, customer);
    const struct pair *p = n != 0 ? pool_at(&s->pairs, n) : NULL;
    return p != NULL ? (struct customer_use){ p->held, p->booked } : (struct customer_use){ 0, 0 };
}

/* Both counts are in one element of the pool s->pairs. The element is created if it is missing, so
 * the caller must have reserved space in the pool. It is removed when both counts are 0. */
void pair_add(struct store *s, uint32_t event, uint32_t customer, bool booked, int64_t places)
{
    uint32_t n = pair_number(s, event, customer);
    if (n == 0) {
        n = pool_get(&s->pairs);
        struct pair *fresh = pool_at(&s->pairs, n);
        fresh->event = event;
        fresh->customer = customer;
        table_insert(&s->pair_table, pair_key(event, customer), n);
    }
    struct pair *p = pool_at(&s->pairs, n);
    uint32_t *count = booked ? &p->booked : &p->held;
    *count = (uint32_t)((int64_t)*count + places);
    if (p->held == 0 && p->booked == 0) {
        table_remove(&s->pair_table, pair_key(event, customer), n);
        pool_put(&s->pairs, n);
    }
}

/* Adds the tickets of all the customer's live orders to s->pairs, or subtracts them. */
static void apply_pairs(struct store *s, const struct customer *c, bool add)
{
    for (uint32_t slot = c->first; slot != 0; slot = record_at(s, slot)->customer_next) {
        const struct order *o = record_at(s, slot)->v;
        for (uint32_t i = 0; order_live(o) && i < o->places_count; i++) {
            int64_t count = o->places[i].count;
            pair_add(s, o->places[i].event, c->number, o->status == ORDER_BOOKED,
                     add ? count : -count);
        }
    }
}

void customer_gained_order(struct store *s, const struct customer *c)
{
    if (customer_ref_at(s, c->number)->orders++ == CUSTOMER_ORDERS_FEW) {
        apply_pairs(s, c, /* add= */ true);
    }
}

void customer_loses_order(struct store *s, const struct customer *c)
{
    if (--customer_ref_at(s, c->number)->orders == CUSTOMER_ORDERS_FEW) {
        apply_pairs(s, c, /* add= */ false);
    }
}

uint32_t customer_pairs_needed(const struct store *s, const struct customer *c)
{
    if (customer_ref_at(s, c->number)->orders != CUSTOMER_ORDERS_FEW) {
        return 0;
    }
    uint32_t places = 0;
    for (uint32_t slot = c->first; slot != 0; slot = record_at(s, slot)->customer_next) {
        places += record_at(s, slot)->v->places_count;
    }
    return places;
}

struct customer_use store_tickets(const struct store *s, const struct event *ev, struct span type)
{
    uint32_t type_id = type.len > 0 ? name_find(s, type) : 0;
    /* A ticket type's counts are stored like a customer's, with ticket_type_customer() in place of
     * the customer number. */
    return type_id != 0 ? pair_use(s, ev->number, ticket_type_customer(type_id))
                        : (struct customer_use){ 0, 0 };
}

struct ticket_count {
    const struct event *ev;
    int category; /* Negative for all categories. */
    struct customer_use use;
};

static uint32_t category_of(const struct event *ev, const struct place *p)
{
    return p->number & PLACE_AREA ? chart_area(ev->chart, p->number & ~PLACE_AREA).category
                                  : chart_seat_category(ev->chart, p->number);
}

static bool count_tickets(void *arg, const struct order *o)
{
    struct ticket_count *count = arg;
    for (uint32_t i = 0; order_live(o) && i < o->places_count; i++) {
        const struct place *p = &o->places[i];
        if (p->event != count->ev->number) {
            continue;
        }
        if (count->category < 0 || category_of(count->ev, p) == (uint32_t)count->category) {
            *(o->status == ORDER_HELD ? &count->use.held : &count->use.booked) += p->count;
        }
    }
    return true;
}

struct customer_use store_customer(const struct store *s, const struct event *ev,
                                   struct span customer, int category)
{
    struct ticket_count count = { .ev = ev, .category = category };
    const struct customer *c = customer_find(s, customer);
    if (c == NULL) {
        return count.use;
    }
    if (!customer_has_pairs(s, c)) {
        for (uint32_t slot = c->first; slot != 0; slot = record_at(s, slot)->customer_next) {
            (void)count_tickets(&count, record_at(s, slot)->v);
        }
        return count.use;
    }
    struct customer_use total = pair_use(s, ev->number, c->number);
    if (category < 0 || (total.held == 0 && total.booked == 0)) {
        return total;
    }
    /* No counts are stored per category, so add up the tickets in the customer's orders. */
    const struct order_filter live = { .customer = customer, .event = ev, .status = -2 };
    store_orders(s, &live, count_tickets, &count);
    return count.use;
}
