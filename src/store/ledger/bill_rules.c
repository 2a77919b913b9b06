/* Enforces the invariants of bills (bill.h). */
#include "store/ledger/ledger_impl.h"

#include <stddef.h>
#include <string.h>

#include "store/records/records.h"

bool bill_is_valid(struct span bytes)
{
    struct bill_reader r = { .bytes = bytes };
    struct bill_line line;
    while (bill_next_line(&r, &line)) {
    }
    return r.position == bytes.len && bytes.len <= BILL_PART_BYTES_MAX;
}

/* Returns false if the number is negative, or the sum overflows. */
static bool add_charge(int64_t *sum, int64_t n)
{
    return n >= 0 && !__builtin_add_overflow(*sum, n, sum);
}

bool bill_only_charges(const struct store *s, const struct ledger_entry *newest)
{
    struct ledger_entry earlier;
    struct bill_line line;
    int64_t sold = 0, charged = 0, others = 0;
    for (const struct ledger_entry *entry = newest;; entry = &earlier) {
        struct bill_reader r = { .bytes = entry->bill };
        bool ok = add_charge(&sold, entry->sold) && r.bytes.len <= BILL_PART_BYTES_MAX;
        while (ok && bill_next_line(&r, &line)) {
            ok = add_charge(&charged, line.amount) && add_charge(&others, line.count);
            for (uint32_t i = 0; ok && i < line.taxes_count; i++) {
                ok = add_charge(&others, line.taxes[i].amount);
            }
        }
        if (!ok || r.position != r.bytes.len) {
            return false;
        }
        if (entry->previous == 0) {
            return sold == charged;
        }
        ledger_read(s, entry->previous, &earlier);
    }
}

/* Adds a line to the balance of its ticket or item, and to those of its taxes. The row of a tax has
 * the kind BILL_FEE, and all others have BILL_TICKET. */
static void add_to_balances(struct bill_table *balances, const struct bill_line *line)
{
    struct bill_line key;
    memset(&key, 0, offsetof(struct bill_line, taxes));
    if (line->text[BILL_PLACE].len > 0 || line->kind == BILL_ITEM) {
        key.text[BILL_EVENT] = line->text[BILL_EVENT];
        key.text[BILL_PLACE] = line->text[BILL_PLACE];
        key.text[BILL_TYPE] = line->text[BILL_TYPE];
        key.text[BILL_TEXT] = line->kind == BILL_ITEM ? line->text[BILL_TEXT] : SPAN_EMPTY;
        key.count = line->kind == BILL_TICKET || line->kind == BILL_ITEM ? line->count : 0;
        key.amount = line->amount;
        bill_table_add(balances, &key, 1);
        memset(&key, 0, offsetof(struct bill_line, taxes));
    }
    key.kind = BILL_FEE;
    key.taxes_count = 1;
    for (uint32_t i = 0; i < line->taxes_count; i++) {
        key.taxes[0] = line->taxes[i];
        key.amount = line->taxes[i].amount;
        bill_table_add(balances, &key, 1);
    }
}

int bill_check(const struct store *s, uint32_t newest, struct bill_table *balances, struct error *e)
{
    struct ledger_entry entry;
    struct bill_line line;
    uint64_t unexplained = 0; /* Unsigned, so that it wraps around instead of overflowing. */
    ledger_read(s, newest, &entry);
    if (bill_only_charges(s, &entry)) {
        return 0;
    }
    bill_table_clear(balances);
    for (uint32_t serial = newest; serial != 0; serial = entry.previous) {
        ledger_read(s, serial, &entry);
        unexplained += (uint64_t)entry.sold;
        for (struct bill_reader r = { .bytes = entry.bill }; bill_next_line(&r, &line);) {
            unexplained -= (uint64_t)line.amount;
            add_to_balances(balances, &line);
        }
    }
    if (unexplained != 0) {
        return error_set(e, ERR_CONFLICT, "the lines of the bill do not add up to the price");
    }
    for (uint32_t i = 0; i < balances->count; i++) {
        const struct bill_line *row = &balances->rows[i];
        if (row->amount < 0 || row->count < 0) {
            struct span name = row->text[row->text[BILL_PLACE].len > 0 ? BILL_PLACE : BILL_TEXT];
            return error_set(e, ERR_CONFLICT, "more would be credited than was charged for %.*s",
                             SPAN_ARG(row->kind == BILL_FEE ? row->taxes[0].name : name));
        }
    }
    return balances->failed ? no_memory(e) : 0;
}
