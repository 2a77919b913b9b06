/* Notifies removed nodes of their removal.
 *
 * The leader stops replicating to a node as soon as its removal is in the log, so the node cannot
 * learn of it from its log and would campaign forever. Each member therefore sends a notice to any
 * node that has this cluster's ID but is not in the committed configuration. The node accepts the
 * notice if it refers to a newer configuration than its own, and then stops serving. It still
 * responds to hello frames, so it can be added again with its old data.
 *
 * A lagging member may wrongly send such a notice to a node that was just added. A notice therefore
 * takes effect only after half an election timeout without contact from a leader, and later entries
 * from a leader reverse it.
 *
 * None of this is stored. A removed node that restarts is notified again. */
#define LOG_MODULE "member"

#include "cluster/members/member_removed.h"

#include <stdio.h>
#include <unistd.h>

#include "base/log.h"
#include "cluster/core/life.h"
#include "cluster/core/role.h"
#include "cluster/core/wake.h"
#include "cluster/members/members_room.h"
#include "cluster/raft/caught_up.h"
#include "cluster/raft/raft_receive.h"

#define TELL_EVERY_MS 500

void removed_tell(struct cluster *c, struct cluster_peer *p, uint64_t node_id)
{
    if (!is_serving(c) || node_id == 0) {
        return;
    }
    bool settled = c->conf_index != 0 && c->raft.configuration_uncommitted_index == 0 &&
                   c->raft.configuration_committed_index == c->conf_index;
    bool we_are_in = member_by_id(c, c->raft.id) != NULL;
    if (!settled || !we_are_in || member_by_id(c, node_id) != NULL) {
        return;
    }
    uint64_t now = now_ms(c);
    if (p->told_ms != 0 && now - p->told_ms < TELL_EVERY_MS) {
        return;
    }
    struct buf b = BUF_INIT;
    wire_put_words(&b, WIRE_REMOVED, 2, c->conf_index, c->raft.current_term, 0);
    if (peer_send(c, p, &b)) {
        p->told_ms = now;
    }
}

static bool is_removal_new(const struct cluster *c)
{
    uint64_t known = c->raft.configuration_uncommitted_index > c->raft.configuration_committed_index
                         ? c->raft.configuration_uncommitted_index
                         : c->raft.configuration_committed_index;
    return has_cluster(c) && !is_dead(c) && !is_removed(c) && c->members_room->told_index > known &&
           c->members_room->told_term >= c->raft.current_term && !cluster_leads(c);
}

void removed_on_told(struct cluster *c, struct cluster_peer *p, uint64_t conf_index, uint64_t term)
{
    struct members_room *room = c->members_room;
    room->told_index = conf_index;
    room->told_term = term;
    (void)snprintf(room->told_by, sizeof room->told_by, "%s", p->address);
}

void removed_tick(struct cluster *c)
{
    struct members_room *room = c->members_room;
    if (room->told_index == 0 || leader_silent_ms(c) < c->election_ms / 2) {
        return;
    }
    bool counts = is_removal_new(c);
    room->told_index = 0;
    if (counts) {
        removed_enter(c, room->told_by);
    }
}

void removed_enter(struct cluster *c, const char *by)
{
    if (is_removed(c)) {
        return;
    }
    standing_move(c, is_quarantined(c) ? STANDING_EXPELLED : STANDING_REMOVED);
    c->ready = false;
    failure_forget(c);
    cluster_fail(
        c, false, ERR_NOTREADY,
        "this node, %s, was removed from the cluster%s%s and serves nothing any more; "
        "stop it with `kill %ld`, or in its terminal with Ctrl-D and then Ctrl-C, and take "
        "it out of the profile",
        c->o.address, by[0] != '\0' ? ", says " : "", by, (long)getpid());
    c->again = true;
}

void removed_leader_heard(struct cluster *c)
{
    c->members_room->told_index = 0;
    if (is_removed(c) && !is_dead(c) && !is_quarantined(c)) {
        log_info("this node is a member again");
        standing_move(c, STANDING_MEMBER);
        caught_up_forget(c);
        c->again = true;
    }
}
