/* ---- Bootstrapping a new cluster or joining one (bootstrap.c) -------------------------------- */
#ifndef USHER_CLUSTER_FOUNDING_H
#define USHER_CLUSTER_FOUNDING_H

#include "cluster/core/peers.h"

void founding_begin(struct cluster *c, uint64_t term, uint64_t vote);
/* Marks bootstrapping as finished for a node that already has a cluster at startup. */
void founding_skip(struct cluster *c);
void founding_tick(struct cluster *c);
void founding_link(struct cluster *c, struct cluster_peer *p);
/* Sends a hello frame to the peer. If `want_reply` is true, the peer sends one back. */
void founding_greet(struct cluster *c, struct cluster_peer *p, bool answer);

void founding_on_hello(struct cluster *c, struct cluster_peer *p, const struct wire_hello *h);
void founding_on_ask(struct cluster *c, struct cluster_peer *p, uint64_t cluster_id);
void founding_on_promise(struct cluster *c, struct cluster_peer *p, uint64_t cluster_id);
void founding_on_config(struct cluster *c, struct cluster_peer *p, struct reader *r);

bool founding_is_founder(const struct cluster *c);
/* Returns true if the peer can be part of the initial configuration. It must be listed and
 * connected, have the same node list, and be either empty or promised to this node. */
bool founding_usable(const struct cluster *c, const struct cluster_peer *p);

#endif
