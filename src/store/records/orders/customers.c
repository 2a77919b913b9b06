/* Interns customer IDs and counts each customer's held and booked tickets per event.
 *
 * A customer exists as long as any order version refers to it, including versions in undo records.
 *
 * A hash table maps each (event, customer) pair to the two counts, so a limit such as "six per
 * customer" needs only one lookup. An entry is removed when both counts are zero. For quotas, the
 * table also has entries for (event, ticket type) pairs.
 *
 * Most customers attend only one event. The counts for a customer's first event (`home`) are
 * therefore stored in the customer instead of in the table. `home` never changes, so that undoing a
 * change never needs additional table entries. */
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

static struct customer_ref *ref_at(const struct store *s, uint32_t n)
{
    return pool_at(&s->customers, n);
}

static uint64_t customer_hash_of(const void *arg, uint32_t n) { return ref_at(arg, n)->hash; }

static uint32_t *customer_chain(const void *arg, uint32_t n) { return &ref_at(arg, n)->chain; }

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
        const struct customer_ref *r = ref_at(s, n);
        struct customer *c = r->customer;
        if (r->hash == (uint32_t)hash && c->len == id.len && memcmp(c->id, id.data, id.len) == 0) {
            return c;
        }
    }
    return NULL;
}

/* Returns the number of bytes to allocate for a customer. The struct's trailing padding is left out
 * to save memory, because there can be as many customers as orders. */
static size_t customer_bytes(size_t id_len) { return offsetof(struct customer, id) + id_len; }

static uint64_t id_hash(struct span id) { return hash64_seed(id.data, id.len, SEED_CUSTOMER); }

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
    /* The customer has no orders yet, and no first event (`home`) with ticket counts. */
    c->first = c->last = c->home = 0;
    c->home_use = (struct customer_use){ 0, 0 };
    c->len = (uint8_t)id.len;
    memcpy(c->id, id.data, id.len);
    c->number = pool_get(&s->customers);
    ref_at(s, c->number)->customer = c;
    ref_at(s, c->number)->hash = (uint32_t)hash;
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
    table_remove(&s->customer_table, ref_at(s, c->number)->hash, c->number);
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

/* Looks up a customer's numbers of held and booked tickets at an event in s->pairs. Returns zeros
 * if there is no entry. A customer's first event never has an entry, because its counts are stored
 * in the field `home_use` of struct customer. */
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

/* The first event for which the customer gets tickets becomes c->home. The counts for that event
 * are stored in the customer, and the counts for other events in s->pairs. */
void customer_add_places(struct store *s, struct customer *c, uint32_t event, bool booked,
                         int64_t places)
{
    if (c->home == 0) {
        c->home = event;
    }
    if (c->home != event) {
        pair_add(s, event, c->number, booked, places);
        return;
    }
    uint32_t *count = booked ? &c->home_use.booked : &c->home_use.held;
    *count = (uint32_t)((int64_t)*count + places);
}

struct customer_use store_tickets(const struct store *s, const struct event *ev, struct span type)
{
    uint32_t type_id = type.len > 0 ? name_find(s, type) : 0;
    /* A ticket type's counts are stored like a customer's, with ticket_type_customer() in place of
     * the customer number. */
    return type_id != 0 ? pair_use(s, ev->number, ticket_type_customer(type_id))
                        : (struct customer_use){ 0, 0 };
}

struct category_count {
    const struct event *ev;
    uint32_t category;
    struct customer_use use;
};

static bool count_category(void *arg, const struct order *o)
{
    struct category_count *count = arg;
    const struct event *ev = count->ev;
    for (uint32_t i = 0; i < o->places_count; i++) {
        const struct place *pl = &o->places[i];
        if (pl->event != ev->number) {
            continue;
        }
        uint32_t category = pl->number & PLACE_AREA
                                ? chart_area(ev->chart, pl->number & ~PLACE_AREA).category
                                : chart_seat_category(ev->chart, pl->number);
        if (category == count->category) {
            *(o->status == ORDER_HELD ? &count->use.held : &count->use.booked) += pl->count;
        }
    }
    return true;
}

struct customer_use store_customer(const struct store *s, const struct event *ev,
                                   struct span customer, int category)
{
    struct customer_use use = { 0, 0 };
    const struct customer *c = customer_find(s, customer);
    if (c == NULL) {
        return use;
    }
    /* c->home is the first event for which the customer got a ticket. The ticket counts for that
     * event are in c->home_use. The counts for other events are in s->pairs. */
    struct customer_use total =
        c->home == ev->number ? c->home_use : pair_use(s, ev->number, c->number);
    if (category < 0 || (total.held == 0 && total.booked == 0)) {
        return total;
    }
    /* No counts are stored per category, so add up the tickets in the customer's orders. */
    struct category_count count = { ev, (uint32_t)category, use };
    const struct order_filter live = { .customer = customer, .event = ev, .status = -2 };
    store_orders(s, &live, count_category, &count);
    return count.use;
}
