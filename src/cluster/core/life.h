/* ---- Membership status and lifecycle (lifecycle.c) ----
 *
 * A node has two independent state machines: its status in the cluster (enum membership), and
 * whether it is still running (enum lifecycle). For example, a node that is stopping is still a
 * member. lifecycle.c lists the allowed transitions. */
#ifndef USHER_CLUSTER_LIFE_H
#define USHER_CLUSTER_LIFE_H

#include "cluster/core/state.h"

/* These two functions change the state, and assert that the transition is allowed. */
void standing_move(struct cluster *c, enum standing to);
void life_move(struct cluster *c, enum life to);

/* Returns true if the node has bootstrapped or joined a cluster, which means that libraft is
 * started. */
static inline bool has_cluster(const struct cluster *c) { return c->standing != STANDING_NONE; }

static inline bool is_quarantined(const struct cluster *c)
{
    return c->standing == STANDING_QUARANTINED || c->standing == STANDING_EXPELLED;
}

static inline bool is_removed(const struct cluster *c)
{
    return c->standing == STANDING_REMOVED || c->standing == STANDING_EXPELLED;
}

/* Returns true if the node has failed or is stopping. It then neither sends nor accepts
 * messages. */
static inline bool is_dead(const struct cluster *c) { return c->life >= LIFE_FAILED; }

static inline bool is_stopping(const struct cluster *c) { return c->life == LIFE_STOPPING; }

/* Returns true if the node is transferring leadership before it stops. It starts no new work in
 * that state. */
static inline bool is_handing_over(const struct cluster *c) { return c->life == LIFE_HANDING_OVER; }

/* Returns true if events are passed to libraft. That includes a removed node, because it may be
 * added again. */
static inline bool raft_runs(const struct cluster *c)
{
    return has_cluster(c) && !is_dead(c) && !is_quarantined(c);
}

/* Returns true if the node is a running member that is neither quarantined nor removed. */
static inline bool is_serving(const struct cluster *c) { return raft_runs(c) && !is_removed(c); }

#endif
