/* Keeps a node out of its cluster for good once it has led alone on an outdated membership. */
#ifndef USHER_CLUSTER_LED_ALONE_H
#define USHER_CLUSTER_LED_ALONE_H

#include "cluster/core/core.h"

/* Reads the stored quarantine. Call it after the log is loaded, and before libraft starts. */
int led_alone_load(struct cluster *c, struct error *e);
/* Enters and stores the quarantine once there is proof, and has a leader record its cluster's
 * growth. Call it in every pass of the work loop. */
void led_alone_run(struct cluster *c);
/* Quarantines this node if the state of a received snapshot proves that it has led alone. */
void led_alone_check_snapshot(struct cluster *c, const struct store *received);

/* Notes that c->conf has changed, by an applied entry or together with the whole state. */
void led_alone_on_conf(struct cluster *c, bool is_from_snapshot);
/* Notes that an entry with transactions has been applied. */
void led_alone_on_write(struct cluster *c);
/* Returns true if this node was the only voter at the entry `index`. That must be the newest
 * applied entry with transactions, or one that is not applied yet. */
bool was_written_alone(const struct cluster *c, uint64_t index);

#endif
