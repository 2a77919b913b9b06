/* Stores orders. Each order keeps one slot, an index in s->records, for its whole life. The slot
 * points to the order's current version, which is an immutable `struct order`.
 *
 * Every change creates a new version. order_swap() removes the old version from the seats, areas,
 * counts, heaps, lists and digest, and adds the new one. Undo is the same swap in the other
 * direction, so there is only one code path. If the old version is NULL, the swap creates the
 * order. If the new version is NULL, it drops the order.
 *
 * Invariants
 *   1 Each held or booked seat contains its order's slot. No seat refers to an ended order.
 *   2 A held order is in s->held, an ended one is in s->ended, and a booked one is in neither.
 *   3 order_swap() never allocates, because order_reserve() has reserved its memory. */
#include <string.h>

#include "store/order_items.h"
#include "store/records/records.h"

static const char *const status_names[] = { "held", "booked", "released", "cancelled", "expired" };

const char *order_status_name(int status)
{
    return status >= ORDER_HELD && status <= ORDER_EXPIRED ? status_names[status] : "unknown";
}

int order_status_parse(struct span name)
{
    for (int i = ORDER_HELD; i <= ORDER_EXPIRED; i++) {
        if (span_is(name, status_names[i])) {
            return i;
        }
    }
    return -1;
}

static uint64_t id_hash(struct span id) { return hash64(id.data, id.len); }

/* Hash table callback that returns the hash of the ID of the order in slot `n`. `arg` is the
 * store. */
static uint64_t order_hash_of(const void *arg, uint32_t n)
{
    return id_hash(order_id(record_at(arg, n)->v));
}

static uint32_t *order_chain(const void *arg, uint32_t n) { return &record_at(arg, n)->chain; }

bool orders_init(struct store *s)
{
    pool_init(&s->records, &s->slab, sizeof(struct order_record));
    stamps_init(&s->indexes.order_stamps, &s->slab);
    return table_init(&s->orders, &s->slab, TABLE_LOAD, order_hash_of, order_chain, s);
}

static uint16_t tag_of_hash(uint64_t hash) { return (uint16_t)(hash >> 48); }

void store_prefetch_order(const struct store *s, struct span id, struct prefetch *list)
{
    table_prefetch(&s->orders, id_hash(id), list);
}

/* A booking looks for its order a dozen times. Most IDs fit into two words, which may overlap, and
 * comparing those needs no call. */
static bool has_id(const struct order *o, struct span id)
{
    const struct span own = order_id(o);
    const size_t word = sizeof(uint64_t);
    if (own.len != id.len || id.len < word || id.len > 2 * word) {
        return span_eq(own, id);
    }
    const size_t last = id.len - word;
    return memcmp(own.data, id.data, word) == 0 &&
           memcmp(own.data + last, id.data + last, word) == 0;
}

uint32_t order_find(const struct store *s, struct span id)
{
    /* Try the most recently changed order first, because it is often looked up again. */
    if (s->changed_last != 0 && has_id(record_at(s, s->changed_last)->v, id)) {
        return s->changed_last;
    }
    uint64_t hash = id_hash(id);
    struct table_search q = table_search(&s->orders, hash);
    for (uint32_t n; (n = table_next(&q)) != 0;) {
        const struct order_record *r = record_at(s, n);
        /* `tag` holds a few bits of the ID's hash. Comparing it first avoids reading most IDs. */
        if (r->tag == tag_of_hash(hash) && has_id(r->v, id)) {
            return n;
        }
    }
    return 0;
}

uint64_t order_id_hash(const struct order *o) { return id_hash(order_id(o)); }

uint32_t order_find_serial(const struct store *s, uint64_t serial, uint64_t hash)
{
    struct table_search q = table_search(&s->orders, hash);
    for (uint32_t n; (n = table_next(&q)) != 0;) {
        if (record_at(s, n)->serial == serial) {
            return n;
        }
    }
    return 0;
}

const struct order *store_order(const struct store *s, struct span id)
{
    uint32_t slot = order_find(s, id);
    return slot != 0 ? record_at(s, slot)->v : NULL;
}

/* Returns the size of an order in bytes. `places` is the length of its `places` array, and
 * `text_len` is the total length of its ID, metadata and fields. */
static size_t version_bytes(uint32_t places, size_t text_len)
{
    return sizeof(struct order) + sizeof(struct place) * places + text_len;
}

size_t order_bytes(const struct order *o)
{
    return version_bytes(o->places_count, (size_t)o->id_len + o->metadata_len + o->fields_len);
}

struct order *order_make(struct store *s, const struct order *head, struct span id,
                         struct customer *customer, const struct place *places, uint32_t count,
                         struct span metadata)
{
    return order_make_with_fields(s, head, id, customer, places, count, metadata,
                                  head != NULL ? order_fields(head) : SPAN_EMPTY);
}

struct order *order_make_with_fields(struct store *s, const struct order *head, struct span id,
                                     struct customer *customer, const struct place *places,
                                     uint32_t count, struct span metadata, struct span fields)
{
    struct order *o =
        slab_alloc(&s->slab, version_bytes(count, id.len + metadata.len + fields.len));
    if (o == NULL) {
        return NULL;
    }
    if (head != NULL) {
        memcpy(o, head, sizeof *o);
        o->stamp_distance = 0; /* A new version gets a new index or a new stamp. */
    } else {
        memset(o, 0, sizeof *o);
    }
    o->places_count = (uint16_t)count;
    o->id_len = (uint8_t)id.len;
    o->metadata_len = (uint32_t)metadata.len;
    o->fields_len = (uint32_t)fields.len;
    o->customer = customer->id;
    o->customer_len = customer->len;
    customer->refs++;
    if (count > 0) {
        memcpy(o->places, places, sizeof *places * count);
    }
    char *text = (char *)(o->places + count);
    memcpy(text, id.data, id.len);
    if (metadata.len > 0) {
        memcpy(text + id.len, metadata.data, metadata.len);
    }
    if (fields.len > 0) {
        memcpy(text + id.len + metadata.len, fields.data, fields.len);
    }
    return o;
}

uint32_t order_slot(struct store *s)
{
    if (!pool_reserve(&s->records, 1) || !changed_slots_reserve(s) || !order_ids_reserve(s) ||
        !stamps_reserve(&s->indexes.order_stamps, s->records.next)) {
        return 0;
    }
    uint32_t slot = pool_get(&s->records);
    record_at(s, slot)->serial = s->next_serial & SERIAL_MAX;
    return slot;
}

void order_free(struct store *s, struct order *o)
{
    if (o != NULL) {
        customer_unref(s, customer_of(o));
        slab_free(&s->slab, o, order_bytes(o));
    }
}

uint64_t order_hash(const struct order *o, uint64_t serial)
{
    /* Hash the bytes before the `customer` pointer. The customer's hash replaces the pointer. */
    uint64_t h = hash64(o, offsetof(struct order, customer));
    /* Hash the members from `booked_ms` on, and the data that follows the struct. Leave out those
     * members if they are all zero, so that the digests in old logs and backups still match. */
    size_t second_start = order_extended(o) ? offsetof(struct order, booked_ms) : sizeof *o;
    h = hash_mix(h, hash64((const char *)o + second_start, order_bytes(o) - second_start));
    h = hash_mix(h, hash64_seed(o->customer, o->customer_len, SEED_CUSTOMER));
    return hash_mix(h, serial + ((uint64_t)SEED_ORDER << 56));
}

/* Returns the heap that sorts this order by time: s->held for a hold, or s->ended for an ended
 * order. Returns NULL for a booked order, or if `o` is NULL. */
static struct heap *heap_of(struct store *s, const struct order *o)
{
    if (o == NULL || o->status == ORDER_BOOKED) {
        return NULL;
    }
    return o->status == ORDER_HELD ? &s->held : &s->ended;
}

/* Returns an upper bound on the number of counters that places_apply() creates for the order. Each
 * counter counts the tickets of one (customer, event) pair or one (ticket type, event) pair,
 * or one item. */
static uint32_t count_pairs(const struct order *o)
{
    uint32_t pairs = order_items(o).len > 0 ? ORDER_ITEMS_MAX : 0;
    for (uint32_t i = 0; i < o->places_count; i++) {
        /* Count one (customer, event) pair for the first entry of o->places, and one whenever the
         * event changes. Count one (ticket type, event) pair for each entry that has a ticket
         * type. */
        pairs += i == 0 || o->places[i].event != o->places[i - 1].event;
        pairs += o->places[i].type != 0;
    }
    return pairs;
}

bool order_reserve(struct store *s, const struct order *to)
{
    if (to == NULL) {
        return true;
    }
    /* Reserve space in up to three structures:
     * - A held or ended order goes into a heap that is sorted by time.
     * - A held or booked order, and its customer, need ticket counters from the pool s->pairs.
     * - Each of the order's events has a list of orders. */
    struct heap *h = heap_of(s, to);
    uint32_t pairs = customer_pairs_needed(s, customer_of(to));
    pairs += order_live(to) ? count_pairs(to) : 0;
    return (h == NULL || heap_reserve(s, h)) && pool_reserve(&s->pairs, pairs) &&
           lists_reserve(s, to);
}

static bool same_places(const struct order *a, const struct order *b)
{
    return a->places_count == b->places_count &&
           memcmp(a->places, b->places, sizeof(struct place) * a->places_count) == 0;
}

static bool same_status_customer_and_places(const struct order *a, const struct order *b)
{
    return a->status == b->status && a->customer == b->customer && same_places(a, b);
}

/* Adds `delta` to the store's count of live orders or of ended orders, according to the status of
 * `o`. If `o` lacks the flag ORDER_TYPED, `delta` is also added to the count of untyped orders.
 * Pass (uint64_t)-1 to subtract one. Does nothing if `o` is NULL. */
static void count_order(struct store *s, const struct order *o, uint64_t delta)
{
    if (o != NULL) {
        *(order_live(o) ? &s->orders_live : &s->orders_ended) += delta;
        s->orders_untyped += order_typed(o) ? 0 : delta;
    }
}

void order_swap(struct store *s, uint32_t slot, struct order *from, struct order *to, bool first)
{
    struct order_record *r = record_at(s, slot);
    ASSERT(r->v == from);
    bool replace = from != NULL && to != NULL;
    bool update_seats = !replace || !same_status_customer_and_places(from, to);
    bool keeps_customer = replace && from->customer == to->customer;
    if (from != NULL) {
        if (!keeps_customer) {
            customer_loses_order(s, customer_of(from));
        }
        /* Holds and ended orders each have a heap. Booked orders are in neither heap. */
        if (heap_of(s, from) != NULL) {
            heap_remove(s, heap_of(s, from), slot);
        }
        if (update_seats && order_live(from)) {
            places_apply(s, slot, from, /* take= */ false);
        }
        if (from->fields_len > 0 && order_live(from)) {
            items_apply(s, from, /* take= */ false);
        }
        if (to == NULL) {
            table_remove(&s->orders, id_hash(order_id(from)), slot);
            lists_remove(s, slot, from);
            order_ids_link(s, slot, from, /* present= */ false);
        }
    }
    r->v = to;
    s->changed_last = to != NULL ? slot : 0;
    mark_slot_changed(s, slot);
    if (to != NULL) {
        stamps_raise(&s->indexes.order_stamps, slot,
                     (struct stamp){ to->changed_ms, order_changed_index(to) });
        if (heap_of(s, to) != NULL) {
            heap_insert(s, heap_of(s, to), slot);
        }
        if (update_seats && order_live(to)) {
            places_apply(s, slot, to, /* take= */ true);
        }
        if (to->fields_len > 0 && order_live(to)) {
            items_apply(s, to, /* take= */ true);
        }
        if (from == NULL) {
            uint64_t hash = id_hash(order_id(to));
            r->tag = tag_of_hash(hash);
            table_insert(&s->orders, hash, slot);
            lists_add(s, slot, to, first);
            order_ids_link(s, slot, to, /* present= */ true);
        }
    }
    if (replace && (!keeps_customer || !same_places(from, to))) {
        lists_move(s, slot, from, to);
    }
    if (to != NULL && !keeps_customer) {
        customer_gained_order(s, customer_of(to));
    }
    count_order(s, from, (uint64_t)-1);
    count_order(s, to, 1);
}

void order_renumber(struct store *s, uint32_t slot, struct order *from, struct order *to)
{
    struct order_record *r = record_at(s, slot);
    ASSERT(r->v == from);
    r->v = to;
    mark_slot_changed(s, slot);
}

/* ---- Held and ended orders by time ---- */

const struct order *store_next_expiry(const struct store *s)
{
    return s->held.len > 0 ? record_at(s, s->held.entries[0].slot)->v : NULL;
}

size_t store_holds_before(const struct store *s, uint64_t time_ms)
{
    size_t count = 0;
    for (uint32_t i = 0; i < s->held.len; i++) {
        count += s->held.entries[i].key <= (time_ms >> 10);
    }
    return count;
}

const struct order *store_oldest_ended(const struct store *s)
{
    return s->ended.len > 0 ? record_at(s, s->ended.entries[0].slot)->v : NULL;
}
