/* A feature level is a version number for the data formats that a binary supports. It covers log
 * entries, snapshots and the state checksum (digest).
 *
 * Level 1 (version 0.1.0) is the original format.
 * Level 2 (version 0.2.0) adds three kinds of logged state change: "chart remove", "event rechart"
 * and "give".
 * Level 3 (version 0.3.0) adds typed order fields, the ledger, plugins and jobs.
 * Level 4 (version 0.4.0) adds EFFECT_ORDER_PUT, EFFECT_RETIRE, the order field
 * `cancelled_tickets`, and records in the key-value data that only a 0.4.0 leader maintains.
 * Levels 5 (version 0.5.0) to 9 (version 0.9.0) add the effects and records that
 * storage-formats.md marks with them.
 * Level 10 (version 0.10.0) adds no effect. It shows that every member runs that version.
 *
 * A release that changes one of these formats must add a level here and raise FEATURE_LEVEL. It may
 * write the new format only once cluster_feature_level() has reached that level. During a rolling
 * upgrade, the cluster therefore keeps writing what its oldest member can read.
 *
 * A release before OLDEST_PEER cannot share a cluster with this one. Data of every level is read
 * and applied, but the leader raises it to FEATURE_LEVEL_MIN before it writes anything else. */
#ifndef USHER_CLUSTER_FEATURE_H
#define USHER_CLUSTER_FEATURE_H

#include <stdint.h>

#define FEATURE_LEVEL     10
/* The oldest release that a member may run, and its level. */
#define OLDEST_PEER       "0.9.0"
#define FEATURE_LEVEL_MIN 9

struct cluster;

/* Returns the feature level with which entries are currently written. The level is recorded in the
 * replicated log, so all nodes agree on it. */
uint32_t cluster_feature_level(const struct cluster *c);

#endif
