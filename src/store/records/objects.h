/* The objects in the store: orders, customers, events, charts, key-value data, request results,
 * interned strings, policies and cluster records. This header is private to src/store. The
 * functions for these objects are in records.h. */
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
    uint32_t event_next, event_prev; /* List of orders whose first ticket has the same event. */
    uint32_t customer_next, customer_prev; /* List of the customer's orders. */
    uint32_t all_next, all_prev;           /* List of all orders. */
    uint32_t chain;   /* Next slot in the overflow chain of the hash table of order IDs. */
    uint32_t ledger;  /* Serial number of the order's newest ledger entry, or 0. */
    uint32_t id_next; /* Next slot whose order's ID begins alike (id_index.c). */
    /* The order's position in the heap store.held if it is a hold, or in the heap store.ended if it
     * has ended. In a free slot, this field links to the next free slot. */
    uint32_t pos;
};

/* A customer's tickets in up to this many orders are added up when a request asks for them. */
#define CUSTOMER_ORDERS_FEW 8

struct customer {
    uint32_t number;
    /* The number of order versions that refer to this customer, including the versions that are
     * kept for undo. */
    uint32_t refs;
    uint32_t first, last; /* List of the customer's orders, oldest first. */
    uint8_t len;
    char id[];
};

/* The pool element that maps a customer number to the customer. */
struct customer_ref {
    struct customer *customer;
    uint32_t orders; /* The length of the customer's list of orders. */
    uint32_t chain;
};

/* Counts the held and booked tickets of one customer at one event. This record is removed when both
 * counts are zero. Only a customer with more than CUSTOMER_ORDERS_FEW orders has such records. */
struct pair {
    uint32_t event, customer;
    uint32_t held, booked;
    uint32_t chain;
};

struct chart_cell {
    struct chart *chart;
    uint64_t hash; /* Hash of the ID and the content. */
    /* The number of references, which come from store.charts, undo records, event settings and a
     * snapshot in progress. */
    uint32_t refs;
    uint32_t used;         /* Number of events that currently use the chart. */
    struct tree_node node; /* Node in store.charts, keyed by chart ID. */
    char id[];
};
static inline struct chart_cell *chart_cell_of(const struct tree_node *n)
{
    return tree_owner(n, offsetof(struct chart_cell, node));
}

/* One version of an event's settings and seat states. A new version shares the seat and area arrays
 * of the previous one, unless the chart changed. */
struct body {
    struct chart_cell *chart;
    uint32_t *seats; /* The packed state of each seat (see seats.c). */
    struct area_use *areas;
    /* These three and `lane` are derived from the settings (event_index.c). */
    int64_t start_ms, end_ms;
    uint32_t terms;
    uint8_t lane;
    bool open;
    uint8_t ruleset_len, currency_len;
    uint32_t attributes_len;
    char text[]; /* The attributes, the ruleset and the currency, concatenated. */
};

struct event_object {
    struct event pub; /* Must be first, so that an event pointer can be cast to an event_object. */
    struct body *body;
    uint64_t seat_sum;
    uint32_t first, last; /* List of orders whose first ticket is for this event, oldest first. */
    /* Slots of the orders that have tickets for this event but whose first ticket is for another
     * event, oldest order first. */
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
    bool sold;     /* The event has had an order, so its currency is fixed. */
    uint8_t tally; /* 1 plus the position of the event's tally in store.indexes, or 0. */
    uint8_t id_len;
    char id[];
};

struct kv_node {
    /* Snapshots are numbered. The snapshot with this number must skip this node: either it has
     * already written the node, or the node was created after that snapshot began. */
    uint32_t epoch;
    uint32_t value_len;
    struct tree_node node; /* Node in store.kv. */
    char text[];           /* The key, followed by the value. */
};
static inline struct kv_node *kv_of(const struct tree_node *n)
{
    return tree_owner(n, offsetof(struct kv_node, node));
}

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
    uint64_t head, tail; /* The stored request outcomes are at positions [head, tail). */
    /* The value of `head` after the last committed log entry. `head` is greater if an uncommitted
     * entry has removed results from the ring. */
    uint64_t committed;
    /* The position of the oldest request outcome that is still in memory. An outcome that was
     * removed from the ring stays in memory while a snapshot needs it. */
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
    uint32_t len;
    struct tree_node node;
    char text[]; /* The name, followed by the value. */
};
static inline struct blob_object *blob_of(const struct tree_node *n)
{
    return tree_owner(n, offsetof(struct blob_object, node));
}

/* An entry in a heap of orders sorted by time (order_times.c). */
struct heap_entry {
    /* A time in units of 1024 ms. For a hold, it is the expiry time. For an order that has ended,
     * it is the time of the last change. Equal keys are sorted by the orders' exact times. */
    uint32_t key;
    uint32_t slot;
};
struct heap {
    struct heap_entry *entries;
    uint32_t len, cap;
};

#endif
