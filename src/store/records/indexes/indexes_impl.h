/* The memory of the derived indexes (store/indexes.h), and the calls that keep them current.
 * A `_reserve` function returns false if out of memory. A `_link` function cannot fail. */
#ifndef USHER_STORE_INDEXES_IMPL_H
#define USHER_STORE_INDEXES_IMPL_H

#include <string.h>

#include "store/indexes.h"
#include "store/records/objects.h"
#include "store/tables/sorted_set.h"
#include "store/tables/stamps.h"

#define EVENT_LANES      26 /* 13 classes of duration, each for closed and for open events. */
#define ORDER_ID_BUCKETS (1u << 15)
#define TALLIES_KEPT     64

struct indexes {
    struct sorted_set events, event_ids, customer_ids, keys;
    struct pool event_terms, indexed_keys;
    uint32_t events_in_lane[EVENT_LANES];
    uint32_t *order_buckets; /* The first slot of each bucket. NULL before the first order. */
    struct pool order_back_links;
    struct stamps order_stamps, event_stamps;      /* By slot, and by the event's number. */
    struct event_tally *tallies[TALLIES_KEPT + 1]; /* The last one is for a small event. */
    uint64_t tally_uses;
};

void event_index_init(struct store *s);
void event_index_close(struct store *s);
/* Reads the times and the terms of a new body. Returns false if out of memory. */
bool event_terms_make(struct store *s, struct body *b);
void event_terms_free(struct store *s, const struct body *b);
/* The event must be in s->events. */
void event_index_link(struct store *s, const struct event_object *ev, bool present);

void id_index_init(struct store *s);
void id_index_close(struct store *s);
bool order_ids_reserve(struct store *s); /* For one more slot. */
void order_ids_link(struct store *s, uint32_t slot, const struct order *o, bool present);

void key_index_init(struct store *s);
void key_index_close(struct store *s);
/* The other two functions are only for the keys that pass this test. */
bool may_have_subject(struct span key);
bool key_index_reserve(struct store *s);
void key_index_link(struct store *s, const struct kv_node *n, bool present);

/* Marks the numbers of this version of an order as stale. `o` may be NULL. */
void tallies_touch(struct store *s, uint32_t slot, const struct order *o);
void tally_drop(struct store *s, struct event_object *ev);

#endif
