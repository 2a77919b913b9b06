/* Private state and functions of the members submodule. */
#ifndef USHER_CLUSTER_MEMBERS_ROOM_H
#define USHER_CLUSTER_MEMBERS_ROOM_H

#include "cluster/core/state.h"

enum founding_state {
    FOUNDING_WAIT,     /* This node is empty and waits for the founder or an existing cluster. */
    FOUNDING_GATHER,   /* This node is the founder and waits for the listed nodes. */
    FOUNDING_ASK,      /* This node is the founder, has a cluster ID and waits for promises. */
    FOUNDING_PROMISED, /* This node has promised to join and waits for the initial configuration. */
    FOUNDING_STRANGER, /* A cluster exists, but this node is not one of its members. */
    FOUNDING_WRITING,  /* The initial configuration is being written to disk. */
    FOUNDING_DONE,
    FOUNDING_STATES
};

struct members_room {
    /* bootstrap.c */
    enum founding_state founding;
    uint64_t founding_since_ms, hello_sent_ms;
    uint64_t founder_id;
    struct log_limit founding_log;
    /* bootstrap_status.c */
    struct log_limit said_log;
    char founding_said[ERROR_MESSAGE_BYTES];

    /* member_removed.c: the latest removal notice and its sender. The index is 0 if there is
     * none. */
    uint64_t told_index, told_term;
    char told_by[ADDRESS_BYTES_MAX + 1];

    /* member_request.c */
    struct member_ask *asks;

    /* member_operation.c */
    bool draining;
    bool due;              /* member_run() must check the membership change again. */
    bool hands_off;        /* Set by tests to keep member_run() from doing anything. */
    uint64_t record_index; /* Log index of the last membership record that this node proposed. */
    /* ID and deadline of the change to which late_ms belongs. */
    uint64_t timed_id, timed_deadline_ms;
    uint64_t late_ms;  /* Monotonic time at which that change times out at the latest. */
    uint64_t round_of; /* ID of the change to which the catch-up round below belongs. */
    /* Target index and start time of the learner's current catch-up round. */
    uint64_t round_goal, round_began_ms;
};

#endif
