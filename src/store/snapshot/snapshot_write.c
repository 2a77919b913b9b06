/* Writes a snapshot incrementally while the store keeps changing.
 *
 * The snapshot contains the state that was committed when the snapshot began.
 * store_snapshot_begin() temporarily reverts the uncommitted log entries, and writes the few
 * objects that those entries have changed. From then on, the store calls snapshot_before_*() before
 * it changes an object. That call writes the object's old version. Every unwritten object is
 * therefore still in its original state. A cursor walks through the store and writes these objects
 * in bounded steps.
 *
 * Each snapshot has a new number, its epoch. Storing that number in an object marks the object as
 * needing no more writing.
 *
 * How each kind of object is tracked:
 *   orders            One bit per slot is set once the slot needs no more writing.
 *   events            One epoch number for the event's own fields and one for its blocked
 *                     seats. Held and booked seats and all counts are derived from the orders.
 *   kv                An epoch number in each node. New nodes start with the current epoch.
 *   results           Immutable. They stay in their ring buffer until they are written.
 *   ledger entries    Immutable. Those that are retired meanwhile are freed at the end.
 *   names             Immutable. Those that existed at the beginning are written.
 *   charts, policies  Immutable. The snapshot holds a reference to each.
 *   cluster records   There are few, so they are written at the beginning.
 *
 * Running out of memory in snapshot_before_*() must not fail the store's change. The snapshot is
 * marked as failed instead, and the next store_snapshot_next() reports it.
 *
 * Invariants
 *   1 Every object of the original state is written exactly once. */
#include <string.h>

#include "base/mem.h"
#include "store/snapshot/snapshot.h"

/* The maximum number of write_step() calls per store_snapshot_next(). A step takes 10 to 50 us with
 * a cold cache. */
#define STEPS_MAX 48

/* The maximum number of objects of each kind that one step writes. */
#define STEP_ORDERS  64
#define STEP_KV      64
#define STEP_RESULTS 512
#define STEP_LEDGER  512
#define STEP_NAMES   256
#define STEP_EVENTS  64

/* The maximum number of order slots or event numbers that one step examines. */
#define STEP_SLOTS         4096
#define STEP_EVENT_NUMBERS 4096

enum phase {
    PHASE_NAMES,
    PHASE_CHARTS,
    PHASE_POLICIES,
    PHASE_EVENTS,
    PHASE_ORDERS,
    PHASE_KV,
    PHASE_RESULTS,
    PHASE_LEDGER,
    PHASE_END,
    PHASE_DONE
};

struct snapshot {
    struct store *store;
    struct snapshot_meta meta;
    uint32_t epoch;
    enum phase phase;
    bool failed;
    struct buf items;  /* The ITEMS block that is being filled. */
    struct buf sealed; /* Finished blocks that store_snapshot_next() passes to its caller. */
    /* The number of bytes in the buffer `sealed` that store_snapshot_next() has already passed to
     * its caller. */
    size_t returned;
    uint64_t checksum;
    uint64_t counts[ITEM_KINDS];

    uint32_t name, names_end;
    struct chart_cell **charts;
    uint32_t chart, charts_len, charts_cap;
    struct policy_object *policies[POLICIES_KEPT];
    uint32_t policy, policies_len;
    size_t blob_at; /* How many bytes of the current chart or policy have been written. */
    bool blob_open; /* True while a chart or policy is partly written. */
    uint32_t event, seat;
    uint64_t *written; /* One bit per order slot, set once the snapshot has processed the slot. */
    uint32_t slot, slots_end;
    char key[KV_KEY_BYTES_MAX];
    size_t key_len;
    uint64_t result, results_end;
    uint32_t ledger_written, ledger_end;
};

/* ---- Blocks ---- */

/* Appends a block to the output, with a checksum that is chained to the previous block's. */
static void put_block(struct snapshot *n, enum block_type type, const void *data, size_t len)
{
    size_t start = n->sealed.len;
    buf_put_u8(&n->sealed, (uint8_t)type);
    buf_put_u32(&n->sealed, (uint32_t)len);
    buf_put(&n->sealed, data, len);
    if (n->sealed.failed) {
        n->failed = true;
        return;
    }
    n->checksum = snapshot_checksum(n->sealed.data + start, n->sealed.len - start, n->checksum);
    buf_put_u64(&n->sealed, n->checksum);
    n->failed |= n->sealed.failed;
}

/* Moves the buffered objects, if any, to the output as one block. */
static void seal_items(struct snapshot *n)
{
    n->failed |= n->items.failed;
    if (n->items.len > 0 && !n->failed) {
        put_block(n, BLOCK_ITEMS, n->items.data, n->items.len);
    }
    buf_clear(&n->items);
}

/* Counts an object that was just buffered, and ends the block if it is full. */
static void item_done(struct snapshot *n, enum item_kind kind)
{
    n->counts[kind]++;
    if (n->items.len >= SNAPSHOT_BLOCK_BYTES) {
        seal_items(n);
    }
}

/* ---- The write barrier ---- */

/* Returns true if this order slot needs no more writing: the snapshot has already written its
 * order, or has found the slot empty. */
static bool is_written(const struct snapshot *n, uint32_t slot)
{
    return (n->written[slot / 64] >> (slot % 64) & 1) != 0;
}

/* Writes the order in `slot`, if there is one, and marks the slot as needing no more writing. */
static void write_order(struct snapshot *n, uint32_t slot)
{
    const struct order_record *r = record_at(n->store, slot);
    n->written[slot / 64] |= (uint64_t)1 << (slot % 64);
    if (r->v != NULL) {
        item_put_order(&n->items, r->v, r->serial);
        item_done(n, ITEM_ORDER);
    }
}

void snapshot_before_order(struct store *s, uint32_t slot)
{
    struct snapshot *n = s->snapshot;
    /* Slots from `slots_end` on were first used after the snapshot began, so they are skipped. */
    if (n != NULL && slot < n->slots_end && !is_written(n, slot)) {
        write_order(n, slot);
    }
}

void snapshot_before_event(struct store *s, struct event_object *ev)
{
    struct snapshot *n = s->snapshot;
    /* Skip an event that was created after the snapshot began. Also skip an event that is already
     * written, which is marked by setting its `fields_epoch` to the snapshot's number, n->epoch. */
    if (n != NULL && ev->pub.number < n->meta.next_event && ev->fields_epoch != n->epoch) {
        ev->fields_epoch = n->epoch;
        item_put_event(&n->items, ev);
        item_done(n, ITEM_EVENT);
    }
}

/* Examines the event's next SNAPSHOT_SEATS_PAGE seats, starting at *seat, and writes those that are
 * blocked. It then advances *seat. Returns true if more seats remain. */
static bool write_blocked(struct snapshot *n, struct event_object *ev, uint32_t *seat)
{
    uint32_t seats = chart_seats(ev->pub.chart) + chart_areas(ev->pub.chart);
    uint32_t end = seats - *seat > SNAPSHOT_SEATS_PAGE ? *seat + SNAPSHOT_SEATS_PAGE : seats;
    if (item_put_blocked(&n->items, ev, *seat, end)) {
        item_done(n, ITEM_BLOCKED);
    }
    *seat = end;
    if (end == seats) {
        ev->blocked_seats_epoch = n->epoch; /* Mark all the event's blocked seats as written. */
    }
    return end < seats;
}

void snapshot_before_blocked_seats(struct store *s, struct event_object *ev)
{
    struct snapshot *n = s->snapshot;
    /* Skip an event that was created after the snapshot began. Also skip an event whose blocked
     * seats are already in this snapshot. Its `blocked_seats_epoch` then equals n->epoch. */
    if (n == NULL || ev->pub.number >= n->meta.next_event || ev->blocked_seats_epoch == n->epoch) {
        return;
    }
    /* If the snapshot is partway through this event, write the remaining seats. */
    uint32_t seat = ev->pub.number == n->event ? n->seat : 0;
    while (write_blocked(n, ev, &seat)) {
        /* Each call writes some of the blocked seats and advances `seat`. */
    }
}

void snapshot_before_kv(struct store *s, struct kv_node *old, struct kv_node *fresh)
{
    struct snapshot *n = s->snapshot;
    /* n->epoch identifies this snapshot. An entry with the same `epoch` is skipped, because it has
     * already been written or is newer than the snapshot. */
    if (n != NULL && old != NULL && old->epoch != n->epoch) {
        old->epoch = n->epoch;
        item_put_kv(&n->items, old);
        item_done(n, ITEM_KV);
    }
    if (n != NULL && fresh != NULL) {
        fresh->epoch = n->epoch;
    }
}

uint64_t snapshot_results_keep(const struct store *s)
{
    return s->snapshot != NULL ? s->snapshot->result : UINT64_MAX;
}

/* ---- Begin and end ---- */

/* Takes references to all charts and policies, and allocates the bitmap of written orders. Returns
 * false if out of memory. */
static bool reference_shared_objects(struct snapshot *n)
{
    struct store *s = n->store;
    n->charts_cap = (uint32_t)s->charts_total;
    n->charts = slab_alloc(&s->slab, sizeof(void *) * n->charts_cap);
    n->slots_end = s->records.next;
    size_t words = (n->slots_end + 63) / 64;
    n->written = slab_alloc(&s->slab, sizeof(uint64_t) * words);
    if (n->charts == NULL || n->written == NULL) {
        return false;
    }
    memset(n->written, 0, sizeof(uint64_t) * words);
    for (struct tree_node *c = tree_after(s->charts, SPAN_EMPTY, /* equal= */ true); c != NULL;
         c = tree_after(s->charts, tree_key(c), /* equal= */ false)) {
        n->charts[n->charts_len++] = chart_cell_of(c);
        chart_cell_of(c)->refs++;
    }
    n->policies_len = s->policies_len;
    for (uint32_t i = 0; i < s->policies_len; i++) {
        n->policies[i] = s->policies[i];
        n->policies[i]->refs++;
    }
    return true;
}

/* Writes the committed version of each object that an uncommitted log entry has changed. The caller
 * must have called store_rewind(), which makes the committed versions visible. */
static void write_in_flight_objects(struct store *s)
{
    for (unsigned i = 0; i < s->groups_len; i++) {
        const struct undo_group *g = group_nth(s, i);
        for (size_t k = 0; k < g->len; k++) {
            snapshot_barrier(s, &g->records[k]);
        }
    }
}

static void write_records(struct snapshot *n)
{
    for (struct tree_node *b = tree_after(n->store->blobs, SPAN_EMPTY, /* equal= */ true);
         b != NULL; b = tree_after(n->store->blobs, tree_key(b), /* equal= */ false)) {
        item_put_record(&n->items, blob_of(b));
        item_done(n, ITEM_RECORD);
    }
}

/* Starts a snapshot by writing the header, the META block, the cluster records and the objects that
 * uncommitted log entries have changed. The caller must have called store_rewind(), so that the
 * store shows its committed state. Returns false if out of memory. */
static bool start_snapshot(struct snapshot *n)
{
    struct store *s = n->store;
    n->epoch = ++s->snapshot_epoch;
    n->meta = (struct snapshot_meta){ s->time_ms, s->index, s->next_serial, store_digest(s),
                                      s->next_event };
    n->names_end = s->names_len;
    n->name = n->slot = n->event = 1; /* Names, order slots and events are numbered from 1. */
    n->result = s->results.head;
    n->results_end = s->results.tail;
    n->ledger_end = ledger_count(s);
    if (!reference_shared_objects(n)) {
        return false;
    }
    struct buf meta = BUF_INIT;
    /* n->sealed collects the snapshot's finished output. */
    buf_put(&n->sealed, SNAPSHOT_MAGIC, sizeof SNAPSHOT_MAGIC - 1);
    buf_put_u32(&n->sealed, SNAPSHOT_VERSION);
    meta_put(&meta, &n->meta);
    n->failed = n->sealed.failed || meta.failed;
    if (!n->failed) {
        n->checksum = snapshot_checksum(n->sealed.data, n->sealed.len, 0);
        put_block(n, BLOCK_META, meta.data, meta.len);
    }
    buf_free(&meta);
    s->snapshot = n;
    write_in_flight_objects(s);
    write_records(n);
    return !n->failed;
}

int store_snapshot_begin(struct store *s, struct snapshot **out, struct error *e)
{
    ASSERT(!s->rewound && !s->tx_open);
    if (s->snapshot != NULL) {
        return error_set(e, ERR_BUSY, "a snapshot is already being written");
    }
    struct snapshot *n = mem_zalloc(sizeof *n);
    if (n == NULL) {
        return no_memory(e);
    }
    n->store = s;
    store_rewind(s);
    bool ok = start_snapshot(n);
    store_replay(s);
    if (!ok) {
        store_snapshot_end(n);
        return no_memory(e);
    }
    *out = n;
    return 0;
}

void store_snapshot_end(struct snapshot *n)
{
    struct store *s = n->store;
    s->snapshot = NULL;
    ledger_sweep(s);
    for (uint32_t i = 0; i < n->charts_len; i++) {
        chart_cell_unref(s, n->charts[i]);
    }
    for (uint32_t i = 0; i < n->policies_len; i++) {
        policy_unref(s, n->policies[i]);
    }
    slab_free(&s->slab, n->charts, sizeof(void *) * n->charts_cap);
    /* `written` is a bitmap with one bit per order slot, rounded up to 64-bit words. */
    slab_free(&s->slab, n->written, sizeof(uint64_t) * ((n->slots_end + 63) / 64));
    buf_free(&n->items);
    buf_free(&n->sealed);
    results_free_dropped(s);
    mem_free(n);
}

uint64_t store_snapshot_index(const struct snapshot *n) { return n->meta.index; }

/* ---- Steps ---- */

/* Writes the next few interned names. After the last name, the snapshot moves to its next phase. */
static void step_names(struct snapshot *n)
{
    for (int i = 0; i < STEP_NAMES && n->name < n->names_end; i++) {
        item_put_name(&n->items, n->store->names[n->name++]);
        item_done(n, ITEM_NAME);
    }
    if (n->name == n->names_end) {
        n->phase++;
    }
}

/* Writes the next piece of a chart or policy, whose complete content is `bytes`. n->blob_at counts
 * the bytes written so far. Returns true, and clears n->blob_open, once all of them are written. */
static bool step_blob(struct snapshot *n, struct span bytes)
{
    size_t left = bytes.len - n->blob_at;
    size_t len = left < SNAPSHOT_BLOCK_BYTES ? left : SNAPSHOT_BLOCK_BYTES;
    if (len > 0) {
        put_block(n, BLOCK_DATA, bytes.data + n->blob_at, len);
    }
    n->blob_at += len;
    n->blob_open = n->blob_at < bytes.len;
    return !n->blob_open;
}

/* Writes the header block of a chart or a policy, and frees the buffer `head`. The object's content
 * follows in later blocks. */
static void open_blob(struct snapshot *n, struct buf *head)
{
    n->failed |= head->failed;
    if (!n->failed) {
        put_block(n, BLOCK_BLOB, head->data, head->len);
    }
    buf_free(head);
    n->blob_at = 0;
    n->blob_open = true;
}

/* Writes the next piece of the current chart, and moves to the next phase after the last chart. */
static void step_charts(struct snapshot *n)
{
    if (n->chart == n->charts_len) {
        n->phase++;
        return;
    }
    const struct chart_cell *c = n->charts[n->chart];
    struct span bytes = chart_encoded(c->chart);
    if (!n->blob_open) { /* A header block precedes the chart's first piece. */
        struct buf head = BUF_INIT;
        buf_put_u8(&head, ITEM_CHART);
        buf_put_u64(&head, bytes.len);
        buf_put_span(&head, tree_key(&c->node));
        open_blob(n, &head);
    }
    if (step_blob(n, bytes)) {
        n->chart++;
        n->counts[ITEM_CHART]++;
    }
}

/* Writes the next piece of the current policy, and moves to the next phase after the last
 * policy. */
static void step_policies(struct snapshot *n)
{
    if (n->policy == n->policies_len) {
        n->phase++;
        return;
    }
    const struct policy_record *p = &n->policies[n->policy]->pub;
    if (!n->blob_open) { /* Write a header before the policy's files. */
        struct buf head = BUF_INIT;
        buf_put_u8(&head, ITEM_POLICY);
        buf_put_u64(&head, p->bundle.len);
        buf_put_varint(&head, p->version);
        buf_put_varint(&head, p->time_ms);
        buf_put_span(&head, p->author);
        buf_put_span(&head, p->sha256);
        open_blob(n, &head);
    }
    if (step_blob(n, p->bundle)) {
        n->policy++;
        n->counts[ITEM_POLICY]++;
    }
}

/* Writes the next few unwritten events and their blocked seats. After the last event, the snapshot
 * moves to its next phase. */
static void step_events(struct snapshot *n)
{
    struct store *s = n->store;
    for (int examined = 0, written = 0; examined < STEP_EVENT_NUMBERS && written < STEP_EVENTS;
         examined++) {
        if (n->event >= n->meta.next_event) {
            n->phase++;
            return;
        }
        struct event_object *ev = event_at(s, n->event);
        /* n->epoch is this snapshot's number. `fields_epoch` equals n->epoch once the event's
         * settings are written. `blocked_seats_epoch` does the same for the blocked seats. */
        if (ev != NULL && (ev->fields_epoch != n->epoch || ev->blocked_seats_epoch != n->epoch)) {
            written++;
            snapshot_before_event(s, ev);
            if (ev->blocked_seats_epoch != n->epoch && write_blocked(n, ev, &n->seat)) {
                return; /* The next step continues with this event's remaining seats. */
            }
        }
        n->event++;
        n->seat = 0;
    }
}

/* Writes the next few unwritten orders. After the last order, the snapshot moves to its next
 * phase. */
static void step_orders(struct snapshot *n)
{
    for (int examined = 0, written = 0; examined < STEP_SLOTS && written < STEP_ORDERS;
         examined++) {
        if (n->slot >= n->slots_end) {
            n->phase++;
            return;
        }
        if (!is_written(n, n->slot) && record_at(n->store, n->slot)->v != NULL) {
            write_order(n, n->slot);
            written++;
        }
        n->slot++;
    }
}

/* Writes the next few unwritten key-value entries. After the last entry, the snapshot moves to its
 * next phase. */
static void step_kv(struct snapshot *n)
{
    for (int i = 0; i < STEP_KV; i++) {
        struct tree_node *at =
            tree_after(n->store->kv, span_make(n->key, n->key_len), /* equal= */ false);
        if (at == NULL) {
            n->phase++;
            return;
        }
        memcpy(n->key, tree_key(at).data, at->key_len);
        n->key_len = at->key_len;
        /* Reuse the function that saves an entry before a change. The function writes the entry,
         * unless the entry is already written or is newer than the snapshot. */
        snapshot_before_kv(n->store, kv_of(at), NULL);
    }
}

/* Writes the next few request results. After the last result, the snapshot moves to its next
 * phase. */
static void step_results(struct snapshot *n)
{
    for (int i = 0; i < STEP_RESULTS; i++) {
        if (n->result == n->results_end) {
            /* All results are written. UINT64_MAX tells results_free_dropped() that this snapshot
             * no longer needs any result to stay in memory. */
            n->result = UINT64_MAX;
            n->phase++;
            results_free_dropped(n->store);
            return;
        }
        item_put_result(&n->items, result_at(n->store, n->result++));
        item_done(n, ITEM_RESULT);
    }
}

/* Writes the next few ledger entries. After the last entry, the snapshot moves to its next
 * phase. */
static void step_ledger(struct snapshot *n)
{
    for (int i = 0; i < STEP_LEDGER && n->ledger_written < n->ledger_end; i++) {
        buf_put_u8(&n->items, ITEM_LEDGER);
        n->ledger_written += ledger_save(n->store, n->ledger_written + 1, n->ledger_end, &n->items);
        item_done(n, ITEM_LEDGER);
    }
    if (n->ledger_written == n->ledger_end) {
        n->phase++;
    }
}

/* Writes the final block, which has the number of objects of each kind. item_kinds_counted() leaves
 * out the number of ledger entries if it is 0. */
static void step_end(struct snapshot *n)
{
    struct buf counts = BUF_INIT;
    seal_items(n);
    for (int i = 0; i < item_kinds_counted(n->counts); i++) {
        buf_put_u64(&counts, n->counts[i]);
    }
    n->failed |= counts.failed;
    if (!n->failed) {
        put_block(n, BLOCK_END, counts.data, counts.len);
    }
    buf_free(&counts);
    n->phase++;
}

static void write_step(struct snapshot *n)
{
    switch (n->phase) {
    case PHASE_NAMES: step_names(n); break;
    case PHASE_CHARTS: step_charts(n); break;
    case PHASE_POLICIES: step_policies(n); break;
    case PHASE_EVENTS: step_events(n); break;
    case PHASE_ORDERS: step_orders(n); break;
    case PHASE_KV: step_kv(n); break;
    case PHASE_RESULTS: step_results(n); break;
    case PHASE_LEDGER: step_ledger(n); break;
    case PHASE_END: step_end(n); break;
    case PHASE_DONE: break;
    }
}

int store_snapshot_next(struct snapshot *n, size_t bytes, struct buf *out, bool *done,
                        struct error *e)
{
    ASSERT(!n->store->rewound);
    /* Write until `bytes` bytes are ready. `sealed` holds the finished blocks, of which the first
     * `returned` bytes have already been passed to the caller. */
    for (int i = 0; i < STEPS_MAX && n->phase != PHASE_DONE && !n->failed &&
                    n->sealed.len - n->returned < bytes;
         i++) {
        write_step(n);
    }
    size_t len = n->sealed.len - n->returned;
    len = len < bytes ? len : bytes;
    buf_put(out, n->sealed.data + n->returned, len);
    if (n->failed || out->failed) {
        return no_memory(e);
    }
    n->returned += len;
    /* Slices seldom end with a block, so the buffer is seldom empty. Move the rest to its start,
     * but only if that costs no more than passing on the earlier bytes did. */
    size_t rest = n->sealed.len - n->returned;
    if (rest <= n->returned) {
        memmove(n->sealed.data, n->sealed.data + n->returned, rest);
        n->sealed.len = rest;
        n->returned = 0;
    }
    *done = n->phase == PHASE_DONE && n->sealed.len == 0;
    return 0;
}
