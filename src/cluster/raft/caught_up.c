/* Tracks whether this node has caught up since startup. Until then it must not serve local reads,
 * because it could show an older state than it did before the restart.
 *
 * A node has caught up once it has applied a commit index that a leader announced for an entry of
 * that leader's own term. Commit indices from earlier terms do not count, because a leader that has
 * just restarted knows only the index of its snapshot. */
#include "cluster/raft/caught_up.h"

#include "cluster/raft/raft_room.h"

void caught_up_told(struct cluster *c, uint64_t term, uint64_t commit)
{
    struct raft_room *room = c->raft_room;
    room->told_commit_term = term;
    room->told_commit = commit;
    if (term == raft_current_term(&c->raft) && c->applied >= room->goal_index) {
        room->current_ms = room->goal_ms;
        room->goal_index = commit;
        room->goal_ms = now_ms(c);
    }
    caught_up_look(c);
}

void caught_up_look(struct cluster *c)
{
    struct raft_room *room = c->raft_room;
    if (!room->learned && room->told_commit_term == raft_current_term(&c->raft) &&
        log_cache_term(&c->log, room->told_commit) == room->told_commit_term) {
        room->learned = true;
        room->learned_index = room->told_commit;
    }
}

void caught_up_by_leading(struct cluster *c)
{
    struct raft_room *room = c->raft_room;
    if (!room->learned) {
        room->learned = true;
        room->learned_index = c->applied;
    }
    room->goal_index = c->applied;
    room->current_ms = room->goal_ms = now_ms(c);
}

void caught_up_forget(struct cluster *c) { c->raft_room->learned = false; }

uint64_t caught_up_age_ms(const struct cluster *c)
{
    const struct raft_room *room = c->raft_room;
    uint64_t at = c->applied >= room->goal_index ? room->goal_ms : room->current_ms;
    /* A busy leader's "still leading" frames carry no commit index, but they also show that this
     * node is current. */
    if (c->applied >= room->told_commit && room->leader_heard_ms > at) {
        at = room->leader_heard_ms;
    }
    return now_ms(c) - at;
}

bool has_caught_up(const struct cluster *c)
{
    return c->raft_room->learned && c->applied >= c->raft_room->learned_index && !c->installing;
}
