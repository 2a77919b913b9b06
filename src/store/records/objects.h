/* The objects of the state: orders, customers, events, charts, kv, results, names, policies,
 * cluster records. Shared by the files of the store only; records.h has their functions. */
#ifndef USHER_STORE_OBJECTS_H
#define USHER_STORE_OBJECTS_H

#include "base/limits.h"
#include "store/store.h"
#include "store/tables/tables.h"

/* Serials are 48 bits: a million orders a second for nine years. */
#define SERIAL_MAX (((uint64_t)1 << 48) - 1)

/* Where an order lives: the slot is its identity while versions change. */
struct order_record {
    struct order *v;                 /* NULL: dropped, kept for undo only; or a free slot */
    uint64_t serial : 48;            /* order of creation, never reused */
    uint64_t tag : 16;               /* of the id's hash: look-ups rarely meet a wrong version */
    uint32_t event_next, event_prev; /* orders whose first place is at one event */
    uint32_t customer_next, customer_prev; /* orders of one customer */
    uint32_t chain;                        /* table by id */
    uint32_t pos;                          /* in the heap of its status; free list while unused */
};

struct customer {
    uint64_t hash;
    uint32_t number, refs;       /* refs: order versions, those of undo records included */
    uint32_t first, last;        /* its orders by serial */
    uint32_t home;               /* the first event at which it had places, for good; 0: none yet */
    struct customer_use at_home; /* its live places there */
    uint8_t len;
    char id[];
};

/* Pool element behind a customer's number. */
struct customer_ref {
    struct customer *customer;
    uint32_t hash; /* of the id, as in customer: spares a look at it */
    uint32_t chain;
};

/* Live places of one customer at an event that is not its home; absent when zero. */
struct pair {
    uint32_t event, customer;
    uint32_t held, booked;
    uint32_t chain;
};

struct chart_cell {
    struct tree_node node; /* by id, in s->charts */
    struct chart *chart;
    uint64_t hash; /* of id and content */
    uint32_t refs; /* owners: the tree or an undo record, bodies, a snapshot */
    uint32_t used; /* current bodies of events */
    char id[];
};

/* The version of an event. A new version shares seats and areas with the one before
 * unless the chart changed. */
struct body {
    struct chart_cell *chart;
    uint32_t *seats; /* one word each, see seats.c */
    struct area_use *areas;
    uint32_t counts[SEAT_STATUS_COUNT]; /* kept here while another body is current */
    uint64_t seat_sum;                  /* likewise; part of the digest */
    bool open;
    uint8_t ruleset_len, currency_len;
    uint32_t attributes_len;
    char text[]; /* attributes, ruleset, currency */
};

struct event_object {
    struct event pub; /* first: struct event * is struct event_object * */
    struct body *body;
    uint64_t seat_sum;
    uint64_t hash;        /* of what changes only with the body */
    bool sold;            /* has had an order: currency is fixed */
    uint32_t first, last; /* orders whose first place is here, by serial */
    uint32_t *extra;      /* slots of other orders with places here, by serial */
    uint32_t extra_len, extra_cap;
    uint32_t next, prev;      /* events by number */
    uint32_t chain;           /* table by id */
    uint32_t snapshot_head;   /* snapshot epoch in which its head was written */
    uint32_t snapshot_blocks; /* likewise its blocked seats */
    uint8_t id_len;
    char id[];
};

struct kv_node {
    struct tree_node node; /* by key, in s->kv */
    uint32_t epoch;        /* snapshot epoch in which it was written or made */
    uint32_t value_len;
    char text[]; /* key, value */
};

/* A remembered answer: fixed size, in a ring of pages, oldest first. */
struct result_entry {
    uint32_t key[4]; /* two hashes of (user, request) */
    uint32_t args[2], index_low, time_low;
    uint16_t index_high, time_high;
    uint16_t code, spare;
    uint32_t slot[2], serial[2]; /* orders: serial tells whether the slot is still theirs */
    uint32_t chain;
}; /* words of 4 bytes throughout: 60 bytes */

#define RING_SHIFT 9
struct ring {
    struct result_entry **pages; /* circular directory of 2^k pages */
    uint32_t pages_cap;
    uint64_t head, tail; /* positions: [head, tail) are there */
    uint64_t committed;  /* head once drops in flight are undone */
    uint64_t keep;       /* entries from here are in memory: a snapshot may need them */
};

struct name {
    uint32_t id, chain;
    uint32_t len;
    char text[];
};

struct policy_object {
    struct policy_record pub;
    uint64_t hash;
    uint32_t refs; /* owners: the list or undo, a snapshot */
    char text[];
};

struct blob_object { /* a cluster record */
    struct tree_node node;
    uint32_t len;
    char text[]; /* name, bytes */
};

/* Orders by time, see order_times.c. */
struct heap_entry {
    uint32_t key; /* coarse time, see order_times.c; ties look at the order */
    uint32_t slot;
};
struct heap {
    struct heap_entry *entries;
    uint32_t len, cap;
};

#endif
