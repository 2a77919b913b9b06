/* A deterministic simulation of clocks, disks and networks, which runs whole clusters in one
 * thread. All randomness comes from one seed. The same seed and the same calls produce the same
 * run, which sim_trace_hash() verifies.
 *
 * sim_env() creates the `struct env` of a simulated process. Its disk belongs to its address and
 * outlives it. A test typically calls sim_new(), sim_env() and sim_listen(), starts the node's code
 * on that env, and advances time with sim_run_until(). To restart a node, it calls sim_crash(),
 * stops the node's code, and calls sim_env() again with the same address.
 *
 * After sim_crash(), the old env is a "ghost". Its timers, jobs and callbacks still run, so that
 * its code can shut down and free its memory, but it no longer affects the simulation. Its writes
 * and syncs succeed without effect, its opens and reads fail with ERR_IO, and its connections close
 * or fail. Tests must ignore events from a ghost (see sim_is_ghost()).
 *
 * Killing a process (SIM_KILL) loses no written data. A power loss has these effects:
 *
 * - File contents survive up to the last successful sync. Each later write is kept, lost or cut at
 *   any byte.
 * - Directory entries survive up to the last sync_dir, plus a prefix of the later changes. make_dir
 *   is durable immediately.
 * - As on Linux, data whose sync has failed is still readable, but no later sync makes it durable.
 *
 * The network preserves order in each direction and delivers data in arbitrary pieces. A blocked
 * direction holds data until it is unblocked, like TCP retransmission, and new connections time
 * out. A peer gets a reset immediately when a process is killed. It notices a power loss only if it
 * sends something after the machine is back. */
#ifndef USHER_TESTS_SIM_ENV_SIM_H
#define USHER_TESTS_SIM_ENV_SIM_H

#include "base/env.h"

struct sim;

struct sim *sim_new(uint64_t seed);
void sim_free(struct sim *sim); /* Frees the simulation and everything that is still in it. */

/* ---- Time ----------------------------------------------------------------- */

uint64_t sim_now(const struct sim *sim); /* Returns the simulated milliseconds since sim_new(). */
/* Runs the next event. Returns false if there is none. */
bool sim_step(struct sim *sim);
/* Runs events until pred(arg) is true, and returns true. Returns false once exactly `ms` simulated
 * milliseconds have passed. If `pred` is NULL, it runs for the whole time. */
bool sim_run_until(struct sim *sim, uint64_t ms, bool (*pred)(void *arg), void *arg);
void sim_run(struct sim *sim, uint64_t ms);

/* Returns a hash over all events, writes and delivered bytes so far. Set SIM_TRACE=1 to print that
 * trace to stderr. */
uint64_t sim_trace_hash(const struct sim *sim);
/* Sets a callback that runs after every event. NULL removes it. */
void sim_after_event(struct sim *sim, void (*cb)(void *arg), void *arg);
/* Returns the process whose event has run last, or NULL if that event belonged to none. */
const struct env *sim_last_turn(const struct sim *sim);
/* Returns what a right wall clock shows. */
uint64_t sim_true_wall_ms(const struct sim *sim);
/* Returns a number from 0 to n - 1 from the simulation's seeded generator. */
uint64_t sim_rand(struct sim *sim, uint64_t n);

/* ---- Nodes ----------------------------------------------------------------- */

/* Starts a simulated process at `address`. Any previous process at that address must have
 * crashed. */
struct env *sim_env(struct sim *sim, const char *address);
struct sim *sim_of(struct env *env);

enum sim_crash { SIM_KILL, SIM_POWER_LOSS };
void sim_crash(struct env *env, enum sim_crash how);
bool sim_is_ghost(const struct env *env);
/* Returns true while a request from env_ops.stay_awake is in effect. The request has no other
 * effect in the simulation. */
bool sim_is_awake(struct env *env);

/* Suspends a process like SIGSTOP until sim_resume(). The clock keeps running. */
void sim_pause(struct env *env);
void sim_resume(struct env *env);

/* Sets the offset of this address's wall clock. It persists across restarts. */
void sim_set_wall_offset(struct env *env, int64_t ms);

/* ---- Fault counters -------------------------------------------------------------------------- */

#define SIM_COUNT_MAP(X)                                                                           \
    X(SIM_N_KILL, "process killed")                                                                \
    X(SIM_N_POWER, "power lost")                                                                   \
    X(SIM_N_START, "process started")                                                              \
    X(SIM_N_LOST_WRITE, "unsynced write lost")                                                     \
    X(SIM_N_TORN_WRITE, "unsynced write torn")                                                     \
    X(SIM_N_REORDERED, "unsynced write kept, an earlier one not")                                  \
    X(SIM_N_LOST_NAME, "unsynced name lost")                                                       \
    X(SIM_N_OPEN_EIO, "open: I/O error")                                                           \
    X(SIM_N_READ_EIO, "read: I/O error")                                                           \
    X(SIM_N_READ_GARBLED, "read: flipped bit")                                                     \
    X(SIM_N_WRITE_EIO, "write: I/O error")                                                         \
    X(SIM_N_SYNC_EIO, "sync: I/O error")                                                           \
    X(SIM_N_ROT, "bit flipped on disk")                                                            \
    X(SIM_N_NOSPACE, "write hit a full disk")                                                      \
    X(SIM_N_FULL, "disk made full")                                                                \
    X(SIM_N_RESET, "connection reset")                                                             \
    X(SIM_N_WIRE_FLIP, "bit flipped on the wire")                                                  \
    X(SIM_N_LOST, "message lost")                                                                  \
    X(SIM_N_REPLAYED, "message replayed")                                                          \
    X(SIM_N_DELAYED, "message delayed past later ones")                                            \
    X(SIM_N_ISOLATE, "partition: one from all, both ways")                                         \
    X(SIM_N_HALVES, "partition: halves")                                                           \
    X(SIM_N_ONE_WAY, "partition: one way")                                                         \
    X(SIM_N_BRIDGE, "partition: bridge")                                                           \
    X(SIM_N_FLAP, "partition: flapping link")                                                      \
    X(SIM_N_SLOW, "network slowed")                                                                \
    X(SIM_N_PAUSE, "process paused")                                                               \
    X(SIM_N_CLOCK_NEAR, "wall clock moved by seconds")                                             \
    X(SIM_N_CLOCK_HOUR, "wall clock moved by an hour")                                             \
    X(SIM_N_TRANSFER, "leadership moved")                                                          \
    X(SIM_N_STOP, "process stopped cleanly")                                                       \
    X(SIM_N_DRAIN, "node drained")                                                                 \
    X(SIM_N_SLOW_DISK, "disk slowed")                                                              \
    X(SIM_N_PUT_BACK, "disk put back from an image")                                               \
    X(SIM_N_AIMED, "fault aimed at a state")                                                       \
    X(SIM_N_SNAPSHOT, "snapshot requested")                                                        \
    X(SIM_N_INSTALL, "snapshot installed from a peer")                                             \
    X(SIM_N_MEMBER, "membership change requested")                                                 \
    X(SIM_N_MEMBER_DONE, "membership change done")

enum sim_count {
#define X(id, text) id,
    SIM_COUNT_MAP(X)
#undef X
        SIM_COUNTS
};
const char *sim_count_text(enum sim_count what);
void sim_count(struct sim *sim, enum sim_count what);
uint64_t sim_counted(const struct sim *sim, enum sim_count what);

/* ---- Crash points ----
 *
 * A crash point is a moment before, during or after an operation on a kind of file, or before or
 * after a kind of message is sent or received. */

enum sim_file {
    FILE_LOCK,
    FILE_IDENTITY,
    FILE_VOTE,
    FILE_MARK,
    FILE_LOG,
    FILE_SNAPSHOT,
    SIM_FILES
};
enum sim_act {
    ACT_CREATE,
    ACT_ALLOCATE,
    ACT_WRITE,
    ACT_SYNC,
    ACT_SYNC_NAME,
    ACT_TRUNCATE,
    ACT_RENAME,
    ACT_REMOVE,
    SIM_ACTS
};
enum sim_phase { PHASE_BEFORE, PHASE_TORN, PHASE_AFTER, SIM_PHASES };
#define SIM_FILE_POINTS  (SIM_FILES * SIM_ACTS * SIM_PHASES)
/* Limit on the kinds of messages that have crash points. sim_frames.c numbers them. */
#define SIM_MESSAGES_MAX 48
#define SIM_POINTS       (SIM_FILE_POINTS + SIM_MESSAGES_MAX * 4)

unsigned sim_file_point(enum sim_file file, enum sim_act act, enum sim_phase phase);
/* These two functions decode a crash point below SIM_FILE_POINTS. */
enum sim_file sim_point_file(unsigned point);
enum sim_act sim_point_act(unsigned point);
unsigned sim_message_point(unsigned message, bool receive, bool after);
const char *sim_file_point_name(unsigned point, char out[64]);
/* Makes the node crash the n-th time from now that it reaches `point`. An `n` of 0 cancels the
 * crash. */
void sim_crash_at(struct env *env, unsigned point, uint64_t n, enum sim_crash how);
/* Returns true if a crash from sim_crash_at() is still pending. */
bool sim_crash_armed(const struct env *env);
/* Disables or enables all crash points, so that the simulator itself can manipulate a disk. */
void sim_points_off(struct sim *sim, bool off);
/* Records that the node has reached a crash point. Returns true if it crashed there. */
bool sim_point(struct env *env, unsigned point);
uint64_t sim_point_passed(const struct sim *sim, unsigned point);
uint64_t sim_point_crashed(const struct sim *sim, unsigned point);

/* ---- Disk ------------------------------------------------------------------- */

enum sim_op { SIM_WRITE = 1, SIM_SYNC = 2, SIM_SYNC_DIR = 4, SIM_RENAME = 8, SIM_OPEN = 16 };
#define SIM_ANY_OP (SIM_WRITE | SIM_SYNC | SIM_SYNC_DIR | SIM_RENAME | SIM_OPEN)
enum sim_fault { SIM_FAIL_IO, SIM_FAIL_NOSPACE, SIM_FAIL_KILL, SIM_FAIL_POWER };
/* Injects `fault` once, at the n-th next operation of the kinds in `ops`, where 1 is the next one.
 * A crash happens before the operation takes effect, or during it for a write. This replaces any
 * earlier request, and an `n` of 0 cancels it. */
void sim_fail_at(struct env *env, unsigned ops, uint64_t n, enum sim_fault fault);
/* Returns how many operations of the kinds in `ops` this address has performed. */
uint64_t sim_op_count(const struct env *env, unsigned ops);
/* Sets the disk's capacity. A write beyond it stores what fits and fails with ERR_NOSPACE. */
void sim_set_disk_bytes(struct env *env, uint64_t bytes);
uint64_t sim_disk_used(struct env *env); /* Returns the bytes in use on this address's disk. */
/* Sets the latency range of background jobs. It applies once before run() and again before
 * done(). */
void sim_set_job_latency(struct sim *sim, uint64_t min_us, uint64_t max_us);
/* Makes each background job of this address take up to `us` longer, and at least half of that. */
void sim_set_disk_latency(struct sim *sim, const char *address, uint64_t us);
/* Each address can keep one image of what its disk holds. sim_put_back() replaces the disk with it,
 * which needs the process to have crashed. */
void sim_take_image(struct sim *sim, const char *address);
void sim_drop_image(struct sim *sim, const char *address);
bool sim_has_image(struct sim *sim, const char *address);
void sim_put_back(struct sim *sim, const char *address);
/* Flips one bit in both the cached and the durable contents of a file. Returns false if that byte
 * does not exist. */
bool sim_flip_bit(struct env *env, const char *path, uint64_t byte, unsigned bit);
/* Describes a bit that sim_rot() has flipped in a random file of the given kind. It chooses only
 * bits whose damage the journal must detect. In a log, those are before the last synced write (see
 * docs/internals/storage-formats.md). */
struct sim_rot {
    char path[160];
    uint64_t byte;
    unsigned bit;
    uint8_t flipped; /* Value of the byte after the flip. */
};
bool sim_rot(struct env *env, enum sim_file kind, struct sim_rot *out);
/* Repairs a bit that sim_rot() flipped, unless it has been overwritten since. */
void sim_unrot(struct sim *sim, const char *address, const struct sim_rot *rot);
/* Failure probabilities of an address's disk operations, in parts per million. */
struct sim_disk_rates {
    unsigned open_ppm, read_ppm, write_ppm, sync_ppm;
    /* Probability that a read returns a flipped bit that the journal must detect. */
    unsigned garble_ppm;
    /* The durable mark covers the whole log, so bits in the last write may be flipped too. */
    bool marked;
};
void sim_set_disk_rates(struct env *env, const struct sim_disk_rates *r);
/* Returns the number of disk faults at this address across all restarts. A node that has had none
 * since it started must not fail. */
uint64_t sim_disk_faults(const struct env *env);

/* ---- Network ------------------------------------------------------------------ */

typedef void (*sim_accept_cb)(void *arg, struct env_stream *stream);
/* Accepts connections to this process. A NULL callback stops listening. */
void sim_listen(struct env *env, sim_accept_cb cb, void *arg);

struct sim_network {
    uint64_t delay_min_us, delay_max_us; /* Range of the one-way delay. */
    unsigned reset_ppm;                  /* Connection resets per million writes. */
    unsigned split_percent; /* Percentage of deliveries that are split into smaller pieces. */
};
void sim_set_network(struct sim *sim, const struct sim_network *n);
/* Rates of corrupted, lost, replayed and delayed messages. All except corruption need the
 * interception in sim_frames.c. */
struct sim_messages {
    unsigned flip_ppm; /* Writes per million that get one bit flipped in transit. */
    unsigned loss_percent, replay_percent, delay_percent;
    uint64_t delay_max_ms; /* Maximum delay of a replayed or delayed message. */
};
void sim_set_messages(struct sim *sim, const struct sim_messages *m);
/* Returns whether frames are being lost, replayed or delayed. */
bool sim_has_frame_faults(const struct sim *sim);
/* Blocks or unblocks traffic in one direction. "*" matches every address. */
void sim_block(struct sim *sim, const char *from, const char *to, bool blocked);
/* Blocks both directions between two addresses. */
void sim_cut(struct sim *sim, const char *a, const char *b);
/* Blocks all traffic to and from an address. */
void sim_isolate(struct sim *sim, const char *address);
void sim_heal(struct sim *sim); /* Unblocks all traffic. */
/* Resets every connection between two addresses. */
void sim_reset(struct sim *sim, const char *a, const char *b);

#endif
