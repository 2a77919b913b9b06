/* Effects are the state changes that Raft replicates. The leader runs the policy and records its
 * decisions as effects. Followers apply the effects in C and do not run the policy.
 *
 * The strings in an effect point into the caller's memory. store_do() copies the ones that it
 * keeps. */
#ifndef USHER_STORE_EFFECT_H
#define USHER_STORE_EFFECT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/error.h"

/* The effects and their tags in the log. A tag must never change or be reused. */
#define EFFECT_MAP(X)                                                                              \
    X(EFFECT_CHART_PUT, 1)    /* adds or replaces a chart */                                       \
    X(EFFECT_EVENT_PUT, 2)    /* creates an event */                                               \
    X(EFFECT_EVENT_SET, 3)    /* changes an event's settings or chart */                           \
    X(EFFECT_EVENT_REMOVE, 4) /* removes an event that has no live orders */                       \
    X(EFFECT_TAKE, 5)         /* creates a held or booked order */                                 \
    X(EFFECT_CONFIRM, 6)      /* books a hold that has not expired */                              \
    X(EFFECT_EXTEND, 7)                                                                            \
    X(EFFECT_FINISH, 8) /* releases, cancels or expires all or some tickets */                     \
    X(EFFECT_RESEAT, 9) /* changes an order's seats, or swaps two orders' seats */                 \
    X(EFFECT_SPLIT, 10) /* moves some tickets to a new order */                                    \
    X(EFFECT_AMEND, 11) /* changes an order's metadata or price */                                 \
    X(EFFECT_BLOCK, 12)                                                                            \
    X(EFFECT_UNBLOCK, 13)                                                                          \
    X(EFFECT_KV_SET, 14)        /* sets a key, or deletes it if the value is empty */              \
    X(EFFECT_RESULT, 15)        /* stores the result of a request */                               \
    X(EFFECT_RESULT_DROP, 16)   /* drops request results older than time_ms */                     \
    X(EFFECT_ORDER_DROP, 17)    /* drops an ended order */                                         \
    X(EFFECT_FORGET, 18)        /* replaces a customer ID and erases metadata */                   \
    X(EFFECT_POLICY_PUT, 19)    /* adds the next policy version */                                 \
    X(EFFECT_RECORD_SET, 20)    /* sets a named cluster value, such as the feature level */        \
    X(EFFECT_EMIT, 21)          /* passes a policy message to hooks; changes no state */           \
    X(EFFECT_CHART_REMOVE, 22)  /* removes an unused chart (feature level 2) */                    \
    X(EFFECT_EVENT_RECHART, 23) /* moves an event to a new chart (feature level 2) */              \
    X(EFFECT_GIVE, 24)          /* gives a live order to another customer (feature level 2) */     \
    X(EFFECT_ORDER_FIELDS, 25)  /* replaces optional fields of an order (feature level 3) */       \
    X(EFFECT_ORDER_MIGRATE, 26) /* turns an order's JSON note into fields (feature level 3) */     \
    X(EFFECT_LEDGER, 28)        /* adds an entry to the ledger (feature level 3) */                \
    X(EFFECT_REINSTATE, 29)     /* rebooks an order of a restored event (feature level 3) */       \
    X(EFFECT_JOB, 32)           /* adds or changes jobs; see store/jobs.h (feature level 3) */     \
    X(EFFECT_FORGET_ORDER, 33)  /* like EFFECT_FORGET, for one order (feature level 3) */          \
    X(EFFECT_ORDER_PUT, 34)     /* stores a whole order under a given ID (feature level 4) */      \
    X(EFFECT_RETIRE, 35)        /* drops orders with their ledger entries (feature level 4) */     \
    X(EFFECT_TIME_BACK, 36)     /* sets the store's time back to time_ms (feature level 5) */      \
    X(EFFECT_LEDGER_COPY, 37)   /* adds entries of another cluster's ledger (feature level 5) */   \
    X(EFFECT_STAMP, 38)         /* records the preceding effect for the feed (feature level 9) */

enum effect_kind {
#define X(name, tag) name = tag,
    EFFECT_MAP(X)
#undef X
};

struct place;      /* Defined in store.h. */
struct kept_lines; /* Defined by the policy. */

/* Flags for effect.set. They select what EFFECT_EVENT_SET, EFFECT_AMEND or EFFECT_LEDGER sets. */
enum {
    SET_ATTRIBUTES = 1,
    SET_RULESET = 2,
    SET_CHART = 4,
    SET_OPEN = 8,
    SET_CURRENCY = 16,
    SET_METADATA = 32,
    SET_PRICE = 64,
    SET_BILL = 128,    /* The sale has a bill, which may be empty (feature level 4). */
    SET_OPENING = 256, /* With SET_BILL: the bill restates the order's earlier sales. */
    SET_OVERDRAW = 512 /* The refund may exceed what is left of its payment (feature level 5). */
};

/* The members of a union share one position in the encoding. The effect's kind selects the name. */
struct effect {
    enum effect_kind kind;
    union {
        unsigned set;       /* SET_* flags. */
        unsigned job_state; /* store/jobs.h describes the members of EFFECT_JOB. */
    };
    /* The ID of the object that the effect acts on: a chart, event, order, customer, key or cluster
     * record. For EFFECT_EMIT, it is the name of the message. */
    struct span id;
    /* A second ID, whose meaning depends on the effect:
     * - EFFECT_EVENT_PUT, EFFECT_EVENT_SET and EFFECT_EVENT_RECHART: the chart.
     * - EFFECT_SPLIT: the new order.
     * - EFFECT_FORGET: the customer's new, anonymous ID.
     * - EFFECT_RESEAT: the order to exchange seats with.
     * - EFFECT_LEDGER: the order that receives a transfer.
     * - EFFECT_RESULT: the order that the request affected. */
    struct span id2;
    struct span id3; /* For EFFECT_RESULT, the ID of another order that the request affected. */
    /* The payload, which depends on the effect's kind: an encoded chart, attributes, metadata, a
     * key's value (JSON), a block reason, a ledger entry's reference, a policy bundle, a cluster
     * record's value or emitted data (JSON). For EFFECT_EVENT_RECHART, it has one varint per seat
     * of the old chart: the seat's number in the new chart plus 1, or 0 if the new chart lacks the
     * seat. From feature level 6 on, one varint per area may follow, which are otherwise matched by
     * name. For EFFECT_RETIRE, it has the orders' IDs, each after its length. */
    struct span text;
    union {
        /* Changes to the order's optional fields, encoded as a patch (order_fields.h). It is used
         * by EFFECT_TAKE, EFFECT_RESEAT, EFFECT_ORDER_FIELDS and EFFECT_ORDER_MIGRATE. */
        struct span fields;
        /* For EFFECT_LEDGER, the lines that a sale adds to the bill, from bill_encode(). The effect
         * has no sale lines, because the store derives them from the order. */
        struct span bill;
    };
    struct span ruleset, currency;
    struct span customer; /* For EFFECT_TAKE, EFFECT_GIVE and EFFECT_FORGET_ORDER. */
    /* For EFFECT_RESULT, `user` is the user who sent the request, and `request` is the request ID.
     * For EFFECT_POLICY_PUT, `user` is the policy's author. */
    struct span user;
    union {
        struct span request, job_key;
    };
    struct span sha256; /* For EFFECT_POLICY_PUT, the policy's hash in hex. */
    /* The seats and standing tickets that this state change applies to, such as the seats to
     * reserve, release or block. For a move, these are the new seats. */
    const struct place *places;
    /* The ticket type of each entry of `places` as text, or NULL. If given, store_do() interns the
     * types and ignores place.type. */
    const struct span *types;
    uint32_t places_count; /* For EFFECT_FINISH, 0 means all of the order's tickets. */
    union {
        /* For EFFECT_EVENT_PUT, the new event's number, which must equal store_next_event(). */
        uint32_t number;
        /* For an EFFECT_RESEAT with `id2`, it may replace `places` and `price`: the two orders then
         * exchange the seats or areas of this many entries at their ends (feature level 6). */
        uint32_t swapped_count;
        /* For EFFECT_LEDGER, the serial number of the payment to refund or transfer. */
        uint32_t payment;
        uint32_t job_attempts_max, jobs_count;
    };
    /* For EFFECT_POLICY_PUT, the version number of the policy to add. For EFFECT_TAKE and
     * EFFECT_RESEAT, the version number of the policy that evaluated the request. */
    uint32_t version;
    union {
        /* The hold's expiry time, for EFFECT_TAKE and EFFECT_EXTEND. If it is 0, EFFECT_TAKE books
         * the order directly. */
        uint64_t until_ms;
        /* EFFECT_RESULT_DROP stops at a result that is older than this time (feature level 5). */
        uint64_t since_ms;
        uint64_t job_retry_ms;
    };
    uint64_t args_digest; /* For EFFECT_RESULT, a hash of the request's arguments. */
    /* For EFFECT_RESULT_DROP: stored request results that are older than this time are dropped. For
     * EFFECT_ORDER_FIELDS and EFFECT_ORDER_MIGRATE: the order's new booking time, or 0 to keep
     * it. For EFFECT_LEDGER: the time of a backdated entry, or 0. */
    uint64_t time_ms;
    /* For EFFECT_ORDER_PUT. That effect otherwise has the members of EFFECT_TAKE, with the order's
     * `status`, and its booking time in `time_ms`. */
    uint64_t first_held_ms;
    union {
        /* The order's total price, for EFFECT_TAKE, EFFECT_RESEAT and EFFECT_AMEND. For
         * EFFECT_SPLIT, it is the price of the new order. */
        int64_t price;
        int64_t amount; /* For EFFECT_LEDGER, the amount of money. */
    };
    union {
        int code;        /* For EFFECT_RESULT, 0 or an enum error_code. */
        int status;      /* For EFFECT_FINISH and EFFECT_ORDER_PUT, the order's new status. */
        int ledger_kind; /* For EFFECT_LEDGER, an enum ledger_kind. */
        int job_action;
    };
    bool open; /* Whether the event is open for sale, for EFFECT_EVENT_PUT and EFFECT_EVENT_SET. */
    /* For EFFECT_TAKE and EFFECT_RESEAT: true if the request was not checked against the policy's
     * rules, because it was made with the option rules=false. */
    bool unjudged;
    /* For EFFECT_TAKE and EFFECT_RESEAT: a standing area's capacity may be exceeded. */
    bool overbook;
    union {
        bool late;     /* For EFFECT_TAKE: `id` is an expired order that gets its seats again. */
        bool like_new; /* For EFFECT_ORDER_PUT: webhooks report the order like a new one. */
    };
    /* If true, orders use the storage format of feature level 3:
     * - EFFECT_TAKE stores an order's optional fields in binary form (ORDER_TYPED), not as JSON.
     * - EFFECT_EVENT_REMOVE copies the names of the removed seats into the affected orders. */
    bool typed;
    /* For a sale or payment in the ledger: true if the order is paid outside Usher. */
    bool elsewhere;
    uint32_t undoes; /* The member of the ledger entry with this name (feature level 6). */
    /* For a sale or payment in the ledger: the amount of non-refundable charges that the venue
     * keeps. It is added to the order's account.kept. */
    int64_t kept;
    /* Tells the policy which lines to write for `kept`, or is NULL. The store ignores it. */
    const struct kept_lines *kept_lines;
    struct span method; /* The payment method. Empty means LEDGER_ELSEWHERE. */
};

struct store;
struct prefetch;
/* Adds the memory that an EFFECT_TAKE will access to a prefetch list: the hash buckets of the order
 * and the customer, and the states of the first eight seats. */
void effect_prefetch_take(const struct store *s, const struct effect *f, struct prefetch *list);
/* Applies an effect from the log, like store_do() but without encoding it again. After an error,
 * the caller must undo the whole transaction. Must not be called between store_rewind() and
 * store_replay(). */
int effect_replay(struct store *s, const struct effect *f, struct error *e);
/* Appends an effect's encoding: its kind, a bit mask of its nonzero members, and those members. */
void effect_encode(const struct effect *f, struct buf *out);
/* Decodes one effect. Its spans point into the reader's data, and its arrays `places` and `types`
 * are stored in `scratch`, which grows as needed. Returns ERR_CORRUPT if the effect is malformed,
 * or ERR_NOMEM. */
int effect_decode(struct reader *r, struct effect *f, struct buf *scratch, struct error *e);

/* ---- Log entries: the payload of a RAFT_COMMAND (log_entry.c) ---- */

#define ENTRY_VERSION 1

struct entry_head {
    uint32_t version, feature_level;
    uint64_t time_ms, digest_before;
    uint32_t transactions;
};

/* Who has sent a transaction's request. The log stores these numbers. Below feature level 9, every
 * transaction has SENDER_UNKNOWN. */
enum tx_sender { SENDER_UNKNOWN, SENDER_CLIENT, SENDER_NODE };

struct entry_tx {
    /* `args` is encoded as a varint count, followed by that many length-prefixed strings. */
    struct span user, command, args;
    struct span request;
    /* 0 on success, or the error code of a rejected request whose result is stored for retries. */
    int code;
    struct span effects;
    enum tx_sender sender;
};

/* Starts encoding a log entry. Call entry_add() for each transaction and then entry_end().
 * digest_before is the store's digest before the entry's first effect. */
void entry_begin(struct buf *out, uint64_t time_ms, uint64_t digest_before, uint32_t feature_level);
void entry_add(struct buf *out, const struct entry_tx *tx);
/* Finishes the log entry in `out` by writing the number of transactions into its header. */
void entry_end(struct buf *out, uint32_t transactions);

/* Decodes a log entry's header and prepares `r` for entry_next(). Returns 0 or ERR_CORRUPT. */
int entry_open(struct reader *r, const void *data, size_t len, struct entry_head *head,
               struct error *e);
/* Decodes the next transaction of a log entry. The spans in `tx` point into the entry. */
int entry_next(struct reader *r, struct entry_tx *tx, struct error *e);

/* Applies a committed log entry to the store. The caller then calls store_changes() and
 * store_group_commit(). Returns ERR_CONFLICT if the digest in the entry differs from the store's,
 * which means that this replica or the leader has diverged. Returns ERR_CORRUPT if an effect is
 * malformed or rejected. On error the store is unchanged. */
int entry_apply(struct store *s, const void *data, size_t len, uint64_t index, struct error *e);

#endif
