/* Adds up the lines of a bill in a hash table with open addressing. */
#include "store/ledger/bill.h"

#include <stddef.h>
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"

#define BUCKETS_PER_ROW 2

static bool share_row(const struct bill_line *a, const struct bill_line *b)
{
    bool same = a->kind == b->kind && a->flags == b->flags && a->taxes_count == b->taxes_count;
    for (unsigned i = 0; same && i < BILL_TEXTS; i++) {
        same = span_eq(a->text[i], b->text[i]);
    }
    for (uint32_t i = 0; same && i < a->taxes_count; i++) {
        const struct bill_tax *x = &a->taxes[i], *y = &b->taxes[i];
        same = x->rate == y->rate && x->included == y->included && span_eq(x->name, y->name);
    }
    return same;
}

static uint64_t mix_text(uint64_t hash, struct span text)
{
    return text.len > 0 ? hash_mix(hash, hash64(text.data, text.len)) : hash;
}

/* Returns the bucket that has the number of the line's row, counted from 1, or else an empty one.
 */
static uint32_t *bucket_of(const struct bill_table *t, const struct bill_line *line)
{
    uint64_t hash = mix_text(mix_text(line->kind, line->text[BILL_EVENT]), line->text[BILL_PLACE]);
    hash = mix_text(mix_text(hash, line->text[BILL_TYPE]), line->text[BILL_TEXT]);
    uint32_t mask = t->capacity * BUCKETS_PER_ROW - 1, at = (uint32_t)hash & mask;
    while (t->buckets[at] != 0 && !share_row(&t->rows[t->buckets[at] - 1], line)) {
        at = (at + 1) & mask;
    }
    return &t->buckets[at];
}

static bool grow(struct bill_table *t)
{
    uint32_t capacity = t->capacity == 0 ? 8 : t->capacity * 2;
    uint32_t *buckets = mem_zalloc(sizeof *buckets * capacity * BUCKETS_PER_ROW);
    struct bill_line *rows = buckets != NULL ? mem_realloc(t->rows, sizeof *rows * capacity) : NULL;
    if (rows == NULL) {
        mem_free(buckets);
        return false;
    }
    mem_free(t->buckets);
    t->buckets = buckets;
    t->rows = rows;
    t->capacity = capacity;
    for (uint32_t i = 0; i < t->count; i++) {
        *bucket_of(t, &rows[i]) = i + 1;
    }
    return true;
}

/* Wraps around instead of overflowing, because the store adds up lines before it accepts them. */
static void add(int64_t *sum, int64_t n, int sign)
{
    *sum = (int64_t)((uint64_t)*sum + (uint64_t)(n * sign));
}

void bill_table_add(struct bill_table *t, const struct bill_line *line, int sign)
{
    if (t->count == t->capacity && !grow(t)) {
        t->failed = true;
        return;
    }
    uint32_t *bucket = bucket_of(t, line);
    bool is_new = *bucket == 0;
    *bucket = is_new ? ++t->count : *bucket;
    struct bill_line *row = &t->rows[*bucket - 1];
    if (is_new) {
        memcpy(row, line, offsetof(struct bill_line, taxes));
        row->count = row->amount = 0;
    }
    add(&row->count, line->count, sign);
    add(&row->amount, line->amount, sign);
    for (uint32_t i = 0; i < line->taxes_count; i++) {
        const struct bill_tax *tax = &line->taxes[i];
        if (is_new) {
            row->taxes[i] = (struct bill_tax){ tax->name, tax->rate, tax->included, 0, 0 };
        }
        add(&row->taxes[i].base, tax->base, sign);
        add(&row->taxes[i].amount, tax->amount, sign);
    }
}

void bill_table_clear(struct bill_table *t)
{
    /* Clearing a large table would slow down the many small bills that follow it. */
    if (t->capacity > 64) {
        bill_table_close(t);
    } else if (t->count > 0) {
        memset(t->buckets, 0, sizeof *t->buckets * t->capacity * BUCKETS_PER_ROW);
    }
    t->count = 0;
    t->failed = false;
}

void bill_table_close(struct bill_table *t)
{
    mem_free(t->rows);
    mem_free(t->buckets);
    *t = (struct bill_table){ 0 };
}
