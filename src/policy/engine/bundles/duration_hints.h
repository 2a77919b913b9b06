/* Warns about numbers in a bundle that look like durations in the wrong unit. */
#ifndef USHER_POLICY_DURATION_HINTS_H
#define USHER_POLICY_DURATION_HINTS_H

#include "base/buf.h"

/* Receives the file, line number and text of one warning. */
typedef void duration_hint_cb(void *arg, struct span file, size_t line, const char *text);

/* Calls `cb` for each suspicious duration, such as `hold_ttl = 600000`, which is read as seconds,
 * or `hold = 600`, which is read as milliseconds. These are only warnings, because an existing
 * policy may really intend such a duration. Does not allocate. */
void duration_hints(struct span bundle, duration_hint_cb *cb, void *arg);

#endif
