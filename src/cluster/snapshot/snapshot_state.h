/* Private state of the snapshot submodule. */
#ifndef USHER_CLUSTER_SNAPSHOT_STATE_H
#define USHER_CLUSTER_SNAPSHOT_STATE_H

#include "cluster/core/core.h"

struct snapshot_waiter {
    struct snapshot_waiter *next;
    cluster_read_cb cb;
    void *arg;
};

struct snapshot_state {
    /* snapshot_take.c */
    struct snapshot_taking *taking; /* The snapshot that is being written, or NULL. */
    struct snapshot_waiter *waiters;
    void (*recall)(void *arg); /* Set between snapshot_lend() and snapshot_take_back(). */
    void *recall_arg;
    uint64_t size; /* Size of the newest snapshot in bytes. */
    /* Total size of the log entries that had been applied when the last snapshot started. */
    uint64_t bytes_before;
    /* Index of a snapshot whose file is unreadable, or 0. It is ignored once a newer snapshot
     * exists. */
    uint64_t damaged_index;
    uint64_t rewrite_retry_ms; /* Earliest time to rewrite a snapshot whose file is damaged. */
    uint64_t auto_retry_ms;    /* Earliest time for an automatic snapshot after a failed one. */

    /* replay_window.c */
    /* Older snapshots, oldest first. They are kept so that past requests can be run again against
     * the state of that time. */
    struct snapshot_id older[JOURNAL_OLDER_SNAPSHOTS];
    size_t older_count;
    /* Monotonic time at which the last snapshot began, or the node's start time if none has. */
    uint64_t began_ms;

    /* log_purge.c */
    struct log_purge {
        enum { PURGE_NEW_SEGMENT, PURGE_SNAPSHOT, PURGE_DONE } step;
        /* cluster_purge() removes the log entries up to this index. It is 0 before the first
         * purge. */
        uint64_t index;
        /* A purge first starts a new log segment, so that the older segments can be deleted. This
         * is the index of the last entry in those older segments, or 0. The purge waits for a
         * snapshot that covers this entry. */
        uint64_t boundary;
        /* If the purge fails to delete the old log segments and snapshots, it waits until this time
         * before it tries again. */
        uint64_t retry_ms;
        /* The journal is still starting the new segment or deleting the old files. */
        bool waiting;
    } purge;
    /* When the purge that replaces a damaged segment takes its next step, or 0 if there is none. */
    uint64_t repair_ms;

    /* snapshot_receive.c */
    struct snapshot_receiving *receiving;
    struct raft_snapshot_metadata install_meta;
    /* The store that was loaded from the leader's snapshot. It replaces c->store once the old log
     * is discarded. */
    struct store *install_store;
    struct log_limit recv_log;

    /* snapshot_send.c */
    uint64_t transfers;         /* Number of times that this node has started sending a snapshot. */
    uint64_t repeated_requests; /* Requests from libraft that met a running transfer. */
    struct log_limit send_log;
};

#endif
