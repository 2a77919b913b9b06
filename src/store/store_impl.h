/* Inside of the store: its one struct. Shared by the files of src/store only.
 *
 * Reading order: tables/ (memory, indices), records/ (the state), undo.c (how a change is taken
 * back), effects/ (what changes it), store_check.c, snapshot/.
 *
 * Two rules keep "undo never fails" true everywhere:
 *   1 what may fail (memory) happens before the first change of a step; a change
 *     itself is a swap of versions, done by one function in both directions;
 *   2 pools, heaps and tables never shrink, so going back to a state that existed
 *     before needs no memory. */
#ifndef USHER_STORE_STORE_IMPL_H
#define USHER_STORE_STORE_IMPL_H

#include "base/error.h"
#include "store/records/objects.h"

/* Debug and sanitizer builds verify what a transaction touched when it ends. */
#if !defined(__OPTIMIZE__) || defined(__SANITIZE_ADDRESS__)
#define STORE_PARANOID 1
#else
#define STORE_PARANOID 0
#endif

struct undo_group; /* undo.h */
struct snapshot;

struct store {
    struct slab slab;
    uint64_t time_ms, index;
    uint64_t sum; /* of all objects' hashes: the digest but for the few scalars */

    struct pool records, pairs, customers;
    struct table orders, pair_table, customer_table, event_table, name_table, result_table;
    struct heap held, ended;
    uint64_t next_serial;
    uint64_t orders_live, orders_ended;

    struct event_object **events; /* by number */
    uint32_t events_cap, next_event, events_total;
    uint32_t event_first, event_last;
    struct tree_node *charts, *kv, *blobs;
    const struct kv_node *kv_newest; /* linked last, and still there; NULL: none */
    uint64_t charts_total, kv_total;
    uint32_t blobs_total;
    struct name **names; /* by id; 0 is none */
    uint32_t names_len, names_cap;
    struct policy_object *policies[POLICIES_KEPT]; /* oldest first */
    uint32_t policies_len;
    struct ring results;

    /* Groups: oldest first, a circular list; the newest may be open. */
    struct undo_group *groups;
    unsigned groups_cap, groups_first, groups_len;
    bool group_open, tx_open, rewound;
    size_t tx_start; /* in the open group's records */
    uint32_t effect_start;
    struct buf effects;
    uint64_t time_now, index_now; /* kept while rewound */

    struct snapshot *snapshot; /* the one being written */
    uint32_t snapshot_epoch;

    uint32_t scratch[ORDER_SEATS_MAX]; /* words of seats while a party is checked */
};

static inline int no_memory(struct error *e) { return error_set(e, ERR_NOMEM, "out of memory"); }

/* Hash seeds: one per kind of object. */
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
    SEED_CUSTOMER
};
/* store_check.c */
int check_order(const struct store *s, uint32_t slot, struct error *e);
int check_event(const struct store *s, const struct event_object *ev, struct error *e);
uint64_t digest_sum(const struct store *s); /* recomputed from scratch */
uint64_t digest_of(const struct store *s, uint64_t sum);

/* snapshot_write.c: write barrier, called before an object changes. */
void snapshot_before_order(struct store *s, uint32_t slot);
void snapshot_before_event(struct store *s, struct event_object *ev);
void snapshot_before_blocks(struct store *s, struct event_object *ev);
void snapshot_before_kv(struct store *s, struct kv_node *old, struct kv_node *fresh);
uint64_t snapshot_results_keep(const struct store *s); /* UINT64_MAX: nothing */

#endif
