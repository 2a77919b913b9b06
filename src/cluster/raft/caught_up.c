/* Tracks whether this node has caught up since startup. Until then it must not serve local reads,
 * because it could show an older state than it did before the restart.
 *
 * A node has caught up once it has applied a commit index that a leader announced for an entry of
 * that leader's own term. Commit indices from earlier terms do not count, because a leader that has
 * just restarted knows only the index of its snapshot. */
#include "cluster/raft/driver.h"

#include "cluster/raft/raft_state.h"

/* Records the commit index that the leader of `term` has announced. It is used to tell how far this
 * node's state lags behind the leader's. */
void caught_up_on_commit(struct cluster *c, uint64_t term, uint64_t commit)
{
    struct driver_state *state = c->driver_state;
    state->leader_commit_term = term;
    state->leader_commit_index = commit;
    /* The goal is a commit index that was announced at goal_ms. Once it is applied, this node is up
     * to date as of that time, and the new commit index becomes the next goal. */
    if (term == raft_current_term(&c->raft) && c->applied >= state->goal_index) {
        state->current_ms = state->goal_ms;
        state->goal_index = commit;
        state->goal_ms = now_ms(c);
    }
    caught_up_recheck(c);
}

/* Determines which log index this node must apply before it may serve local reads after a start. It
 * uses the commit index that the leader has announced, but only once this node's log has an entry
 * of the current term at that index. */
void caught_up_recheck(struct cluster *c)
{
    struct driver_state *state = c->driver_state;
    if (!state->knows_required_index && state->leader_commit_term == raft_current_term(&c->raft) &&
        log_cache_term(&c->log, state->leader_commit_index) == state->leader_commit_term) {
        state->knows_required_index = true;
        state->required_index = state->leader_commit_index;
    }
}

/* Records that this node's state is current, because it is the leader and has applied its whole
 * log. */
void caught_up_as_leader(struct cluster *c)
{
    struct driver_state *state = c->driver_state;
    /* If no earlier leader has told this node how far it must apply, it needs nothing more. */
    if (!state->knows_required_index) {
        state->knows_required_index = true;
        state->required_index = c->applied;
    }
    /* For measuring how stale the state is: as of now, it has every committed entry. */
    state->goal_index = c->applied;
    state->current_ms = state->goal_ms = now_ms(c);
}

/* Forgets the commit index that this node learned from a leader, so that it serves no local reads
 * until it has caught up again. */
void caught_up_reset(struct cluster *c) { c->driver_state->knows_required_index = false; }

/* Returns the milliseconds since this node last knew that it had applied all committed entries. */
uint64_t caught_up_age_ms(const struct cluster *c)
{
    const struct driver_state *state = c->driver_state;
    /* The leader announced the commit index goal_index at goal_ms. Until that index is applied,
     * this node is up to date only as of the earlier time current_ms. */
    uint64_t at = c->applied >= state->goal_index ? state->goal_ms : state->current_ms;
    /* A leader whose event loop is blocked sends only WIRE_LEADING frames, without a commit index.
     * If this node has applied the last announced commit index, such a frame also counts as
     * evidence that this node is up to date. */
    if (c->applied >= state->leader_commit_index && state->leader_contact_ms > at) {
        at = state->leader_contact_ms;
    }
    return now_ms(c) - at;
}

/* Returns true if, since startup, a leader has told this node its commit index and this node has
 * applied the log up to that index. */
bool has_caught_up(const struct cluster *c)
{
    return c->driver_state->knows_required_index && c->applied >= c->driver_state->required_index &&
           !c->installing;
}
