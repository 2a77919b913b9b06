/* Structures shared by sim_clients.c, which sends requests, and sim_history.c, which checks the
 * responses. */
#ifndef USHER_TESTS_SIM_SIM_CLIENTS_IMPL_H
#define USHER_TESTS_SIM_SIM_CLIENTS_IMPL_H

#include "sim_clients.h"
#include "sim_oracle.h"

#define OP_SEATS_MAX 3
#define ARGS_MAX     12
#define NEVER        UINT64_MAX
#define REQUESTS_MAX 15000

enum op_kind {
    OP_ADD_EVENT,
    OP_BOOK,
    OP_HOLD,
    OP_CONFIRM,
    OP_EXTEND,
    OP_MOVE,
    OP_RELEASE,
    OP_GIVE,  /* Gives an order to a new customer. */
    OP_CHART, /* Adds or removes the second chart, or switches event 1 between the two charts. */
    OP_SEATS, /* Reads an event's seat map linearizably. */
    OP_LOCAL, /* Reads an event's seat map from a node's local state. */
    OP_ORDER  /* Reads one order linearizably. */
};

/* One attempt to send a request. A request can have attempts on two nodes at once. */
struct attempt {
    struct op *op;
    struct request r;
    struct sim_node *node; /* The node that is handling the attempt, or NULL between attempts. */
    struct service *service;
    uint64_t sent_ms;
};

struct op {
    struct sim_clients *all;
    enum op_kind kind;
    uint64_t number; /* The request ID is "r" followed by this number. */
    unsigned event;  /* The event of a seat map request. */
    unsigned seats[OP_SEATS_MAX], seats_count;
    /* For OP_MOVE, the position in the order of the seat that is exchanged for seats[0]. */
    unsigned from;
    char customer[24];
    struct op *order; /* For a request on an existing order, the request that created that order. */

    /* Times at which the request started and got its outcome. known_ms is NEVER until then. */
    uint64_t requested_ms, known_ms;
    uint64_t start_index; /* The newest committed index when the request started. */
    int code;             /* The outcome's error code, or 0. */
    bool checked;         /* sim_history.c has checked the outcome. */

    /* Contents of the response. */
    char id[40];                /* ID of the granted order. */
    char status[16];            /* Status of the order that was read. */
    int rejected_seat;          /* The seat that a rejection names, or -1 if none. */
    uint64_t index;             /* Log index of the seat map. */
    uint8_t shown[EVENT_SEATS]; /* The enum seat_status of each seat in the map. */

    /* The state of a granted order according to its client. */
    unsigned has[OP_SEATS_MAX];
    bool booked, released, lapsed;

    struct attempt attempts[2];
    struct span argv[ARGS_MAX];
    size_t argc;
    char command[240];
    uint64_t retry_ms;
    unsigned tries;
    uint64_t delivered_ms; /* Time of the first attempt on a node that was not paused, or NEVER. */
    struct op *next, *next_unchecked;
};

struct client {
    struct op *op;   /* The request in progress, or NULL. */
    struct op *mine; /* The order that this client modifies next, or NULL. */
    uint64_t idle_until_ms;
};

struct sim_clients {
    struct sim_world *w;
    struct oracle *oracle;
    struct client *clients;
    unsigned clients_count;
    uint64_t think_ms;
    struct op *ops, **ops_tail;
    struct op *by_number[REQUESTS_MAX];
    /* Requests that completed in the current event and have not been checked yet. */
    struct op *unchecked;
    uint64_t number;         /* Number of requests so far, from which request IDs are derived. */
    uint64_t last_served_ms; /* Start time of the newest request that has an outcome. */
    unsigned events_made;
    unsigned charts_set; /* Number of completed steps of request_chart_change(). */
    bool finishing;
    bool cashiers_idle; /* Every request of sim_money.h has an outcome. */
    struct clients_numbers n;
};

static inline bool is_take(const struct op *o) { return o->kind == OP_BOOK || o->kind == OP_HOLD; }
static inline bool is_granted_order(const struct op *o)
{
    return is_take(o) && o->known_ms != NEVER && o->code == 0;
}
static inline bool is_read(const struct op *o) { return o->kind >= OP_SEATS; }

/* sim_history.c */
void history_on_tx(void *arg, const struct oracle_tx *tx);
void history_check_responses(
    void *arg); /* Checks the responses that arrived during the last event. */

#endif
