/* The job runner starts due jobs while this node is the leader, and records their outcomes in the
 * Raft log. On a follower, it runs the jobs that the leader lends to it. It knows nothing about
 * Lua, so that the simulator can run it with handlers of its own.
 *
 * Invariants
 *   JR1 A job starts only after the entry that added it has committed.
 *   JR2 A job stays in the store until an attempt has succeeded, so it runs at least once.
 *   JR3 This node restarts a job only after the outcome of the previous attempt has committed.
 *   JR4 A leader restarts a job that it has lent only if the follower gives it back or is silent
 *       for seconds. */
#ifndef USHER_SCRIPT_JOB_RUNNER_H
#define USHER_SCRIPT_JOB_RUNNER_H

#include "base/env.h"
#include "cluster/cluster.h"
#include "command/request.h"
#include "store/jobs.h"

struct job_runner;
struct job_attempt;

/* The functions that run jobs. `arg` is the one in job_runner_options. */
struct job_executor {
    /* Returns the handler for a queue, or NULL if the queue's jobs must wait. The runner does not
     * keep the handler beyond the current event loop callback. */
    void *(*find)(void *arg, const struct job_queue *q);
    /* Returns whether followers may run the jobs of a handler that `find` has returned. */
    bool (*runs_anywhere)(const void *handler);
    /* Starts a job and returns a handle for `cancel`, or NULL if the job must wait. `job` is valid
     * only during the call. The executor must call job_attempt_finish() later, never from inside
     * this function. */
    void *(*start)(void *arg, void *handler, const struct job *job, struct job_attempt *attempt);
    /* Stops a running job. The executor must not use the job's struct job_attempt afterwards. */
    void (*cancel)(void *arg, void *handle);
};

struct job_runner_options {
    struct env *env;
    struct cluster *cluster;
    struct request_sink sink;
    const struct job_executor *executor; /* Must outlive the runner. */
    void *arg;
    uint64_t timeout_ms; /* The time limit of an attempt. */
    /* Returns how much a running job may exceed that limit. It may be NULL. */
    uint64_t (*extra_ms)(const void *handle);
};

/* Nodes send these numbers to each other. */
enum job_result { JOB_SUCCEEDED, JOB_FAILED, JOB_GAVE_UP, JOB_REPEATS, JOB_INTERRUPTED };

struct job_outcome {
    enum job_result result;
    struct span error;  /* For JOB_FAILED and JOB_GAVE_UP. It is copied. */
    uint64_t repeat_ms; /* For JOB_REPEATS, the delay until the job runs again. */
};

/* Creates a runner. Aborts if memory runs out. */
struct job_runner *job_runner_new(const struct job_runner_options *o);
/* Cancels all running jobs and frees the runner. Call it before freeing the service that
 * job_runner_options.sink refers to. `r` may be NULL. */
void job_runner_free(struct job_runner *r);
/* Notifies the runner of this node's new Raft role. A leader begins to start due jobs, and any
 * other node cancels its running jobs. Call it from service_events.role. */
void job_runner_role(struct job_runner *r, int role);
/* Looks for jobs that can start after a commit. Call it from service_events.committed. */
void job_runner_committed(struct job_runner *r);
/* Handles a frame from another node's runner. Call it from service_events.job_frame. */
void job_runner_frame(struct job_runner *r, const char *address, struct span body);

bool job_runner_is_recording(const struct job_runner *r); /* Whether `finish-jobs` is under way. */

/* Reports the outcome of an attempt. A JOB_INTERRUPTED outcome is not recorded, so that job simply
 * starts again. */
void job_attempt_finish(struct job_attempt *attempt, const struct job_outcome *outcome);

void job_runner_metrics(const struct job_runner *r, struct buf *out); /* Prometheus text format. */

#endif
