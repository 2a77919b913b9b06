/* Computes reports from the ledger. See ledger_totals.h.
 *
 * Each ledger entry is turned into rows: one for a payment or refund, one for each sale line and
 * one for the charges. For each block of consecutive entries, a precomputed summary adds up the
 * rows that agree in every field (currency, user, event and so on). A report adds up rows from
 * summaries or from single entries, and groups them only by the fields that the caller requested.
 *
 * The summaries stay valid when a snapshot replaces the store, because the new ledger starts with
 * the same committed entries. */
#include "script/queries/ledger_totals.h"

#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/limits.h"
#include "base/mem.h"
#include "store/ledger/ledger.h"

#define BLOCK_ENTRIES     8192u
/* A block of ledger entries caches its totals only if they have at most this many rows. More rows
 * would cost much memory and save little time. */
#define BLOCK_ROWS_MAX    (BLOCK_ENTRIES / 4)
/* How many entries are read between two checks of whether the time slice is over. */
#define ENTRIES_PER_CHECK 32
#define MINUTE_MS         60000

struct block_summary {
    uint64_t earliest_ms, latest_ms;
    bool has_totals;
    struct row_table totals;
    /* Each entry's time in minutes. A report uses it to skip the entries outside its period without
     * decoding them. A binary search would not work, because imported entries are not sorted by
     * time. */
    uint32_t minutes[BLOCK_ENTRIES];
};

/* ---- Tables of rows ---- */

struct stored_row {
    int64_t sums[REPORT_SUMS];
    uint32_t key_at, key_len;
    uint32_t hash;
    /* The position of the next row in the same hash bucket, counted from 1, or 0 for none. */
    uint32_t next;
};

static struct stored_row *stored_row_at(const struct row_table *t, uint32_t at)
{
    return (struct stored_row *)(void *)t->rows.data + at;
}

void row_table_read(const struct row_table *t, uint32_t at, struct report_row *out)
{
    const struct stored_row *row = stored_row_at(t, at);
    struct reader key;
    reader_init(&key, t->keys.data + row->key_at, row->key_len);
    out->interval = (uint32_t)reader_varint(&key);
    for (int i = 0; i < REPORT_FIELDS; i++) {
        out->fields[i] = reader_bytes(&key);
    }
    memcpy(out->sums, row->sums, sizeof out->sums);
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

/* Returns the stored row of the group that `row` belongs to, and creates it if necessary. Returns
 * NULL if memory runs out. */
static struct stored_row *find_or_add_group(struct row_table *t, const struct report_row *row)
{
    /* Encode the row's key at the end of t->keys. If a group with that key already exists, the new
     * copy of the key is removed again. */
    size_t start = t->keys.len;
    buf_put_varint(&t->keys, row->interval);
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
            return existing;
        }
        n = existing->next;
    }
    buf_put(&t->rows, &added, sizeof added);
    if (t->rows.failed) {
        return NULL;
    }
    link_row(t, t->count);
    return stored_row_at(t, t->count++);
}

/* Adds a row's sums to those of its group. Returns 0, ERR_NOMEM or ERR_LIMIT. */
static int add_row(struct row_table *t, const struct report_row *row, uint32_t rows_max,
                   struct error *e)
{
    struct stored_row *group = find_or_add_group(t, row);
    if (group == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory for the report");
    }
    if (t->count > rows_max) {
        return error_set(e, ERR_LIMIT, "the report has more than %u rows", rows_max);
    }
    for (int i = 0; i < REPORT_SUMS; i++) {
        if (__builtin_add_overflow(group->sums[i], row->sums[i], &group->sums[i])) {
            return error_set(e, ERR_LIMIT, "a sum in the report does not fit in 64 bits");
        }
    }
    return 0;
}

/* ---- The rows of an entry ---- */

typedef int (*report_row_cb)(void *arg, struct report_row *row, struct error *e);

/* Returns a report row with a ledger entry's currency, user and event, and no amounts. */
static struct report_row row_for_entry(const struct ledger_entry *entry)
{
    return (struct report_row){ .fields = { [REPORT_CURRENCY] = entry->currency,
                                            [REPORT_USER] = entry->user,
                                            [REPORT_EVENT] = entry->event } };
}

/* If a ledger entry records a payment or a refund, calls `cb` with a report row for it, and returns
 * the result of `cb`. */
static int visit_money(const struct ledger_entry *entry, report_row_cb cb, void *arg,
                       struct error *e)
{
    if (entry->kind != LEDGER_PAYMENT && entry->kind != LEDGER_REFUND) {
        return 0;
    }
    struct report_row row = row_for_entry(entry);
    row.fields[REPORT_METHOD] = entry->method;
    row.sums[SUM_PAYMENTS] = entry->kind == LEDGER_PAYMENT;
    row.sums[entry->kind == LEDGER_PAYMENT ? SUM_RECEIVED : SUM_REFUNDED] = entry->amount;
    return cb(arg, &row, e);
}

/* Calls `cb` once for each sale line of a ledger entry, and then once for the entry's charges, if
 * it has any. The charges are the amount sold minus the ticket prices. Stops at the first error
 * from `cb` and returns its code. Reading advances entry->lines, so the lines can be visited only
 * once. */
static int visit_sales(struct ledger_entry *entry, report_row_cb cb, void *arg, struct error *e)
{
    struct ledger_line line;
    /* `charges` is unsigned, because the subtractions below can overflow. Signed overflow would be
     * undefined behavior. */
    uint64_t charges = (uint64_t)entry->sold;
    while (ledger_next_line(entry, &line)) {
        struct report_row row = row_for_entry(entry);
        row.fields[REPORT_EVENT] = line.event;
        row.fields[REPORT_CATEGORY] = line.category;
        row.fields[REPORT_TYPE] = line.type;
        row.sums[SUM_TICKETS] = line.count;
        row.sums[SUM_TICKET_PRICES] = line.amount;
        charges -= (uint64_t)line.amount;
        if (cb(arg, &row, e) != 0) {
            return e->code;
        }
    }
    struct report_row row = row_for_entry(entry);
    row.sums[SUM_CHARGES] = (int64_t)charges;
    return charges != 0 ? cb(arg, &row, e) : 0;
}

/* ---- Summaries of blocks ---- */

/* Temporarily undoes the uncommitted changes. */
uint32_t ledger_committed_count(struct store *s)
{
    store_rewind(s);
    uint32_t count = ledger_count(s);
    store_replay(s);
    return count;
}

void ledger_summaries_close(struct ledger_summaries *all)
{
    for (uint32_t i = 0; i < all->blocks_count; i++) {
        row_table_close(&all->blocks[i]->totals);
        mem_free(all->blocks[i]);
    }
    mem_free(all->blocks);
}

/* Appends an empty summary for the next block of ledger entries. Returns false if memory runs
 * out. */
static bool add_block(struct ledger_summaries *all)
{
    struct block_summary **blocks =
        mem_realloc(all->blocks, sizeof *blocks * (all->blocks_count + 1));
    if (blocks == NULL) {
        return false;
    }
    all->blocks = blocks;
    struct block_summary *block = mem_zalloc(sizeof *block);
    if (block == NULL) {
        return false;
    }
    block->earliest_ms = UINT64_MAX;
    block->has_totals = true;
    blocks[all->blocks_count++] = block;
    return true;
}

/* Converts a time from milliseconds to whole minutes, capped at UINT32_MAX. */
static uint32_t minute_of(uint64_t time_ms)
{
    return time_ms / MINUTE_MS < UINT32_MAX ? (uint32_t)(time_ms / MINUTE_MS) : UINT32_MAX;
}

static int add_to_block(void *arg, struct report_row *row, struct error *e)
{
    struct block_summary *block = arg;
    return add_row(&block->totals, row, BLOCK_ROWS_MAX, e);
}

/* Adds a ledger entry to the time range and the totals of the block that contains it. If that
 * fails, the block's totals are discarded. */
static void summarize_entry(struct block_summary *block, const struct store *s, uint32_t serial)
{
    struct ledger_entry entry;
    struct error e;
    ledger_read(s, serial, &entry);
    /* Serial numbers start at 1. */
    block->minutes[(serial - 1) % BLOCK_ENTRIES] = minute_of(entry.time_ms);
    block->earliest_ms = entry.time_ms < block->earliest_ms ? entry.time_ms : block->earliest_ms;
    block->latest_ms = entry.time_ms > block->latest_ms ? entry.time_ms : block->latest_ms;
    if (block->has_totals && (visit_money(&entry, add_to_block, block, &e) != 0 ||
                              visit_sales(&entry, add_to_block, block, &e) != 0)) {
        block->has_totals = false; /* Reports read this block's entries instead. */
        row_table_close(&block->totals);
    }
}

bool ledger_summaries_update(struct ledger_summaries *all, struct store *s, struct work_slice slice)
{
    uint32_t block_number = all->entries / BLOCK_ENTRIES;
    uint64_t block_end = ((uint64_t)block_number + 1) * BLOCK_ENTRIES;
    /* A block of ledger entries is summarized only once all its entries exist and have committed.
     * all->committed caches the number of committed entries. */
    if (ledger_count(s) < block_end) {
        return false;
    }
    if (all->committed < block_end) {
        all->committed = ledger_committed_count(s);
    }
    if (all->committed < block_end || (block_number == all->blocks_count && !add_block(all))) {
        return false;
    }
    do {
        summarize_entry(all->blocks[block_number], s, ++all->entries);
    } while (all->entries < block_end &&
             (all->entries % ENTRIES_PER_CHECK != 0 || !slice.over(slice.arg)));
    return true;
}

/* ---- Reports ---- */

/* Returns how many of the report's interval boundaries are at or before `time_ms`. That is 0 before
 * the report's period, i + 1 within interval i, and run->bounds_count after the period. */
static uint32_t bounds_passed(const struct report_run *run, uint64_t time_ms)
{
    uint32_t low = 0, high = run->bounds_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (run->bounds[middle] <= time_ms) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void report_close(struct report_run *run)
{
    row_table_close(&run->result);
    row_table_close(&run->productions);
}

/* Returns the length of the production ID at the start of an event ID, or 0 if the event belongs to
 * no production. A production is a show with several dates. Each date is an event, whose ID is the
 * production's ID, a hyphen and a number. An unrelated event can have an ID of that form too, so
 * the function also checks the store. */
static size_t production_id_length(const struct store *s, struct span event)
{
    size_t number_at = event.len;
    while (number_at > 0 && event.data[number_at - 1] >= '0' && event.data[number_at - 1] <= '9') {
        number_at--;
    }
    /* The event's ID must have the form PRODUCTION-NUMBER, where neither part is empty. */
    if (number_at < 2 || number_at == event.len || event.data[number_at - 1] != '-') {
        return 0;
    }
    char key[2 * ID_BYTES_MAX + 32];
    struct span id = span_make(event.data, number_at - 1), value;
    /* Look up the key that links the event to its production (see lua/engine/productions.lua). A
     * removed event no longer has that key, so look up the production's own key instead. The byte
     * \1 marks these keys as internal. */
    if (store_event(s, event) != NULL) {
        (void)snprintf(key, sizeof key, "\1production-date:%.*s:%.*s", SPAN_ARG(id),
                       SPAN_ARG(event));
    } else {
        (void)snprintf(key, sizeof key, "\1production:%.*s", SPAN_ARG(id));
    }
    return store_kv(s, span_of(key), &value) ? id.len : 0;
}

/* Sets the production (the show that the event is a date of) in a report row, from the row's event
 * ID. Returns false if memory runs out. */
static bool set_production(struct report_run *run, const struct store *s, struct report_row *row)
{
    struct span event = row->fields[REPORT_EVENT];
    /* An event's ID starts with the ID of its production. run->productions caches the length of
     * that prefix. It has one row per event, and stores the length in the row's sums[0]. */
    uint32_t count_before = run->productions.count;
    struct stored_row *cached =
        find_or_add_group(&run->productions, &(struct report_row){ .fields[REPORT_EVENT] = event });
    if (cached == NULL) {
        return false;
    }
    int64_t *id_length = &cached->sums[0];
    bool is_new_row = run->productions.count > count_before;
    if (is_new_row) {
        *id_length = (int64_t)production_id_length(s, event);
    }
    row->fields[REPORT_PRODUCTION] = span_make(event.data, (size_t)*id_length);
    return true;
}

struct interval_target {
    struct report_run *run;
    const struct store *store;
    uint32_t interval;
};

/* Adds the sums of `row` to the matching group in one time interval of a report. `arg` is the
 * struct interval_target. A sales report skips rows of payments and refunds, and a payments report
 * skips all other rows. Rows that fail a filter in run->only are skipped too. Fields that the
 * report does not group by are cleared in `row`. */
static int add_to_report(void *arg, struct report_row *row, struct error *e)
{
    const struct interval_target *target = arg;
    struct report_run *run = target->run;
    bool is_payment_row = row->sums[SUM_RECEIVED] != 0 || row->sums[SUM_REFUNDED] != 0;
    bool is_sales_report = run->sales;
    if (is_sales_report ? is_payment_row : !is_payment_row) {
        return 0;
    }
    bool by_production =
        run->group_by[REPORT_PRODUCTION] || run->only[REPORT_PRODUCTION].data != NULL;
    if (by_production && !set_production(run, target->store, row)) {
        return error_set(e, ERR_NOMEM, "out of memory for the report");
    }
    for (int i = 0; i < REPORT_FIELDS; i++) {
        if (run->only[i].data != NULL && !span_eq(run->only[i], row->fields[i])) {
            return 0;
        }
        row->fields[i].len = run->group_by[i] ? row->fields[i].len : 0;
    }
    row->interval = target->interval;
    return add_row(&run->result, row, REPORT_ROWS_MAX, e);
}

/* Adds one ledger entry to the report, if its time is within the report's period. */
static int report_entry(struct report_run *run, const struct store *s, uint32_t serial,
                        struct error *e)
{
    struct ledger_entry entry;
    ledger_read(s, serial, &entry);
    uint32_t passed = bounds_passed(run, entry.time_ms);
    if (passed == 0 || passed == run->bounds_count) { /* Before or after the period. */
        return 0;
    }
    struct interval_target target = { .run = run, .store = s, .interval = passed - 1 };
    return run->sales ? visit_sales(&entry, add_to_report, &target, e)
                      : visit_money(&entry, add_to_report, &target, e);
}

/* Adds the current block's next ledger entries to the report, at most ENTRIES_PER_CHECK of them.
 * `block` is the block's summary, or NULL if there is none. With a summary, entries outside the
 * report's period are skipped without being decoded. */
static int report_entries(struct report_run *run, const struct store *s,
                          const struct block_summary *block, struct error *e)
{
    uint32_t first_minute = minute_of(run->bounds[0]),
             last_minute = minute_of(run->bounds[run->bounds_count - 1]);
    uint32_t decoded = 0;
    do {
        /* If `block` is NULL, the entry's time is not known yet. Use `first_minute` in that case,
         * so that the entry passes the range check below. */
        uint32_t minute =
            block != NULL ? block->minutes[run->entries_read % BLOCK_ENTRIES] : first_minute;
        run->entries_read++;
        if (minute >= first_minute && minute <= last_minute) {
            decoded++;
            /* Serial numbers start at 1, so `entries_read` is now this entry's serial number. */
            if (report_entry(run, s, run->entries_read, e) != 0) {
                return e->code;
            }
        }
    } while (decoded < ENTRIES_PER_CHECK && run->entries_read < run->entries &&
             run->entries_read % BLOCK_ENTRIES != 0);
    return 0;
}

/* Adds a block's precomputed totals to one interval of the report. */
static int report_totals(struct interval_target target, const struct row_table *totals,
                         struct error *e)
{
    for (uint32_t at = 0; at < totals->count; at++) {
        struct report_row row;
        row_table_read(totals, at, &row);
        if (add_to_report(&target, &row, e) != 0) {
            return e->code;
        }
    }
    return 0;
}

/* Advances the report by one step. It adds a whole block's precomputed totals, skips a block
 * outside the period, or else reads a few individual entries. */
static int report_step(const struct ledger_summaries *all, const struct store *s,
                       struct report_run *run, struct error *e)
{
    uint32_t block_number = run->entries_read / BLOCK_ENTRIES;
    const struct block_summary *block =
        block_number < all->entries / BLOCK_ENTRIES ? all->blocks[block_number] : NULL;
    /* Read individual entries if the block has no summary, if part of the block has already been
     * read, or if less than a whole block remains. */
    if (block == NULL || run->entries_read % BLOCK_ENTRIES != 0 ||
        run->entries - run->entries_read < BLOCK_ENTRIES) {
        return report_entries(run, s, block, e);
    }
    /* A sorted list of boundary times divides the report's period into intervals. A time before the
     * first boundary or after the last one is outside the period. */
    uint32_t boundaries_passed = bounds_passed(run, block->earliest_ms);
    bool outside = boundaries_passed == 0 || boundaries_passed == run->bounds_count;
    /* Read individual entries if the block spans a boundary, or if the block is inside the period
     * but has no totals. */
    if (boundaries_passed != bounds_passed(run, block->latest_ms) ||
        (!outside && !block->has_totals)) {
        return report_entries(run, s, block, e);
    }
    run->entries_read += BLOCK_ENTRIES;
    /* After n boundaries have passed, a time is in interval n - 1. */
    return outside ? 0
                   : report_totals((struct interval_target){ run, s, boundaries_passed - 1 },
                                   &block->totals, e);
}

int report_continue(const struct ledger_summaries *all, const struct store *s,
                    struct report_run *run, struct work_slice slice, bool *done, struct error *e)
{
    int code = 0;
    while (code == 0 && run->entries_read < run->entries) {
        code = report_step(all, s, run, e);
        if (slice.over(slice.arg)) {
            break;
        }
    }
    *done = run->entries_read == run->entries;
    return code;
}
