/* Callbacks through which lower submodules notify higher ones.
 *
 * A file may call only its own submodule and lower ones, which .ci/check-includes.lua enforces.
 * Calls in the other direction go through this table, which loop/submodules.c fills in. All
 * callbacks run on the event loop. */
#ifndef USHER_CLUSTER_ANNOUNCEMENTS_H
#define USHER_CLUSTER_ANNOUNCEMENTS_H

#include "cluster/core/state.h"

struct announcements {
    /* Runs one pass of the work loop, which applies entries, completes reads and notifies the
     * cluster's owner. */
    void (*pumped)(struct cluster *c);
    /* The work loop has nothing left to do. The callback may free the cluster. */
    void (*standstill)(struct cluster *c);
    /* The Raft state or the term has changed. `led` is true if this node was the leader until
     * now. */
    void (*state_changed)(struct cluster *c, bool led, bool new_term);
    /* A leader of the current term or a later one has contacted this node. */
    void (*leader_heard)(struct cluster *c);
    /* A follower needs a snapshot. `m` is libraft's InstallSnapshot message. */
    void (*snapshot_wanted)(struct cluster *c, const struct raft_message *m);
    /* libraft has discarded its log in favor of a received snapshot. The callback takes ownership
     * of the configuration in `meta`. */
    void (*snapshot_accepted)(struct cluster *c, struct raft_snapshot_metadata *meta);
    /* A committed configuration was applied. `before` and `after` are encoded configurations, and
     * `before` is empty for the first one. */
    void (*configuration_applied)(struct cluster *c, uint64_t index, struct span before,
                                  struct span after);
    /* A cluster record that this leader proposed has committed. */
    void (*record_applied)(struct cluster *c);
    /* The newest configuration no longer contains this node. */
    void (*removed)(struct cluster *c);
    /* This node's state has diverged, so none of it may be sent to clients or peers. */
    void (*quarantined)(struct cluster *c);
};

/* The callbacks that every cluster uses. They are defined in loop/submodules.c. */
extern const struct announcements cluster_listeners;

#endif
