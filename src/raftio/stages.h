/* Where the loop of a node spends its time while somebody measures it (`usher bench --stages`).
 *
 * The clock belongs to the thread, as a node's loop does. A stage lasts until the next one is
 * entered; who leaves goes back to the stage before. While nobody measures, each costs a branch. */
#ifndef USHER_RAFTIO_STAGES_H
#define USHER_RAFTIO_STAGES_H

#include <stdbool.h>
#include <stdint.h>

/* Of a booking on its way through a node. What is in no other stage counts as READ: waking up and
 * reading sockets. */
#define STAGES(X)                                                                                  \
    X(READ, "read")       /* the loop itself, and the kernel that reads */                         \
    X(PARSE, "parse")     /* words and frames, until the service or the cluster has them */        \
    X(POLICY, "policy")   /* the command's Lua, with its effects on the store */                   \
    X(ENCODE, "encode")   /* the log entry, and the consensus core */                              \
    X(JOURNAL, "journal") /* its record, and starting the write */                                 \
    X(SEND, "send")       /* frames to the other nodes */                                          \
    X(APPLY, "apply")     /* what has committed: effects on followers, watchers */                 \
    X(ANSWER, "answer")   /* answers to clients */                                                 \
    X(POLL, "poll")       /* nothing to do, and awake for what is about to come */

enum stage {
#define X(name, text) STAGE_##name,
    STAGES(X)
#undef X
        STAGE_COUNT
};

/* Where a booking of the leader waits while nobody works on it. */
#define WAITS(X)                                                                                   \
    X(TURN, "turn")         /* from its arrival until it is decided */                             \
    X(MAJORITY, "majority") /* from the proposal of its entry until that has committed */          \
    X(DISK, "disk")         /* of that, until this node's own disk has the entry */

enum wait {
#define X(name, text) WAIT_##name,
    WAITS(X)
#undef X
        WAIT_COUNT
};

struct stage_times {
    uint64_t ns, cpu_ns;
};

struct wait_times {
    uint64_t ns, count;
};

struct stage_report {
    uint64_t wall_ns, idle_ns; /* how long it was measured; how long of that the loop slept */
    struct stage_times stages[STAGE_COUNT];
    struct wait_times waits[WAIT_COUNT];
};

extern _Thread_local bool stages_measured;

enum stage stage_switch(enum stage to); /* the one before */

static inline enum stage stage_enter(enum stage s)
{
    return stages_measured ? stage_switch(s) : STAGE_READ;
}

static inline void stage_leave(enum stage before)
{
    if (stages_measured) {
        (void)stage_switch(before);
    }
}

/* `count` requests have waited so long together. */
void stage_waited(enum wait w, uint64_t ns, uint64_t count);

/* What was measured since the last call. Begins anew with the next turn, for so long. */
void stages_measure(uint64_t ms, struct stage_report *out);
/* Of the loop, once a turn and in no stage; slept_ns: how long it has slept in its life. */
void stages_turn(uint64_t slept_ns);

#endif
