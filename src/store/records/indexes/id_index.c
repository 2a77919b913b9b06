/* Finds the IDs of events, customers and orders by prefix.
 *
 * Events and customers are in sorted sets. An order's ID is random, so orders need only buckets by
 * their first three characters, which cost a booking almost nothing. A bucket is a doubly linked
 * list. Its backward links are in a pool of their own, because an order's record is full. */
#include <string.h>

#include "store/records/records.h"

#define BUCKET_CHARS 3
#define CHAR_BITS    5

/* NOLINTBEGIN(readability-non-const-parameter): the signature is that of sorted_key_fn. */
static struct span event_id(const void *arg, uint32_t n, char room[SORTED_KEY_BYTES])
{
    (void)room;
    return event_at(arg, n)->pub.id;
}

static const struct customer *customer_at(const struct store *s, uint32_t n)
{
    return customer_ref_at(s, n)->customer;
}

static struct span customer_id(const void *arg, uint32_t n, char room[SORTED_KEY_BYTES])
{
    (void)room;
    const struct customer *c = customer_at(arg, n);
    return span_make(c->id, c->len);
}
/* NOLINTEND(readability-non-const-parameter) */

void id_index_init(struct store *s)
{
    sorted_init(&s->indexes.event_ids, &s->slab, event_id, s);
    sorted_init(&s->indexes.customer_ids, &s->slab, customer_id, s);
    pool_init(&s->indexes.order_back_links, &s->slab, sizeof(uint32_t));
}

void id_index_close(struct store *s)
{
    sorted_close(&s->indexes.event_ids);
    sorted_close(&s->indexes.customer_ids);
    pool_close(&s->indexes.order_back_links);
    slab_free(&s->slab, s->indexes.order_buckets, ORDER_ID_BUCKETS * sizeof(uint32_t));
}

static bool has_prefix(struct span id, struct span prefix)
{
    return id.len >= prefix.len && span_eq(span_make(id.data, prefix.len), prefix);
}

/* ---- Orders ---- */

/* The first character gives the lowest bits. */
static uint32_t bucket_of(struct span id)
{
    uint32_t bucket = 0;
    for (size_t i = 0; i < BUCKET_CHARS && i < id.len; i++) {
        uint32_t c = (uint8_t)id.data[i], digit = c >= 'A' ? c - 'A' + 10 : c - '0';
        bucket |= digit % (1u << CHAR_BITS) << i * CHAR_BITS;
    }
    return bucket;
}

static uint32_t *back_link(const struct store *s, uint32_t slot)
{
    return pool_at(&s->indexes.order_back_links, slot);
}

bool order_ids_reserve(struct store *s)
{
    struct indexes *x = &s->indexes;
    if (x->order_buckets == NULL) {
        x->order_buckets = slab_alloc(&s->slab, ORDER_ID_BUCKETS * sizeof(uint32_t));
        if (x->order_buckets == NULL) {
            return false;
        }
        memset(x->order_buckets, 0, ORDER_ID_BUCKETS * sizeof(uint32_t));
    }
    /* The pool serves as an array that grows without being copied. */
    return pool_reserve(&x->order_back_links, s->records.next);
}

void order_ids_link(struct store *s, uint32_t slot, const struct order *o, bool present)
{
    uint32_t *head = &s->indexes.order_buckets[bucket_of(order_id(o))];
    struct order_record *r = record_at(s, slot);
    if (present) {
        r->id_next = *head;
        *back_link(s, *head) = slot; /* That of slot 0 is never read. */
        *head = slot;
    } else if (*head == slot) {
        *head = r->id_next;
    } else {
        record_at(s, *back_link(s, slot))->id_next = r->id_next;
        *back_link(s, r->id_next) = *back_link(s, slot);
    }
}

static void list_orders(const struct store *s, struct span prefix,
                        bool (*cb)(void *arg, struct span id), void *arg)
{
    uint32_t step = prefix.len < BUCKET_CHARS ? 1u << prefix.len * CHAR_BITS : ORDER_ID_BUCKETS;
    const uint32_t *buckets = s->indexes.order_buckets;
    for (uint32_t b = bucket_of(prefix); buckets != NULL && b < ORDER_ID_BUCKETS; b += step) {
        for (uint32_t slot = buckets[b]; slot != 0; slot = record_at(s, slot)->id_next) {
            struct span id = order_id(record_at(s, slot)->v);
            if (has_prefix(id, prefix) && !cb(arg, id)) {
                return;
            }
        }
    }
}

/* ---- Events and customers ---- */

static uint32_t last_with_prefix(const struct sorted_set *set, struct span prefix)
{
    char greatest[UINT8_MAX], room[SORTED_KEY_BYTES];
    if (prefix.len > sizeof greatest) {
        return 0;
    }
    memset(greatest, 0xff, sizeof greatest);
    if (prefix.len > 0) {
        memcpy(greatest, prefix.data, prefix.len);
    }
    uint32_t n = sorted_seek(set, span_make(greatest, sizeof greatest), SEEK_UP_TO);
    return n != 0 && has_prefix(set->key(set->arg, n, room), prefix) ? n : 0;
}

void store_ids(const struct store *s, enum id_kind kind, struct span prefix,
               bool (*cb)(void *arg, struct span id), void *arg)
{
    if (kind == ID_OF_ORDER) {
        list_orders(s, prefix, cb, arg);
        return;
    }
    const struct sorted_set *set =
        kind == ID_OF_EVENT ? &s->indexes.event_ids : &s->indexes.customer_ids;
    char room[SORTED_KEY_BYTES];
    uint32_t last = last_with_prefix(set, prefix), n = last;
    if (last == 0) {
        return;
    }
    do { /* The last ID, and then the others from the first on. */
        struct span id = set->key(s, n, room);
        bool is_only_for_undo = kind == ID_OF_CUSTOMER && customer_at(s, n)->first == 0;
        if (!is_only_for_undo && !cb(arg, id)) {
            return;
        }
        n = n == last ? sorted_seek(set, prefix, SEEK_FROM) : sorted_seek(set, id, SEEK_AFTER);
    } while (n != last);
}
