/* ---- Comparing digests and quarantining a diverged node (quarantine.c) ----------------------- */
#ifndef USHER_CLUSTER_QUARANTINE_H
#define USHER_CLUSTER_QUARANTINE_H

#include "cluster/core/peers.h"

/* Remembers the digest that the state had before the entry at `index`. */
void digest_keep(struct cluster *c, uint64_t index, uint64_t digest);
void digest_forget(struct cluster *c, uint64_t index);
bool digest_known(const struct cluster *c, uint64_t index, uint64_t *digest);
/* Returns the log index of the newest remembered digest. */
uint64_t digest_newest(const struct cluster *c);

/* Pauses applying at an entry that does not match this node's state, and asks the other nodes for
 * their digests to find out which side is wrong. */
void suspect_begin(struct cluster *c, uint64_t index);
void suspect_tick(struct cluster *c);
/* Returns the index at which a digest mismatch has paused applying, or 0 if none. */
uint64_t suspect_index(const struct cluster *c);
void suspect_end(struct cluster *c);

/* Returns the explanation of the quarantine for the operator, or "" if the node is not
 * quarantined. */
const char *quarantine_text(const struct cluster *c);

void digest_on_ask(struct cluster *c, struct cluster_peer *p, uint64_t index, uint64_t digest);
void digest_on_answer(struct cluster *c, struct cluster_peer *p, uint64_t index, uint64_t digest);

#endif
