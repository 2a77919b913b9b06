/* Makes a follower delay applying committed entries until it has finished its current disk write
 * and acknowledged that write to the leader.
 *
 * The message that brings a new entry also announces that the previous entry has committed.
 * Applying the previous entry takes about as long as writing the new entry to disk, but the next
 * commit depends only on the write. The follower therefore writes and responds first, and applies
 * while the leader evaluates the next batch.
 *
 * The delay has these states:
 *
 * - NONE: No delay has started.
 * - WRITE: The follower waits for its disk write. This state is skipped if no write is pending.
 * - SEND: The follower waits for the end of the event loop iteration, when the response is sent.
 * - DUE: The delay is over, and entries are applied.
 *
 * A follower waits for one write only, and does not wait again until it has applied all committed
 * entries. */
#include "cluster/log/log_state.h"

#include "cluster/core/core.h"
#include "cluster/raft/driver.h"

/* Runs when a follower has delayed applying committed entries for long enough. It wakes the work
 * loop, which applies them. */
static void on_due(void *cluster)
{
    struct cluster *c = cluster;
    c->log_state->wait.state = APPLY_WAIT_DUE;
    cluster_wake(c);
}

bool apply_is_due(struct cluster *c)
{
    struct apply_wait *w = &c->log_state->wait;
    if (w->state == APPLY_WAIT_DUE || cluster_is_leader(c)) {
        return true;
    }
    /* The log index at which the oldest unfinished disk write starts, or 0 if there is none. */
    uint64_t oldest_write = appends_oldest(c);
    if (w->state == APPLY_WAIT_NONE && oldest_write != 0) {
        /* Wait for the oldest unfinished disk write. If the disk is slow, a timer ends the wait. */
        w->state = APPLY_WAIT_WRITE;
        w->write = oldest_write;
        c->env->ops->timer_start(w->timer, APPLY_WAIT_MS);
    } else if (w->state != APPLY_WAIT_WRITE || oldest_write != w->write) {
        /* The follower is not waiting for a disk write. Postpone applying until the end of this
         * event loop iteration, so that any acknowledgement to the leader is sent first. */
        w->state = APPLY_WAIT_SEND;
        c->env->ops->defer(c->env, &w->iteration_end);
    }
    /* If neither branch ran, the follower is still waiting for the same disk write. */
    return false;
}

void apply_wait_reset(struct cluster *c)
{
    struct apply_wait *w = &c->log_state->wait;
    if (w->state != APPLY_WAIT_NONE) {
        w->state = APPLY_WAIT_NONE;
        c->env->ops->timer_stop(w->timer);
        c->env->ops->undefer(c->env, &w->iteration_end);
    }
}

int apply_wait_open(struct cluster *c)
{
    struct apply_wait *w = &c->log_state->wait;
    /* `late` makes the callback run after the event loop iteration has started its network
     * writes. */
    w->iteration_end = (struct env_defer){ .cb = on_due, .arg = c, .late = true };
    w->timer = c->env->ops->timer_new(c->env, on_due, c);
    return w->timer != NULL ? 0 : ERR_NOMEM;
}

void apply_wait_close(struct cluster *c)
{
    struct apply_wait *w = &c->log_state->wait;
    if (w->timer != NULL) {
        apply_wait_reset(c);
        c->env->ops->timer_free(w->timer);
    }
}
