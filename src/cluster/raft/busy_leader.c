/* Keeps followers from starting an election while the leader's event loop is blocked.
 *
 * A policy may use a quarter of a second of CPU time, which can take seconds on a busy machine. No
 * heartbeats are sent during that time, so the followers would elect a new leader, which would then
 * get the same slow request. Long-running code therefore calls cluster_still_busy() periodically.
 * That function sends a WIRE_LEADING frame instead of an AppendEntries, because libraft must not be
 * called in the middle of a transaction.
 *
 * Older versions ignore the frame and may still start an election. */
#include "cluster/raft/busy_leader.h"

#include "cluster/core/life.h"
#include "cluster/core/peers.h"
#include "cluster/core/role.h"
#include "cluster/raft/raft_receive.h"
#include "cluster/raft/raft_room.h"

void cluster_still_busy(struct cluster *c)
{
    if (!raft_runs(c) || !cluster_leads(c)) {
        return;
    }
    struct raft_room *room = c->raft_room;
    uint64_t now = now_ms(c);
    uint64_t told =
        room->busy_told_ms > room->leader_timeout_ms ? room->busy_told_ms : room->leader_timeout_ms;
    if (now - told < c->heartbeat_ms) {
        return;
    }
    room->busy_told_ms = now;
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (p->member) {
            struct buf b = BUF_INIT;
            wire_put_words(&b, WIRE_LEADING, 1, c->raft.current_term, 0, 0);
            if (peer_send(c, p, &b)) {
                transport_push(c->transport, p->address);
            }
        }
    }
}

void busy_leader_on_told(struct cluster *c, struct cluster_peer *p, uint64_t term)
{
    if (raft_runs(c) && c->raft.state == RAFT_FOLLOWER && c->raft.current_term == term &&
        p->node_id != 0 && c->raft.follower_state.current_leader.id == p->node_id) {
        c->raft.election_timer_start = now_ms(c);
        leader_heard(c);
    }
}
