/* ---- Explaining what a bootstrapping node is waiting for (bootstrap_status.c) ---------------- */
#ifndef USHER_CLUSTER_FOUNDING_STATUS_H
#define USHER_CLUSTER_FOUNDING_STATUS_H

#include "cluster/core/peers.h"

void founding_say(struct cluster *c);
/* Appends a description of what this node is waiting for to `out`. If the text has the form "cause;
 * advice", returns the offset of the advice. Otherwise returns 0. */
size_t founding_waiting(struct cluster *c, struct buf *out);
/* Stores a message in p->rejection that shows both this node's list of nodes and the peer's. */
void founding_lists_differ(struct cluster *c, struct cluster_peer *p, const struct wire_hello *h);

#endif
