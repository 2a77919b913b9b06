/* A feature level identifies the formats of entries, snapshots and the digest that a binary can
 * read.
 *
 * Level 1 (version 0.1.0) is the original format.
 * Level 2 (version 0.2.0) adds the effects "chart remove", "event rechart" and "give".
 * Level 3 (version 0.3.0) adds typed order fields, the ledger, plugins and jobs.
 *
 * A release that changes one of these formats must add a level here and raise FEATURE_LEVEL. It may
 * write the new format only once cluster_feature_level() has reached that level. During a rolling
 * upgrade, the cluster therefore keeps writing what its oldest member can read. */
#ifndef USHER_CLUSTER_FEATURE_H
#define USHER_CLUSTER_FEATURE_H

#include <stdint.h>

#define FEATURE_LEVEL 3

struct cluster;

/* Returns the feature level with which entries are currently written. It is stored in the log, so
 * all nodes agree on it. */
uint32_t cluster_feature_level(const struct cluster *c);

#endif
