/* Implements two state machines: the node's membership status and its lifecycle (from running to
 * stopping). Also derives the role that the node shows in status reports. */
#include "cluster/core/core.h"

#include "base/assert.h"

/* The bit that stands for `state` in a set of allowed next states. */
#define TO(state) (1u << (state))

void set_membership(struct cluster *c, enum membership to)
{
    /* For each status, a bit set of the statuses that may follow it. QUARANTINED means that the
     * node's state differs from the majority's. EXPELLED means both quarantined and removed. */
    static const unsigned allowed[] = {
        [MEMBERSHIP_NONE] = TO(MEMBERSHIP_MEMBER),
        [MEMBERSHIP_MEMBER] = TO(MEMBERSHIP_REMOVED) | TO(MEMBERSHIP_QUARANTINED),
        [MEMBERSHIP_REMOVED] = TO(MEMBERSHIP_MEMBER) | TO(MEMBERSHIP_EXPELLED),
        [MEMBERSHIP_QUARANTINED] = TO(MEMBERSHIP_EXPELLED),
        [MEMBERSHIP_EXPELLED] = 0,
    };
    ASSERT(allowed[c->membership] & TO(to));
    c->membership = to;
}

void set_lifecycle(struct cluster *c, enum lifecycle to)
{
    /* For each state, a bit set of the states that may follow it. */
    static const unsigned allowed[] = {
        [LIFECYCLE_RUNNING] =
            TO(LIFECYCLE_TRANSFERRING) | TO(LIFECYCLE_FAILED) | TO(LIFECYCLE_STOPPING),
        [LIFECYCLE_TRANSFERRING] = TO(LIFECYCLE_FAILED) | TO(LIFECYCLE_STOPPING),
        [LIFECYCLE_FAILED] = TO(LIFECYCLE_STOPPING),
        [LIFECYCLE_STOPPING] = 0,
    };
    ASSERT(allowed[c->lifecycle] & TO(to));
    c->lifecycle = to;
}

const char *cluster_role_name(int role)
{
    switch (role) {
    case ROLE_FOUNDING: return "founding";
    case ROLE_FOLLOWER: return "follower";
    case ROLE_CANDIDATE: return "candidate";
    case ROLE_LEADER: return "leader";
    case ROLE_QUARANTINED: return "quarantined";
    case ROLE_REMOVED: return "removed";
    default: return "unknown";
    }
}

bool cluster_is_leader(const struct cluster *c)
{
    return is_serving(c) && c->raft.state == RAFT_LEADER;
}

int own_role(const struct cluster *c)
{
    if (is_quarantined(c)) {
        return ROLE_QUARANTINED;
    }
    if (is_removed(c)) {
        return ROLE_REMOVED;
    }
    if (!has_cluster(c)) {
        return ROLE_FOUNDING;
    }
    switch (c->raft.state) {
    case RAFT_LEADER: return ROLE_LEADER;
    case RAFT_CANDIDATE: return ROLE_CANDIDATE;
    default: return ROLE_FOLLOWER;
    }
}

const char *leader_address(struct cluster *c)
{
    raft_id id = 0;
    const char *address = NULL;
    if (is_serving(c) && c->mismatch_index == 0) {
        raft_leader(&c->raft, &id, &address);
    }
    return id != 0 && address != NULL ? address : "";
}
