/* Undo records, which apply and revert changes to the store. Private to src/store. */
#ifndef USHER_STORE_UNDO_H
#define USHER_STORE_UNDO_H

#include "store/store_impl.h"

enum undo_kind {
    /* The order in slot `number` changed. The field `old` is NULL if the order was created, and the
     * field `new` is NULL if it was deleted. */
    UNDO_ORDER,
    UNDO_RENUMBER, /* Like UNDO_ORDER, but only the seat numbers changed, for a new chart. */
    /* A seat was blocked or unblocked. The record's `number` is the event's number, and its `word`
     * is the seat's number. */
    UNDO_SEAT,
    /* The preceding UNDO_BODY has moved `word` blocked places from the number `old` to the number
     * `new`, which has another name. The record changes nothing, and only serves changes.c. */
    UNDO_RENAME,
    UNDO_EVENT, /* An event was added or removed. */
    UNDO_BODY,  /* An event's settings or chart changed, so the event got a new `struct body`. */
    /* An event's `index` (the log index of its latest change), its `sold` flag (set once it has had
     * an order) or both were updated. */
    UNDO_TOUCH,
    UNDO_CHART, /* A chart was added, removed or replaced. */
    UNDO_KV,
    /* Eight bytes of a stored value were XORed with a mask. The undo record reuses its fields:
     * `old` is the key-value node, `word` is the offset of the bytes, and `new` is the mask. */
    UNDO_KV_PATCH,
    UNDO_RESULT, /* The result of a request was stored. */
    /* The oldest request results were dropped. The record's `word` is their count. */
    UNDO_RESULT_DROP,
    UNDO_NAME, /* A name was interned. */
    /* A policy was added. `old` is the policy version that was dropped to make room for it, if
     * any. */
    UNDO_POLICY,
    UNDO_RECORD,
    /* A ledger entry was added for the order in slot `number`. In the undo record, `word` holds the
     * serial number of that order's previous ledger entry. `flags_new` is 1 if the order has an
     * outstanding refund after the new entry. */
    UNDO_LEDGER,
    /* The ledger entry `number` was retired. `word` is the other half of its transfer, or else the
     * entry itself. */
    UNDO_RETIRE,
    UNDO_TIME, /* The store's time was set back. */
};

struct undo {
    uint8_t kind;
    /* For UNDO_TOUCH: the old and new value of the event's `sold` flag, which is set once the event
     * has had an order. For UNDO_ORDER, `flags_new` is from store_note_cause(), or 0. */
    uint8_t flags_old, flags_new;
    /* Offset of the effect that caused this change, in the transaction's encoded effects. */
    uint32_t effects_at;
    uint32_t number; /* Order slot or event number. */
    uint32_t word;   /* Depends on `kind`, for example a seat number (see enum undo_kind). */
    union undo_side {
        void *p;
        uint64_t u;
    } old, new;
    /* What a new version of an order or a key adds to s->sum. It is kept because reads revert and
     * repeat uncommitted changes. It is 0 for other kinds, whose functions update s->sum. */
    uint64_t sum_change;
};

/* Returns whether the record changes the order in the slot u->number. This is the one definition of
 * a changed order, for the feed, the hook `commit` and webhooks. */
static inline bool undo_changes_order(const struct undo *u)
{
    /* The ledger outlives an order, and then has no slot for it. */
    return u->kind <= UNDO_RENUMBER || (u->kind == UNDO_LEDGER && u->number != 0);
}

struct undo_group {
    struct undo *records;
    size_t len, cap;
    uint64_t time_before, index_before, time_ms, index;
};

/* Makes room for `count` more undo records in the newest group. Returns false if memory runs
 * out. */
bool undo_reserve(struct store *s, size_t count);
/* Applies the change in an undo record if `forward` is true, and otherwise reverts the change. It
 * never allocates, so it cannot fail. `first` is true when the change is made for the first time,
 * and false for an undo or a replay. */
void undo_apply(struct store *s, const struct undo *u, bool forward, bool first);
/* The non-inline part of apply_change(). Applies the change in the undo record that apply_change()
 * has just stored, and then increments the number of undo records. */
void apply_next_record(struct store *s);
/* Frees the version of an object that is no longer needed. An undo record holds an old and a new
 * version. The old version is freed if `committed` is true, and the new version otherwise. Some
 * kinds of record have only one version, or own no memory. */
void undo_discard(struct store *s, const struct undo *u, bool committed);
/* Call this before applying the undo record `u` while a snapshot is in progress. It lets the
 * snapshot save the affected object before the object changes. */
void snapshot_barrier(struct store *s, const struct undo *u);
/* Reverts and discards the undo records of the newest uncommitted log entry, newest first, until
 * only `len` records remain. */
void undo_down_to(struct store *s, size_t len);
/* Returns the undo records of the i-th uncommitted log entry, where 0 is the oldest. */
struct undo_group *group_nth(const struct store *s, unsigned i);
static inline struct undo_group *group_newest(const struct store *s)
{
    return group_nth(s, s->groups_len - 1);
}

/* Applies the change `u` to the store, and appends `u` to the newest group of undo records. Call
 * undo_reserve() first. The function is inline to avoid a slow copy of `u`. */
static inline void apply_change(struct store *s, struct undo u)
{
    struct undo_group *g = group_newest(s);
    ASSERT(g->len < g->cap);
    g->records[g->len] = u;
    apply_next_record(s);
}

#endif
