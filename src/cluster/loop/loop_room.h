/* Private state and functions of the loop submodule, which starts and stops the cluster and
 * connects the other submodules. */
#ifndef USHER_CLUSTER_LOOP_ROOM_H
#define USHER_CLUSTER_LOOP_ROOM_H

#include "cluster/core/state.h"

struct loop_room {
    /* cluster_start.c: copies of the strings in struct cluster_options. */
    char *dir, *address, **nodes, *secret;

    /* work_loop.c */
    unsigned tick_ms; /* Interval between checks of deadlines. */
    struct env_timer *tick_timer;
    int role_told; /* The role, term and leader that were last reported to the cluster's owner. */
    uint64_t term_told;
    char leader_told[ADDRESS_BYTES_MAX + 1];

    /* cluster_stop.c */
    bool journal_closing;
    uint64_t stop_deadline_ms; /* Deadline of the leadership transfer that precedes the shutdown. */
    void (*stop_cb)(void *arg);
    void *stop_arg;
};

#endif
