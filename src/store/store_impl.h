/* The definition of struct store, which is private to src/store.
 *
 * A good reading order is tables/ (memory and indexes), records/ (the objects), undo.c (applying
 * and undoing changes), effects/ (validating changes), store_check.c and snapshot/.
 *
 * Undo must never fail. Two rules guarantee that:
 *   1 Anything that can fail, such as allocation, happens before a change. The change itself only
 *     swaps the old version of an object for the new one, and undo swaps them back.
 *   2 Pools, heaps and tables never shrink, so returning to an earlier state needs no memory. */
#ifndef USHER_STORE_STORE_IMPL_H
#define USHER_STORE_STORE_IMPL_H

#include "base/error.h"
#include "store/ledger/ledger_impl.h"
#include "store/records/indexes/indexes_impl.h"
#include "store/records/objects.h"

struct undo_group; /* Defined in undo.h. */
struct snapshot;

#define KV_STEM_BITS 10

struct store {
    struct slab slab;
    void (*busy)(void *arg); /* See store_when_busy(). */
    void *busy_arg;
    uint64_t time_ms, index;
    /* Sum of the hashes of all objects. The store's digest combines this sum with a few
     * counters. */
    uint64_t sum;

    struct pool records, pairs, customers;
    struct table orders, pair_table, customer_table, event_table, name_table, result_table;
    struct heap held, ended;
    uint64_t next_serial;
    /* The slot of the most recently changed order, or 0. This is a lookup cache, because a request
     * usually reads an order again after changing it. */
    uint32_t changed_last;
    uint32_t order_first, order_last; /* List of all orders, oldest first. */
    /* One bit per order slot, which is set when the order changes (order_slots.h). It is local to
     * this node and not part of the replicated state. */
    uint64_t *changed_slots;
    uint32_t changed_words;
    bool changes_claimed;
    uint64_t orders_live, orders_ended, orders_untyped;
    /* Reusable buffers for an order's fields: `merged` holds the result of a patch, and `converted`
     * the fields read from a legacy JSON note. */
    struct buf merged, converted;

    struct event_object **events; /* Indexed by event number. */
    uint32_t events_cap, next_event, events_total;
    uint32_t event_first, event_last;
    uint64_t seats_total;
    struct tree_node *charts, *kv, *blobs;
    const struct kv_node *kv_newest; /* The most recently set key, or NULL. It is a lookup cache. */
    uint64_t charts_total, kv_total;
    uint32_t kv_by_stem[1 << KV_STEM_BITS]; /* The number of keys for each hash of a stem (kv.c). */
    uint32_t blobs_total;
    struct name **names; /* Indexed by name ID. ID 0 is unused. */
    uint32_t names_len, names_cap;
    struct policy_object *policies[POLICIES_KEPT]; /* Oldest first. */
    uint32_t policies_len;
    struct ring results;
    struct ledger ledger;
    struct indexes indexes;

    /* Ring buffer with one group of undo records for each uncommitted log entry, oldest first. The
     * newest group may still be receiving changes. */
    struct undo_group *groups;
    unsigned groups_cap, groups_first, groups_len;
    bool group_open, tx_open, rewound;
    /* Where the open transaction's undo records start, as an index into the newest of `groups`. */
    size_t tx_start;
    /* Likewise for the last effect, which an EFFECT_STAMP refers to. */
    size_t unstamped;
    uint32_t effect_start;
    struct buf effects;
    /* `time_ms` and `index` as they were before store_rewind() hid the uncommitted changes.
     * store_replay() restores them. */
    uint64_t time_before_rewind, index_before_rewind;

    struct snapshot *snapshot; /* The snapshot that is being written, or NULL. */
    uint32_t snapshot_epoch;

    /* The original states of the seats that places_check() has temporarily marked. */
    uint32_t scratch[ORDER_SEATS_MAX];
};

static inline int no_memory(struct error *e) { return error_set(e, ERR_NOMEM, "out of memory"); }

/* Hash seeds, one for each kind of object. */
enum {
    SEED_ORDER = 1,
    SEED_EVENT,
    SEED_SEAT,
    SEED_CHART,
    SEED_KV,
    SEED_RESULT,
    SEED_NAME,
    SEED_POLICY,
    SEED_RECORD,
    SEED_CUSTOMER,
    SEED_LEDGER
};
/* Defined in store_check.c. */
/* Verifies one order: that it can be found by its ID, and that its status, expiry time and tickets
 * are valid. A held order must also be in the heap s->held, and an ended order in the heap
 * s->ended, at the position that its record specifies. */
int check_order(const struct store *s, uint32_t slot, struct error *e);
/* Verifies an event's invariants, for example that each taken seat belongs to a live order. */
int check_event(const struct store *s, const struct event_object *ev, struct error *e);
uint64_t digest_sum(const struct store *s); /* Recomputes store.sum from all objects. */
/* Computes the store's digest from `sum`, the sum of all object hashes, and from the next unused
 * order serial, event number and name ID. The store's current time is not part of the digest,
 * because entry_apply() checks the time separately. */
uint64_t digest_of(const struct store *s, uint64_t sum);

/* Call these before an object changes. They write its old version to the snapshot in progress, if
 * there is one (snapshot_write.c). */
void snapshot_before_order(struct store *s, uint32_t slot);
void snapshot_before_event(struct store *s, struct event_object *ev);
/* Call this function before a seat of the event is blocked or unblocked. */
void snapshot_before_blocked_seats(struct store *s, struct event_object *ev);
/* Call this before a key-value entry changes. `old` is the current entry and `fresh` is its
 * replacement. Either may be NULL. The snapshot in progress writes `old` now, and will skip
 * `fresh`. */
void snapshot_before_kv(struct store *s, struct kv_node *old, struct kv_node *fresh);
/* Returns the position in `results` of the oldest request result that the snapshot in progress has
 * not written yet. Returns UINT64_MAX if no snapshot needs any results. */
uint64_t snapshot_results_keep(const struct store *s);

#endif
