/* A transaction is a list of commands that the leader runs without other requests between them, and
 * only if none of its guarded events has changed. It implements WATCH and EXEC.
 *
 * It travels as one request with two arguments: TRANSACTION_COMMAND and the encoded guards and
 * commands. A leader of an older version rejects it as an unknown command and runs nothing. */
#ifndef USHER_SERVICE_TRANSACTION_H
#define USHER_SERVICE_TRANSACTION_H

#include "service/service.h"

#define TRANSACTION_COMMAND "USHER.TRANSACTION"

/* A guard records the state of an event at the time when the client started watching it. The guard
 * "holds" as long as the event is unchanged, and is "broken" once the event changes. */
struct event_guard {
    uint64_t index; /* The event counts as changed if it was modified after this log index. */
    bool exists;    /* The event existed when it was watched, so its removal counts as a change. */
};
/* A guard that always counts as unchanged. Use it to learn whether an event exists without making
 * the transaction depend on that event. */
#define EVENT_GUARD_NONE ((struct event_guard){ UINT64_MAX, false })

bool event_guard_holds(struct event_guard guard, const struct store *store, struct span event);

/* These functions encode a transaction. Add all watched events (guards) before the first
 * command. */
void transaction_put_guard(struct buf *b, struct span event, struct event_guard guard);
void transaction_put_command(struct buf *b, const struct span *argv, size_t argc);

/* The successful response to a transaction has binary data in its `json` field:
 *
 *   no commands ran   TRANSACTION_BROKEN or TRANSACTION_HELD, then a byte for each guard that is 1
 *                     if its event exists
 *   commands ran      TRANSACTION_RAN, then for each command a byte that is 1 for success, and a
 *                     byte string: the command's JSON, or its error as error_format() writes it */
enum { TRANSACTION_BROKEN, TRANSACTION_HELD, TRANSACTION_RAN };

/* Returns whether `code` is the error with which a leader that is too old to support transactions
 * rejects one. */
static inline bool transaction_is_unsupported(int code)
{
    return code == ERR_BADARG || code == ERR_NOTFOUND;
}

/* The rest of this header is internal to the service. */
struct pending;
struct batch;
bool pending_is_transaction(const struct pending *p);
/* Checks, inside the open batch, that the watched events are unchanged. If they are, it puts the
 * transaction's commands at the front of the queue, and responds once all of them have finished. */
void transaction_evaluate(struct service *s, struct batch *b, struct pending *p);

#endif
