/* Summarizes the outcome of a recorded or rehearsed request, so that the two can be compared. */
#ifndef USHER_POLICY_REHEARSE_OUTCOME_H
#define USHER_POLICY_REHEARSE_OUTCOME_H

#include "base/buf.h"
#include "base/error.h"
#include "store/store.h"

#define RULE_BYTES 64

struct outcome {
    int code;
    uint64_t shape;       /* A hash of the places involved, excluding order IDs. */
    int64_t seats, money; /* The seats and money that the request adds to its orders. */
    uint64_t hold_ms;     /* The hold's expiry time, or 0 if it is not a hold. */
    char rule[RULE_BYTES];
    char message[ERROR_MESSAGE_BYTES];
};

/* The running totals of one order while a transaction's effects are read. */
struct bill {
    uint64_t order; /* A hash of the order's ID. */
    int64_t seats, price;
    bool counted; /* The outcome includes the whole order, not only what was added. */
};

/* Working memory for outcome_add(). Zero it, set `s`, and free it with outcome_reader_free(). */
struct outcome_reader {
    const struct store *s;
    struct buf scratch;
    struct buf bills;  /* An array of struct bill. */
    struct bill spare; /* Used as a placeholder when memory runs out. */
    bool no_memory;    /* Memory ran out, so the outcomes are unreliable. */
};
void outcome_reader_free(struct outcome_reader *o);

/* Adds the encoded effects of one transaction to `out`. o->s must be the state before the
 * transaction. Order IDs are random, so they are ignored. */
void outcome_add(struct outcome_reader *o, struct span effects, struct outcome *out);

/* Records a rejection in `out`. `message` must point to ERROR_MESSAGE_BYTES bytes. */
void outcome_refuse(struct outcome *out, int code, const char *message, struct span rule);

#endif
