/* Defines what a ledger entry contributes to each report. Amounts are in minor currency units, and
 * a cancellation is negative. The lines of an opening entry count in no report. */
#ifndef USHER_STORE_ENTRY_ROWS_H
#define USHER_STORE_ENTRY_ROWS_H

#include "store/ledger/ledger.h"
#include "store/ledger/row_table.h"

/* The user of the entries that record another system's sale and payment.
 * Only the reports of sales and their pace count them. */
#define LEDGER_IMPORT_USER "usher:import"

/* The line that makes a ticket free has this text. Its source is STAFF_SOURCE, followed by a colon
 * and the giver's name if there is one. */
#define FREE_TICKET_TEXT "Free ticket"
#define STAFF_SOURCE     "staff"

enum report {
    TAKINGS_REPORT,
    SALES_REPORT,
    TAX_REPORT,
    OWED_REPORT,
    JOURNAL_REPORT,
    PACE_REPORT,
    RATES_REPORT,
    REPORTS
};

enum takings_sum {
    SUM_PAYMENTS, /* The number of payments. */
    SUM_RECEIVED,
    SUM_REFUNDED, /* Refunds that are still owed do not count. */
    TAKINGS_SUMS
};

/* Only tickets are in rows with the fields REPORT_CATEGORY and REPORT_TYPE. */
enum sales_sum {
    SUM_TICKETS, /* The number of tickets. */
    SUM_TICKET_PRICES,
    SUM_CHARGES,      /* All other revenue: items, fees, added taxes, discounts and adjustments. */
    SUM_NOT_RECORDED, /* The revenue of entries without a bill. */
    SUM_GIFT_CARDS,   /* The lines with BILL_LIABILITY, which count in no other sum. */
    SUM_SALE_LINES,   /* How many sale lines were added up. */
    SUM_BILLED,       /* How many rows of entries with a bill were added up. */
    SUM_NET,          /* The first of four sums, one for each enum bill_kind. */
    SUM_GROSS = SUM_NET + BILL_DISCOUNT + 1, /* Likewise. */
    /* These two are in rows whose REPORT_USER has given the tickets, whoever changes them later. */
    SUM_FREE_TICKETS = SUM_GROSS + BILL_DISCOUNT + 1,
    SUM_FREE_VALUE,
    SALES_SUMS
};

/* REPORT_KIND is "tax", with the tax's REPORT_NAME and its rate as the row's number; "untaxed";
 * "unmarked", with the text of a BILL_UNMARKED line as the name; or "not_recorded". */
enum tax_sum {
    SUM_SOLD_BASE,
    SUM_SOLD_TAX,
    SUM_CANCELLED_BASE,
    SUM_CANCELLED_TAX,
    /* The revenue without taxes. A line with several taxes is in several bases, but counts here
     * only once. For "not_recorded", the sum includes whatever taxes there were. */
    SUM_REVENUE,
    SUM_COMP_BASE, /* What complimentary payments have settled, less their refunds. */
    SUM_COMP_TAX,
    TAX_SUMS
};

/* The only sum of OWED_REPORT is the change in the refunds that are owed. The only sum of
 * JOURNAL_REPORT counts the journal's rows, and the row's number is how many taxes they have. The
 * only sum of PACE_REPORT counts an event's tickets, and the row's number is the day of the sale in
 * UTC, counted from 1970. */

/* RATES_REPORT leads to the bills whose taxes may be wrong. Its only sum counts lines. REPORT_KIND
 * is "sold" for a tax of a plain sale, "changed" for a tax that a ticket has got in a later change,
 * or "missed" for a line whose tax is not its rate of its base. The first two have the tax's name
 * and rate as in the tax report, and the last two have the order's ID as REPORT_USER. */

/* Takes a row, which it may change. Returns 0 or an error code. */
typedef int (*report_row_cb)(void *arg, struct report_row *row, struct error *e);

/* Returns the name of each of the report's sums, followed by NULL. */
const char *const *report_sum_names(enum report report);
/* Returns an empty table for the report's rows. */
struct row_table report_table(enum report report);
/* Calls `cb` for each row that the entry adds to the report. Stops at the first error from `cb`,
 * and returns its code. */
int entry_visit_rows(const struct store *s, const struct ledger_entry *entry, enum report report,
                     report_row_cb cb, void *arg, struct error *e);
/* Returns whether the entry takes back a payment that was recorded by mistake: a refund that undoes
 * the payment with the same method. */
bool entry_is_mistake(const struct store *s, const struct ledger_entry *entry);
/* Returns whether the entry takes back a mistake, or is one of the two that correct a payment's
 * method: a refund, and right after it a payment with another method that undoes it. */
bool entry_is_correction(const struct store *s, const struct ledger_entry *entry);
/* Returns whether the entry records a sale without the lines of a bill. */
bool entry_lacks_bill(const struct ledger_entry *entry);

#endif
