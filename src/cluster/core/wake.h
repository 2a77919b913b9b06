/* ---- Scheduling the work loop (wake.c) ----
 *
 * The work loop (loop/work_loop.c) applies entries, completes requests and notifies the cluster's
 * owner until nothing is left to do. Public API functions schedule it with cluster_schedule().
 * Callbacks from the journal, the transport, timers and jobs run it directly with
 * cluster_wake(). */
#ifndef USHER_CLUSTER_WAKE_H
#define USHER_CLUSTER_WAKE_H

#include "cluster/core/state.h"

/* Schedules the work loop for the end of the current event loop iteration. */
void cluster_kick(struct cluster *c);
/* Schedules the work loop for the next event loop iteration, so that other work can run first. No
 * entries are applied until then. */
void cluster_next_turn(struct cluster *c);
bool cluster_waits_for_turn(const struct cluster *c);
/* Runs the work loop now. This may free the cluster, so it must be the last thing that a callback
 * does. */
void cluster_wake(struct cluster *c);

/* Queues a call of `cb` with `status`. The work loop makes the call after this function has
 * returned. */
void cluster_later(struct cluster *c, cluster_read_cb cb, void *arg, int status);
/* Returns true if deferred callbacks are still queued. */
bool answers_wait(const struct cluster *c);

/* Logs a fatal error and reports it to the cluster's owner. If `stop_process` is true, the node
 * also stops exchanging messages and the process must exit. Only the first error is reported, and
 * after it the first error that stops the process. */
void cluster_fail(struct cluster *c, bool stop_process, int code, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* Copies out the fatal error that has not been reported to the cluster's owner yet. Returns false
 * if there is none. */
bool failure_take(struct cluster *c, struct error *e, bool *stop_process);
/* Allows the next fatal error to be reported. This is for errors that a node can recover from, such
 * as being removed. */
void failure_forget(struct cluster *c);

int core_room_open(struct cluster *c);
void core_room_close(struct cluster *c);

#endif
