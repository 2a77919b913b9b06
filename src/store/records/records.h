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
/* Returns the contribution of a seat to the store digest, which is 0 for a free seat. `word` is the
 * seat's packed state. */
uint64_t seat_hash(uint32_t event, uint32_t seat, uint32_t word);
/* Sets a seat's packed state to `word`, and updates the event's counts. It also updates the two
 * sums of hashes that the store digest is based on: the event's `seat_sum` and the store's
 * `sum`. */
void seat_set(struct store *s, struct event_object *ev, uint32_t seat, uint32_t word);
/* Like seat_hash() and seat_set(), for the number of blocked places in a standing area. */
uint64_t area_hash(uint32_t event, uint32_t area, uint32_t blocked);
void area_set_blocked(struct store *s, struct event_object *ev, uint32_t area, uint32_t blocked);
/* Sets `e` to say that an area has only `left` places, and returns ERR_TAKEN. */
int fail_area_full(const struct event_object *ev, uint32_t area, int64_t left, struct error *e);
/* Sets `e` to say that a seat is unavailable, and returns ERR_TAKEN. `word` is the seat's packed
 * state. */
int fail_seat_taken(const struct event_object *ev, uint32_t seat, uint32_t word, struct error *e);
/* Checks that the tickets in `places` are available, without changing anything. `slot` is the slot
 * of the order that requests them, or 0 for a new order. That order's current tickets count as
 * available. If `overbook` is true, standing areas may exceed their capacity. */
int places_check(struct store *s, uint32_t slot, const struct place *places, uint32_t count,
                 bool overbook, struct error *e);
/* Marks a live order's seats and standing tickets as taken if `take` is true, and otherwise as
 * free. It updates the seat states and the counts by area, customer and ticket type. */
void places_apply(struct store *s, uint32_t slot, const struct order *o, bool take);

/* ---- Customers (customers.c) ---- */
/* Creates the store's pools and hash tables for customers. Returns false if memory runs out. */
bool customers_init(struct store *s);
/* Returns the customer with this ID, or NULL. */
struct customer *customer_find(const struct store *s, struct span id);
/* Finds or creates a customer and returns a new reference, or NULL if out of memory. */
struct customer *customer_intern(struct store *s, struct span id);
/* Releases a reference to a customer. If that was the last reference, the customer is removed from
 * the store and freed. */
void customer_unref(struct store *s, struct customer *c);
static inline struct customer *customer_of(const struct order *o)
{
    return (struct customer *)((uintptr_t)o->customer - offsetof(struct customer, id));
}
static inline struct customer_ref *customer_ref_at(const struct store *s, uint32_t number)
{
    return pool_at(&s->customers, number);
}
/* Returns whether s->pairs has the customer's ticket counts. */
static inline bool customer_has_pairs(const struct store *s, const struct customer *c)
{
    return customer_ref_at(s, c->number)->orders > CUSTOMER_ORDERS_FEW;
}
/* Call the first after an order has joined the customer's list and taken its places. Call the
 * second before an order frees its places and leaves the list. They create or remove all of the
 * customer's pairs if customer_has_pairs() changes. */
void customer_gained_order(struct store *s, const struct customer *c);
void customer_loses_order(struct store *s, const struct customer *c);
/* Returns an upper bound on the pairs that customer_gained_order() would create for the orders that
 * the customer already has. */
uint32_t customer_pairs_needed(const struct store *s, const struct customer *c);
/* Adds the number `places`, which may be negative, to a customer's held or booked count at an
 * event. It may need a new counter (struct pair), which the caller must have reserved in s->pairs.
 */
void pair_add(struct store *s, uint32_t event, uint32_t customer, bool booked, int64_t places);
/* Looks up the counter of a customer's held and booked tickets for an event. Returns its index in
 * s->pairs, or 0 if there is none. */
uint32_t pair_number(const struct store *s, uint32_t event, uint32_t customer);
/* Returns the number that is used in place of a customer number to count the tickets of one type.
 * The table of counts per event and customer can thus also hold counts per event and ticket type.
 * The top bit distinguishes the result from real customer numbers. */
static inline uint32_t ticket_type_customer(uint32_t type) { return 0x80000000u | type; }

/* ---- Orders (orders.c) ---- */
/* Creates the store's pool and hash table of orders. Returns false if memory runs out. */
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
    return o->flags != 0 || o->booked_ms != 0 || o->fields_len != 0 || o->stamp_distance != 0;
}
/* Allocates a slot for a new order, and assigns the order the next serial number. Returns 0 if out
 * of memory. Does not advance s->next_serial. */
uint32_t order_slot(struct store *s);
/* Frees one version of an order and releases its reference to the customer. `o` may be NULL. */
void order_free(struct store *s, struct order *o);
/* Returns the allocated size of an order, including its `places` array, ID, metadata and fields. */
size_t order_bytes(const struct order *o);
uint64_t order_hash(const struct order *o, uint64_t serial);
uint64_t order_id_hash(const struct order *o);
/* Returns the slot of the order with this serial number and order_id_hash(), or 0. */
uint32_t order_find_serial(const struct store *s, uint64_t serial, uint64_t hash);
/* Returns the slot of the newest order whose serial number is at most `serial`, or 0. It walks the
 * list of all orders from the nearer end. */
uint32_t order_at_or_before(const struct store *s, uint64_t serial);
/* Reserves the memory that order_swap() needs to install version `to`. Returns false if out of
 * memory. Does nothing if `to` is NULL. */
bool order_reserve(struct store *s, const struct order *to);
/* Replaces version `from` of an order with version `to`, and cannot fail. `from` is NULL to add the
 * order, and `to` is NULL to remove it. `first` is true when the change is made for the first time,
 * and false when a change is being undone or redone. If `first` is false, an added order returns to
 * its former positions in the linked lists of orders. The caller updates s->sum. */
void order_swap(struct store *s, uint32_t slot, struct order *from, struct order *to, bool first);
/* Replaces an order with a version that differs only in its seat numbers, after its event has
 * changed charts. The seat states are not touched. The caller updates s->sum. */
void order_renumber(struct store *s, uint32_t slot, struct order *from, struct order *to);

/* ---- Items (order_items.c) ---- */
/* The event number of the pairs that count items. Their `customer` is the item's name ID. */
#define ITEM_PAIRS UINT32_MAX
/* Returns whether a value of the field ORDER_ITEMS is within the limits. The other functions need
 * valid items. */
bool items_are_valid(struct span items);
/* Adds a live order's items to their counts, or subtracts them. Their IDs must be interned. */
void items_apply(struct store *s, const struct order *o, bool take);
/* Returns how many more of an item can be held or booked. */
int64_t item_stock_left(const struct store *s, struct span id);
/* Returns ERR_TAKEN if replacing the order `from`, which may be NULL, would exceed a stock. */
int items_check_stock(const struct store *s, const struct order *from, const struct order *to,
                      struct error *e);
/* Returns ERR_CONFLICT if setting the key would lower a stock below the item's count. */
int items_check_key(const struct store *s, struct span key, struct span value, struct error *e);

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
/* Reserves space for the order `to` in the `extra` arrays of its events. If an order has several
 * events, each event except the first stores the order in that array. Returns false if out of
 * memory. */
bool lists_reserve(struct store *s, const struct order *to);
/* Adds an order to its event's list, its customer's list and the list of all orders. If `first` is
 * true, the order is new. Otherwise an undo or a replay is restoring the order, and the order gets
 * its old position in each list. */
void lists_add(struct store *s, uint32_t slot, const struct order *o, bool first);
/* Removes an order from its events' order lists, from its customer's order list, and from the list
 * of all orders. */
void lists_remove(struct store *s, uint32_t slot, const struct order *o);
/* Updates an order's position in the per-customer and per-event lists after the order has changed.
 * `from` is its old version and `to` is its new version. */
void lists_move(struct store *s, uint32_t slot, const struct order *from, const struct order *to);
/* Repairs the linked list of an event's orders after the event's removal has been undone. */
void lists_repair(struct store *s, struct event_object *ev);

/* ---- Events and charts (events.c) ---- */
/* Creates the store's hash table of events. Returns false if memory runs out. */
bool events_init(struct store *s);
/* Returns the event with this number, or NULL if there is none. */
struct event_object *event_at(const struct store *s, uint32_t number);
/* Returns the store's internal object for the event with this ID, or NULL. */
struct event_object *event_find(const struct store *s, struct span id);
/* Returns the number of an event's held and booked tickets, including standing tickets. */
uint64_t event_live_places(const struct event_object *ev);
/* Adds an event to the store if `present` is true. Otherwise removes the event, but does not free
 * it. In both cases, updates the store's digest (a hash of its contents). */
void event_link(struct store *s, struct event_object *ev, bool present);
/* Replaces the event's settings and seat state (its body) with `to`, and updates the seat counts
 * and the digest. The old body is not freed. */
void event_swap_body(struct store *s, struct event_object *ev, struct body *to);
/* Records the log index of an event's last change, and whether the event has ever had an order
 * (`sold`). Also updates s->sum, the checksum of the whole store. */
void event_set_touch(struct store *s, struct event_object *ev, uint64_t index, bool sold);
/* Frees an event, including its settings and seat states. `ev` may be NULL. */
void event_free(struct store *s, struct event_object *ev);
/* Frees a version of an event's settings. Its seat and area arrays are freed too, unless the
 * version `keep` (which may be NULL) shares them. */
void body_free(struct store *s, struct body *b, const struct body *keep);
/* Allocates a version of an event's settings. The new version holds a reference to `chart`, and has
 * no seat state yet. Returns NULL if out of memory. */
struct body *body_make(struct store *s, struct chart_cell *chart, struct span attributes,
                       struct span ruleset, struct span currency, bool open);
/* Allocates the seat and area arrays for a version of an event's settings, in one block. All seats
 * start as available. Returns false if out of memory. */
bool body_alloc_seats(struct store *s, struct body *b);
/* Allocates an event and makes space for its number in the event array. The caller must set
 * ev->body and add the event with event_link(). Returns NULL if out of memory. */
struct event_object *event_make(struct store *s, uint32_t number, struct span id);
/* Returns the reference-counted holder of the chart with this ID, or NULL. */
struct chart_cell *chart_cell_find(const struct store *s, struct span id);
/* Creates the reference-counted record for a chart, with one reference, but does not add it to the
 * store. On success, the record owns `chart`. Returns NULL if out of memory. */
struct chart_cell *chart_cell_make(struct store *s, struct span id, struct chart *chart);
/* Adds a chart to the store if `present` is true, and otherwise removes the chart. Also updates the
 * store's checksum, s->sum. */
void chart_cell_link(struct store *s, struct chart_cell *c, bool present);
/* Releases a reference to a chart, and frees the chart if that was the last reference. `c` may be
 * NULL. */
void chart_cell_unref(struct store *s, struct chart_cell *c);

/* ---- The policy's key-value data (kv.c) ---- */
/* Allocates a node with copies of a key and its value, without inserting it into the store. Returns
 * NULL if memory runs out. */
struct kv_node *kv_make(struct store *s, struct span key, struct span value);
/* Adds a key-value entry to the store if `present` is true, and otherwise removes the entry without
 * freeing it. The caller updates s->sum. */
void kv_link(struct store *s, struct kv_node *n, bool present);
/* Replaces the entry `from` with `to`, which must have the same key. `from` is not freed. The
 * caller updates s->sum. */
void kv_replace(struct store *s, struct kv_node *from, struct kv_node *to);
/* XORs the eight bytes at `offset` in the node's value with `mask`. A second call reverts the
 * change. */
void kv_patch(struct store *s, struct kv_node *n, uint32_t offset, uint64_t mask);
/* Returns the entry with this key, or NULL if there is none. */
struct kv_node *kv_find(const struct store *s, struct span key);
void kv_free(struct store *s, struct kv_node *n); /* `n` may be NULL. */

/* ---- Request results (results.c) ---- */
/* Creates the store's hash table of request results. Returns false if memory runs out. */
bool results_init(struct store *s);
void results_close(struct store *s);
static inline uint64_t results_total(const struct store *s)
{
    return s->results.tail - s->results.head;
}
/* Returns the stored request result at position `at` of the ring buffer. */
struct result_entry *result_at(const struct store *s, uint64_t at);
/* Makes room for one more request result. Returns false if memory runs out. */
bool results_reserve(struct store *s);
/* Hashes a user name and a request ID into the 128-bit key of the request's stored result. */
void result_key(struct span user, struct span request, uint32_t key[4]);
/* Returns the stored request result with this key, or NULL. */
struct result_entry *result_find(const struct store *s, const uint32_t key[4]);
/* Returns a zeroed entry for storing the outcome of a client's request. The caller fills in the
 * entry, and then calls results_link(s, true) to add the entry to the store. Space for it must have
 * been reserved. */
struct result_entry *result_push(struct store *s);
/* If `present` is true, adds the entry from result_push() to the store. Otherwise removes the
 * request result that was added last. */
void results_link(struct store *s, bool present);
void results_drop(struct store *s, uint64_t count); /* Drops the oldest results. */
/* Restores the `count` request results that results_drop() removed most recently. */
void results_restore(struct store *s, uint64_t count);
/* Frees the pages of dropped results that are no longer needed. Call it after a drop has committed
 * or a snapshot has ended. A page is kept while an undo or a snapshot can still need its
 * results. */
void results_free_dropped(struct store *s);
/* Returns the time at which a request result was stored, in milliseconds. */
uint64_t result_time(const struct result_entry *r);
/* Returns the index of the log entry that stored a request result. */
uint64_t result_index(const struct result_entry *r);

/* ---- Interned names (names.c), policies and cluster records (policies.c) ---- */
/* Creates the store's hash table of interned strings. Returns false if memory runs out. */
bool names_init(struct store *s);
uint32_t name_find(const struct store *s, struct span text); /* Returns the name's ID, or 0. */
/* Allocates an interned string with the next ID, and grows s->names so that name_link() can add it.
 * Returns NULL if out of memory. */
struct name *name_make(struct store *s, struct span text);
/* Adds an interned name to the store and its digest if `present` is true, and otherwise removes it.
 * Only the newest name can be removed. */
void name_link(struct store *s, struct name *n, bool present);
void name_free(struct store *s, struct name *n);
/* Copies a policy version into a new object with one reference, without adding it to the store.
 * Returns NULL if memory runs out. */
struct policy_object *policy_make(struct store *s, const struct policy_record *p);
/* Releases a reference to a policy version, and frees the version if that was the last reference.
 * `p` may be NULL. */
void policy_unref(struct store *s, struct policy_object *p);
/* Adds `p` as the newest policy version. If the oldest version must be removed to make space, pass
 * it as `evicted`. Otherwise pass NULL. */
void policy_push(struct store *s, struct policy_object *p, struct policy_object *evicted);
/* Undoes policy_push(): removes the newest policy version, `p`. If `evicted` is not NULL, it is
 * restored as the oldest version. */
void policy_pop(struct store *s, struct policy_object *p, struct policy_object *evicted);
/* Allocates a cluster record with copies of its name and value, but does not add it to the store.
 * Returns NULL if out of memory. */
struct blob_object *blob_make(struct store *s, struct span name, struct span bytes);
/* Adds the blob `b`, a named value, to the store if `present` is true. Otherwise removes the blob
 * without freeing it. Also updates the store's checksum, s->sum. */
void blob_link(struct store *s, struct blob_object *b, bool present);
void blob_free(struct store *s, struct blob_object *b); /* `b` may be NULL. */

/* ---- Heaps of orders by time (order_times.c) ---- */
/* Makes room for one more entry in a heap of orders. Returns false if memory runs out. */
bool heap_reserve(struct store *s, struct heap *h);
/* Inserts the order in `slot` into a heap that is sorted by time. Call heap_reserve() first. */
void heap_insert(struct store *s, struct heap *h, uint32_t slot);
/* Removes the order in `slot` from the heap. Call this before the order is replaced by a new
 * version. */
void heap_remove(struct store *s, struct heap *h, uint32_t slot);
void heap_close(struct store *s, struct heap *h);

/* ---- Object hashes, which are summed into the digest ---- */
uint64_t kv_hash(const struct kv_node *n);
/* Returns the contribution of a request result to the store digest. The members `slot` and `chain`
 * are excluded, because they can differ between replicas. */
uint64_t result_hash(const struct result_entry *r);
uint64_t name_hash(const struct name *n);
uint64_t blob_hash(const struct blob_object *b);
/* Returns the digest contribution of the two event fields that a booking updates: the log index of
 * the event's last change, and whether the event has had an order. These fields are hashed
 * separately from the event's settings, so that the update on every booking is cheap. */
uint64_t event_touch_hash(const struct event_object *ev);
uint64_t event_digest_sum(const struct event_object *ev); /* All that it adds to the digest. */

#endif
