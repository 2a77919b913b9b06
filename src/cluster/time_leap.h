/* Notices that the nodes have started much later than the cluster's last change. A starting node
 * cannot tell a wrong clock from a long pause, so only an admin can say which it was.
 * core/clock.c implements this. */
#ifndef USHER_CLUSTER_TIME_LEAP_H
#define USHER_CLUSTER_TIME_LEAP_H

#include "store/time_back.h"

struct cluster;

/* Returns the leap that the next batch must write to TIME_LEAP_RECORD, if any. Call it before
 * opening the batch, which advances the store's time. */
struct time_leap cluster_new_leap(const struct cluster *c);
/* Returns the leap that has not been accepted, on the leader even before it is recorded. */
struct time_leap cluster_time_leap(const struct cluster *c);

#endif
