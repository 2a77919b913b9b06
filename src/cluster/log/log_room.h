/* What the files of this room share with nobody else. */
#ifndef USHER_CLUSTER_LOG_ROOM_H
#define USHER_CLUSTER_LOG_ROOM_H

#include "cluster/core/state.h"

#define DIGEST_RING 4096
/* Askers of all nodes that a leader remembers; ASKS_MAX of one node. */
#define PROBES_KEPT 256

/* A group of this leader that is in the log and in the store, and not committed yet. */
struct own_group {
    uint64_t index, term;
    bool internal; /* the cluster's own, not the user's */
};

struct digest_mark {
    uint64_t index, digest;
};

struct write_probe {
    uint64_t id, index, began_ns, took_us; /* id 0: free; took_us 0: not committed yet */
    uint64_t polled_ms;
    bool told; /* the asker has its answer */
};

struct apply_wait {
    enum { APPLY_WAIT_NONE, APPLY_WAIT_WRITE, APPLY_WAIT_TURN, APPLY_WAIT_DUE } state;
    uint64_t write; /* WRITE: appends_oldest() then */
    struct env_timer *timer;
    struct env_defer turn_end;
};

struct log_room {
    /* propose.c */
    struct own_group own[PIPELINE_ENTRIES_MAX + 1];
    unsigned own_count;
    bool batch; /* between open and propose */
    uint64_t batch_index, batch_digest;
    bool ready_wanted;   /* the user waits for the ready event */
    bool barrier_sent;   /* in this term */
    bool undone_pending; /* the user does not know yet that groups from undone_first on are gone */
    uint64_t undone_first;

    /* apply.c */
    bool in_apply;
    uint64_t applied_bytes; /* of all entries applied in this run */

    /* apply_wait.c */
    struct apply_wait wait;

    /* quarantine.c */
    struct digest_mark ring[DIGEST_RING];
    uint64_t newest_digest; /* index of the newest digest in it */
    uint64_t suspect_index; /* apply stands before this entry; 0: none */
    uint64_t suspect_digest, suspect_asked_ms;
    bool suspect_right; /* the majority agrees with us: salvage it */
    char quarantine_text[ERROR_MESSAGE_BYTES];

    /* handover.c */
    bool handing; /* cluster_transfer() has begun one */
    cluster_read_cb handover_cb;
    void *handover_arg;
    uint64_t handover_deadline_ms;
    struct log_limit clock_log;

    /* write_probe.c */
    struct write_probe probes[PROBES_KEPT];
    unsigned probe_next;

    /* feature_raise.c */
    struct log_limit feature_log;
};

#endif
