/* ---- Stopping (cluster_stop.c) --------------------------------------------------------------- */
#ifndef USHER_CLUSTER_CLUSTER_STOP_H
#define USHER_CLUSTER_CLUSTER_STOP_H

#include "cluster/core/state.h"

/* Continues a shutdown once its leadership transfer has finished or timed out. */
void stop_run(struct cluster *c);
/* Performs the next step of a shutdown if the previous one has finished. This may free the
 * cluster. */
void stop_finish(struct cluster *c);

#endif
