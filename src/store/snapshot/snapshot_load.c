/* Loads a snapshot into a new store, from input that arrives in pieces of any size.
 *
 * A block is processed once it is complete and its chained checksum is correct. Simple objects are
 * added to the store immediately. Events, blocked seats and orders are set aside until the end,
 * because the objects that they refer to may come later (snapshot_link.c). A correct checksum is
 * not enough: each object is validated as it is read, and the digest and all invariants are
 * verified at the end.
 *
 * Invariants
 *   1 Memory use is proportional to the bytes received.
 *   2 After an error, freeing the loader frees everything that it created. */
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "store/private_copy.h"
#include "store/snapshot/snapshot.h"
#include "store/time_back.h"

#define MAGIC_BYTES          (sizeof SNAPSHOT_MAGIC - 1)
#define BLOCK_PREFIX_BYTES   5 /* A block's type (1 byte) and the length of its data (4 bytes). */
#define BLOCK_CHECKSUM_BYTES 8
#define BATCH_PLACES         64

int loader_corrupt(struct error *e, const char *what)
{
    return error_set(e, ERR_CORRUPT, "snapshot: %s", what);
}

void loader_note_time(struct store_loader *l, uint64_t time_ms)
{
    l->latest_ms = time_ms > l->latest_ms ? time_ms : l->latest_ms;
}

/* Takes ownership of the empty store `s`, which is NULL if creating it has failed. */
static struct store_loader *load_into(struct store *s)
{
    struct store_loader *l = s != NULL ? mem_zalloc(sizeof *l) : NULL;
    if (l == NULL) {
        store_free(s);
        return NULL;
    }
    l->store = s;
    return l;
}

struct store_loader *store_load_begin(void) { return load_into(store_new()); }

struct store_loader *store_load_copy(void) { return load_into(store_new_copy()); }

struct store_loader *store_load_private_copy(void)
{
    struct store_loader *l = store_load_copy();
    if (l != NULL) {
        l->is_private_copy = true;
    }
    return l;
}

void store_load_abort(struct store_loader *l)
{
    if (l == NULL) {
        return;
    }
    for (size_t i = 0; i < l->orders_len; i++) {
        order_free(l->store, l->orders[i].order);
    }
    mem_free(l->orders);
    struct buf *bufs[] = { &l->input,   &l->blob,           &l->blob_head,     &l->events,
                           &l->blocked, &l->waiting_orders, &l->waiting_ledger };
    for (size_t i = 0; i < sizeof bufs / sizeof bufs[0]; i++) {
        buf_free(bufs[i]);
    }
    store_free(l->store);
    mem_free(l);
}

/* ---- Items ---- */

static int load_name(struct store_loader *l, struct reader *r, struct error *e)
{
    struct store *s = l->store;
    struct span text = reader_bytes(r);
    if (r->failed || text.len == 0 || text.len > NAME_BYTES_MAX || s->names_len > NAMES_MAX ||
        name_find(s, text) != 0) {
        return loader_corrupt(e, "malformed name");
    }
    struct name *n = name_make(s, text);
    if (n == NULL) {
        return no_memory(e);
    }
    name_link(s, n, true);
    return 0;
}

/* Decodes a cluster record, and adds it to s->blobs, the tree that holds all cluster records. */
static int load_record(struct store_loader *l, struct reader *r, struct error *e)
{
    struct store *s = l->store;
    struct span name = reader_bytes(r), bytes = reader_bytes(r);
    if (r->failed || !text_is_id(name) || bytes.len == 0 || bytes.len > RECORD_BYTES_MAX ||
        s->blobs_total >= RECORDS_MAX || tree_find(s->blobs, name) != NULL) {
        return loader_corrupt(e, "malformed record");
    }
    struct blob_object *b = blob_make(s, name, bytes);
    if (b == NULL) {
        return no_memory(e);
    }
    blob_link(s, b, true);
    return 0;
}

static int load_kv(struct store_loader *l, struct reader *r, struct error *e)
{
    struct store *s = l->store;
    struct span key = reader_bytes(r), value = reader_bytes(r);
    if (r->failed || key.len == 0 || key.len > KV_KEY_BYTES_MAX || !text_is_utf8(key) ||
        value.len == 0 || value.len > KV_VALUE_BYTES_MAX || tree_find(s->kv, key) != NULL) {
        return loader_corrupt(e, "malformed key or value");
    }
    struct kv_node *n = kv_make(s, key, value);
    if (n == NULL) {
        return no_memory(e);
    }
    kv_link(s, n, true);
    s->sum += kv_hash(n);
    return 0;
}

static int load_result(struct store_loader *l, struct reader *r, struct error *e)
{
    struct store *s = l->store;
    struct result_entry item;
    if (!item_get_result(r, &item) || result_find(s, item.key) != NULL ||
        results_total(s) >= RESULTS_MAX) {
        return loader_corrupt(e, "malformed result");
    }
    loader_note_time(l, result_time(&item));
    if (!results_reserve(s)) {
        return no_memory(e);
    }
    *result_push(s) = item;
    results_link(s, true);
    return 0;
}

/* Copies one encoded snapshot item to the buffer `to`. The item extends from the position of the
 * reader `start` to the position of the reader `end`. It is decoded again once all charts have been
 * loaded. */
static int stage_bytes(struct buf *to, const struct reader *start, const struct reader *end,
                       struct error *e)
{
    buf_put(to, start->p, (size_t)(end->p - start->p));
    return to->failed ? no_memory(e) : 0;
}

/* Checks an event's encoding, and buffers the event until its chart has been loaded. */
static int load_event(struct store_loader *l, struct reader *r, struct error *e)
{
    struct event_item item;
    struct reader start = *r;
    if (!item_get_event(r, &item)) {
        return loader_corrupt(e, "malformed event");
    }
    return stage_bytes(&l->events, &start, r, e);
}

/* Checks the encoding of a list of blocked seats, and keeps the list until its event has been
 * loaded. */
static int load_blocked(struct store_loader *l, struct reader *r, struct error *e)
{
    struct reader start = *r;
    (void)reader_varint(r); /* Skip the event number. */
    uint64_t count = reader_varint(r);
    if (count == 0 || count > SNAPSHOT_SEATS_PAGE) {
        return loader_corrupt(e, "malformed blocked seats");
    }
    for (uint64_t i = 0; i < count * 2; i++) { /* Skip each seat's number and reason. */
        (void)reader_varint(r);
    }
    return r->failed ? loader_corrupt(e, "malformed blocked seats")
                     : stage_bytes(&l->blocked, &start, r, e);
}

/* Takes ownership of a decoded order, and keeps it until the events have been loaded. */
static int stage_order(struct store_loader *l, struct order *o, uint64_t serial, struct error *e)
{
    if (l->orders_len == l->orders_cap) {
        size_t cap = l->orders_cap == 0 ? 64 : l->orders_cap * 2;
        struct staged_order *orders = mem_realloc(l->orders, sizeof *orders * cap);
        if (orders == NULL) {
            order_free(l->store, o);
            return no_memory(e);
        }
        l->orders = orders;
        l->orders_cap = cap;
    }
    l->orders[l->orders_len++] = (struct staged_order){ serial, o };
    return 0;
}

/* Returns false if the order is malformed. `places` needs room for ORDER_SEATS_MAX. */
static bool read_order(const struct store_loader *l, struct reader *r, struct order_item *item,
                       struct place *places)
{
    /* The order's serial number must not be newer than the snapshot itself. */
    bool ok = item_get_order(r, item) && text_is_id(item->id) && text_is_id(item->customer) &&
              item->metadata.len <= JSON_TEXT_BYTES_MAX && item->serial < l->meta.next_serial &&
              item->serial > 0;
    for (uint32_t i = 0; ok && i < item->places_count; i++) {
        ok = place_get(r, &places[i]);
    }
    return ok;
}

static int load_order(struct store_loader *l, const struct order_item *item,
                      const struct place *places, struct error *e)
{
    struct store *s = l->store;
    struct customer *c = customer_intern(s, item->customer);
    if (c == NULL) {
        return no_memory(e);
    }
    struct order *o = order_make_with_fields(s, NULL, item->id, c, places, item->places_count,
                                             item->metadata, item->fields);
    customer_unref(s, c);
    if (o == NULL) {
        return no_memory(e);
    }
    o->expires_ms = item->expires_ms;
    o->first_held_ms = item->first_held_ms;
    o->changed_ms = item->changed_ms;
    loader_note_time(l, item->changed_ms);
    o->index = item->index;
    o->stamp_distance = item->stamp_distance;
    o->price = item->price;
    o->policy = item->policy;
    o->status = item->status;
    o->unjudged = item->unjudged;
    o->overbook = item->overbook;
    o->flags = item->flags;
    o->booked_ms = item->booked_ms;
    return stage_order(l, o, item->serial, e);
}

/* Loads up to `limit` consecutive orders, so that the cache misses for their customers overlap. */
static int load_orders(struct store_loader *l, struct reader *r, size_t limit, struct error *e)
{
    struct order_item items[PREFETCHED_ORDERS];
    struct place places[BATCH_PLACES + ORDER_SEATS_MAX];
    size_t count = 0, used = 0;
    for (;;) {
        if (!read_order(l, r, &items[count], places + used)) {
            return loader_corrupt(e, "malformed order");
        }
        store_prefetch_customer(l->store, items[count].customer, &l->ahead);
        used += items[count++].places_count;
        if (count == limit || used > BATCH_PLACES || reader_left(r) == 0 || *r->p != ITEM_ORDER) {
            break;
        }
        l->counts[reader_u8(r)]++;
    }
    prefetch_flush(&l->ahead);
    int rc = 0;
    for (size_t i = 0, at = 0; rc == 0 && i < count; at += items[i++].places_count) {
        rc = load_order(l, &items[i], places + at, e);
    }
    return rc;
}

int loader_add_order(struct store_loader *l, struct reader *r, struct error *e)
{
    return load_orders(l, r, 1, e);
}

static int load_items(struct store_loader *l, struct reader *r, struct error *e)
{
    int rc = 0;
    while (rc == 0 && reader_left(r) > 0) {
        uint8_t kind = reader_u8(r);
        if (l->filter != NULL && excerpt_takes_item(l, (enum item_kind)kind, r)) {
            l->counts[kind]++;
            continue;
        }
        switch (kind) {
        case ITEM_NAME: rc = load_name(l, r, e); break;
        case ITEM_RECORD: rc = load_record(l, r, e); break;
        case ITEM_EVENT: rc = load_event(l, r, e); break;
        case ITEM_BLOCKED: rc = load_blocked(l, r, e); break;
        case ITEM_ORDER:
            rc = load_orders(l, r, l->filter != NULL ? 1 : PREFETCHED_ORDERS, e);
            break;
        case ITEM_KV: rc = load_kv(l, r, e); break;
        case ITEM_LEDGER: rc = ledger_load(l->store, r, e); break;
        case ITEM_RESULT: rc = load_result(l, r, e); break;
        default: return loader_corrupt(e, "unknown kind of object");
        }
        l->counts[kind]++;
    }
    return rc;
}

/* ---- Blocks ---- */

/* Starts loading a chart or a policy, whose bytes follow in BLOCK_DATA blocks. */
static int load_blob(struct store_loader *l, struct reader *r, struct error *e)
{
    uint8_t kind = reader_u8(r);
    l->blob_bytes = reader_u64(r);
    if (r->failed || l->blob_open || (kind != ITEM_CHART && kind != ITEM_POLICY)) {
        return loader_corrupt(e, "unexpected large object");
    }
    l->blob_kind = (enum item_kind)kind;
    l->blob_open = true;
    buf_clear(&l->blob);
    buf_clear(&l->blob_head);
    /* The rest of the block holds metadata, such as the chart's ID. Keep it until the content has
     * arrived. */
    buf_put(&l->blob_head, r->p, reader_left(r));
    return l->blob_head.failed ? no_memory(e) : 0;
}

/* Appends a BLOCK_DATA block to the chart or policy that is being loaded. */
static int load_data(struct store_loader *l, struct reader *r, struct error *e)
{
    size_t len = reader_left(r);
    if (!l->blob_open || len == 0 || len > l->blob_bytes - l->blob.len) {
        return loader_corrupt(e, "unexpected data");
    }
    buf_put(&l->blob, r->p, len);
    return l->blob.failed ? no_memory(e) : 0;
}

/* Adds the chart or policy that is being loaded to the store, once all its bytes have arrived. */
static int finish_blob(struct store_loader *l, struct error *e)
{
    if (!l->blob_open || l->blob.len < l->blob_bytes) {
        return 0;
    }
    l->blob_open = false;
    l->counts[l->blob_kind]++;
    return loader_add_blob(l, e);
}

/* Loads the snapshot's first block, which has the store's time and log index. */
static int load_meta(struct store_loader *l, struct reader *r, struct error *e)
{
    if (!meta_get(r, &l->meta)) {
        return loader_corrupt(e, "malformed first block");
    }
    l->meta_seen = true;
    l->store->time_ms = l->meta.time_ms;
    l->store->index = l->meta.index;
    return 0;
}

/* Checks the object counts in the snapshot's last block against the objects that were loaded. It
 * also fails if a chart or policy is still incomplete (l->blob_open). */
static int load_counts(struct store_loader *l, struct reader *r, struct error *e)
{
    int kinds = item_kinds_counted(l->counts);
    bool counts_match = !l->blob_open && reader_left(r) == (size_t)kinds * sizeof l->counts[0];
    for (int i = 0; counts_match && i < kinds; i++) {
        counts_match = reader_u64(r) == l->counts[i];
    }
    if (!counts_match) {
        return loader_corrupt(e, "objects are missing at the end");
    }
    l->ended = true;
    return 0;
}

/* Loads one snapshot block according to its type, and checks that a block of that type may occur at
 * this point. */
static int load_block(struct store_loader *l, uint8_t type, struct reader *r, struct error *e)
{
    /* BLOCK_META must come first and only once, and nothing may follow BLOCK_END. */
    bool is_meta = type == BLOCK_META, expect_meta = !l->meta_seen;
    if (l->ended || is_meta != expect_meta) {
        return loader_corrupt(e, "a block out of order");
    }
    int rc;
    switch (type) {
    case BLOCK_META: return load_meta(l, r, e);
    case BLOCK_ITEMS: return load_items(l, r, e);
    case BLOCK_BLOB: rc = load_blob(l, r, e); break;
    case BLOCK_DATA: rc = load_data(l, r, e); break;
    case BLOCK_END: return load_counts(l, r, e);
    default: return loader_corrupt(e, "unknown kind of block");
    }
    /* BLOCK_BLOB and BLOCK_DATA carry a chart or a policy. Store it if it is now complete. */
    return rc != 0 ? rc : finish_blob(l, e);
}

/* Processes the header or one block from the start of the input. Sets *used to the number of bytes
 * consumed, or to 0 if more input is needed. */
static int consume_block(struct store_loader *l, const uint8_t *p, size_t len, size_t *used,
                         struct error *e)
{
    *used = 0;
    struct reader r;
    reader_init(&r, p, len);
    if (!l->head_seen) {
        if (len < SNAPSHOT_HEAD_BYTES) {
            return 0;
        }
        /* The header is 8 magic bytes and the format version. */
        if (memcmp(p, SNAPSHOT_MAGIC, MAGIC_BYTES) != 0) {
            return loader_corrupt(e, "not a snapshot");
        }
        (void)reader_raw(&r, MAGIC_BYTES);
        if (reader_u32(&r) != SNAPSHOT_VERSION) {
            return loader_corrupt(e, "unsupported format version");
        }
        l->head_seen = true;
        l->checksum = snapshot_checksum(p, SNAPSHOT_HEAD_BYTES, 0);
        *used = SNAPSHOT_HEAD_BYTES;
        return 0;
    }
    /* A block is a type and a length (5 bytes together), the data, and an 8-byte checksum that is
     * chained from the previous block's. */
    uint8_t type = reader_u8(&r);
    uint32_t bytes = reader_u32(&r);
    if (!r.failed && bytes > SNAPSHOT_BLOCK_MAX) {
        return loader_corrupt(e, "a block is too long");
    }
    if (r.failed || reader_left(&r) < (size_t)bytes + BLOCK_CHECKSUM_BYTES) {
        return 0;
    }
    const uint8_t *data = reader_raw(&r, bytes);
    l->checksum = snapshot_checksum(p, BLOCK_PREFIX_BYTES + (size_t)bytes, l->checksum);
    if (reader_u64(&r) != l->checksum) {
        return loader_corrupt(e, "checksum mismatch");
    }
    *used = SNAPSHOT_FRAME_BYTES + (size_t)bytes;
    struct reader block;
    reader_init(&block, data, bytes);
    return load_block(l, type, &block, e);
}

int store_load_feed(struct store_loader *l, const void *data, size_t len, struct error *e)
{
    buf_put(&l->input, data, len);
    if (l->input.failed) {
        return no_memory(e);
    }
    size_t at = 0, used;
    int rc;
    do {
        rc = consume_block(l, l->input.data + at, l->input.len - at, &used, e);
        at += used;
    } while (rc == 0 && used > 0);
    if (at > 0) {
        memmove(l->input.data, l->input.data + at, l->input.len - at);
        l->input.len -= at;
    }
    return rc;
}

int store_load_end(struct store_loader *l, struct store **out, struct error *e)
{
    int rc = l->ended && l->input.len == 0
                 ? loader_link(l, e)
                 : loader_corrupt(e, "truncated, or followed by extra data");
    if (rc == 0 && l->latest_ms > store_latest_ms(l->store)) {
        rc = loader_corrupt(e, "an order, result or policy is newer than the snapshot");
    }
    if (rc == 0) {
        *out = l->store;
        l->store = NULL;
    }
    store_load_abort(l); /* After success, this frees only the loader. */
    return rc;
}

/* Only the small META block at the start is read and verified. The rest is verified when the
 * snapshot is loaded. */
int store_snapshot_peek(const void *data, size_t len, struct store_snapshot_facts *out,
                        struct error *e)
{
    struct reader r, meta;
    struct snapshot_meta m;
    reader_init(&r, data, len);
    const uint8_t *head = reader_raw(&r, SNAPSHOT_HEAD_BYTES);
    if (head == NULL || memcmp(head, SNAPSHOT_MAGIC, MAGIC_BYTES) != 0) {
        return error_set(e, ERR_CORRUPT, "not a snapshot");
    }
    /* A block is a type and a length (5 bytes together), the body, and a checksum of all three. The
     * first block's checksum is seeded with the checksum of the file header. */
    const uint8_t *block = r.p;
    uint8_t type = reader_u8(&r);
    size_t bytes = reader_u32(&r);
    const uint8_t *body = reader_raw(&r, bytes);
    uint64_t sum = reader_u64(&r);
    uint64_t head_sum = snapshot_checksum(head, SNAPSHOT_HEAD_BYTES, 0);
    if (r.failed || type != BLOCK_META ||
        sum != snapshot_checksum(block, BLOCK_PREFIX_BYTES + bytes, head_sum)) {
        return error_set(e, ERR_CORRUPT, "the snapshot's first block is damaged");
    }
    reader_init(&meta, body, bytes);
    if (!meta_get(&meta, &m)) {
        return error_set(e, ERR_CORRUPT, "the snapshot's first block is malformed");
    }
    *out =
        (struct store_snapshot_facts){ .time_ms = m.time_ms, .index = m.index, .digest = m.digest };
    return 0;
}
