/* What the files of this room share with nobody else. */
#ifndef USHER_CLUSTER_RAFT_ROOM_H
#define USHER_CLUSTER_RAFT_ROOM_H

#include "base/queue.h"
#include "cluster/core/state.h"

/* One append on its way to disk. */
struct append {
    struct append *next;
    struct cluster *c;
    uint64_t index;
    size_t n;     /* entries that still count: later truncations cut it */
    size_t total; /* entries handed to the journal */
    size_t bytes; /* of those */
    uint64_t since_ns;
    struct log_payload **refs;
    struct journal_entry entries[];
};

/* A frame that waits for term and vote (C2). */
struct outbound {
    struct outbound *next;
    uint64_t needs; /* votes_durable must reach this */
    struct buf frame;
    char address[ADDRESS_BYTES_MAX + 1];
};

struct raft_room {
    /* raft_start.c */
    uint64_t started_last; /* the log's end at the start of this run */

    /* raft_step.c */
    bool opened;         /* raft_init() is done */
    unsigned state_seen; /* raft.state and the term at the last look */
    uint64_t term_seen;
    struct log_payload *submitting; /* payload of the entry in a RAFT_SUBMIT */

    /* raft_append.c */
    QUEUE(struct append) appends; /* on their way to disk, oldest first */
    uint64_t unstored_bytes;      /* of those */

    /* raft_send.c */
    uint64_t votes_asked, votes_durable; /* terms and votes given to the journal, and on disk */
    QUEUE(struct outbound) outbox;
    bool step_rejected; /* the last step answered with a rejection */

    /* pacing.c */
    struct env_timer *pace_timer;
    uint64_t stored_turns; /* answers of followers that told of progress */

    /* raft_timer.c */
    struct env_timer *timer;
    uint64_t timer_at;          /* what it is armed for; 0: it is not */
    bool timer_was_late;        /* the loop has had a turn to read since */
    uint64_t leader_timeout_ms; /* the last RAFT_TIMEOUT as leader; 0: none */

    /* busy_leader.c */
    uint64_t busy_told_ms; /* when WIRE_LEADING was sent last */

    /* raft_receive.c */
    uint64_t leader_heard_ms;
    struct log_limit refused_log;

    /* commit_notice.c */
    struct env_timer *notice_timer;
    bool notice_timer_on;

    /* caught_up.c */
    bool learned; /* a leader told a commit index of its own term in this run */
    uint64_t learned_index;
    uint64_t told_commit, told_commit_term; /* the newest that any leader told */
    uint64_t current_ms;          /* everything committed at this time is applied; 0: never */
    uint64_t goal_index, goal_ms; /* once this commit index is applied, current_ms is goal_ms */
};

#endif
