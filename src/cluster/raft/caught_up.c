/* Tracks whether this node has caught up since startup. Until then it must not serve local reads,
 * because it could show an older state than it did before the restart.
 *
 * A node has caught up once it has applied a commit index that a leader announced for an entry of
 * that leader's own term. A commit index that points to an entry of an earlier term does not count,
 * because it may be too low. For example, a leader that has just restarted announces only the index
 * of its snapshot. */
#include "cluster/raft/driver.h"

#include "cluster/raft/raft_state.h"

void caught_up_on_commit(struct cluster *c, uint64_t term, uint64_t commit)
{
    struct driver_state *state = c->driver_state;
    state->leader_commit_term = term;
    state->leader_commit_index = commit;
    /* One announcement is tracked at a time: the commit index goal_index, which arrived at goal_ms.
     * Once this node has applied goal_index, its state is up to date as of goal_ms, and `commit`
     * becomes the next goal. Only the leader of the current term can set a goal. */
    if (term == raft_current_term(&c->raft) && c->applied >= state->goal_index) {
        state->current_ms = state->goal_ms;
        state->goal_index = commit;
        state->goal_ms = now_ms(c);
    }
    caught_up_recheck(c);
}

void caught_up_recheck(struct cluster *c)
{
    struct driver_state *state = c->driver_state;
    if (!state->knows_required_index && state->leader_commit_term == raft_current_term(&c->raft) &&
        log_cache_term(&c->log, state->leader_commit_index) == state->leader_commit_term) {
        state->knows_required_index = true;
        state->required_index = state->leader_commit_index;
    }
}

void caught_up_as_leader(struct cluster *c)
{
    struct driver_state *state = c->driver_state;
    /* A node must apply the log up to required_index before it serves local reads. If that index is
     * still unknown, use the last applied index, because this leader is up to date. */
    if (!state->knows_required_index) {
        state->knows_required_index = true;
        state->required_index = c->applied;
    }
    /* goal_index is the commit index at the time goal_ms. This node has already applied that index,
     * so current_ms, the last time at which it was known to be up to date, is now. */
    state->goal_index = c->applied;
    state->current_ms = state->goal_ms = now_ms(c);
}

void caught_up_reset(struct cluster *c) { c->driver_state->knows_required_index = false; }

uint64_t caught_up_age_ms(const struct cluster *c)
{
    const struct driver_state *state = c->driver_state;
    /* At time goal_ms, the leader announced the commit index goal_index. If this node has applied
     * that index, it was up to date at goal_ms. Otherwise use current_ms, which is the last time at
     * which this node is known to have been up to date. */
    uint64_t up_to_date_ms = c->applied >= state->goal_index ? state->goal_ms : state->current_ms;
    /* If this node has applied the last announced commit index, assume that it was up to date when
     * it last heard from the leader. This matters while the leader's event loop is blocked. The
     * leader then sends WIRE_LEADING frames, which contain no commit index. */
    if (c->applied >= state->leader_commit_index && state->leader_contact_ms > up_to_date_ms) {
        up_to_date_ms = state->leader_contact_ms;
    }
    return now_ms(c) - up_to_date_ms;
}

bool has_caught_up(const struct cluster *c)
{
    return c->driver_state->knows_required_index && c->applied >= c->driver_state->required_index &&
           !c->installing;
}
