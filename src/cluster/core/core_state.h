/* Private state of the core submodule. */
#ifndef USHER_CLUSTER_CORE_STATE_H
#define USHER_CLUSTER_CORE_STATE_H

#include "base/queue.h"
#include "cluster/core/core.h"

/* A callback that is deferred so that it does not run inside the API call that requested it. */
struct deferred_callback {
    struct deferred_callback *next;
    cluster_read_cb cb;
    void *arg;
    int status;
};

struct core_state {
    /* wake.c */
    bool in_work_loop;
    struct env_defer scheduled;
    struct env_timer *yield_timer;
    bool yielding; /* The work loop is paused until yield_timer fires. */
    QUEUE(struct deferred_callback) deferred;
    struct error failure; /* The fatal error that cluster_fail() chose to report. */
    bool failed;          /* `failure` holds an error. */
    bool failure_pending; /* The cluster's owner has not been notified of `failure` yet. */
    bool failure_stops;   /* The process must exit because of `failure`. */

    /* clock.c */
    uint64_t clock_sent_ms;
    uint64_t clock_started_ms;  /* The earliest wall clock time since the node started. */
    uint64_t clock_accepted_ms; /* The value of CLOCK_ACCEPTED_RECORD that was last seen. */
    bool clock_has_jumped;      /* A jump that the node ignores has been logged. */

    /* leader_number.c */
    uint64_t leader_number, leader_number_term;
    int64_t leader_number_offset_ms; /* The machine's clock less the monotonic one, at the last
                                        entry. */
};

#endif
