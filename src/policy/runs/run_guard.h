/* Checks and records a write of a script's run in the write's own transaction, so that the record
 * exists exactly if the write does. docs/internals/runs.md describes the tag and the keys. */
#ifndef USHER_POLICY_RUNS_RUN_GUARD_H
#define USHER_POLICY_RUNS_RUN_GUARD_H

#include "policy/policy.h"

#define RUN_HEAD_PREFIX   "\1run-head:" /* Every write of a run sets this key, with the run's ID. */
/* The `fields` of an error that stops a run, unlike a command's rejection. */
#define RUN_STOPPED_FIELD "\"run_stopped\":true"

/* The numbers of a run's head, in the order of lua/features/runs/records.lua. */
enum {
    RUN_TOKEN,
    RUN_WRITES,
    RUN_REJECTED,
    RUN_MONEY,
    RUN_TIME_MS,
    RUN_WRITES_MAX,
    RUN_MONEY_MAX,
    RUN_AGREEMENT,
    RUN_SCRIPT,
    RUN_NUMBERS
};

/* The state between run_admit() and run_record(). It owns no memory. */
struct run_guard {
    struct store *store;
    const struct call *call;
    struct span id, role, finished_unit, unit, step, text; /* `id` is empty outside a run. */
    int64_t head[RUN_NUMBERS];
    uint32_t ledger_before;
    bool counts_all; /* For run_amounts(). It is also set outside a run. */
};

/* Returns whether to evaluate `call`. Otherwise `out` has its response: the earlier one if the run
 * has already made this write, or an error that stops the run. The store does not change. */
bool run_admit(struct run_guard *g, struct policy *p, struct store *s, const struct call *call,
               const struct policy_user *user, struct policy_response *out);
/* Records the evaluated call in the open transaction. If it returns false, `out` has become an
 * error that stops the run, and the caller must undo the transaction. */
bool run_record(struct run_guard *g, struct policy_response *out);
/* Returns the ID of the run that `call` belongs to, or an empty span. */
struct span run_id_of(const struct call *call);
/* Sets *run and returns true if `f` is the effect that marks a transaction as a run's. */
bool run_of_effect(const struct effect *f, int64_t *run);

#endif
