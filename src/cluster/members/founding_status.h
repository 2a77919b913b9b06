/* What a founding node says: whom it waits for, and why. */
#ifndef USHER_CLUSTER_FOUNDING_STATUS_H
#define USHER_CLUSTER_FOUNDING_STATUS_H

#include "cluster/core/peers.h"

void founding_say(struct cluster *c);
/* Appends the text. If it has the form "cause; advice", returns the offset of the advice, else 0.
 */
size_t founding_waiting(struct cluster *c, struct buf *out);
/* Keeps the text that says how the peer's list differs from ours. */
void founding_lists_differ(struct cluster *c, struct cluster_peer *p, const struct wire_hello *h);

#endif
