/* Runs the timer that triggers libraft's elections and heartbeats. */
#include "cluster/raft/raft_state.h"

#include "cluster/core/core.h"
#include "cluster/core/peers.h"
#include "cluster/raft/driver.h"

/* Returns the time at which libraft should get its next RAFT_TIMEOUT event. On a leader, these
 * events are at least one heartbeat interval apart. If they were closer, libraft would consider a
 * follower unreachable before it had time to respond (workaround 9 in docs/internals/raft.md). */
static uint64_t timeout_at(const struct cluster *c)
{
    if (c->raft.state != RAFT_LEADER) {
        return election_deadline_ms(c);
    }
    uint64_t at = raft_timeout(&c->raft);
    /* leader_timeout_ms is the time of the previous RAFT_TIMEOUT event on this leader. */
    uint64_t earliest = c->driver_state->leader_timeout_ms + c->heartbeat_ms;
    return at < earliest ? earliest : at;
}

void timer_arm(struct cluster *c)
{
    struct driver_state *state = c->driver_state;
    uint64_t now = now_ms(c), at = timeout_at(c);
    if (at <= now) {
        at = now + 1;
    }
    /* timer_at is the time at which the timer will fire, or 0 if the timer is not running. */
    if (state->timer_at != 0 && state->timer_at <= at) {
        return;
    }
    state->timer_at = at;
    c->env->ops->timer_start(state->timer, at - now);
}

/* Returns true if the timer fired more than one heartbeat interval after its deadline `due`. The
 * process was then probably stalled, and messages from peers may be waiting unread. The caller
 * postpones the timeout so that the event loop can read those messages first. To postpone a timeout
 * only once, this function never returns true twice in a row. */
static bool fired_late(struct cluster *c, uint64_t due, uint64_t now)
{
    struct driver_state *state = c->driver_state;
    bool late = !state->timer_was_late && due != 0 && now > due + c->heartbeat_ms;
    state->timer_was_late = late;
    return late;
}

/* Returns true if this follower has been busy since it last heard its leader, whose messages may
 * therefore be unread. It returns true only once for each such silence. */
static bool was_busy(struct cluster *c)
{
    struct driver_state *state = c->driver_state;
    const uint64_t start_ms = c->raft.election_timer_start;
    if (c->raft.state != RAFT_FOLLOWER || state->busy_sent_ms <= start_ms ||
        state->postponed_start_ms == start_ms) {
        return false;
    }
    state->postponed_start_ms = start_ms;
    return true;
}

static void on_timer(void *arg)
{
    struct cluster *c = arg;
    struct driver_state *state = c->driver_state;
    uint64_t now = now_ms(c), due = state->timer_at;
    state->timer_at = 0;
    if (!is_serving(c)) {
        /* A node that is not serving, for example because it was removed, starts no elections. If
         * it becomes a member again, the leader's next message restarts this timer. */
        return;
    }
    /* After a stall, wait 1 ms so that the event loop can first read any waiting messages. */
    if (fired_late(c, due, now) || was_busy(c)) {
        state->timer_at = now + 1;
        c->env->ops->timer_start(state->timer, 1);
        return;
    }
    if (timeout_at(c) > now) {
        timer_arm(c);
        return;
    }
    if (c->raft.state == RAFT_LEADER) {
        state->leader_timeout_ms = now;
    }
    if (c->raft.state != RAFT_LEADER && !may_campaign(c)) {
        if (c->raft.state == RAFT_FOLLOWER) { /* As libraft would, so that it can vote. */
            c->raft.follower_state.current_leader.id = 0;
        }
        c->raft.election_timer_start = now;
        timer_arm(c);
    } else {
        struct raft_event event = { .type = RAFT_TIMEOUT };
        driver_must_step(c, &event, "timeout");
    }
    /* If libraft's next deadline is still in the past, wait half a heartbeat interval to avoid a
     * busy loop. The deadline can stay in the past forever after a server gets libraft's role
     * "spare". libraft computes the deadline from the time of its last message to each server, and
     * it stops updating that time for a spare. */
    if (!is_halted(c) && raft_timeout(&c->raft) <= now) {
        uint64_t after = c->heartbeat_ms / 2 + 1;
        state->timer_at = now + after;
        c->env->ops->timer_start(state->timer, after);
    }
    cluster_wake(c);
}

int timer_open(struct cluster *c)
{
    c->driver_state->timer = c->env->ops->timer_new(c->env, on_timer, c);
    return c->driver_state->timer != NULL ? 0 : ERR_NOMEM;
}

void timer_close(struct cluster *c)
{
    if (c->driver_state->timer != NULL) {
        c->env->ops->timer_free(c->driver_state->timer);
    }
}
