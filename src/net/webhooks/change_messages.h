/* Converts a committed entry to webhook messages, one for each changed order or event, check-in,
 * payment or refund. Every node produces the same messages.
 *
 *   {"type":"order.booked","timestamp":"2026-05-01T10:00:00.250Z","data":{...}}
 *
 * `data` is the order as the `order` command returns it, the event as `events` returns it, a
 * check-in, or a ledger entry. */
#ifndef USHER_NET_CHANGE_MESSAGES_H
#define USHER_NET_CHANGE_MESSAGES_H

#include "base/backlog/backlog.h"
#include "store/store.h"

/* Lists the kinds of webhook messages. Each row has the enum constant, the word that subscribes to
 * the kind in a webhook's `events` setting, and the value of `type` in the message's JSON. */
#define MESSAGE_MAP(X)                                                                             \
    X(MESSAGE_HELD, "held", "order.held")                                                          \
    X(MESSAGE_BOOKED, "booked", "order.booked")                                                    \
    X(MESSAGE_RELEASED, "released", "order.released")                                              \
    X(MESSAGE_EXPIRED, "expired", "order.expired")                                                 \
    X(MESSAGE_CANCELLED, "cancelled", "order.cancelled")                                           \
    X(MESSAGE_MOVED, "moved", "order.moved")       /* moved, swapped or split */                   \
    X(MESSAGE_CHANGED, "changed", "order.changed") /* new customer, metadata, price or tickets */  \
    X(MESSAGE_SERVED, "served", "order.served")    /* a waiting list offered a hold */             \
    X(MESSAGE_EVENT, "event", "event.changed")                                                     \
    X(MESSAGE_PAYMENT, "payment", "payment.received")                                              \
    X(MESSAGE_REFUND_OWED, "refund_owed", "refund.owed")                                           \
    X(MESSAGE_REFUND, "refund", "refund.made")                                                     \
    X(MESSAGE_ADMITTED, "admitted", "ticket.admitted")

enum message_kind {
#define X(name, word, type) name,
    MESSAGE_MAP(X)
#undef X
        MESSAGE_KINDS
};

int message_kind_parse(struct span word); /* Returns the message kind that `word` names, or -1. */

_Static_assert(MESSAGE_KINDS <= BACKLOG_KINDS, "the backlog counts each kind");

/* Returns the topic of the messages about an event, which is never 0. It derives from the event's
 * ID, because a removed event has no number. A message without topics is about all events. */
uint32_t message_topic(struct span event_id);

/* Builds the webhook messages of a log entry, and calls `cb`, in order, for each one whose kind is
 * in the bit mask `kinds`. Like store_changes(), it must be called while the entry is being
 * committed. A message is valid only during its callback. Its `number` also counts those of other
 * kinds. `venue_zone` is the time zone for events that do not specify one, or NULL. Returns false
 * if the entry must be followed by a gap, because it has changes that `carry-over` has copied, or
 * memory has run out. The messages come in this order: changed events, orders, check-ins, payments
 * and refunds, other changed orders, events with blocks, removed events. */
bool change_messages(struct store *s, uint64_t index, struct span entry, unsigned kinds,
                     const char *venue_zone, void (*cb)(void *arg, const struct backlog_message *m),
                     void *arg);
/* Appends {"type":"missed",...,"data":{"after":41,"index":90,"events":null}}, which reports that
 * the messages between the log entries `after` and `index` are lost. */
void message_put_missed(struct buf *b, const struct store *s, uint64_t after, uint64_t index);

#endif
