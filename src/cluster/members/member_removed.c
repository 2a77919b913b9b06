/* Notifies removed nodes of their removal.
 *
 * The leader stops replicating to a node as soon as its removal is in the log, so the node never
 * receives that entry. Without a notice, it would start elections forever. Each member therefore
 * sends a notice to any node that has this cluster's ID but is not in the committed configuration.
 * If the notice refers to a configuration that is newer than any the node knows, the node stops
 * serving requests. A removed node still responds to hello frames, so it can be added again with
 * its old data.
 *
 * A lagging member may wrongly send a removal notice to a node that was just added. A notice
 * therefore takes effect only after half an election timeout without contact from a leader, and the
 * node becomes a member again if a leader later sends it entries.
 *
 * None of this is stored. A removed node that restarts is notified again. */
#define LOG_MODULE "member"

#include "cluster/members/members.h"

#include <stdio.h>
#include <unistd.h>

#include "base/log.h"
#include "cluster/core/core.h"
#include "cluster/members/members_state.h"
#include "cluster/raft/driver.h"

#define NOTICE_EVERY_MS 500

void removed_notify(struct cluster *c, struct cluster_peer *p, uint64_t node_id)
{
    if (!is_serving(c) || node_id == 0) {
        return;
    }
    /* Send a notice only if the newest configuration is committed and applied (c->conf_index), and
     * still includes this node. */
    bool conf_committed = c->conf_index != 0 && c->raft.configuration_uncommitted_index == 0 &&
                          c->raft.configuration_committed_index == c->conf_index;
    bool self_is_member = member_by_id(c, c->raft.id) != NULL;
    if (!conf_committed || !self_is_member || member_by_id(c, node_id) != NULL) {
        return;
    }
    uint64_t now = now_ms(c);
    if (p->removal_notice_ms != 0 && now - p->removal_notice_ms < NOTICE_EVERY_MS) {
        return;
    }
    struct buf b = BUF_INIT;
    wire_put_words(&b, WIRE_REMOVED, /*n=*/2, c->conf_index, c->raft.current_term, 0);
    if (peer_send(c, p, &b)) {
        p->removal_notice_ms = now;
    }
}

/* A peer has reported that this node was removed from the cluster. Returns true if this node should
 * accept that notice. The notice must refer to a newer Raft configuration than this node has, and
 * must not be from an older term. The notice is ignored if this node has no cluster, has halted, is
 * already marked as removed or is the leader. */
static bool should_accept_notice(const struct cluster *c)
{
    return has_cluster(c) && !is_halted(c) && !is_removed(c) &&
           c->members_state->notice_index > newest_conf_index(c) &&
           c->members_state->notice_term >= c->raft.current_term && !cluster_is_leader(c);
}

void removed_on_notice(struct cluster *c, struct cluster_peer *p, uint64_t conf_index,
                       uint64_t term)
{
    struct members_state *state = c->members_state;
    state->notice_index = conf_index;
    state->notice_term = term;
    (void)snprintf(state->notice_sender, sizeof state->notice_sender, "%s", p->address);
}

void removed_tick(struct cluster *c)
{
    struct members_state *state = c->members_state;
    if (state->notice_index == 0 || leader_silent_ms(c) < c->election_ms / 2) {
        return;
    }
    bool accepted = should_accept_notice(c);
    state->notice_index = 0;
    if (accepted) {
        removed_enter(c, state->notice_sender);
    }
}

void removed_enter(struct cluster *c, const char *by)
{
    if (is_removed(c)) {
        return;
    }
    set_membership(c, is_quarantined(c) ? MEMBERSHIP_EXPELLED : MEMBERSHIP_REMOVED);
    c->ready = false;
    /* cluster_fail() normally reports only the first error. Make it report this one in any case. */
    allow_next_failure(c);
    cluster_fail(c, /*stop_process=*/false, ERR_NOTREADY,
                 "this node, %s, was removed from the cluster%s%s and no longer serves requests; "
                 "stop it with `kill %ld`, or in its terminal with Ctrl-D and then Ctrl-C, and "
                 "remove it from the profile",
                 c->o.address, by[0] != '\0' ? " according to " : "", by, (long)getpid());
    c->run_again = true;
}

void removed_on_leader_contact(struct cluster *c)
{
    c->members_state->notice_index = 0;
    if (is_removed(c) && !is_halted(c) && !is_quarantined(c)) {
        log_info("this node is a member again");
        set_membership(c, MEMBERSHIP_MEMBER);
        caught_up_reset(c);
        c->run_again = true;
    }
}
