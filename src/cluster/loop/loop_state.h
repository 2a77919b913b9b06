/* Private state and functions of the loop submodule, which starts and stops the cluster and
 * connects the other submodules. */
#ifndef USHER_CLUSTER_LOOP_STATE_H
#define USHER_CLUSTER_LOOP_STATE_H

#include "cluster/core/core.h"
#include "cluster/core/peers.h"

struct loop_state {
    bool is_copy;   /* The node connects only to copies (cluster/mandate.h). */
    uint64_t links; /* The number of outgoing connections so far. */
    /* Copies of the strings in struct cluster_options. */
    char *dir, *address, **nodes;

    /* work_loop.c */
    unsigned tick_ms; /* Interval between checks of deadlines. */
    struct env_timer *tick_timer;
    int reported_role; /* The role, term and leader that were last reported to the cluster's owner.
                        */
    uint64_t reported_term;
    char reported_leader[ADDRESS_BYTES_MAX + 1];

    /* cluster_stop.c */
    bool journal_closing;
    uint64_t stop_deadline_ms; /* Deadline of the leadership transfer that precedes the shutdown. */
    void (*stop_cb)(void *arg);
    void *stop_arg;
};

/* ---- Opening and closing all submodules (submodules.c) --------------------------------------- */

/* Allocates the private state of every submodule. c->env must be set. The caller must call
 * submodules_close() even if this returns ERR_NOMEM. */
int submodules_open(struct cluster *c);
/* Frees the private state of every submodule, even after submodules_open() has failed. */
void submodules_close(struct cluster *c);

/* ---- The work loop (work_loop.c) ------------------------------------------------------------- */

/* Runs one pass of the cluster's work loop, in which each submodule does its pending work. A node
 * that is halted, quarantined or removed skips most of that work and cancels its pending reads. */
void work_loop_run(struct cluster *c);

/* Creates the work loop's tick timer without starting it. Returns 0 or ERR_NOMEM. */
int work_loop_open(struct cluster *c);
/* Starts the tick timer and schedules the first run of the work loop. */
void work_loop_start(struct cluster *c);
void work_loop_close(struct cluster *c);

/* ---- Transport callbacks (dispatch.c) -------------------------------------------------------- */

/* Creates the transport, with the callbacks that admit peers and route their frames. */
int dispatch_open(struct cluster *c, struct error *e);

/* ---- Routing cluster frames (frames.c) ------------------------------------------------------- */

/* Passes a CHANNEL_CLUSTER frame to its handler. The frame is dropped if it is malformed, if its
 * kind is unknown, or if only members may send it and the sender is not a member. */
void frame_deliver(struct cluster *c, struct cluster_peer *p, const uint8_t *data, size_t len);

/* Returns true for the kinds of frame that a leader needs to bring an outdated node up to date.
 * That node accepts them even if its Raft configuration still lists a different node ID for the
 * sender's address. */
bool frame_is_for_lagging_node(uint8_t kind);

/* ---- Stopping (cluster_stop.c) --------------------------------------------------------------- */

/* Continues a shutdown once its leadership transfer has finished or timed out. */
void stop_run(struct cluster *c);
/* Performs the next step of a shutdown if the previous one has finished. This may free the
 * cluster. */
void stop_finish(struct cluster *c);

#endif
