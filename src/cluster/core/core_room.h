/* Private state of the core submodule. */
#ifndef USHER_CLUSTER_CORE_ROOM_H
#define USHER_CLUSTER_CORE_ROOM_H

#include "base/queue.h"
#include "cluster/core/state.h"

/* A callback that is deferred so that it does not run inside the API call that requested it. */
struct later_answer {
    struct later_answer *next;
    cluster_read_cb cb;
    void *arg;
    int status;
};

struct core_room {
    /* wake.c */
    bool pumping;
    struct env_defer kick;
    struct env_timer *next_turn_timer;
    bool next_turn_waits; /* The work loop is waiting for the timer above. */
    QUEUE(struct later_answer) later;
    struct error failure; /* The most recent fatal error. */
    bool failed;          /* `failure` holds an error. */
    bool failure_pending; /* The cluster's owner has not been notified of `failure` yet. */
    bool failure_stops;   /* The process must exit because of `failure`. */

    /* clock.c */
    uint64_t clock_sent_ms;
};

#endif
