#include "cluster/core/role.h"

#include "cluster/core/life.h"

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

bool cluster_leads(const struct cluster *c)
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
    if (is_serving(c)) {
        raft_leader(&c->raft, &id, &address);
    }
    return id != 0 && address != NULL ? address : "";
}
