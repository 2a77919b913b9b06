/* Builds the report of a rehearsal, which replays past requests under a candidate policy. The
 * report compares each request's original outcome with its outcome in the replay. */
#ifndef USHER_POLICY_REHEARSE_REPORT_H
#define USHER_POLICY_REHEARSE_REPORT_H

#include "base/buf.h"
#include "base/error.h"
#include "command/command.h"
#include "policy/past/number_map.h"
#include "policy/trial/rehearse.h"
#include "store/store.h"

/* ---- Outcomes (rehearse_outcome.c) ----------------------------------------------------------- */

#define RULE_BYTES 64

/* The ways in which a request can be decided differently, with their names in the report. A request
 * counts as the first that applies. */
#define DIFFERENCE_MAP(X)                                                                          \
    X(DIFFERENCE_REFUSED, "refused_now")                                                           \
    X(DIFFERENCE_GRANTED, "granted_now")                                                           \
    X(DIFFERENCE_REFUSAL, "other_refusal")                                                         \
    X(DIFFERENCE_SEATS, "other_seats")                                                             \
    X(DIFFERENCE_PRICE, "other_price")                                                             \
    X(DIFFERENCE_HOLD, "other_hold")                                                               \
    X(DIFFERENCE_LEDGER, "other_ledger")                                                           \
    X(DIFFERENCE_DATA, "other_data")                                                               \
    X(DIFFERENCE_JOBS, "other_jobs")                                                               \
    X(DIFFERENCE_MESSAGES, "other_messages")

enum difference {
    DIFFERENCE_NONE,
#define X(constant, name) constant,
    DIFFERENCE_MAP(X)
#undef X
        DIFFERENCES
};

struct outcome {
    int code;
    bool is_failure;      /* See policy_response_is_failure(). */
    bool is_new_failure;  /* The code that runs now does not fail. */
    uint64_t places_hash; /* A hash of the request's seats and standing tickets. */
    int64_t seats, money; /* The seats and money that the request adds to its orders. */
    uint64_t hold_ms;     /* The hold's expiry time, or 0 if it is not a hold. */
    uint64_t order;       /* A hash of the ID of the order that it takes or confirms. */
    bool confirms;
    enum difference writes; /* How its other writes differ (rehearse_writes.h). */
    char rule[RULE_BYTES];
    char message[ERROR_MESSAGE_BYTES]; /* Of the rejection, or about the difference in `writes`. */
};

/* The running totals of one order while a transaction's effects are read. */
struct order_totals {
    uint64_t order; /* A hash of the order's ID. */
    int64_t seats, price;
    /* True if the transaction created or confirmed the order. The request's outcome then counts all
     * of the order's seats and its whole price. Otherwise the outcome counts only the change in the
     * number of seats and the change in price. */
    bool counted;
};

/* Working memory for outcome_add(). Zero it, set `s`, and free it with outcome_reader_free(). */
struct outcome_reader {
    const struct store *s;
    struct buf scratch;
    struct buf totals;         /* An array of struct order_totals. */
    struct order_totals spare; /* A dummy element, used if `totals` cannot grow. */
    bool no_memory;            /* Memory ran out, so the outcomes are unreliable. */
};
void outcome_reader_free(struct outcome_reader *o);

/* Adds one transaction's seats, money and hold expiry time to the summary `out`. `effects` holds
 * the transaction's encoded state changes, which must not have been applied to the store o->s yet.
 * The summary does not depend on order IDs, which are random. */
void outcome_add(struct outcome_reader *o, struct span effects, struct outcome *out);

/* Tells whether two outcomes have the same code, seats, price and hold time. */
bool outcome_equals(const struct outcome *a, const struct outcome *b);

/* Records a rejection in `out`. `message` must point to ERROR_MESSAGE_BYTES bytes. */
void outcome_set_rejection(struct outcome *out, int code, const char *message, struct span rule);

/* ---- The report (rehearse_report.c) ---------------------------------------------------------- */

struct tally {
    uint64_t count;
    int64_t seats, money;
};

struct rule_tally {
    char rule[RULE_BYTES];
    struct tally t;
};

/* The totals from replaying past requests under a candidate policy. Zero the struct before use, and
 * free it with report_free(). */
struct report {
    const struct registry *registry; /* Says which arguments are secret. The caller sets it. */
    uint64_t requests, same, first_index, first_ms, last_index, last_ms;
    /* The number of requests that could not be replayed. rehearse.c increments it directly. */
    uint64_t not_rebuilt;
    /* The number of requests for which the candidate policy raised an internal error. */
    uint64_t failed;
    uint64_t new_failures;    /* Those for which the code that runs now raises none. */
    struct buf first_failure; /* The first of these, as an example. */
    uint64_t unaffected;      /* The requests that ran no policy. rehearse.c increments it too. */
    struct tally differences[DIFFERENCES];
    /* The purchases, and those of which the hold or the booking is now rejected. */
    uint64_t sales, sales_refused;
    uint64_t holds, holds_refused;
    struct number_map refused_holds; /* By `order` of their outcomes. */
    int64_t price_before;            /* The original money of the requests in other_price. */
    struct rule_tally rules[REHEARSE_RULES];
    size_t rules_count;
    struct buf examples;
    size_t examples_count; /* Without the first of each kind, for which there is always room. */
};
void report_free(struct report *r);

/* Adds one request to the report. `was` is its original outcome, and `now` is its outcome under the
 * candidate policy. `argv` is its encoded argument list. */
void report_decision(struct report *r, struct span argv, uint64_t time_ms, uint64_t index,
                     const struct outcome *was, const struct outcome *now);

/* Appends the report as a JSON object (see docs/program/test-policy.md). If memory runs out,
 * b->failed is set. */
void report_put(struct report *r, struct buf *b);

#endif
