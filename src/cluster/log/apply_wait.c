/* The message that brings an entry also tells that the one before has committed. Applying that one
 * takes as long as writing the new one, and the next commit waits for the write alone. So a
 * follower writes, answers, and applies while its leader decides the next batch.
 *
 *   NONE -> WRITE (if one is under way) -> TURN (its answer leaves) -> DUE -> NONE
 *
 * It waits for one write only, and not at all while it catches up. */
#include "cluster/log/apply_wait.h"

#include "cluster/core/role.h"
#include "cluster/core/wake.h"
#include "cluster/log/log_room.h"
#include "cluster/raft/raft_append.h"

static void on_due(void *cluster)
{
    struct cluster *c = cluster;
    c->log_room->wait.state = APPLY_WAIT_DUE;
    cluster_wake(c);
}

bool apply_is_due(struct cluster *c)
{
    struct apply_wait *w = &c->log_room->wait;
    if (w->state == APPLY_WAIT_DUE || cluster_leads(c)) {
        return true;
    }
    uint64_t write = appends_oldest(c);
    if (w->state == APPLY_WAIT_NONE && write != 0) {
        w->state = APPLY_WAIT_WRITE;
        w->write = write;
        c->env->ops->timer_start(w->timer, APPLY_WAIT_MS);
    } else if (w->state != APPLY_WAIT_WRITE || write != w->write) {
        w->state = APPLY_WAIT_TURN;
        c->env->ops->defer(c->env, &w->turn_end);
    }
    return false;
}

void apply_wait_reset(struct cluster *c)
{
    struct apply_wait *w = &c->log_room->wait;
    if (w->state != APPLY_WAIT_NONE) {
        w->state = APPLY_WAIT_NONE;
        c->env->ops->timer_stop(w->timer);
        c->env->ops->undefer(c->env, &w->turn_end);
    }
}

int apply_wait_open(struct cluster *c)
{
    struct apply_wait *w = &c->log_room->wait;
    w->turn_end = (struct env_defer){ .cb = on_due, .arg = c, .late = true };
    w->timer = c->env->ops->timer_new(c->env, on_due, c);
    return w->timer != NULL ? 0 : ERR_NOMEM;
}

void apply_wait_close(struct cluster *c)
{
    struct apply_wait *w = &c->log_room->wait;
    if (w->timer != NULL) {
        apply_wait_reset(c);
        c->env->ops->timer_free(w->timer);
    }
}
