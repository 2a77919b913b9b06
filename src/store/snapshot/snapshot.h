/* The format of the store's snapshots. Private to src/store/snapshot.
 *
 *   header  8 bytes SNAPSHOT_MAGIC, u32 SNAPSHOT_VERSION
 *   blocks  u8 type, u32 length, payload, u64 checksum. The checksum is the XXH3 of the type,
 *           length and payload, seeded with the checksum of the previous block or the header.
 *
 * Block types:
 *   META    The first block: time, index, next event number, next order serial and digest.
 *   ITEMS   Any number of small objects, each a u8 kind followed by its fields.
 *   BLOB    Starts a large object: its kind, its length and its small fields.
 *   DATA    Up to SNAPSHOT_BLOCK_BYTES of that object. ITEMS blocks may come in between, but
 *           blocks of another large object may not.
 *   END     The last block: the number of objects of each kind.
 *
 * Names, results and ledger entries are written in order. Other items can appear in any order.
 * The reason is that the store keeps changing while a snapshot is written. When an object that has
 * not been written yet is about to change, the snapshot writes that object immediately. */
#ifndef USHER_STORE_SNAPSHOT_H
#define USHER_STORE_SNAPSHOT_H

#include "store/records/records.h"
#include "store/undo.h"

#define SNAPSHOT_MAGIC       "USHERSNP"
#define SNAPSHOT_VERSION     1
#define SNAPSHOT_HEAD_BYTES  12
#define SNAPSHOT_FRAME_BYTES 13 /* Overhead of a block: its type, length and checksum. */
/* A block is closed when it reaches this size. */
#define SNAPSHOT_BLOCK_BYTES (64 * 1024)
/* The maximum size of a snapshot block. A block can exceed SNAPSHOT_BLOCK_BYTES by one item, such
 * as an order with its metadata. */
#define SNAPSHOT_BLOCK_MAX   (1024 * 1024)
/* Each ITEM_BLOCKED covers a range of at most this many seats. */
#define SNAPSHOT_SEATS_PAGE  8192

enum block_type { BLOCK_META = 1, BLOCK_ITEMS, BLOCK_BLOB, BLOCK_DATA, BLOCK_END };

enum item_kind {
    /* A chart is too large for an item, so it is written as one BLOCK_BLOB block and then
     * BLOCK_DATA blocks. */
    ITEM_CHART,
    ITEM_POLICY, /* Written in separate blocks, like ITEM_CHART. */
    ITEM_NAME,
    ITEM_RECORD,
    ITEM_EVENT,
    ITEM_BLOCKED,
    ITEM_ORDER,
    ITEM_KV,
    ITEM_RESULT,
    ITEM_LEDGER,
    ITEM_KINDS
};

/* The END block has one object count for each kind of item. Returns how many of these counts it
 * contains. The last one, for ledger entries, is omitted if it is 0. */
static inline int item_kinds_counted(const uint64_t counts[ITEM_KINDS])
{
    return counts[ITEM_LEDGER] > 0 ? ITEM_KINDS : ITEM_LEDGER;
}

struct snapshot_meta {
    uint64_t time_ms, index, next_serial, digest;
    uint32_t next_event;
};

/* These functions encode and decode single items (snapshot_item.c). The put functions write the
 * kind byte, whereas the get functions expect the caller to have read it. The get functions return
 * false for malformed input. */
void item_put_name(struct buf *out, const struct name *n);
void item_put_record(struct buf *out, const struct blob_object *b);
void item_put_event(struct buf *out, const struct event_object *ev);
/* Writes the blocked seats in the range [first, end). Writes nothing and returns false if there are
 * none. The areas are numbered on from the last seat, and have a count in place of the reason. */
bool item_put_blocked(struct buf *out, const struct event_object *ev, uint32_t first, uint32_t end);
void item_put_order(struct buf *out, const struct order *o, uint64_t serial);
void item_put_kv(struct buf *out, const struct kv_node *n);
void item_put_result(struct buf *out, const struct result_entry *r);
void meta_put(struct buf *out, const struct snapshot_meta *m);
/* Decodes what meta_put() encoded. Returns false if the data is malformed or out of range. */
bool meta_get(struct reader *r, struct snapshot_meta *m);

struct event_item {
    struct span id, chart, attributes, ruleset, currency;
    uint64_t index;
    uint32_t number;
    bool open, sold;
};
bool item_get_event(struct reader *r, struct event_item *out);

struct order_item {
    uint64_t serial, expires_ms, first_held_ms, changed_ms, index;
    int64_t price;
    uint32_t policy, places_count, stamp_distance;
    uint8_t status, unjudged, overbook, flags;
    struct span id, customer, metadata, fields;
    uint64_t booked_ms;
};
/* Decodes an order except for its `places` array (its seats and standing tickets). To read that
 * array, call place_get() once for each entry. The number of entries is in out->places_count. */
bool item_get_order(struct reader *r, struct order_item *out);
/* Decodes one item (a seat or standing tickets) of an order in a snapshot. Returns false if it is
 * malformed. */
bool place_get(struct reader *r, struct place *p);
bool item_get_result(struct reader *r, struct result_entry *out);

/* Returns the checksum of a snapshot block, which also depends on `before`, the checksum of the
 * previous block. */
uint64_t snapshot_checksum(const void *data, size_t len, uint64_t before);

/* ---- Loading ---- */

struct staged_order {
    uint64_t serial;
    struct order *order;
};

#define PREFETCHED_ORDERS 8

struct store_loader {
    /* If this were on the stack, GCC would drop the call of a function that only prefetches. */
    struct prefetch ahead;
    struct store *store;
    struct buf input; /* Buffered bytes of an incomplete block. */
    uint64_t checksum;
    bool head_seen, meta_seen, ended, is_private_copy;
    struct snapshot_meta meta;
    uint64_t latest_ms; /* The latest time that loader_note_time() has got. */
    uint64_t counts[ITEM_KINDS];
    /* A chart or a policy spans several blocks. These fields describe the one that is being
     * read. */
    bool blob_open;
    enum item_kind blob_kind;
    uint64_t blob_bytes;
    struct buf blob, blob_head;
    /* These objects are added to the store only after the whole snapshot has been read. Events need
     * their charts, and blocked seats and orders need their events. */
    struct buf events, blocked;
    struct staged_order *orders;
    size_t orders_len, orders_cap;
    /* Only for an excerpt. */
    const struct excerpt_filter *filter;
    struct buf waiting_orders, waiting_ledger;
};

/* Returns true, with `r` after the item, if an excerpt skips the item or decides on it later. */
bool excerpt_takes_item(struct store_loader *l, enum item_kind kind, struct reader *r);
/* Loads the waiting items that the filter keeps. The store must have its events. */
int excerpt_choose(struct store_loader *l, struct error *e);
/* Decodes and validates an order, and keeps it in the loader until the events have been loaded. */
int loader_add_order(struct store_loader *l, struct reader *r, struct error *e);

/* Adds the objects that the loader has buffered to the store, and verifies the digest and all
 * invariants (snapshot_link.c). */
int loader_link(struct store_loader *l, struct error *e);
/* These verify the invariants that the contents of a snapshot can break, after an order is added
 * and at the end (store_check.c). The rest of store_check() would only recompute the indexes and
 * the digest that the loader has just built. They return 0, ERR_CORRUPT or ERR_NOMEM. */
int check_loaded_order(const struct store *s, uint32_t slot, struct error *e);
int check_loaded_store(const struct store *s, struct error *e);
/* Adds the completely read chart or policy to the store. */
int loader_add_blob(struct store_loader *l, struct error *e);
/* Reports a damaged snapshot in `e`, and returns ERR_CORRUPT. `what` describes the damage. */
int loader_corrupt(struct error *e, const char *what);
/* Notes when an object was written. The time is checked at the end, because only a cluster record
 * tells whether the store's time has been later. */
void loader_note_time(struct store_loader *l, uint64_t time_ms);

#endif
