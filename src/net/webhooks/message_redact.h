/* Removes erased personal data from webhook messages that were built before the erasure. */
#ifndef USHER_NET_MESSAGE_REDACT_H
#define USHER_NET_MESSAGE_REDACT_H

#include "store/store.h"

/* Overwrites the personal data in the body of a message from log entry `index`, if its customer,
 * its order or an email address in it has been erased since. With `purging`, it does the same if
 * the order has been deleted or has lost all personal data, for example to the retention period.
 * The body keeps its length and remains valid JSON. Returns whether it changed. */
bool message_redact(const struct store *s, uint64_t index, char *body, size_t len, bool purging);

#endif
