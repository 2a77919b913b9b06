/* Removes erased personal data from webhook messages that were built before the erasure. */
#ifndef USHER_NET_MESSAGE_REDACT_H
#define USHER_NET_MESSAGE_REDACT_H

#include "store/store.h"

/* Overwrites the personal data in `body`, a webhook message of log entry `index`, in these cases:
 * - The message's customer, its order or an email address in the message was erased by that log
 *   entry or a later one.
 * - `purging` is true, and the order has been deleted or no longer has personal data, for example
 *   because the retention period has ended.
 *
 * The body keeps its length and remains valid JSON. Returns whether the body changed. */
bool message_redact(const struct store *s, uint64_t index, char *body, size_t len, bool purging);
/* Does that for a purge. It is a backlog_redact_cb, whose argument is the store. */
bool message_purge(const void *store, uint64_t index, char *body, size_t len);

#endif
