/* The objects in the store: orders, customers, events, charts, key-value data, results, names,
 * policies and cluster records. Private to src/store. Their functions are in records.h. */
#ifndef USHER_STORE_OBJECTS_H
#define USHER_STORE_OBJECTS_H

#include "base/limits.h"
#include "store/store.h"
#include "store/tables/tables.h"

/* Order serial numbers have 48 bits, which is enough for a million orders per second for nine
 * years. */
#define SERIAL_MAX (((uint64_t)1 << 48) - 1)

/* The slot that holds an order. An order keeps its slot number when a new version of it replaces
 * the old one. */
struct order_record {
    /* The current version. NULL if the slot is free, or if the order was dropped and the slot is
     * only kept for undo. */
    struct order *v;
    uint64_t serial : 48; /* Creation sequence number, never reused. */
    /* 16 bits of the hash of the order's ID. A lookup compares these bits first, so it rarely has
     * to read an order with a different ID. */
    uint64_t tag : 16;
    uint32_t event_next, event_prev; /* List of orders whose first place is at the same event. */
    uint32_t customer_next, customer_prev; /* List of the customer's orders. */
    uint32_t all_next, all_prev;           /* List of all orders. */
    uint32_t chain;  /* Next slot in the overflow chain of the hash table of order IDs. */
    uint32_t ledger; /* Serial number of the order's newest ledger entry, or 0. */
    /* Padding that puts `pos` in the last four bytes, where the pool keeps its free-list link. */
    uint32_t unused;
    /* The order's position in the heap store.held if it is a hold, or in the heap store.ended if it
     * has ended. In a free slot, this field links to the next free slot. */
    uint32_t pos;
};

struct customer {
    uint64_t hash;
    uint32_t number;
    /* The number of order versions that refer to this customer, including the versions that are
     * kept for undo. */
    uint32_t refs;
    uint32_t first, last; /* List of the customer's orders, oldest first. */
    /* The number of the first event at which the customer had places, or 0. The customer's counts
     * for that event are stored in `home_use` instead of a `struct pair`. Once set, `home` never
     * changes. */
    uint32_t home;
    struct customer_use home_use; /* Held and booked places at the `home` event. */
    uint8_t len;
    char id[];
};

/* The pool element that maps a customer number to the customer. */
struct customer_ref {
    struct customer *customer;
    /* Low bits of customer->hash, so lookups can skip other customers without reading them. */
    uint32_t hash;
    uint32_t chain;
};

/* The numbers of held and booked places that one customer has at one event. A pair is removed when
 * both numbers are zero. There is no pair for the first event at which the customer ever had
 * places, because those numbers are stored in customer.home_use. */
struct pair {
    uint32_t event, customer;
    uint32_t held, booked;
    uint32_t chain;
};

struct chart_cell {
    struct tree_node node; /* Node in store.charts, keyed by chart ID. */
    struct chart *chart;
    uint64_t hash; /* Hash of the ID and the content. */
    /* The number of references, which come from store.charts, undo records, event settings and a
     * snapshot in progress. */
    uint32_t refs;
    uint32_t used; /* Number of events that currently use the chart. */
    char id[];
};

/* One version of an event's settings and seat states. A new version shares the seat and area arrays
 * of the previous one, unless the chart changed. */
struct body {
    struct chart_cell *chart;
    uint32_t *seats; /* The packed state of each seat (see seats.c). */
    struct area_use *areas;
    /* The number of seats in each status. The event holds the up-to-date counts. They are copied
     * here when a `struct body` with different seat arrays replaces this one, so that an undo can
     * restore them. */
    uint32_t counts[SEAT_STATUS_COUNT];
    /* The sum of the event's seat hashes. It is copied here from the event when a `struct body`
     * with different seat arrays replaces this one, so that an undo can restore it. */
    uint64_t seat_sum;
    bool open;
    uint8_t ruleset_len, currency_len;
    uint32_t attributes_len;
    char text[]; /* The attributes, the ruleset and the currency, concatenated. */
};

struct event_object {
    struct event pub; /* Must be first, so that an event pointer can be cast to an event_object. */
    struct body *body;
    uint64_t seat_sum;
    uint64_t hash;        /* Hash of the event's ID, chart and settings. */
    bool sold;            /* The event has had an order, so its currency is fixed. */
    uint32_t first, last; /* List of orders whose first place is at this event, oldest first. */
    /* Slots of the orders that have places at this event but whose first place is at another event,
     * oldest order first. */
    uint32_t *extra;
    uint32_t extra_len, extra_cap;
    uint32_t next, prev; /* The numbers of the neighbors in the list of all events. */
    /* In the hash table that finds events by ID: the number of the next event in the same overflow
     * chain. */
    uint32_t chain;
    /* The number (epoch) of the last snapshot that wrote the event's settings. */
    uint32_t fields_epoch;
    /* The number (epoch) of the last snapshot that wrote the event's blocked seats. */
    uint32_t blocked_seats_epoch;
    uint8_t id_len;
    char id[];
};

struct kv_node {
    struct tree_node node; /* Node in store.kv. */
    /* Snapshots are numbered. The snapshot with this number must skip this node: either it has
     * already written the node, or the node was created after that snapshot began. */
    uint32_t epoch;
    uint32_t value_len;
    char text[]; /* The key, followed by the value. */
};

/* The stored outcome of a request. Entries have a fixed size and are kept in a ring of pages,
 * oldest first. */
struct result_entry {
    uint32_t key[4]; /* Two 64-bit hashes of (user, request ID). */
    uint32_t args[2], index_low, time_low;
    uint16_t index_high, time_high;
    uint16_t code, spare;
    /* The slots and serial numbers of up to two orders that the request affected. Slots are reused,
     * so the serial number is needed to check that a slot still holds the same order. */
    uint32_t slot[2], serial[2];
    uint32_t chain;
}; /* 60 bytes, because no field needs more than 4-byte alignment. */

#define RING_SHIFT 9
struct ring {
    struct result_entry **pages; /* Circular array of pages. Its size is a power of two. */
    uint32_t pages_cap;
    uint64_t head, tail; /* The current results are at positions [head, tail). */
    /* The value that `head` would have without the uncommitted log entries. It is less than `head`
     * if those entries have dropped results. */
    uint64_t committed;
    /* The position of the oldest result that is still in memory. A dropped result stays in memory
     * while a snapshot still needs it. */
    uint64_t keep;
};

struct name {
    uint32_t id, chain;
    uint32_t len;
    char text[];
};

struct policy_object {
    struct policy_record pub;
    uint64_t hash;
    uint32_t refs; /* Counts references from store.policies, undo records and a snapshot. */
    char text[];
};

struct blob_object { /* A cluster record. */
    struct tree_node node;
    uint32_t len;
    char text[]; /* The name, followed by the value. */
};

/* An entry in a heap of orders sorted by time (order_times.c). */
struct heap_entry {
    /* When the hold expires, or when the ended order last changed, in units of 1024 ms. Entries
     * with the same `key` are sorted by their orders' exact times. */
    uint32_t key;
    uint32_t slot;
};
struct heap {
    struct heap_entry *entries;
    uint32_t len, cap;
};

#endif
