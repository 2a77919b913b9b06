/* The state that the cashiers (sim_money.c) and the audit (sim_money_audit.c) share. */
#ifndef USHER_TESTS_SIM_SIM_MONEY_IMPL_H
#define USHER_TESTS_SIM_SIM_MONEY_IMPL_H

#include "sim_money.h"

#define MONEY_REQUESTS_MAX 64 /* This bounds the time that a seed spends on money. */
#define MONEY_CODES_MAX    (MONEY_REQUESTS_MAX * 3)
#define CASHIERS           2
#define ID_BYTES           40

enum money_kind {
    MONEY_ADD_EVENT,
    MONEY_BOOK,
    MONEY_PAY,
    MONEY_REFUND,
    MONEY_SPLIT,
    MONEY_CANCEL,
    MONEY_MOVE,
    MONEY_GIVE,
    MONEY_REISSUE,
    MONEY_START,
    MONEY_SETTLE,
    MONEY_EXPIRE
};

struct money_request {
    enum money_kind kind;
    char line[160], order[ID_BYTES];
    struct span argv[12];
    size_t argc;
    /* The number in the method of the ledger entries that this request writes, and their sum. */
    unsigned method;
    int64_t amount;
    bool committed;
    int code; /* The result in the log. */
};

struct cashier {
    struct sim_money *m;
    struct money_request *open; /* The request whose outcome is not yet known, or NULL. */
    struct request r;
    struct sim_node *node; /* The node that has the request, or NULL. */
    uint64_t due_ms;       /* When to send the next request, or to give up on the node. */
    /* The order that the cashier works on, and one of its seats. */
    char order[ID_BYTES], seat[8];
    /* The cashier's open payment attempt: its ID, its amount and the request that started it. */
    char payment[ID_BYTES];
    int64_t payment_amount;
    unsigned payment_request;
};

/* A ticket code that an audit has seen. */
struct seen_code {
    char code[ID_BYTES];
    char order[ID_BYTES]; /* The order that is known to have it, or "". */
    bool listed, must_be_void, was_void;
};

struct sim_money {
    struct sim_world *w;
    struct cashier cashiers[CASHIERS];
    struct money_request requests[MONEY_REQUESTS_MAX];
    unsigned requests_count;
    bool has_event;
    uint64_t audit_at; /* The next audit is due after this many granted requests. */
    struct seen_code codes[MONEY_CODES_MAX];
    unsigned codes_count;
    struct sim_money_numbers numbers;
};

/* Checks the invariants on a node whose store has exactly the committed entries. If `final` is
 * false, codes that were already found to be void are not looked up again. */
void money_audit(struct sim_money *m, struct sim_node *n, bool final);

#endif
