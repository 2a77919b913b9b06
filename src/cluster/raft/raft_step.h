/* ---- Passing events to libraft (raft_step.c) ------------------------------------------------- */
#ifndef USHER_CLUSTER_RAFT_STEP_H
#define USHER_CLUSTER_RAFT_STEP_H

#include "cluster/core/state.h"

/* Passes one event to raft_step() and performs the resulting updates. Returns 0 or a libraft error
 * code. */
int driver_step(struct cluster *c, struct raft_event *event);
/* Like driver_step(), but treats an error as fatal for the node. `what` names the event in the
 * error message. */
void driver_must_step(struct cluster *c, struct raft_event *event, const char *what);
/* Reports a fatal error if `rv`, a result of driver_step(), is not 0. */
void driver_check(struct cluster *c, int rv, const char *what);

/* Submits one entry to the log. Returns 0 and takes ownership of `payload`, or returns a libraft
 * error code. */
int driver_submit(struct cluster *c, uint8_t type, struct log_payload *payload, const void *data,
                  size_t len);
/* Submits a barrier entry, which changes neither the state nor its digest. Returns 0 or a libraft
 * error code. */
int driver_submit_barrier(struct cluster *c);

#endif
