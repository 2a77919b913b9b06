/* Turns ledger entries into the rows of reports. See entry_rows.h. */
#include "store/ledger/entry_rows.h"

#include <math.h>
#include <string.h>

#include "base/payment_methods.h"
#include "store/ledger/event_shares.h"

#define DAY_MS           86400000
/* Bounds the work for an order with a very long history. */
#define ENTRIES_READ_MAX 256

_Static_assert(SALES_SUMS <= REPORT_SUMS_MAX, "a row has no room for the sums of sales");

struct visit {
    const struct store *store;
    const struct ledger_entry *entry;
    report_row_cb cb;
    void *arg;
    struct error *error;
    int code; /* The first error of `cb`, which is not called again after it. */
};

static void emit(struct visit *v, struct report_row *row)
{
    v->code = v->code != 0 ? v->code : v->cb(v->arg, row, v->error);
}

static struct report_row row_for(const struct ledger_entry *entry, struct span event)
{
    return (struct report_row){ .fields = { [REPORT_CURRENCY] = entry->currency,
                                            [REPORT_USER] = entry->user,
                                            [REPORT_EVENT] = event } };
}

static struct bill_reader lines_of(const struct ledger_entry *entry)
{
    return (struct bill_reader){ .bytes = entry->opening ? SPAN_EMPTY : entry->bill };
}

static bool moves_money(const struct ledger_entry *entry)
{
    return entry->kind == LEDGER_PAYMENT || entry->kind == LEDGER_REFUND;
}

bool entry_lacks_bill(const struct ledger_entry *entry)
{
    return !entry->account.billed && (entry->sold != 0 || entry->lines.len > 0);
}

bool entry_is_mistake(const struct store *s, const struct ledger_entry *entry)
{
    if (entry->kind != LEDGER_REFUND || entry->undoes == 0) {
        return false;
    }
    struct ledger_entry payment;
    ledger_read(s, entry->undoes, &payment);
    return span_eq(payment.method, entry->method);
}

bool entry_is_correction(const struct store *s, const struct ledger_entry *entry)
{
    if (entry_is_mistake(s, entry)) {
        return true;
    }
    /* The second entry of a correction undoes the first with another method. For a payment, they
     * are a refund and a payment. For a refund, they are a payment that undoes it, and a refund. */
    struct ledger_entry other;
    if (moves_money(entry) && entry->undoes != 0 && entry->undoes == entry->serial - 1) {
        ledger_read(s, entry->undoes, &other);
        if (!span_eq(other.method, entry->method)) {
            return true;
        }
    }
    bool may_be_first = entry->kind == LEDGER_REFUND || (moves_money(entry) && entry->undoes != 0);
    if (!may_be_first || entry->serial == ledger_count(s)) {
        return false;
    }
    ledger_read(s, entry->serial + 1, &other);
    return other.undoes == entry->serial && !span_eq(other.method, entry->method);
}

static void visit_takings(struct visit *v)
{
    const struct ledger_entry *entry = v->entry;
    struct event_share shares[EVENT_SHARES_MAX];
    uint32_t count = moves_money(entry) ? event_shares(v->store, entry, shares) : 0;
    for (uint32_t i = 0; i < count; i++) {
        struct report_row row = row_for(entry, shares[i].event);
        row.fields[REPORT_METHOD] = entry->method;
        row.sums[SUM_PAYMENTS] = entry->kind == LEDGER_PAYMENT && i == 0;
        row.sums[entry->kind == LEDGER_PAYMENT ? SUM_RECEIVED : SUM_REFUNDED] = shares[i].amount;
        emit(v, &row);
    }
}

/* ---- Sales ---- */

static void emit_charges(struct visit *v, struct span event, int64_t amount)
{
    struct report_row row = row_for(v->entry, event);
    row.sums[SUM_CHARGES] = amount;
    row.sums[SUM_BILLED] = v->entry->account.billed;
    row.sums[SUM_NOT_RECORDED] = v->entry->account.billed ? 0 : amount;
    if (amount != 0) {
        emit(v, &row);
    }
}

static void emit_free_ticket(struct visit *v, const struct bill_line *line)
{
    struct span source = line->text[BILL_SOURCE], prefix = span_of(STAFF_SOURCE ":");
    bool has_giver = source.len > prefix.len && memcmp(source.data, prefix.data, prefix.len) == 0;
    if (!has_giver && !span_is(source, STAFF_SOURCE)) {
        return;
    }
    struct report_row row = row_for(v->entry, line->text[BILL_EVENT]);
    row.fields[REPORT_USER] =
        has_giver ? span_make(source.data + prefix.len, source.len - prefix.len) : SPAN_EMPTY;
    row.fields[REPORT_CATEGORY] = line->text[BILL_CATEGORY];
    row.fields[REPORT_TYPE] = line->text[BILL_TYPE];
    row.sums[SUM_BILLED] = 1;
    row.sums[SUM_FREE_TICKETS] = line->count;
    row.sums[SUM_FREE_VALUE] = -line->amount;
    emit(v, &row);
}

static void emit_sold_line(struct visit *v, const struct bill_line *line)
{
    struct report_row row = row_for(v->entry, line->text[BILL_EVENT]);
    row.sums[SUM_BILLED] = 1;
    if (line->flags & BILL_LIABILITY) {
        row.sums[SUM_GIFT_CARDS] = line->amount;
        emit(v, &row);
        return;
    }
    if (line->kind == BILL_TICKET) {
        row.fields[REPORT_CATEGORY] = line->text[BILL_CATEGORY];
        row.fields[REPORT_TYPE] = line->text[BILL_TYPE];
    }
    row.sums[SUM_NET + (int)line->kind] = line->amount - bill_line_tax(line);
    row.sums[SUM_GROSS + (int)line->kind] = line->amount;
    emit(v, &row);
    emit_charges(v, line->text[BILL_EVENT], line->amount);
    if (line->kind == BILL_DISCOUNT && span_is(line->text[BILL_TEXT], FREE_TICKET_TEXT)) {
        emit_free_ticket(v, line);
    }
}

/* The charges are the revenue minus the ticket prices. With a bill, both are known for each event.
 * Without one, all charges belong to the entry's event. */
static void visit_sales(struct visit *v)
{
    struct ledger_entry entry = *v->entry;
    bool billed = entry.account.billed;
    /* `charges` is unsigned, because the subtractions below can overflow. Signed overflow would be
     * undefined behavior. */
    uint64_t charges = (uint64_t)entry.sold;
    for (struct ledger_line line; ledger_next_line(&entry, &line);) {
        struct report_row row = row_for(&entry, line.event);
        row.fields[REPORT_CATEGORY] = line.category;
        row.fields[REPORT_TYPE] = line.type;
        row.sums[SUM_SALE_LINES] = 1;
        row.sums[SUM_TICKETS] = line.count;
        row.sums[SUM_TICKET_PRICES] = line.amount;
        row.sums[SUM_BILLED] = billed;
        row.sums[SUM_NOT_RECORDED] = billed ? 0 : line.amount;
        emit(v, &row);
        emit_charges(v, line.event, billed ? -line.amount : 0);
        charges -= (uint64_t)line.amount;
    }
    emit_charges(v, entry.event, billed ? 0 : (int64_t)charges);
    struct bill_line line;
    for (struct bill_reader r = lines_of(&entry); bill_next_line(&r, &line);) {
        emit_sold_line(v, &line);
    }
}

static void visit_pace(struct visit *v)
{
    struct ledger_entry entry = *v->entry;
    for (struct ledger_line line; ledger_next_line(&entry, &line);) {
        emit(v, &(struct report_row){ .number = (uint32_t)(entry.time_ms / DAY_MS),
                                      .fields[REPORT_EVENT] = line.event,
                                      .sums = { line.count } });
    }
}

/* ---- Tax ---- */

/* Converts a row of the sales report to one of the tax report. `arg` is the struct visit. */
static int emit_not_recorded(void *arg, struct report_row *sale, struct error *e)
{
    (void)e;
    struct visit *v = arg;
    struct report_row row = row_for(v->entry, sale->fields[REPORT_EVENT]);
    row.fields[REPORT_KIND] = span_of("not_recorded");
    row.sums[SUM_REVENUE] = sale->sums[SUM_NOT_RECORDED];
    if (row.sums[SUM_REVENUE] != 0) {
        emit(v, &row);
    }
    return v->code;
}

static void emit_tax(struct visit *v, const struct bill_line *line, const char *kind,
                     const struct bill_tax *tax, int64_t revenue)
{
    bool is_credit = bill_line_is_credit(line);
    struct report_row row = row_for(v->entry, line->text[BILL_EVENT]);
    row.fields[REPORT_KIND] = span_of(kind);
    row.fields[REPORT_NAME] = tax->name;
    row.number = (uint32_t)tax->rate;
    row.sums[is_credit ? SUM_CANCELLED_BASE : SUM_SOLD_BASE] = tax->base;
    row.sums[is_credit ? SUM_CANCELLED_TAX : SUM_SOLD_TAX] = tax->amount;
    row.sums[SUM_REVENUE] = revenue;
    emit(v, &row);
}

static void emit_taxes(struct visit *v, const struct bill_line *line)
{
    bool is_revenue = (line->flags & BILL_LIABILITY) == 0;
    bool unmarked = (line->flags & BILL_UNMARKED) != 0;
    int64_t net = is_revenue ? line->amount - bill_line_tax(line) : 0;
    for (uint32_t i = 0; i < line->taxes_count; i++) {
        emit_tax(v, line, "tax", &line->taxes[i], i == 0 && !unmarked ? net : 0);
    }
    if (unmarked) {
        emit_tax(v, line, "unmarked",
                 &(struct bill_tax){ .name = line->text[BILL_TEXT], .base = net }, net);
    } else if (is_revenue && line->taxes_count == 0) {
        emit_tax(v, line, "untaxed", &(struct bill_tax){ .base = net }, net);
    }
}

/* Adds up the lines that a payment or a refund is for, by event and taxes, and returns their total.
 * They are the order's latest ones that explain the amount, or else its whole bill. */
static int64_t sum_settled_lines(const struct visit *v, int sign, struct bill_table *out)
{
    struct ledger_entry at = *v->entry;
    struct bill_line line;
    int64_t total = 0;
    for (int read = 0; read < ENTRIES_READ_MAX; read++) {
        for (struct bill_reader r = lines_of(&at); bill_next_line(&r, &line);) {
            total += line.amount;
            line.kind = BILL_TICKET;
            for (int i = BILL_EVENT + 1; i < BILL_TEXTS; i++) {
                line.text[i] = SPAN_EMPTY;
            }
            if ((line.flags & BILL_LIABILITY) == 0) {
                line.flags = 0;
                bill_table_add(out, &line, 1);
            }
        }
        if (sign * total >= v->entry->amount || at.previous == 0) {
            break;
        }
        ledger_read(v->store, at.previous, &at);
    }
    return total;
}

static void emit_comp_share(struct visit *v, const struct bill_line *line, const char *kind,
                            const struct bill_tax *tax, double share)
{
    struct report_row row = row_for(v->entry, line->text[BILL_EVENT]);
    row.fields[REPORT_KIND] = span_of(kind);
    row.fields[REPORT_NAME] = tax->name;
    row.number = (uint32_t)tax->rate;
    row.sums[SUM_COMP_BASE] = llround((double)tax->base * share);
    row.sums[SUM_COMP_TAX] = llround((double)tax->amount * share);
    emit(v, &row);
}

static void visit_comp(struct visit *v)
{
    struct bill_table lines = { 0 };
    int sign = v->entry->kind == LEDGER_PAYMENT ? 1 : -1;
    int64_t total = sum_settled_lines(v, sign, &lines);
    for (uint32_t i = 0; total != 0 && i < lines.count; i++) {
        const struct bill_line *line = &lines.rows[i];
        double share = (double)(sign * v->entry->amount) / (double)total;
        for (uint32_t k = 0; k < line->taxes_count; k++) {
            emit_comp_share(v, line, "tax", &line->taxes[k], share);
        }
        if (line->taxes_count == 0) {
            emit_comp_share(v, line, "untaxed", &(struct bill_tax){ .base = line->amount }, share);
        }
    }
    if (lines.failed && v->code == 0) {
        v->code = error_set(v->error, ERR_NOMEM, "out of memory for the report");
    }
    bill_table_close(&lines);
}

static void visit_tax(struct visit *v)
{
    struct bill_line line;
    if (entry_lacks_bill(v->entry)) {
        (void)entry_visit_rows(v->store, v->entry, SALES_REPORT, emit_not_recorded, v, v->error);
    }
    for (struct bill_reader r = lines_of(v->entry); bill_next_line(&r, &line);) {
        emit_taxes(v, &line);
    }
    if (moves_money(v->entry) && payment_method_of(v->entry->method)->is_complimentary) {
        visit_comp(v);
    }
}

/* ---- Rates ---- */

/* Returns whether the entry has the first lines of its order, and they do not come from a split,
 * which credits them in the entry before. */
static bool is_plain_sale(const struct store *s, const struct ledger_entry *entry)
{
    struct ledger_entry other;
    struct bill_line line;
    for (uint32_t serial = entry->previous; serial != 0; serial = other.previous) {
        ledger_read(s, serial, &other);
        if (other.bill.len > 0) {
            return false;
        }
    }
    if (entry->serial == 1) {
        return true;
    }
    ledger_read(s, entry->serial - 1, &other);
    bool is_split = false;
    for (struct bill_reader r = { .bytes = other.bill };
         other.recorded_ms == entry->recorded_ms && !is_split && bill_next_line(&r, &line);) {
        is_split = line.count < 0;
    }
    return !is_split;
}

static void visit_rates(struct visit *v)
{
    const struct ledger_entry *entry = v->entry;
    bool is_sale = entry->bill.len > 0 && is_plain_sale(v->store, entry);
    struct bill_line line;
    for (struct bill_reader r = { .bytes = entry->bill }; bill_next_line(&r, &line);) {
        if (bill_line_misses_rate(&line, BILL_ROUNDING_MAX)) {
            emit(v,
                 &(struct report_row){
                     .fields = { [REPORT_KIND] = span_of("missed"), [REPORT_USER] = entry->order },
                     .sums = { 1 } });
        }
        bool counts = is_sale || (line.kind == BILL_TICKET && line.count > 0);
        for (uint32_t i = 0; counts && i < line.taxes_count; i++) {
            struct report_row row = { .number = (uint32_t)line.taxes[i].rate, .sums = { 1 } };
            row.fields[REPORT_KIND] = span_of(is_sale ? "sold" : "changed");
            row.fields[REPORT_NAME] = line.taxes[i].name;
            row.fields[REPORT_USER] = is_sale ? SPAN_EMPTY : entry->order;
            emit(v, &row);
        }
    }
}

/* ---- Owed refunds and the journal ---- */

static void visit_owed(struct visit *v)
{
    const struct ledger_entry *entry = v->entry;
    bool changes = entry->kind == LEDGER_REFUND_OWED || entry->kind == LEDGER_REFUND ||
                   entry->kind == LEDGER_REFUND_WITHDRAWN;
    if (changes && entry->previous != 0) {
        struct ledger_entry before;
        ledger_read(v->store, entry->previous, &before);
        emit(v, &(struct report_row){ .fields[REPORT_CURRENCY] = entry->currency,
                                      .sums = { entry->account.owed - before.account.owed } });
    }
}

static void visit_journal(struct visit *v)
{
    struct bill_line line;
    bool transfers = v->entry->kind == LEDGER_TRANSFER_OUT || v->entry->kind == LEDGER_TRANSFER_IN;
    int others = (moves_money(v->entry) || transfers) + entry_lacks_bill(v->entry);
    if (others > 0) {
        emit(v, &(struct report_row){ .sums = { others } });
    }
    for (struct bill_reader r = lines_of(v->entry); bill_next_line(&r, &line);) {
        emit(v, &(struct report_row){ .number = line.taxes_count, .sums = { 1 } });
    }
}

/* ---- The reports ---- */

static const struct {
    void (*visit)(struct visit *v);
    const char *sum_names[REPORT_SUMS_MAX + 1];
} reports[REPORTS] = {
    [TAKINGS_REPORT] = { visit_takings, { "payments", "received", "refunded" } },
    [SALES_REPORT] = { visit_sales,
                       { "tickets", "ticket_prices", "charges", "not_recorded", "gift_cards",
                         "sale_lines", "billed", "tickets_net", "items_net", "fees_net",
                         "discounts_net", "tickets_gross", "items_gross", "fees_gross",
                         "discounts_gross", "free_tickets", "free_value" } },
    [TAX_REPORT] = { visit_tax,
                     { "sold_base", "sold_tax", "cancelled_base", "cancelled_tax", "revenue",
                       "comp_base", "comp_tax" } },
    [OWED_REPORT] = { visit_owed, { "owed" } },
    [JOURNAL_REPORT] = { visit_journal, { "rows" } },
    [PACE_REPORT] = { visit_pace, { "tickets" } },
    [RATES_REPORT] = { visit_rates, { "lines" } },
};

const char *const *report_sum_names(enum report report) { return reports[report].sum_names; }

struct row_table report_table(enum report report)
{
    struct row_table table = { 0 };
    while (reports[report].sum_names[table.sums_count] != NULL) {
        table.sums_count++;
    }
    return table;
}

int entry_visit_rows(const struct store *s, const struct ledger_entry *entry, enum report report,
                     report_row_cb cb, void *arg, struct error *e)
{
    struct visit v = { .store = s, .entry = entry, .cb = cb, .arg = arg, .error = e };
    /* Another system has reported the money and the taxes of an imported booking. */
    if (report == SALES_REPORT || report == PACE_REPORT || report == RATES_REPORT ||
        !span_is(entry->user, LEDGER_IMPORT_USER)) {
        reports[report].visit(&v);
    }
    return v.code;
}
