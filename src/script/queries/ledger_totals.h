/* Computes reports, which sum up the ledger's entries for one or more time intervals, grouped by
 * any of the entries' fields. The work is divided into time slices.
 *
 * Entries never change, so each node precomputes the totals of blocks of consecutive committed
 * entries. If a whole block falls into one time interval, a report uses these totals instead of
 * reading the block's entries. The block summaries are only a local cache: a report reads any
 * entries that have no summary yet. */
#ifndef USHER_SCRIPT_LEDGER_TOTALS_H
#define USHER_SCRIPT_LEDGER_TOTALS_H

#include "script/queries/work_slice.h"
#include "store/store.h"

#define REPORT_ROWS_MAX 50000

enum report_field {
    REPORT_CURRENCY,
    REPORT_USER,
    REPORT_METHOD,
    REPORT_EVENT,
    REPORT_CATEGORY,
    REPORT_TYPE,
    /* The event's production. A production is a show with several dates, and each date is an event.
     * The ledger does not store the production, so a report derives it from the event's ID. */
    REPORT_PRODUCTION,
    REPORT_FIELDS
};

/* The sums in a report. Amounts are in minor currency units. A cancellation is subtracted from
 * SUM_TICKETS, SUM_TICKET_PRICES and SUM_CHARGES. */
enum report_sum {
    SUM_PAYMENTS, /* The number of payments. */
    SUM_RECEIVED,
    SUM_REFUNDED, /* The amount refunded. Refunds that are still owed do not count. */
    SUM_TICKETS,  /* The number of tickets. */
    SUM_TICKET_PRICES,
    /* Fees, taxes, discounts and adjustments. They are counted in rows whose fields REPORT_CATEGORY
     * and REPORT_TYPE are empty. */
    SUM_CHARGES,
    REPORT_SUMS
};

/* The sums of one group. Fields that the report does not group by are empty. */
struct report_row {
    uint32_t interval; /* Counted from 0. */
    struct span fields[REPORT_FIELDS];
    int64_t sums[REPORT_SUMS];
};

/* A hash table of rows. Zero it before first use. */
struct row_table {
    struct buf keys; /* Each row's key, which encodes its time interval and its field values. */
    struct buf rows; /* An array of struct stored_row. */
    uint32_t *buckets;
    uint32_t buckets_count, count;
};
/* Decodes the table's row number `at`, counted from 0, into `out`. The spans in `out` are valid
 * until the table changes. */
void row_table_read(const struct row_table *t, uint32_t at, struct report_row *out);
void row_table_close(struct row_table *t);

/* Precomputed totals, with one summary for each block of consecutive ledger entries. Zero the
 * struct before first use, and free its memory with ledger_summaries_close(). */
struct ledger_summaries {
    struct block_summary **blocks;
    uint32_t blocks_count; /* The last block may be incomplete. */
    uint32_t entries;      /* The number of ledger entries that have been summarized. */
    uint32_t committed;    /* At least this many entries are committed. */
};
void ledger_summaries_close(struct ledger_summaries *all);
/* Adds new ledger entries to the summaries for one time slice. Returns true if more work may be
 * left, so that the caller should call again soon. */
bool ledger_summaries_update(struct ledger_summaries *all, struct store *s,
                             struct work_slice slice);

/* Returns the number of committed ledger entries. Do not call it between store_rewind() and
 * store_replay(). */
uint32_t ledger_committed_count(struct store *s);

/* The state of a report that is being computed. The caller zeroes the struct and sets the inputs,
 * which are the members from `bounds` through `entries`. Call report_close() when done. */
struct report_run {
    /* Ascending times in ms since 1970, at least two. Interval i includes bounds[i] and excludes
     * bounds[i + 1]. */
    const uint64_t *bounds;
    uint32_t bounds_count;
    /* If true, the report adds up tickets and charges instead of payments and refunds. */
    bool sales;
    bool group_by[REPORT_FIELDS];
    /* Filters: the value that each field must have. A span whose `data` is NULL accepts any
     * value. */
    struct span only[REPORT_FIELDS];
    uint32_t entries; /* The report covers this many entries, all committed. */

    uint32_t entries_read;
    struct row_table result;
    /* A cache that maps each event to its production (the show of which the event is one date). The
     * production's ID is a prefix of the event's ID, so the cache stores only the prefix length. */
    struct row_table productions;
};
/* Frees a report's memory. It may be called more than once. */
void report_close(struct report_run *run);
/* Continues a report, and sets *done when run->result is complete. Returns 0, ERR_NOMEM, or
 * ERR_LIMIT if there are more than REPORT_ROWS_MAX rows or a sum does not fit in 64 bits. */
int report_continue(const struct ledger_summaries *all, const struct store *s,
                    struct report_run *run, struct work_slice slice, bool *done, struct error *e);

#endif
