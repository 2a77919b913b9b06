/* Implements store/removals.h in the key-value data. Retiring a season deletes very many orders, so
 * the removals share keys.
 *
 * New removals are appended to the chunk OPEN_KEY. A full chunk moves to a key with the index and
 * the number of its last removal. A value is a JSON string with the time of the last removal in
 * hexadecimal, and then in base64:
 *
 *   varint the first removal's number
 *   each removal   varint index, varint serial number, the ID as a length and bytes */
#include "store/removals.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/work.h"
#include "store/effects/effects_impl.h"

#define PREFIX         "\1gone:"
#define OPEN_KEY       PREFIX "~" /* It sorts last. */
#define HORIZON_RECORD "removals-horizon"
#define DIGITS         12 /* Indexes, numbers and times have 48 bits. */
#define KEY_BYTES      (sizeof PREFIX + 2 * (size_t)DIGITS)
#define FULL_BYTES     700
/* Room for the removal that makes a chunk full, and for the padding of base64. */
#define CHUNK_BYTES    (FULL_BYTES + ID_BYTES_MAX + 64)

struct chunk {
    uint8_t bytes[CHUNK_BYTES];
    size_t len;
    struct reader rest;
    struct store_removal row; /* The last one that was read. */
};

static uint64_t hex_at(struct span text, size_t at)
{
    char digits[DIGITS + 1] = "";
    if (text.len >= at + DIGITS) {
        memcpy(digits, text.data + at, DIGITS);
    }
    return strtoull(digits, NULL, 16);
}

/* A malformed value counts as an empty chunk. */
static void chunk_open(struct chunk *c, struct span value)
{
    const size_t len = value.len > DIGITS + 2 ? value.len - DIGITS - 2 : 0;
    struct buf bytes = { .data = c->bytes, .cap = sizeof c->bytes };
    bool is_read = len > 0 && len / 4 * 3 <= bytes.cap &&
                   base64_read(&bytes, span_make(value.data + 1 + DIGITS, len));
    c->len = is_read ? bytes.len : 0;
    struct reader r;
    reader_init(&r, c->bytes, c->len);
    c->row = (struct store_removal){ .number = c->len > 0 ? reader_varint(&r) - 1 : 0 };
    c->rest = r;
}

static bool chunk_next(struct chunk *c)
{
    struct store_removal row = { .number = c->row.number + 1 };
    row.index = reader_varint(&c->rest);
    row.serial = reader_varint(&c->rest);
    row.id = reader_bytes(&c->rest);
    if (!c->rest.failed) {
        c->row = row;
    }
    return !c->rest.failed;
}

static void chunk_read_to_end(struct chunk *c, struct span value)
{
    for (chunk_open(c, value); chunk_next(c);) {
    }
}

static struct span full_key(uint64_t index, uint64_t number, char out[KEY_BYTES])
{
    const uint64_t mask = (UINT64_C(1) << 4 * DIGITS) - 1;
    (void)snprintf(out, KEY_BYTES, PREFIX "%012" PRIx64 "%012" PRIx64, index & mask, number & mask);
    return span_of(out);
}

/* ---- Adding ---- */

static int set_key(struct store *s, struct span key, struct span value, struct error *e)
{
    return change_kv(s, kv_find(s, key), key, value, e);
}

int removals_add(struct store *s, struct span id, uint64_t serial, struct error *e)
{
    struct span old = SPAN_EMPTY;
    struct chunk c;
    (void)store_kv(s, span_of(OPEN_KEY), &old);
    chunk_read_to_end(&c, old);
    struct buf bytes = { .data = c.bytes, .len = c.len, .cap = sizeof c.bytes };
    if (bytes.len >= FULL_BYTES) {
        char key[KEY_BYTES];
        int rc = set_key(s, full_key(c.row.index, c.row.number, key), old, e);
        if (rc != 0) {
            return rc;
        }
        bytes.len = 0;
    }
    if (bytes.len == 0) {
        buf_put_varint(&bytes, c.row.number + 1);
    }
    buf_put_varint(&bytes, s->index);
    buf_put_varint(&bytes, serial);
    buf_put_span(&bytes, id);
    struct buf value = BUF_INIT;
    buf_printf(&value, "\"%012" PRIx64, s->time_ms);
    base64_put(&value, buf_span(&bytes));
    buf_put_u8(&value, '"');
    int rc = value.failed ? no_memory(e) : set_key(s, span_of(OPEN_KEY), buf_span(&value), e);
    buf_free(&value);
    return rc;
}

/* ---- Reading ---- */

struct removal_listing {
    uint64_t index, number;
    bool (*cb)(void *arg, const struct store_removal *r);
    void *arg;
};

static bool list_chunk(void *arg, const struct kv *kv)
{
    const struct removal_listing *l = arg;
    work_done += WORK_PER_RECORD;
    if (!span_is(kv->key, OPEN_KEY) && hex_at(kv->key, strlen(PREFIX) + DIGITS) <= l->number) {
        return true;
    }
    struct chunk c;
    for (chunk_open(&c, kv->value); chunk_next(&c);) {
        work_done += WORK_PER_RECORD;
        if (c.row.index > l->index && c.row.number > l->number && !l->cb(l->arg, &c.row)) {
            return false;
        }
    }
    return true;
}

void store_removals(const struct store *s, uint64_t index, uint64_t number,
                    bool (*cb)(void *arg, const struct store_removal *r), void *arg)
{
    char after[KEY_BYTES];
    struct removal_listing l = { index, number, cb, arg };
    store_keys(s, span_of(PREFIX), full_key(index, UINT64_MAX, after), list_chunk, &l);
}

/* An ID may have been deleted twice, so this keeps the last match. */
static bool note_serial(void *arg, const struct store_removal *r)
{
    struct store_removal *wanted = arg;
    if (r->serial != 0 && span_eq(r->id, wanted->id)) {
        wanted->serial = r->serial;
    }
    return true;
}

uint64_t store_removed_order_serial(const struct store *s, struct span id)
{
    struct store_removal wanted = { .id = id };
    store_removals(s, 0, 0, note_serial, &wanted);
    return wanted.serial;
}

/* ---- Dropping ---- */

uint64_t store_removals_horizon(const struct store *s)
{
    const struct span record = store_record(s, span_of(HORIZON_RECORD));
    struct reader r;
    reader_init(&r, record.len > 0 ? record.data : "", record.len);
    return reader_u64(&r);
}

static bool find_oldest(const struct store *s, struct kv *out)
{
    out->key = store_key_at(s, span_of(PREFIX), 0);
    return out->key.len > 0 && store_kv(s, out->key, &out->value);
}

uint64_t store_oldest_removals_ms(const struct store *s)
{
    struct kv oldest;
    return find_oldest(s, &oldest) ? hex_at(oldest.value, 1) : UINT64_MAX;
}

int store_drop_oldest_removals(struct store *s, struct error *e)
{
    struct kv oldest;
    const bool is_found = find_oldest(s, &oldest);
    ASSERT(is_found);
    struct chunk c;
    chunk_read_to_end(&c, oldest.value);
    uint8_t bytes[sizeof c.row.index];
    struct buf horizon = { .data = bytes, .cap = sizeof bytes };
    buf_put_u64(&horizon, c.row.index);
    const struct effect raise = { .kind = EFFECT_RECORD_SET,
                                  .id = span_of(HORIZON_RECORD),
                                  .text = buf_span(&horizon) };
    const struct effect drop = { .kind = EFFECT_KV_SET, .id = oldest.key };
    int rc = store_do(s, &raise, e);
    return rc != 0 ? rc : store_do(s, &drop, e);
}
