/* Tells the changes of clients from the entries that nodes write by themselves. Data that lacks
 * only the latter has lost nothing, because its nodes repeat that work. */
#ifndef USHER_CLUSTER_CLIENT_CHANGES_H
#define USHER_CLUSTER_CLIENT_CHANGES_H

#include "cluster/cluster.h"

struct entry_tx;

bool is_client_change(const struct entry_tx *tx);
/* `entry` is the data of a log entry with transactions, or empty. A malformed one counts. */
bool has_client_change(struct span entry);
/* Returns the index of the last such entry after `after` that the node has applied, or 0 if its log
 * has none. */
uint64_t cluster_last_client_change(const struct cluster *c, uint64_t after);

#endif
