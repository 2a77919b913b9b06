/* A profiler that measures where a node's event loop spends its time (`usher bench --stages`).
 *
 * The state is thread-local, because each node's loop runs on one thread. A stage lasts until
 * another stage is entered, and stage_leave() returns to the previous one. When profiling is off,
 * each call costs a single branch. */
#ifndef USHER_RAFTIO_STAGES_H
#define USHER_RAFTIO_STAGES_H

#include <stdbool.h>
#include <stdint.h>

/* The stages that a booking passes through in a node. Time that belongs to no other stage, such as
 * waking up, counts as READ. */
#define STAGES(X)                                                                                  \
    X(READ, "read")       /* the event loop itself and socket reads */                             \
    X(PARSE, "parse")     /* parsing client requests and peer frames */                            \
    X(POLICY, "policy")   /* running the command's Lua code and changing the store */              \
    X(ENCODE, "encode")   /* encoding the log entry and running libraft */                         \
    X(JOURNAL, "journal") /* encoding the record and starting the write */                         \
    X(SEND, "send")       /* sending frames to other nodes */                                      \
    X(APPLY, "apply")     /* applying committed entries, notifying watchers */                     \
    X(ANSWER, "answer")   /* sending responses to clients */                                       \
    X(POLL, "poll")       /* busy polling for an expected event */

enum stage {
#define X(name, text) STAGE_##name,
    STAGES(X)
#undef X
        STAGE_COUNT
};

/* The kinds of waiting that the profiler measures: periods that a booking spends on the leader
 * without being processed. */
#define WAITS(X)                                                                                   \
    X(TURN, "turn")         /* from the booking's arrival until it is evaluated */                 \
    X(MAJORITY, "majority") /* from proposing the booking until it is committed */                 \
    X(DISK, "disk")         /* from proposing the booking until it is on the leader's disk */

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
    /* How long the profiler ran, and how much of that time the event loop slept. */
    uint64_t wall_ns, idle_ns;
    struct stage_times stages[STAGE_COUNT];
    struct wait_times waits[WAIT_COUNT];
};

extern _Thread_local bool stages_measured;

/* Enters the stage `to`. Returns the previous stage, which the caller later passes to
 * stage_leave(). stage_enter() calls this function while profiling is on. */
enum stage stage_switch(enum stage to);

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

/* Records that `count` requests waited for a total of `ns` nanoseconds. */
void stage_waited(enum wait w, uint64_t ns, uint64_t count);

/* Stores in *out what the profiler has measured since the previous call. Then starts a new
 * measurement, which begins with the next event loop iteration and lasts `ms` milliseconds. */
void stages_measure(uint64_t ms, struct stage_report *out);
/* Updates the profiler. The event loop calls this once per iteration, outside any stage. slept_ns
 * is the total time that the loop has slept since it started. */
void stages_turn(uint64_t slept_ns);

#endif
