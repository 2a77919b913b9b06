/* Announces new commits to followers without waiting for the next heartbeat.
 *
 * libraft sends the commit index only as part of an AppendEntries message. After the last write of
 * a burst, the next such message is a heartbeat, which can take 50 ms. Until then, a client that is
 * connected to a follower could not read its own booking. The leader therefore sends a WIRE_COMMIT
 * frame NOTICE_DELAY_MS after a commit. It skips the frame if an AppendEntries message has carried
 * the index by then, which is the normal case under load.
 *
 * The follower treats the frame like the field leader_commit of an AppendEntries message, so it is
 * equally safe. It accepts the index only from the leader of its current term, and only as far as
 * its log is known to match the leader's log. As a result, c->commit may be ahead of libraft's own
 * commit index until the next heartbeat. */
#include "cluster/raft/driver.h"

#include "cluster/core/core.h"
#include "cluster/raft/raft_state.h"

#define NOTICE_DELAY_MS 1

void commit_announce(struct cluster *c, struct cluster_peer *p)
{
    /* Skip a follower whose next entries are waiting to be sent as a batch, because that message
     * will carry the commit index. */
    if (p->member && p->commit_sent < c->commit && p->pace.held.n_entries == 0) {
        p->commit_sent = c->commit;
        struct buf b = BUF_INIT;
        wire_put_words(&b, WIRE_COMMIT, /*n=*/2, c->raft.current_term, c->commit, 0);
        peer_send(c, p, &b);
    }
}

static void on_timer(void *arg)
{
    struct cluster *c = arg;
    struct driver_state *state = c->driver_state;
    state->notice_timer_on = false;
    if (!cluster_is_leader(c)) {
        return;
    }
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        commit_announce(c, p);
    }
}

int notice_open(struct cluster *c)
{
    c->driver_state->notice_timer = c->env->ops->timer_new(c->env, on_timer, c);
    return c->driver_state->notice_timer != NULL ? 0 : ERR_NOMEM;
}

void notice_close(struct cluster *c)
{
    if (c->driver_state->notice_timer != NULL) {
        c->env->ops->timer_free(c->driver_state->notice_timer);
    }
}

void commit_advanced(struct cluster *c)
{
    struct driver_state *state = c->driver_state;
    if (cluster_is_leader(c) && !state->notice_timer_on) {
        state->notice_timer_on = true;
        c->env->ops->timer_start(state->notice_timer, NOTICE_DELAY_MS);
    }
}

void commit_on_notice(struct cluster *c, struct cluster_peer *p, uint64_t term, uint64_t index)
{
    if (!raft_is_running(c) || c->installing || c->raft.state != RAFT_FOLLOWER ||
        term != c->raft.current_term || c->raft.follower_state.current_leader.id != p->node_id) {
        return;
    }
    uint64_t last_matching = c->raft.follower_state.match;
    uint64_t commit = index < last_matching ? index : last_matching;
    if (commit > c->commit) {
        c->commit = c->raft.commit_index = commit;
        c->run_again = true;
    }
}
