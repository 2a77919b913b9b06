/* What a committed entry changed, as messages for webhooks: one for each order or event, the same
 * on every node.
 *
 *   {"type":"order.booked","timestamp":"2026-05-01T10:00:00.250Z","data":{...}}
 *
 * data is the order as the command `order` shows it, or the event as `events` does. */
#ifndef USHER_NET_CHANGE_MESSAGES_H
#define USHER_NET_CHANGE_MESSAGES_H

#include "store/store.h"

/*        name, word in the profile, type in the message */
#define MESSAGE_MAP(X)                                                                             \
    X(MESSAGE_HELD, "held", "order.held")                                                          \
    X(MESSAGE_BOOKED, "booked", "order.booked")                                                    \
    X(MESSAGE_RELEASED, "released", "order.released")                                              \
    X(MESSAGE_EXPIRED, "expired", "order.expired")                                                 \
    X(MESSAGE_CANCELLED, "cancelled", "order.cancelled")                                           \
    X(MESSAGE_MOVED, "moved", "order.moved") /* other seats, or a part became another order */     \
    X(MESSAGE_CHANGED, "changed", "order.changed") /* customer, note, price or tickets */          \
    X(MESSAGE_SERVED, "served", "order.served")    /* a hold for the first of a waiting list */    \
    X(MESSAGE_EVENT, "event", "event.changed")

enum message_kind {
#define X(name, word, type) name,
    MESSAGE_MAP(X)
#undef X
        MESSAGE_KINDS
};

int message_kind_parse(struct span word); /* -1: none */

struct change_message {
    uint64_t index;   /* of the entry */
    uint64_t time_ms; /* of the entry; 0 if the backlog file does not record it */
    uint32_t number;  /* within it, from 0, whether told or not */
    uint32_t event;   /* its number: messages of one event stay in order; 0: of several */
    uint8_t kind;
    struct span body;
};

/* Tells those of `kinds` (bits) to cb, in order. From inside a commit, as store_changes(). A
 * message is valid during its call. False: out of memory, some are missing. `venue_zone` is
 * as in policy_options. */
bool change_messages(struct store *s, uint64_t index, struct span entry, unsigned kinds,
                     const char *venue_zone, void (*cb)(void *arg, const struct change_message *m),
                     void *arg);
/* {"type":"missed",...,"data":{"after":41,"index":90,"events":["1"]}}: messages between these
 * entries are not known; the events that have changed since are to be read anew, all of them when
 * `events` is null. False: none has. */
bool message_put_missed(struct buf *b, const struct store *s, uint64_t after, uint64_t index);

#endif
