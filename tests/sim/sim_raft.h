/* Checks Raft's own invariants after every event, counts the rare states that a run reaches, and
 * reports the moments at which faults are aimed.
 *
 * Invariants:
 * RF1: A term has at most one leader.
 * RF2: Two entries with the same index and term are equal, and follow entries of the same term.
 * RF3: No node truncates a committed entry, and every later leader has it.
 * RF4: A node's membership is the newest one in its log or snapshot. The first has every founder.
 * RF5: A new entry's time is the true time, within the tolerance of the clocks. Holds expire by it.
 *
 * RF5 cannot hold once a node with a wrong clock leads without having heard two right ones, or once
 * a second clock has been wrong. The cluster's time never goes back, so the check ends there. */
#ifndef USHER_TESTS_SIM_SIM_RAFT_H
#define USHER_TESTS_SIM_SIM_RAFT_H

#include "sim_world.h"

/* The states that random faults rarely reach. `--reach-all` fails unless a run reaches each. */
#define RARE_MAP(X)                                                                                \
    X(RARE_TRUNCATION, "entries truncated")                                                        \
    X(RARE_CONF_TRUNCATED, "configuration truncated")                                              \
    X(RARE_CONF_PAIR, "two unapplied configurations in one log")                                   \
    X(RARE_CONF_PAIR_TRUNCATED, "the newer of two such truncated")                                 \
    X(RARE_CONF_ELECTION, "leader elected with an uncommitted configuration")                      \
    X(RARE_VOTE_TIMED_OUT, "election timed out after its pre-vote")                                \
    X(RARE_TRANSFER_BEHIND, "transfer to a follower that lacks two entries")                       \
    X(RARE_TRANSFER_FAILED, "transfer given up")                                                   \
    X(RARE_SENDING_DEPOSED, "leader deposed while it sent a snapshot")                             \
    X(RARE_MATCH_LOWERED, "follower's acknowledgement withdrawn")                                  \
    X(RARE_PUT_BACK_COMPACTED, "node put back to before the leader's log")                         \
    X(RARE_PUT_BACK_ALONE, "node put back to when it was the only voter")                          \
    X(RARE_QUARANTINE_RESTART, "quarantined node restarted")                                       \
    X(RARE_TWO_CLOCKS, "wrong clock beside a single right one")                                    \
    X(RARE_BATCH_INTERRUPTED, "batch continued by a new leader")                                   \
    X(RARE_STEADY_LEADER, "healthy leader beside a misbehaving minority")

enum rare_state {
#define X(id, text) id,
    RARE_MAP(X)
#undef X
        RARE_STATES
};
const char *rare_text(enum rare_state state);

struct sim_raft *sim_raft_new(struct sim_world *w);
void sim_raft_free(struct sim_raft *r);
/* Forgets what was seen of a node's previous process. */
void sim_raft_started(struct sim_raft *r, const struct sim_node *n);
void sim_raft_check(struct sim_raft *r);

void sim_raft_count(struct sim_raft *r, enum rare_state state);
uint64_t sim_raft_counted(const struct sim_raft *r, enum rare_state state);
/* Returns the highest term that any node has had. */
uint64_t sim_raft_term(const struct sim_raft *r);

/* A node has just appended a configuration as the leader, begun a transfer of leadership or of a
 * snapshot, or stood for or won an election. sim_raft_take_moment() returns it once, or NULL. */
bool sim_raft_has_moment(void *r);
struct sim_node *sim_raft_take_moment(struct sim_raft *r, bool *is_configuration);

#endif
