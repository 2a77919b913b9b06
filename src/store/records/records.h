/* Functions on the store's objects, grouped by file. Private to src/store.
 *
 * The *_link() functions add an object to the store if `present` is true and remove it otherwise.
 * They never allocate, so undo can use them. */
#ifndef USHER_STORE_RECORDS_H
#define USHER_STORE_RECORDS_H

#include "store/store_impl.h"

/* Seats (seats.c). Each seat is one 32-bit word, which is 0 if the seat is free. Otherwise the top
 * 2 bits hold the seat's status. For a held or booked seat, the other 30 bits hold the slot number
 * of its order. For a blocked seat, they hold the ID of the interned string that says why it is
 * blocked. */
#define WORD_SHIFT 30
#define WORD_MASK  ((1u << WORD_SHIFT) - 1)
static inline enum seat_status word_status(uint32_t word)
{
    return (enum seat_status)(word >> WORD_SHIFT);
}
uint64_t seat_hash(uint32_t event, uint32_t seat, uint32_t word);
void seat_set(struct store *s, struct event_object *ev, uint32_t seat, uint32_t word);
int fail_seat_taken(const struct event_object *ev, uint32_t seat, uint32_t word, struct error *e);
/* Checks that the tickets in `places` are available, without changing anything. `slot` is the slot
 * of the order that requests them, or 0 for a new order. That order's current tickets count as
 * available. */
int places_check(struct store *s, uint32_t slot, const struct place *places, uint32_t count,
                 bool overbook, struct error *e);
void places_apply(struct store *s, uint32_t slot, const struct order *o, bool take);

/* ---- Customers (customers.c) ---- */
bool customers_init(struct store *s);
struct customer *customer_find(const struct store *s, struct span id);
/* Finds or creates a customer and returns a new reference, or NULL if out of memory. */
struct customer *customer_intern(struct store *s, struct span id);
void customer_unref(struct store *s, struct customer *c);
static inline struct customer *customer_of(const struct order *o)
{
    return (struct customer *)((uintptr_t)o->customer - offsetof(struct customer, id));
}
/* These functions add the number `places`, which may be negative, to a customer's held or booked
 * count at an event. They may need a new counter (struct pair), which the caller must have reserved
 * in s->pairs. */
void customer_add_places(struct store *s, struct customer *c, uint32_t event, bool booked,
                         int64_t places);
void pair_add(struct store *s, uint32_t event, uint32_t customer, bool booked, int64_t places);
/* Looks up the counter of a customer's held and booked tickets for an event. Returns its index in
 * s->pairs, or 0 if there is none. */
uint32_t pair_number(const struct store *s, uint32_t event, uint32_t customer);
/* Returns the number that is used in place of a customer number to count the tickets of one type.
 * The table of counts per event and customer can thus also hold counts per event and ticket type.
 * The top bit distinguishes the result from real customer numbers. */
static inline uint32_t ticket_type_customer(uint32_t type) { return 0x80000000u | type; }

/* ---- Orders (orders.c) ---- */
bool orders_init(struct store *s);
static inline struct order_record *record_at(const struct store *s, uint32_t slot)
{
    return pool_at(&s->records, slot);
}
uint32_t order_find(const struct store *s, struct span id); /* Returns the order's slot, or 0. */
/* Allocates an order version with copies of the given ID, `places` array and metadata, and takes a
 * reference to the customer. The other members are copied from the template order `head`, or zeroed
 * if `head` is NULL. Returns NULL if out of memory. */
struct order *order_make(struct store *s, const struct order *head, struct span id,
                         struct customer *customer, const struct place *places, uint32_t count,
                         struct span metadata);
/* Like order_make(), but copies the order's optional fields from the argument `fields`.
 * order_make() copies them from the template order `head`. */
struct order *order_make_with_fields(struct store *s, const struct order *head, struct span id,
                                     struct customer *customer, const struct place *places,
                                     uint32_t count, struct span metadata, struct span fields);
/* Returns whether the order uses any struct member that was added with feature level 3. An order
 * that uses none of them has the same digest and snapshot encoding as in older versions of
 * Usher. */
static inline bool order_extended(const struct order *o)
{
    return o->flags != 0 || o->booked_ms != 0 || o->fields_len != 0;
}
/* Allocates a slot for a new order, and assigns the order the next serial number. Returns 0 if out
 * of memory. */
uint32_t order_slot(struct store *s);
void order_free(struct store *s, struct order *o);
size_t order_bytes(const struct order *o);
uint64_t order_hash(const struct order *o, uint64_t serial);
/* Reserves the memory that order_swap() needs to install version `to`. Returns false if out of
 * memory. */
bool order_reserve(struct store *s, const struct order *to);
/* Replaces version `from` of an order with version `to`, and cannot fail. `from` is NULL to add the
 * order, and `to` is NULL to remove it. `first` is true when the change is made for the first time,
 * and false when a change is being undone or redone. If `first` is false, an added order returns to
 * its former positions in the linked lists of orders. */
void order_swap(struct store *s, uint32_t slot, struct order *from, struct order *to, bool first);
void order_renumber(struct store *s, uint32_t slot, struct order *from, struct order *to);

/* ---- Changed order slots (order_slots.c) ---- */
/* Grows the bitmap of changed order slots so that it covers the next unused slot. Returns false if
 * out of memory. */
bool changed_slots_reserve(struct store *s);
static inline void mark_slot_changed(struct store *s, uint32_t slot)
{
    s->changed_slots[slot / 64] |= (uint64_t)1 << (slot % 64);
}

/* ---- Lists of all orders, by event and by customer (order_links.c) ---- */
/* Returns the position for an order with this serial number in the sorted array ev->extra. That
 * array lists the orders that have tickets for `ev` but whose first ticket is for another event. */
uint32_t extra_position(const struct store *s, const struct event_object *ev, uint64_t serial);
bool lists_reserve(struct store *s, const struct order *to);
void lists_add(struct store *s, uint32_t slot, const struct order *o, bool first);
void lists_remove(struct store *s, uint32_t slot, const struct order *o);
void lists_move(struct store *s, uint32_t slot, const struct order *from, const struct order *to);
void lists_repair(struct store *s, struct event_object *ev);

/* ---- Events and charts (events.c) ---- */
bool events_init(struct store *s);
/* Returns the event with this number, or NULL if there is none. */
struct event_object *event_at(const struct store *s, uint32_t number);
struct event_object *event_find(const struct store *s, struct span id);
uint64_t event_live_places(const struct event_object *ev);
void event_link(struct store *s, struct event_object *ev, bool present);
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
void chart_cell_link(struct store *s, struct chart_cell *c, bool present);
void chart_cell_unref(struct store *s, struct chart_cell *c);

/* ---- The policy's key-value data (kv.c) ---- */
struct kv_node *kv_make(struct store *s, struct span key, struct span value);
void kv_link(struct store *s, struct kv_node *n, bool present);
/* Replaces the key-value node `from` with the node `to`. Both must have the same key. */
void kv_replace(struct store *s, struct kv_node *from, struct kv_node *to);
/* XORs the eight bytes at `offset` in the node's value with `mask`. A second call reverts the
 * change. */
void kv_patch(struct store *s, struct kv_node *n, uint32_t offset, uint64_t mask);
/* Returns the entry with this key, or NULL if there is none. */
struct kv_node *kv_find(const struct store *s, struct span key);
void kv_free(struct store *s, struct kv_node *n);

/* ---- Request results (results.c) ---- */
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
/* Returns a zeroed entry for storing the outcome of a client's request. The caller fills in the
 * entry, and then calls results_link(s, true) to add the entry to the store. */
struct result_entry *result_push(struct store *s);
/* If `present` is true, adds the entry from result_push() to the store. Otherwise removes the
 * request result that was added last. */
void results_link(struct store *s, bool present);
void results_drop(struct store *s, uint64_t count); /* Drops the oldest results. */
void results_restore(struct store *s, uint64_t count);
/* Frees the pages of dropped results that are no longer needed. Call it after a drop has committed
 * or a snapshot has ended. */
void results_free_dropped(struct store *s);
uint64_t result_time(const struct result_entry *r);
uint64_t result_index(const struct result_entry *r);

/* ---- Interned names (names.c), policies and cluster records (policies.c) ---- */
bool names_init(struct store *s);
uint32_t name_find(const struct store *s, struct span text); /* Returns the name's ID, or 0. */
/* Allocates an interned string, and reserves the memory that name_link() needs. Returns NULL if out
 * of memory. */
struct name *name_make(struct store *s, struct span text);
void name_link(struct store *s, struct name *n, bool present);
void name_free(struct store *s, struct name *n);
struct policy_object *policy_make(struct store *s, const struct policy_record *p);
void policy_unref(struct store *s, struct policy_object *p);
void policy_push(struct store *s, struct policy_object *p, struct policy_object *evicted);
void policy_pop(struct store *s, struct policy_object *p, struct policy_object *evicted);
struct blob_object *blob_make(struct store *s, struct span name, struct span bytes);
void blob_link(struct store *s, struct blob_object *b, bool present);
void blob_free(struct store *s, struct blob_object *b);

/* ---- Heaps of orders by time (order_times.c) ---- */
bool heap_reserve(struct store *s, struct heap *h);
void heap_insert(struct store *s, struct heap *h, uint32_t slot);
void heap_remove(struct store *s, struct heap *h, uint32_t slot);
void heap_close(struct store *s, struct heap *h);

/* ---- Object hashes, which are summed into the digest ---- */
uint64_t kv_hash(const struct kv_node *n);
uint64_t result_hash(const struct result_entry *r);
uint64_t name_hash(const struct name *n);
uint64_t blob_hash(const struct blob_object *b);
uint64_t event_touch_hash(const struct event_object *ev);

#endif
