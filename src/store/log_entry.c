/* Encodes, decodes and applies log entries. Each RAFT_COMMAND entry holds one group of
 * transactions.
 *
 *   header (28 bytes)  u32 version, u32 feature level, u64 time, u64 digest before the first
 *                      effect, u32 number of transactions
 *   each transaction   varint with the result code in its lowest five bits and the sender above
 *                      them, then the user, command, arguments, request ID and effects, each as a
 *                      length and bytes
 *
 * The digest is compared before an entry is applied, so every entry verifies that the replicas
 * still agree. Applying is atomic: a malformed or rejected effect undoes the whole group, and the
 * caller decides what the node does next. */
#include "store/effects/effect.h"

#include "base/assert.h"
#include "store/undo.h"

#define HEAD_BYTES   28
#define HEAD_COUNT   24 /* Offset of the number of transactions. */
#define TX_BYTES_MIN 6
#define CODE_BITS    5

_Static_assert(ERR_COUNT_ <= 1 << CODE_BITS, "an error code would be read as a sender");

void entry_begin(struct buf *out, uint64_t time_ms, uint64_t digest_before, uint32_t feature_level)
{
    ASSERT(out->len == 0);
    buf_put_u32(out, ENTRY_VERSION);
    buf_put_u32(out, feature_level);
    buf_put_u64(out, time_ms);
    buf_put_u64(out, digest_before);
    buf_put_u32(out, 0); /* A placeholder for the number of transactions. */
}

void entry_add(struct buf *out, const struct entry_tx *tx)
{
    ASSERT(tx->code >= 0);
    buf_put_varint(out, (uint64_t)tx->sender << CODE_BITS | (uint64_t)tx->code);
    buf_put_span(out, tx->user);
    buf_put_span(out, tx->command);
    buf_put_span(out, tx->args);
    buf_put_span(out, tx->request);
    buf_put_span(out, tx->effects);
}

void entry_end(struct buf *out, uint32_t transactions)
{
    buf_set_u32(out, HEAD_COUNT, transactions);
}

int entry_open(struct reader *r, const void *data, size_t len, struct entry_head *head,
               struct error *e)
{
    reader_init(r, data, len);
    head->version = reader_u32(r);
    head->feature_level = reader_u32(r);
    head->time_ms = reader_u64(r);
    head->digest_before = reader_u64(r);
    head->transactions = reader_u32(r);
    if (r->failed) {
        return error_set(e, ERR_CORRUPT, "entry: shorter than its header");
    }
    if (head->version != ENTRY_VERSION) {
        r->failed = true;
        return error_set(e, ERR_CORRUPT, "entry: unsupported version %u", head->version);
    }
    if (head->transactions > reader_left(r) / TX_BYTES_MIN) {
        r->failed = true;
        return error_set(e, ERR_CORRUPT, "entry: the transaction count exceeds its size");
    }
    return 0;
}

int entry_next(struct reader *r, struct entry_tx *tx, struct error *e)
{
    const uint64_t first = reader_varint(r);
    const uint64_t code = first & ((1u << CODE_BITS) - 1), sender = first >> CODE_BITS;
    tx->user = reader_bytes(r);
    tx->command = reader_bytes(r);
    tx->args = reader_bytes(r);
    tx->request = reader_bytes(r);
    tx->effects = reader_bytes(r);
    if (r->failed || code >= ERR_COUNT_ || sender > SENDER_NODE) {
        r->failed = true;
        return error_set(e, ERR_CORRUPT, "entry: malformed transaction");
    }
    tx->code = (int)code;
    tx->sender = (enum tx_sender)sender;
    return 0;
}

/* ---- Applying ---- */

/* Number of effects that are decoded, prefetched and then applied together. In a large store, most
 * of a booking's time is spent on cache misses, and prefetching lets the misses overlap. */
#define WINDOW_EFFECTS 16

struct effect_window {
    struct reader *entry;
    uint32_t transactions; /* Number of transactions left to decode after the current one. */
    struct reader tx;      /* The remaining effects of the current transaction. */
    size_t count;
    struct effect effects[WINDOW_EFFECTS];
    bool ends_tx[WINDOW_EFFECTS];
    struct buf scratch[WINDOW_EFFECTS];
};

/* Returns true if the log entry has effects left to decode. */
static bool has_more(const struct effect_window *w)
{
    return w->transactions > 0 || reader_left(&w->tx) > 0;
}

/* Decodes the log entry's next state changes (effects) into w->effects, at most WINDOW_EFFECTS of
 * them. Sets w->ends_tx[i] to whether effect i is the last effect of its transaction. */
static int fill_window(struct effect_window *w, struct error *e)
{
    int rc = 0;
    w->count = 0;
    while (rc == 0 && w->count < WINDOW_EFFECTS && has_more(w)) {
        if (reader_left(&w->tx) > 0) {
            rc = effect_decode(&w->tx, &w->effects[w->count], &w->scratch[w->count], e);
            w->ends_tx[w->count++] = reader_left(&w->tx) == 0;
        } else { /* Continue with the entry's next transaction. */
            struct entry_tx tx;
            rc = entry_next(w->entry, &tx, e);
            reader_init(&w->tx, tx.effects.data, tx.effects.len);
            w->transactions--;
        }
    }
    return rc;
}

/* Prefetches the memory that the decoded effects will use when they are applied. */
static void prefetch_window(const struct store *s, const struct effect_window *w)
{
    struct prefetch list;
    struct span keys[WINDOW_EFFECTS];
    size_t keys_count = 0;
    list.count = 0;
    for (size_t i = 0; i < w->count; i++) {
        if (w->effects[i].kind == EFFECT_TAKE) {
            effect_prefetch_take(s, &w->effects[i], &list);
        } else if (w->effects[i].kind == EFFECT_KV_SET) {
            keys[keys_count++] = w->effects[i].id;
        }
    }
    prefetch_flush(&list);
    store_prefetch_keys(s, keys, keys_count);
}

/* Applies the decoded effects, and begins and ends their transactions. The leader's store has
 * already accepted these effects, so a rejected effect means that the replicas differ. Every error
 * except ERR_NOMEM is therefore returned as ERR_CORRUPT. */
static int apply_window(struct store *s, const struct effect_window *w, struct error *e)
{
    prefetch_window(s, w);
    for (size_t i = 0; i < w->count; i++) {
        if (!s->tx_open) {
            store_tx_begin(s);
        }
        int rc = effect_replay(s, &w->effects[i], e);
        if (rc != 0) {
            error_prefix(e, "effect %d was rejected", (int)w->effects[i].kind);
            return rc == ERR_NOMEM ? rc : ERR_CORRUPT;
        }
        if (w->ends_tx[i]) {
            store_tx_end(s);
        }
    }
    return 0;
}

/* Applies all transactions of a log entry. After an error, a transaction may still be open, and the
 * caller must undo the entry's changes with store_group_cancel(). */
static int apply_transactions(struct store *s, struct reader *r, uint32_t transactions,
                              struct error *e)
{
    struct effect_window w = { .entry = r, .transactions = transactions };
    int rc = 0;
    reader_init(&w.tx, "", 0);
    while (rc == 0 && has_more(&w)) {
        rc = fill_window(&w, e);
        rc = rc == 0 ? apply_window(s, &w, e) : rc;
    }
    if (rc == 0 && reader_left(r) > 0) {
        rc = error_set(e, ERR_CORRUPT, "%zu bytes follow the last transaction", reader_left(r));
    }
    for (size_t i = 0; i < WINDOW_EFFECTS; i++) {
        buf_free(&w.scratch[i]);
    }
    return rc;
}

int entry_apply(struct store *s, const void *data, size_t len, uint64_t index, struct error *e)
{
    struct reader r;
    struct entry_head head;
    int rc = entry_open(&r, data, len, &head, e);
    if (rc != 0) {
        return rc;
    }
    if (head.digest_before != store_digest(s)) {
        return error_set(e, ERR_CONFLICT,
                         "entry %llu: this node's state (digest %016llx) differs from the leader's "
                         "(%016llx)",
                         (unsigned long long)index, (unsigned long long)store_digest(s),
                         (unsigned long long)head.digest_before);
    }
    if (head.time_ms < store_time_ms(s) || index <= store_index(s)) {
        return error_set(e, ERR_CORRUPT,
                         "entry %llu: its time or index is older than the current state's",
                         (unsigned long long)index);
    }
    store_group_begin(s, head.time_ms, index);
    rc = apply_transactions(s, &r, head.transactions, e);
    if (rc != 0) {
        store_group_cancel(s);
        error_prefix(e, "entry %llu", (unsigned long long)index);
        if (e != NULL) {
            e->code = rc;
        }
        return rc;
    }
    store_group_seal(s);
    return 0;
}
