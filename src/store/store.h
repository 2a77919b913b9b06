/* The store is the replicated state: seating charts, events, orders, the policy's key-value data,
 * request results and policies.
 *
 * It is deterministic and does not use I/O, Lua, libuv or libraft. Every write is an effect
 * (effect.h). store_do() validates an effect, applies it, pushes an undo record and appends the
 * encoded effect to the open transaction. The leader's effects come from the policy. Followers
 * decode them from committed log entries and apply them with the same code, so replicas cannot
 * diverge.
 *
 * A group corresponds to one log entry, and a transaction to one request:
 *
 *   store_group_begin(time, index)
 *     store_tx_begin()
 *       store_do() ... store_do()
 *     store_tx_end() or store_tx_undo()
 *   store_group_seal()      The group is now in flight: applied, but not yet committed.
 *   store_group_commit()    Commits the oldest in-flight group and drops its undo records.
 *   store_undo_all()        Undoes all in-flight groups, newest first.
 *
 * An undo record swaps an object with its other version, so it works in both directions.
 * store_rewind() uses this to show the committed state in place, and store_replay() applies the
 * in-flight groups again. Local reads and the start of a snapshot run between these two calls. No
 * writes are allowed there.
 *
 * Invariants (store_check() verifies all except S5, and reports the number of a broken one)
 *   S1 A seat has at most one live order, and the order and the seat refer to each other.
 *   S2 An event's seat counts by status add up to the number of seats in its chart.
 *   S3 The customer index matches the live orders.
 *   S4 An order has an expiry time, and is in the expiry queue, if and only if it is held.
 *   S5 A hold that is past its expiry time is never confirmed or extended.
 *   S6 Undoing a change restores the digest exactly.
 *   S7 An area's capacity is exceeded only by effects that allow overbooking.
 * The invariants of the ledger are in ledger/ledger.h. */
#ifndef USHER_STORE_H
#define USHER_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/error.h"
#include "store/charts/chart.h"
#include "store/effects/effect.h"

struct store;

enum seat_status { SEAT_FREE, SEAT_HELD, SEAT_BOOKED, SEAT_BLOCKED, SEAT_STATUS_COUNT };
enum order_status { ORDER_HELD, ORDER_BOOKED, ORDER_RELEASED, ORDER_CANCELLED, ORDER_EXPIRED };

/* Returns the name of a seat status, such as "free". Returns "unknown" for an invalid status. */
const char *seat_status_name(int status);
/* Returns the name of an order status, such as "held", or "unknown". */
const char *order_status_name(int status);
int order_status_parse(struct span name); /* Returns -1 for an unknown name. */

/* One item of an order: a numbered seat, or `count` standing tickets in one area. */
struct place {
    uint32_t event;  /* The event's number (event.number). */
    uint32_t number; /* Seat number in the chart, or PLACE_AREA | area number. */
    uint32_t count;  /* Always 1 for a seat. */
    uint32_t type;   /* Ticket type as a store_name() ID, or 0 for none. */
    int64_t price;   /* Total for all `count` tickets, in minor currency units. */
};
#define PLACE_AREA 0x80000000u

/* Returns the label of a seat, or the name of an area if `number` has the bit PLACE_AREA. */
static inline struct span chart_place_name(const struct chart *c, uint32_t number)
{
    return number & PLACE_AREA ? chart_area(c, number & ~PLACE_AREA).name : chart_label(c, number);
}
/* Returns the price of `count` of the standing tickets in `p`: their proportional share of
 * p->price, rounded toward zero. */
static inline int64_t place_share(const struct place *p, uint32_t count)
{
    return count == p->count ? p->price
                             : p->price / p->count * count + p->price % p->count * count / p->count;
}

/* One immutable version of an order. Every change creates a new version. The store owns each
 * version, and a pointer to it is valid until the next write, undo, commit, rewind or replay.
 *
 * The ID, the metadata and the optional fields are stored after the `places` array, so that an
 * order is a single allocation (see order_id(), order_metadata() and order_fields.h). */
struct order {
    uint64_t expires_ms; /* When the hold expires, or 0 if the order is not held. */
    /* When the order was first held. For an order that was booked directly, it is the creation
     * time. */
    uint64_t first_held_ms;
    /* The time and the log index of the last change, apart from new ledger entries, optional fields
     * and seat numbers. order_changed_index() counts those too. */
    uint64_t changed_ms, index;
    int64_t price;   /* Total price in minor currency units. */
    uint32_t policy; /* The policy version that evaluated the last reservation or seat change. */
    uint32_t metadata_len;
    uint16_t places_count;
    uint8_t customer_len, id_len;
    uint8_t status;   /* An enum order_status. */
    uint8_t unjudged; /* 1 if the policy's rules were skipped (rules=false). */
    uint8_t overbook; /* 1 if the order was allowed to exceed an area's capacity. */
    uint8_t flags;    /* ORDER_TYPED or 0. */
    /* The ID of the order's customer. It has customer_len bytes and is not NUL-terminated. */
    const char *customer;
    /* The members from here on were added in version 3 of the data format (feature level 3). Their
     * raw bytes are hashed into the store's digest. */
    uint64_t booked_ms; /* When the order was booked, or 0. Read it with store_order_booked_ms(). */
    uint32_t fields_len;
    uint32_t stamp_distance; /* From `index` to a later EFFECT_STAMP, or 0. */
    /* The order's seats and standing tickets. An ended order still lists the ones that it had. */
    struct place places[];
};
/* This flag means that the order was created at feature level 3 or has been migrated, so its
 * optional fields are stored in the order itself and not in a JSON note (see order_fields.h). */
#define ORDER_TYPED 1
static inline bool order_typed(const struct order *o) { return (o->flags & ORDER_TYPED) != 0; }
/* Returns the log index of the last change of any kind. Below feature level 9, it is `index`. */
static inline uint64_t order_changed_index(const struct order *o)
{
    return o->index + o->stamp_distance;
}
static inline struct span order_id(const struct order *o)
{
    return (struct span){ (const char *)(o->places + o->places_count), o->id_len };
}
/* Returns the order's metadata as the original JSON text, which may be empty. */
static inline struct span order_metadata(const struct order *o)
{
    return (struct span){ order_id(o).data + o->id_len, o->metadata_len };
}
/* Returns the order's encoded fields. Use store_order_field() to read a single field. */
static inline struct span order_fields(const struct order *o)
{
    return (struct span){ order_metadata(o).data + o->metadata_len, o->fields_len };
}
static inline struct span order_customer(const struct order *o)
{
    return (struct span){ o->customer, o->customer_len };
}
static inline bool order_live(const struct order *o) { return o->status <= ORDER_BOOKED; }

struct event {
    uint32_t number; /* Serial number, never reused. Effects and orders refer to it. */
    bool open;
    const struct chart *chart;
    /* `attributes` is JSON text. `currency` is an ISO 4217 code, or empty. */
    struct span id, chart_id, attributes, ruleset, currency;
    uint64_t index; /* Log index of the last change to the event or one of its seats. */
    uint32_t counts[SEAT_STATUS_COUNT];
};

struct area_use {
    uint32_t held, booked, blocked;
};

/* Returns the number of an area's places that are not free. It can exceed the capacity. */
static inline int64_t area_taken(struct area_use use)
{
    return (int64_t)use.held + use.booked + use.blocked;
}

struct customer_use {
    uint32_t held, booked; /* Numbers of tickets in held and in booked orders. */
};

struct kv {
    struct span key, value; /* The value is normally JSON text. Job records are binary. */
};

/* Consecutive ledger entries, by their serial numbers. */
struct ledger_range {
    uint32_t first, count;
};

/* The stored outcome of a request, which is used to respond to a retry with the same request ID.
 * The store keeps each result in at most 64 bytes. */
struct result {
    uint64_t args_digest, index, time_ms;
    int code;                    /* 0 or an enum error_code. */
    struct span order, order2;   /* IDs of the affected orders. Either may be empty. */
    struct ledger_range entries; /* Empty until store_result_match() has set it. */
};

struct policy_record {
    uint32_t version;
    uint64_t time_ms;
    struct span author, sha256, bundle; /* `sha256` is the bundle's hash in 64 hex digits. */
};

struct store *store_new(void); /* Returns NULL if out of memory. */
/* Frees the store and everything in it. No snapshot may be in progress. `s` may be NULL. */
void store_free(struct store *s);
/* Registers `busy` to be called regularly during a change that takes long, such as adding a large
 * chart. The callback must not use the store. store_still_busy() calls it, if there is one. */
void store_when_busy(struct store *s, void (*busy)(void *arg), void *arg);
void store_still_busy(const struct store *s);
/* Calls store_still_busy() for every CHART_BUSY_SEATS-th seat of a loop over a chart. */
static inline void store_busy_with_seat(const struct store *s, uint32_t seat)
{
    if ((seat + 1) % CHART_BUSY_SEATS == 0) {
        store_still_busy(s);
    }
}

/* ---- Writing ---- */

/* Opens a group, which collects the changes of one log entry, and sets the store's log index and
 * time. If `time_ms` is earlier than the store's current time, the time stays unchanged. */
void store_group_begin(struct store *s, uint64_t time_ms, uint64_t index);
/* Starts a transaction within the log entry that is being built or applied, with an empty list of
 * effects. */
void store_tx_begin(struct store *s);
/* Applies an effect in the open transaction. Returns 0, or ERR_TAKEN, ERR_NOTFOUND, ERR_CONFLICT,
 * ERR_EXPIRED, ERR_DENIED, ERR_LIMIT, ERR_BADARG, ERR_TOOBIG or ERR_NOMEM. After an error, the
 * store is unchanged. An ERR_TAKEN message names the seat and its status, but never the other
 * customer. Must not be called between store_rewind() and store_replay(). */
int store_do(struct store *s, const struct effect *f, struct error *e);
/* store_tx_mark() returns a savepoint in the open transaction, and store_tx_undo_to() undoes the
 * effects after that savepoint. Without a transaction, as in a read, there is nothing to undo. */
size_t store_tx_mark(const struct store *s);
void store_tx_undo_to(struct store *s, size_t mark);
/* Returns the encoded effects of the open transaction, which effect_decode() can read. The span is
 * valid until the next write or undo. */
struct span store_tx_effects(const struct store *s);
/* Ends the open transaction and keeps its changes as part of the current log entry. */
void store_tx_end(struct store *s);
void store_tx_undo(struct store *s); /* Undoes all changes of the open transaction and ends it. */
/* Finishes the log entry that is being built. Its changes stay applied but uncommitted. */
void store_group_seal(struct store *s);
/* Undoes the changes of the log entry that is being built. */
void store_group_cancel(struct store *s);
/* Makes the changes of the oldest uncommitted log entry permanent. */
void store_group_commit(struct store *s);
void store_undo_all(struct store *s); /* Undoes the changes of all uncommitted log entries. */
/* Undoes the newest uncommitted log entries until `groups` are left. None may be open. */
void store_undo_groups(struct store *s, unsigned groups);
/* Returns the number of log entries that are completely applied but not yet committed. */
unsigned store_groups_in_flight(const struct store *s);

/* A change in the status of a seat or of standing tickets. store_changes() reports the changes of
 * the log entry that is about to commit, in order. Call that function just before
 * store_group_commit(). */
struct change {
    /* The event. A later, uncommitted log entry may already have removed it. */
    const struct event *event;
    uint32_t number; /* Seat number, or PLACE_AREA | area number. */
    uint32_t count;
    uint8_t from, to;          /* Old and new enum seat_status. */
    const struct order *order; /* The affected order, or NULL if a seat was blocked or unblocked. */
    /* A new chart has given the place another name. All such places become free under their old
     * names, and then get their status again under the new ones. */
    bool renamed;
    /* The tickets are one end of a move, a swap, a split or a renaming, so nothing is sold or given
     * back. Otherwise, tickets that an order frees do so with the enum order_status `ended_as`. */
    bool moved;
    uint8_t ended_as;
};
/* While `cb` runs, every event has the chart that it had at the time of the change. */
void store_changes(struct store *s, void (*cb)(void *arg, const struct change *c), void *arg);
/* Like store_changes(), but also reports an order if only its customer, metadata, price or ticket
 * types changed. For such an order, `cb` is called for each of its seats and areas, with `count`
 * set to 0. A renamed place is reported only under its new name. Before an event's chart changes,
 * `cb` gets a change without an event and an order. */
void store_order_changes(struct store *s, void (*cb)(void *arg, const struct change *c), void *arg);
/* Calls `cb` each time that the oldest uncommitted log entry has given an event another chart. */
void store_charts_changed(struct store *s, void (*cb)(void *arg, uint32_t event, struct span chart),
                          void *arg);
/* Calls `cb` for each event that was removed by the oldest uncommitted log entry. */
void store_events_removed(struct store *s, void (*cb)(void *arg, const struct event *ev),
                          void *arg);

/* Temporarily reverts all uncommitted changes, so that reads see the committed state until
 * store_replay() reapplies them. Calls do not nest. */
void store_rewind(struct store *s);
void store_replay(struct store *s);
/* The same for the open transaction's effects after the savepoint `mark`. */
void store_tx_rewind_to(struct store *s, size_t mark);
void store_tx_replay_from(struct store *s, size_t mark);

/* ---- Reading ---- */

/* Returns a hash of the whole state, which replicas compare to detect divergence. The store's time
 * is not included, so starting a new log entry does not change the hash. */
uint64_t store_digest(const struct store *s);
uint64_t store_time_ms(const struct store *s); /* Time of the newest applied log entry. */
uint64_t store_index(const struct store *s);   /* Index of the newest applied log entry. */
/* Returns the index of the newest log entry that has been applied to the store. An unfinished entry
 * counts only if it already contains a state change. If `undone` is true, the changes of the open
 * transaction do not count, because the caller will undo them. */
uint64_t store_index_shown(const struct store *s, bool undone);
/* Blocks or unblocks one seat without writing the change to the log, so that this replica diverges
 * from the others. It is only for tests and `debug tamper`. The digest is updated too, so the store
 * stays internally consistent but differs from the other replicas. */
void store_tamper(struct store *s);

/* Returns the event with this ID, or NULL. */
const struct event *store_event(const struct store *s, struct span id);
/* Returns the event with this internal number, or NULL. */
const struct event *store_event_number(const struct store *s, uint32_t number);
/* Returns the next event in order of creation, or NULL at the end. Pass NULL to get the first. */
const struct event *store_event_next(const struct store *s, const struct event *after);
uint32_t store_event_total(const struct store *s);
/* Returns the number that the next EFFECT_EVENT_PUT must use. */
uint32_t store_next_event(const struct store *s);

enum seat_status store_seat(const struct store *s, const struct event *ev, uint32_t seat);
/* Returns the held or booked order that has the seat, or NULL if the seat is free or blocked. */
const struct order *store_seat_order(const struct store *s, const struct event *ev, uint32_t seat);
struct span store_seat_reason(const struct store *s, const struct event *ev,
                              uint32_t seat); /* Returns why a seat is blocked, or an empty span. */
/* Returns the numbers of held and booked tickets in a standing area. */
struct area_use store_area(const struct store *s, const struct event *ev, uint32_t area);
/* Writes the status of every seat to `out`, one byte each in chart order, for seat maps and
 * searches. */
void store_seats(const struct store *s, const struct event *ev, uint8_t *out);

/* Returns the chart with this ID, or NULL. */
const struct chart *store_chart(const struct store *s, struct span id);
/* Calls cb with each chart ID that is greater than `after`, in bytewise order, until cb returns
 * false. `after` may be empty and need not exist. */
void store_charts(const struct store *s, struct span after, bool (*cb)(void *arg, struct span id),
                  void *arg);
/* Returns the current version of the order with this ID, or NULL. */
const struct order *store_order(const struct store *s, struct span id);
/* These functions add the memory that a lookup of `id` will read to a prefetch list
 * (base/prefetch.h). */
struct prefetch;
void store_prefetch_order(const struct store *s, struct span id, struct prefetch *list);
void store_prefetch_customer(const struct store *s, struct span id, struct prefetch *list);
/* Loads into the CPU cache the tree nodes that store_kv() will visit for these keys. This helps
 * only if several keys are passed at once. */
void store_prefetch_keys(const struct store *s, const struct span *keys, size_t count);
/* Counts the held and booked tickets that a customer has for an event. If `category` is -1, all
 * tickets are counted, in O(1). Otherwise only the tickets in that chart category are counted, in
 * time proportional to the number of the customer's orders. */
struct customer_use store_customer(const struct store *s, const struct event *ev,
                                   struct span customer, int category);
/* Counts the tickets of one type in all held and booked orders for an event, in O(1). */
struct customer_use store_tickets(const struct store *s, const struct event *ev, struct span type);
/* The filter for store_orders(), which calls a callback for each matching order, oldest first,
 * until the callback returns false. A filter by customer or event uses an index. To resume a
 * listing, set `after` to the ID of the last order seen. That order may have been deleted since,
 * but once store/removals.h has forgotten it too, the function lists nothing and returns false. */
struct order_filter {
    struct span customer;      /* Empty for any customer. */
    const struct event *event; /* NULL for any event. */
    int status;                /* An enum order_status, -1 for any, or -2 for held or booked. */
    uint64_t since_ms;         /* Only orders changed at or after this time. */
    struct span after;
    uint64_t since_index; /* Only orders whose order_changed_index() is at least this. */
};
bool store_orders(const struct store *s, const struct order_filter *f,
                  bool (*cb)(void *arg, const struct order *o), void *arg);
/* Returns the held order that expires first, or NULL if there is none. */
const struct order *store_next_expiry(const struct store *s);
/* Counts the holds that expire before time_ms. The comparison is in units of 1024 ms, so holds that
 * expire up to about a second later may be counted too. Pass UINT64_MAX to count all holds. The
 * call takes a few nanoseconds per hold. */
size_t store_holds_before(const struct store *s, uint64_t time_ms);
/* Returns the released, cancelled or expired order that ended earliest, or NULL if there is none.
 * That order is the next to be deleted from the store. */
const struct order *store_oldest_ended(const struct store *s);

/* Looks up a key, and returns false if it does not exist. `*value` points into the store. */
bool store_kv(const struct store *s, struct span key, struct span *value);
/* Calls cb for each key that starts with `prefix` and is greater than `after`, in bytewise order,
 * until cb returns false. */
void store_keys(const struct store *s, struct span prefix, struct span after,
                bool (*cb)(void *arg, const struct kv *kv), void *arg);
/* Returns the key at `position`, counted from 0, among the keys that start with `prefix`, or an
 * empty span if there is none. The lookup takes logarithmic time. */
struct span store_key_at(const struct store *s, struct span prefix, uint64_t position);
/* Looks up the stored result of a user's request ID. Returns false if there is none. */
bool store_result(const struct store *s, struct span user, struct span request, struct result *out);
/* Returns the `args_digest` to store for a request whose arguments have the hash `args`, and which
 * has written `entries`. It is the XOR of both, so that a result needs no
 * more space. */
uint64_t store_result_digest(uint64_t args, struct ledger_range entries);
/* Returns whether `r` is the result of a request with these arguments, and if so sets r->entries.
 */
bool store_result_match(const struct store *s, struct result *r, uint64_t args);
uint64_t store_results_total(const struct store *s);
/* Returns the time of the oldest stored request result, or UINT64_MAX if there is none. */
uint64_t store_oldest_result_ms(const struct store *s);
/* Looks up a policy by version. Returns false if that version is not stored. */
bool store_policy(const struct store *s, uint32_t version /* 0 for the newest */,
                  struct policy_record *out);
/* Returns the interned string (a ticket type or block reason) with this ID, or an empty span. */
struct span store_name(const struct store *s, uint32_t id);
/* Returns a cluster record, or an empty span if it does not exist. Cluster records are small named
 * values that the cluster module replicates, such as the feature level and the current membership
 * operation. */
struct span store_record(const struct store *s, struct span name);
/* The name of the record that holds the cluster's feature level (see feature.h). Without that
 * record, the level is 1. */
#define FEATURE_RECORD           "feature-level"
/* The lowest feature level at which typed order fields, the ledger, plugins and jobs may be
 * written. */
#define LEVEL_ORDERS_AND_PLUGINS 3
/* Returns the cluster's feature level, which is 1 if none has been stored. */
uint32_t store_feature_level(const struct store *s);

struct store_stats {
    uint64_t events, seats, orders_live, orders_ended, kv, results, charts, bytes;
};
void store_stats(const struct store *s, struct store_stats *out);
/* Verifies all invariants, which is slow. Returns 0, ERR_NOMEM, or ERR_CORRUPT with a message
 * that names the broken invariant and the affected object. */
int store_check(const struct store *s, struct error *e);

/* ---- Snapshots ---- */

struct snapshot;
/* Begins a snapshot of the committed state. The snapshot is written in bounded steps on the event
 * loop while the store keeps changing. If an object is about to change and is not in the snapshot
 * yet, its old version is written first. Returns ERR_BUSY if another snapshot is in progress. */
int store_snapshot_begin(struct store *s, struct snapshot **out, struct error *e);
/* Continues writing the snapshot for a bounded time, and appends the next part to `out`. That part
 * may be empty, and its size is at most `bytes`. Sets *done when the snapshot is complete. */
int store_snapshot_next(struct snapshot *snap, size_t bytes, struct buf *out, bool *done,
                        struct error *e);
/* Frees the snapshot, whether or not it is complete. */
void store_snapshot_end(struct snapshot *snap);
/* Returns the log index of the state in the snapshot. */
uint64_t store_snapshot_index(const struct snapshot *snap);

/* The time, index and digest of a snapshot. store_snapshot_peek() reads them from its first 256
 * bytes. */
struct store_snapshot_facts {
    uint64_t time_ms, index, digest;
};
int store_snapshot_peek(const void *data, size_t len, struct store_snapshot_facts *out,
                        struct error *e);

/* Loads a snapshot into a new store. The data can be fed in pieces of any size. The loader verifies
 * the format, the checksums, the digest and all invariants. It uses no shared state, so it can run
 * on a worker thread. */
struct store_loader;
struct store_loader *store_load_begin(void); /* Returns NULL if memory runs out. */
int store_load_feed(struct store_loader *l, const void *data, size_t len, struct error *e);
/* Finishes loading, and sets *out to the new store. It frees the loader, even on error. */
int store_load_end(struct store_loader *l, struct store **out, struct error *e);
/* Frees the loader and its partly built store. `l` may be NULL. */
void store_load_abort(struct store_loader *l);

#endif
