/* ---- The work loop (work_loop.c) ------------------------------------------------------------- */
#ifndef USHER_CLUSTER_PUMP_H
#define USHER_CLUSTER_PUMP_H

#include "cluster/core/state.h"

void pump_run(struct cluster *c); /* Runs one pass of the work loop. */

int pump_open(struct cluster *c);
void pump_start(struct cluster *c);
void pump_close(struct cluster *c);

#endif
