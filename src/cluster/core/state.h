/* The state and the basic functions that all submodules of the cluster share.
 *
 * State that only one submodule needs is in that submodule's private *_state.h header. To follow an
 * entry through the code, read raft/raft_step.c, raft/raft_receive.c, log/propose.c and log/apply.c
 * in that order. */
#ifndef USHER_CLUSTER_STATE_H
#define USHER_CLUSTER_STATE_H

#include <raft.h>

#include "base/env.h"
#include "base/limits.h"
#include "base/log.h"
#include "cluster/cluster.h"
#include "cluster/wire/log_cache.h"
#include "cluster/wire/peer_frame.h"
#include "raftio/journal/journal.h"
#include "raftio/transport/transport.h"

/* This node's status in its cluster. */
enum standing {
    STANDING_NONE, /* The node is still bootstrapping or looking for a cluster. */
    STANDING_MEMBER,
    STANDING_REMOVED, /* The node is not in the configuration, but it may be added again. */
    /* The node's state has diverged. It serves nothing until it is rebuilt. */
    STANDING_QUARANTINED,
    STANDING_EXPELLED, /* The node is both quarantined and removed. */
};

enum life {
    LIFE_RUNNING,
    LIFE_HANDING_OVER, /* The node is transferring leadership before it stops. */
    LIFE_FAILED,       /* The node has had a fatal error, and the process must exit. */
    LIFE_STOPPING,     /* The node is shutting down and exchanges no more messages. */
};

struct cluster {
    struct env *env;                      /* Clocks, timers, background jobs, disk and network. */
    const struct announcements *announce; /* Callbacks from lower submodules to higher ones. */
    struct cluster_options o;             /* A copy of the options. The cluster owns its strings. */
    size_t nodes_count;                   /* Number of addresses in o.nodes. */
    /* libraft's timeouts, from which most other timeouts are derived. */
    unsigned election_ms, heartbeat_ms;
    unsigned tell_ms; /* Interval between clock samples and between status reports. */

    struct journal *journal; /* Stores the log, term, vote and snapshots. NULL once closed. */
    /* Node ID, address and cluster ID. The cluster ID is 0 until there is one. */
    struct journal_identity identity;
    struct transport *transport; /* Connections to the peers. NULL once closed. */
    /* All peers, in order of creation so that simulator runs are deterministic. */
    struct cluster_peer *peers;

    struct raft raft;     /* libraft's state. Its newest configuration defines the members. */
    struct log_cache log; /* The in-memory copy of the log. */
    /* The last committed index, and the last index applied to the store. */
    uint64_t commit, applied;
    struct store *store; /* The state machine. On the leader, it includes uncommitted batches. */
    struct buf conf;     /* The encoded configuration as of index `applied`. */
    uint64_t conf_index; /* Log index of the configuration in `conf`. */

    uint64_t backup_ms; /* Wall clock time of the last complete backup from this node. */

    enum standing standing;
    enum life life;
    /* This node is the leader and has applied its whole log, including an entry of its own term. */
    bool ready;
    bool installing; /* A received snapshot is replacing the log and the store. */
    bool again;      /* Something has changed, so the work loop must run another pass. */
    /* Number of pending background jobs and snapshot writer callbacks that point to this cluster.
     * Appends, votes and journal restarts are not counted, because on a full disk they complete
     * only when the journal closes. */
    unsigned jobs;

    /* The private state of each submodule. */
    struct core_room *core_room;
    struct raft_room *raft_room;
    struct log_room *log_room;
    struct reads_room *reads_room;
    struct snapshot_room *snapshot_room;
    struct members_room *members_room;
    struct health_room *health_room;
    struct loop_room *loop_room;
};

static inline uint64_t now_ms(const struct cluster *c) { return c->env->ops->mono_ms(c->env); }

#endif
