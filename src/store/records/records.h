/* The functions of the objects, by file. Shared by the files of the store only.
 *
 * `there`: the object comes; false: it goes. Such functions take no memory, so undo can use them.
 */
#ifndef USHER_STORE_RECORDS_H
#define USHER_STORE_RECORDS_H

#include "store/store_impl.h"

/* seats.c: a word is 0 when free, else status << 30 | slot (taken) or name id (blocked). */
#define WORD_SHIFT 30
#define WORD_MASK  ((1u << WORD_SHIFT) - 1)
static inline enum seat_status word_status(uint32_t word)
{
    return (enum seat_status)(word >> WORD_SHIFT);
}
uint64_t seat_hash(uint32_t event, uint32_t seat, uint32_t word);
void seat_set(struct store *s, struct event_object *ev, uint32_t seat, uint32_t word);
int seat_refuse(const struct event_object *ev, uint32_t seat, uint32_t word, struct error *e);
/* Can these places be taken (by the order in `slot`, whose own places count as free;
 * 0: by a new one)? Changes nothing. */
int places_check(struct store *s, uint32_t slot, const struct place *places, uint32_t count,
                 bool overbook, struct error *e);
void places_apply(struct store *s, uint32_t slot, const struct order *o, bool take);

/* customers.c */
bool customers_init(struct store *s);
struct customer *customer_find(const struct store *s, struct span id);
struct customer *customer_intern(struct store *s, struct span id); /* a reference; NULL: memory */
void customer_unref(struct store *s, struct customer *c);
static inline struct customer *customer_of(const struct order *o)
{
    return (struct customer *)((uintptr_t)o->customer - offsetof(struct customer, id));
}
/* Counts live places, or takes them off. Both may need a pair that has been reserved. */
void customer_add_places(struct store *s, struct customer *c, uint32_t event, bool booked,
                         int64_t places);
void pair_add(struct store *s, uint32_t event, uint32_t customer, bool booked, int64_t places);
uint32_t pair_number(const struct store *s, uint32_t event, uint32_t customer); /* 0: none */
/* Stands for everybody with a ticket type, where pairs are counted by customer. */
static inline uint32_t ticket_holders(uint32_t type) { return 0x80000000u | type; }

/* orders.c */
bool orders_init(struct store *s);
static inline struct order_record *record_at(const struct store *s, uint32_t slot)
{
    return pool_at(&s->records, slot);
}
uint32_t order_find(const struct store *s, struct span id); /* slot or 0 */
/* A version with room for places; references the customer. head: what to copy, or NULL. */
struct order *order_make(struct store *s, const struct order *head, struct span id,
                         struct customer *customer, const struct place *places, uint32_t count,
                         struct span metadata);
/* A fresh slot with the next serial, for order_swap(). 0: out of memory. */
uint32_t order_slot(struct store *s);
void order_free(struct store *s, struct order *o);
size_t order_bytes(const struct order *o);
uint64_t order_hash(const struct order *o, uint64_t serial);
/* Memory for replacing any version by `to`. */
bool order_reserve(struct store *s, const struct order *to);
/* The one change of an order, in either direction; cannot fail. first: it is made now,
 * else links of an earlier time are taken up again. */
void order_swap(struct store *s, uint32_t slot, struct order *from, struct order *to, bool first);
void order_renumber(struct store *s, uint32_t slot, struct order *from, struct order *to);

/* order_links.c: orders by event and by customer */
bool lists_reserve(struct store *s, const struct order *to);
void lists_add(struct store *s, uint32_t slot, const struct order *o, bool first);
void lists_remove(struct store *s, uint32_t slot, const struct order *o);
void lists_move(struct store *s, uint32_t slot, const struct order *from, const struct order *to);

/* events.c */
bool events_init(struct store *s);
struct event_object *event_at(const struct store *s, uint32_t number); /* NULL: none */
struct event_object *event_find(const struct store *s, struct span id);
uint64_t event_live_places(const struct event_object *ev);
void event_link(struct store *s, struct event_object *ev, bool there);
void event_swap_body(struct store *s, struct event_object *ev, struct body *to);
void event_set_touch(struct store *s, struct event_object *ev, uint64_t index, bool sold);
void event_free(struct store *s, struct event_object *ev);
void body_free(struct store *s, struct body *b, const struct body *keep);
struct body *body_make(struct store *s, struct chart_cell *chart, struct span attributes,
                       struct span ruleset, struct span currency, bool open);
bool body_alloc_seats(struct store *s, struct body *b);
struct event_object *event_make(struct store *s, uint32_t number, struct span id);
struct chart_cell *chart_cell_find(const struct store *s, struct span id);
struct chart_cell *chart_cell_make(struct store *s, struct span id, struct chart *chart);
void chart_cell_link(struct store *s, struct chart_cell *c, bool there);
void chart_cell_unref(struct store *s, struct chart_cell *c);

/* kv.c */
struct kv_node *kv_make(struct store *s, struct span key, struct span value);
void kv_link(struct store *s, struct kv_node *n, bool there);
void kv_free(struct store *s, struct kv_node *n);

/* results.c */
bool results_init(struct store *s);
void results_close(struct store *s);
static inline uint64_t results_total(const struct store *s)
{
    return s->results.tail - s->results.head;
}
struct result_entry *result_at(const struct store *s, uint64_t at);
bool results_reserve(struct store *s);
void result_key(struct span user, struct span request, uint32_t key[4]);
struct result_entry *result_find(const struct store *s, const uint32_t key[4]);
struct result_entry *result_push(struct store *s);  /* fill it, then results_link */
void results_link(struct store *s, bool there);     /* the newest, in or out */
void results_drop(struct store *s, uint64_t count); /* the oldest */
void results_restore(struct store *s, uint64_t count);
void results_forget(struct store *s); /* a drop has committed or a snapshot has ended */
uint64_t result_time(const struct result_entry *r);
uint64_t result_index(const struct result_entry *r);

/* names.c: ticket types and reasons; policies.c: policies and cluster records */
bool names_init(struct store *s);
uint32_t name_find(const struct store *s, struct span text); /* 0: none */
struct name *name_make(struct store *s, struct span text);   /* with memory reserved for it */
void name_link(struct store *s, struct name *n, bool there);
void name_free(struct store *s, struct name *n);
struct policy_object *policy_make(struct store *s, const struct policy_record *p);
void policy_unref(struct store *s, struct policy_object *p);
void policy_push(struct store *s, struct policy_object *p, struct policy_object *fallen);
void policy_pop(struct store *s, struct policy_object *p, struct policy_object *fallen);
struct blob_object *blob_make(struct store *s, struct span name, struct span bytes);
void blob_link(struct store *s, struct blob_object *b, bool there);
void blob_free(struct store *s, struct blob_object *b);

/* order_times.c */
bool heap_reserve(struct store *s, struct heap *h);
void heap_insert(struct store *s, struct heap *h, uint32_t slot);
void heap_remove(struct store *s, struct heap *h, uint32_t slot);
void heap_close(struct store *s, struct heap *h);

/* Hashes of objects, parts of the digest. */
uint64_t kv_hash(const struct kv_node *n);
uint64_t result_hash(const struct result_entry *r);
uint64_t name_hash(const struct name *n);
uint64_t blob_hash(const struct blob_object *b);
uint64_t event_touch_hash(const struct event_object *ev);

#endif
