/* The rows of a report, and a hash table that adds up rows whose fields are equal. */
#ifndef USHER_STORE_ROW_TABLE_H
#define USHER_STORE_ROW_TABLE_H

#include "base/buf.h"
#include "base/error.h"

#define REPORT_SUMS_MAX 17

enum report_field {
    REPORT_CURRENCY,
    REPORT_METHOD,
    REPORT_KIND, /* What a row of the tax report stands for. */
    REPORT_NAME,
    /* The fields from here on can have very many values. */
    REPORT_USER,
    REPORT_EVENT,
    REPORT_CATEGORY,
    REPORT_TYPE,
    /* The event's production. A production is a show with several dates, and each date is an event.
     * The ledger does not store the production, so a report derives it from the event's ID. */
    REPORT_PRODUCTION,
    REPORT_FIELDS
};

/* The sums of one group. Fields that the report does not group by are empty. */
struct report_row {
    uint32_t interval; /* Counted from 0. */
    uint32_t number;   /* A numeric field by which rows are always grouped, such as a tax rate. */
    struct span fields[REPORT_FIELDS];
    int64_t sums[REPORT_SUMS_MAX];
};

/* Set `sums_count`, and zero the rest before first use. */
struct row_table {
    uint32_t sums_count; /* How many of each row's sums are stored. */
    struct buf keys;     /* Each row's key, which encodes its time interval and its field values. */
    struct buf rows;     /* An array of struct stored_row. */
    uint32_t *buckets;
    uint32_t buckets_count, count;
};
/* Returns the sums of the group that `row` belongs to, and creates the group if necessary. They are
 * valid until the table changes. Returns NULL if memory runs out. */
int64_t *row_table_sums(struct row_table *t, const struct report_row *row);
/* Adds a row's sums to those of its group. Returns 0, ERR_NOMEM, or ERR_LIMIT if a sum does not fit
 * in 64 bits. */
int row_table_add(struct row_table *t, const struct report_row *row, struct error *e);
/* Decodes the table's row number `at`, counted from 0, into `out`. The spans in `out` are valid
 * until the table changes. */
void row_table_read(const struct row_table *t, uint32_t at, struct report_row *out);
void row_table_close(struct row_table *t);

#endif
