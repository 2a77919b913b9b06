/* Facts about a response, for the code that passes the response on to a client.
 *
 * The code that writes a response also records what others need to know about it, so nothing has to
 * search its JSON or its message. Facts are encoded as one string of bytes, which is cheap to keep
 * until a commit and to send to a follower. Clients never see them. */
#ifndef USHER_COMMAND_ANSWER_FACTS_H
#define USHER_COMMAND_ANSWER_FACTS_H

#include "base/buf.h"

/* Each fact is a tag byte and a value: a varint after an even tag, a byte string after an odd one.
 * Readers skip unknown tags. Nodes exchange these numbers, so they never change. */
enum answer_fact {
    FACT_INDEX_BYTES = 2,
    FACT_NEXT = 3,
    FACT_ORDER_STATE = 4,
    FACT_ORDER = 5,
    FACT_EXPIRES_MS = 6,
    FACT_CUSTOMER = 7,
    FACT_SEATS = 8,
    FACT_RULE = 9,
    FACT_OFFER_BYTES = 10,
    FACT_FIELDS = 11,
    FACT_INDEX = 12,
    FACT_MESSAGE = 13,
    FACT_REASON = 14,
};

enum fact_order_state { FACT_ORDER_OTHER, FACT_ORDER_HELD, FACT_ORDER_BOOKED };

/* The decoded facts. A missing one is 0 or empty. Spans point into the encoded bytes. */
struct answer_facts {
    uint64_t index_bytes; /* The length of the `,"index":N}` at the end of the JSON. */
    struct span next; /* If the response is a partial list, the command line for the next page. */

    /* `order` is the order's ID if the response describes an order, and is empty otherwise.
     * `customer` is that order's customer. */
    struct span order, customer;
    uint64_t order_state; /* enum fact_order_state */
    uint64_t expires_ms;  /* In ms since 1970, or 0 if the order does not expire. */
    uint64_t seats;       /* The number of seats, including places in standing areas. */

    struct span rule; /* the rule that rejected the request */
    uint64_t
        /* The length of the members `free_nearby` and `possible`, which come first in an error's
         * fields. */
        offer_bytes;

    /* These members carry parts of struct answer from one node to another, because the frame format
     * of older versions has no room for those parts. */
    struct span fields, message;
    uint64_t index, reason;
};

static inline void facts_put_number(struct buf *facts, enum answer_fact tag, uint64_t value)
{
    buf_put_u8(facts, (uint8_t)tag);
    buf_put_varint(facts, value);
}

static inline void facts_put_text(struct buf *facts, enum answer_fact tag, struct span text)
{
    facts_put_number(facts, tag, text.len);
    buf_put(facts, text.data, text.len);
}

/* Records that a JSON object of `json_len` bytes was written with `index` as its last member. */
void facts_put_index_member(struct buf *facts, size_t json_len, uint64_t index);

/* Decodes the tagged values (enum answer_fact) that accompany a response. If the bytes are
 * malformed, it returns the values that precede the damage. */
struct answer_facts facts_read(struct span encoded);

/* An error can suggest other seats in its fields `free_nearby` and `possible`. Users' policies and
 * scripts set these fields by writing a hint in the documented form "free nearby: C3 C4" or
 * "possible: G2". */
enum offer_kind { OFFER_FREE_NEARBY, OFFER_POSSIBLE, OFFER_KINDS };
const char *offer_field_name(enum offer_kind kind);
/* If `hint` lists seats in the form for `kind`, such as "possible: G2", appends them to `fields` as
 * a JSON member and returns true. */
bool offer_put_from_hint(struct buf *fields, enum offer_kind kind, struct span hint);

#endif
