/* Removes erased personal data from webhook messages that were built before the erasure. */
#ifndef USHER_NET_MESSAGE_REDACT_H
#define USHER_NET_MESSAGE_REDACT_H

#include "store/store.h"

/* Removes erased personal data from `body`, the webhook message of log entry `index`. Data is
 * overwritten if the message's customer, its order or an email address in it was erased at or after
 * that entry. If `purging` is true, data is also overwritten if the order has been deleted or no
 * longer has personal data, for example because the retention period has ended. The body keeps its
 * length and remains valid JSON. Returns whether the body changed. */
bool message_redact(const struct store *s, uint64_t index, char *body, size_t len, bool purging);

#endif
