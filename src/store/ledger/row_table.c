/* Adds up the rows of a report in a hash table with chaining. See row_table.h. */
#include "store/ledger/row_table.h"

#include <string.h>

#include "base/hash.h"
#include "base/mem.h"

struct stored_row {
    uint32_t key_at, key_len;
    uint32_t hash;
    /* The position of the next row in the same hash bucket, counted from 1, or 0 for none. */
    uint32_t next;
    int64_t sums[];
};

static size_t row_bytes(const struct row_table *t)
{
    return sizeof(struct stored_row) + sizeof(int64_t) * t->sums_count;
}

static struct stored_row *stored_row_at(const struct row_table *t, uint32_t at)
{
    return (struct stored_row *)(void *)(t->rows.data + row_bytes(t) * at);
}

void row_table_read(const struct row_table *t, uint32_t at, struct report_row *out)
{
    const struct stored_row *row = stored_row_at(t, at);
    struct reader key;
    reader_init(&key, t->keys.data + row->key_at, row->key_len);
    out->interval = (uint32_t)reader_varint(&key);
    out->number = (uint32_t)reader_varint(&key);
    for (int i = 0; i < REPORT_FIELDS; i++) {
        out->fields[i] = reader_bytes(&key);
    }
    memset(out->sums, 0, sizeof out->sums);
    memcpy(out->sums, row->sums, sizeof *out->sums * t->sums_count);
}

void row_table_close(struct row_table *t)
{
    buf_free(&t->keys);
    buf_free(&t->rows);
    mem_free(t->buckets);
    *t = (struct row_table){ 0 };
}

static void link_row(struct row_table *t, uint32_t at)
{
    struct stored_row *row = stored_row_at(t, at);
    uint32_t *bucket = &t->buckets[row->hash & (t->buckets_count - 1)];
    row->next = *bucket;
    *bucket = at + 1; /* Links count from 1, because 0 ends a chain. */
}

/* Grows the hash table if necessary, so that it has more buckets than rows. Returns false if memory
 * runs out. */
static bool reserve_buckets(struct row_table *t)
{
    if (t->count < t->buckets_count) {
        return true;
    }
    uint32_t count = t->buckets_count == 0 ? 16 : t->buckets_count * 2;
    uint32_t *buckets = mem_zalloc(sizeof *buckets * count);
    if (buckets == NULL) {
        return false;
    }
    mem_free(t->buckets);
    t->buckets = buckets;
    t->buckets_count = count;
    for (uint32_t at = 0; at < t->count; at++) {
        link_row(t, at);
    }
    return true;
}

int64_t *row_table_sums(struct row_table *t, const struct report_row *row)
{
    static const int64_t zeros[REPORT_SUMS_MAX];
    /* Encode the row's key at the end of t->keys. If a group with that key already exists, the new
     * copy of the key is removed again. */
    size_t start = t->keys.len;
    buf_put_varint(&t->keys, row->interval);
    buf_put_varint(&t->keys, row->number);
    for (int i = 0; i < REPORT_FIELDS; i++) {
        buf_put_varint(&t->keys, row->fields[i].len);
        buf_put(&t->keys, row->fields[i].data, row->fields[i].len);
    }
    if (t->keys.failed || !reserve_buckets(t)) {
        return NULL;
    }
    const uint8_t *key = t->keys.data + start;
    struct stored_row added = { .key_at = (uint32_t)start,
                                .key_len = (uint32_t)(t->keys.len - start) };
    added.hash = (uint32_t)hash64(key, added.key_len);
    /* Search the bucket's chain. A link is a row number plus 1, and 0 ends the chain. */
    for (uint32_t n = t->buckets[added.hash & (t->buckets_count - 1)]; n != 0;) {
        struct stored_row *existing = stored_row_at(t, n - 1);
        if (existing->key_len == added.key_len &&
            memcmp(t->keys.data + existing->key_at, key, added.key_len) == 0) {
            t->keys.len = start;
            return existing->sums;
        }
        n = existing->next;
    }
    buf_put(&t->rows, &added, sizeof added);
    buf_put(&t->rows, zeros, sizeof *zeros * t->sums_count);
    if (t->rows.failed) {
        return NULL;
    }
    link_row(t, t->count);
    return stored_row_at(t, t->count++)->sums;
}

int row_table_add(struct row_table *t, const struct report_row *row, struct error *e)
{
    int64_t *sums = row_table_sums(t, row);
    if (sums == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory for the report");
    }
    for (uint32_t i = 0; i < t->sums_count; i++) {
        if (__builtin_add_overflow(sums[i], row->sums[i], &sums[i])) {
            return error_set(e, ERR_LIMIT, "a sum in the report does not fit in 64 bits");
        }
    }
    return 0;
}
