/* Measures what a write has done, in the terms in which a user agrees to a script's run. */
#ifndef USHER_POLICY_RUNS_RUN_AMOUNTS_H
#define USHER_POLICY_RUNS_RUN_AMOUNTS_H

#include "base/limits.h"
#include "store/store.h"

/* With such keys, lua/features/runs/values.lua declares money that moves outside the ledger. They
 * are deleted before their transaction ends. */
#define RUN_VALUE_PREFIX "\1run-value:"

struct run_amount {
    /* "command NAME", "event ID", a kind of money and its currency, as in "refunded EUR", or
     * "value" and the rest of a key with RUN_VALUE_PREFIX. */
    char name[ID_BYTES_MAX + 16];
    int64_t value;
};

/* Fills `out` with an array of struct run_amount for the store's open transaction, before which the
 * ledger had `ledger_before` entries. An event's amount counts the changed orders, and the changes
 * of the event itself. `counts_all` adds the events that orders leave, new debts and declared
 * values. Only a node of 0.9.0 asks for less, for a script that declares no version. Out of memory,
 * it sets out->failed. */
void run_amounts(const struct store *s, const char *command, uint32_t ledger_before,
                 bool counts_all, struct buf *out);
/* Appends such an array as a JSON object. */
void run_amounts_json(const struct buf *amounts, struct buf *out);
/* Returns the largest sum of one kind of money in the ledger after `ledger_before`, in minor units.
 * A credit with its refund thus counts once. With `counts_all`, the declared values are one more
 * kind. */
int64_t run_money(const struct store *s, uint32_t ledger_before, bool counts_all);

#endif
