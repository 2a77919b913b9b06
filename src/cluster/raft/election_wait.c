/* Gives an election the time that slow disks need (workaround 11 in docs/internals/raft.md).
 *
 * A candidate stores its vote before it asks, and a voter stores its vote before it answers. An
 * election that takes longer than the timeout would be abandoned and repeated forever.
 *
 * Invariants:
 * EW1: Only a measured delay of a vote lengthens a wait. A failed election does not, so split votes
 *      and partitions cost no more time than in libraft.
 * EW2: The delay is forgotten as soon as there is a leader. */
#include "cluster/raft/raft_state.h"

#include "cluster/core/core.h"

/* A voter whose writes take two seconds may finish an earlier vote first, and then needs eight
 * seconds. A vote that takes much longer was held up by something else. */
#define VOTE_WAIT_MS_MAX 16000

static bool asks_for_votes(const struct cluster *c)
{
    return c->raft.state == RAFT_CANDIDATE && !c->raft.candidate_state.in_pre_vote;
}

static bool knows_leader(const struct cluster *c)
{
    return c->raft.state == RAFT_LEADER ||
           (c->raft.state == RAFT_FOLLOWER && c->raft.follower_state.current_leader.id != 0);
}

static void note_delay(struct cluster *c, uint64_t delay_ms)
{
    if (delay_ms > c->driver_state->vote_delay_ms) {
        c->driver_state->vote_delay_ms = delay_ms;
    }
}

bool election_vote_is_late(const struct cluster *c)
{
    const struct driver_state *state = c->driver_state;
    return state->votes_durable < state->votes_started &&
           now_ms(c) - state->vote_began_ms > c->heartbeat_ms;
}

void election_on_vote_stored(struct cluster *c)
{
    struct driver_state *state = c->driver_state;
    const uint64_t now = now_ms(c), delay_ms = now - state->vote_began_ms;
    if (asks_for_votes(c)) {
        state->asked_term = c->raft.current_term;
        state->asked_votes_ms = now;
    }
    if (delay_ms > c->heartbeat_ms && !knows_leader(c)) {
        note_delay(c, delay_ms);
        c->raft.election_timer_start = now; /* The request or the vote leaves only now. */
    }
}

void election_on_vote(struct cluster *c, const struct raft_request_vote_result *vote)
{
    const struct driver_state *state = c->driver_state;
    if (!vote->pre_vote && vote->vote_granted && vote->term == state->asked_term) {
        note_delay(c, now_ms(c) - state->asked_votes_ms);
    }
}

void election_forget_delay(struct cluster *c) { c->driver_state->vote_delay_ms = 0; }

uint64_t election_deadline_ms(const struct cluster *c)
{
    uint64_t at = raft_timeout(&c->raft);
    if (asks_for_votes(c)) {
        uint64_t wait_ms = 2 * c->driver_state->vote_delay_ms;
        wait_ms = wait_ms < VOTE_WAIT_MS_MAX ? wait_ms : VOTE_WAIT_MS_MAX;
        /* The random part of libraft's timeout stays, because it separates two candidates. */
        at += wait_ms > c->election_ms ? wait_ms - c->election_ms : 0;
    }
    if (at <= now_ms(c) && election_vote_is_late(c) && !knows_leader(c)) {
        return now_ms(c) + c->heartbeat_ms;
    }
    return at;
}
