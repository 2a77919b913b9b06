/* The report of a rehearsal, with counts of the changed decisions and some examples. */
#ifndef USHER_POLICY_REHEARSE_REPORT_H
#define USHER_POLICY_REHEARSE_REPORT_H

#include "policy/trial/rehearse.h"
#include "policy/trial/rehearse_outcome.h"

struct tally {
    uint64_t count;
    int64_t seats, money;
};

struct rule_tally {
    char rule[RULE_BYTES];
    struct tally t;
};

/* Zero it before use, and free it with report_free(). */
struct report {
    uint64_t requests, same, first_index, first_ms, last_index, last_ms;
    uint64_t not_rebuilt; /* Requests whose state could not be rebuilt. The caller counts them. */
    uint64_t failed;      /* Requests on which the candidate raised an internal error. */
    struct tally refused_now, granted_now, other_seats, other_price, other_hold;
    uint64_t other_code;
    struct rule_tally rules[REHEARSE_RULES];
    size_t rules_count;
    struct buf examples;
    size_t examples_count;
};
void report_free(struct report *r);

/* Adds one request with its recorded outcome `was` and its rehearsed outcome `now`. `argv` is the
 * encoded argument list. */
void report_decision(struct report *r, struct span argv, uint64_t time_ms, uint64_t index,
                     const struct outcome *was, const struct outcome *now);

/* Appends the report as a JSON object (see docs/guides/deploy-policy.md). If memory runs out,
 * b->failed or r->examples.failed is set. */
void report_put(struct report *r, struct buf *b);

#endif
