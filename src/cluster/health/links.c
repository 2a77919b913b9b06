/* Watches this node's links to the other members. Each node reports its broken links, so that any
 * node can tell which majorities still work. */
#include "cluster/health/health.h"

#include "base/hash.h"

_Static_assert(CLUSTER_MEMBERS_MAX <= 64, "a report has one bit for each member");

#define FLAPS_FORGOTTEN_MS (15 * 60 * 1000)

static bool link_works(const struct cluster_peer *p)
{
    return p != NULL && p->up && p->link_id == p->node_id && p->unanswered < MISSED_PINGS_MAX;
}

uint64_t links_broken(const struct cluster *c)
{
    uint64_t broken = 0;
    for (unsigned i = 0; i < c->raft.configuration.n && i < CLUSTER_MEMBERS_MAX; i++) {
        const struct raft_server *s = &c->raft.configuration.servers[i];
        if (s->id != c->raft.id && !link_works(peer_find(c, s->address))) {
            broken |= UINT64_C(1) << i;
        }
    }
    return broken;
}

uint64_t links_members_hash(const struct cluster *c)
{
    uint64_t hash = 1;
    for (unsigned i = 0; i < c->raft.configuration.n; i++) {
        hash = hash_mix(hash, c->raft.configuration.servers[i].id);
    }
    return hash;
}

void links_count_flaps(struct cluster *c)
{
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        const bool works = p->member && link_works(p);
        if (p->link_worked && !works) {
            p->flaps++;
            p->flap_ms = now_ms(c);
        } else if (now_ms(c) - p->flap_ms > FLAPS_FORGOTTEN_MS ||
                   p->vitals_ms > p->flap_ms + p->vitals.uptime_ms) { /* It has restarted since. */
            p->flaps = 0;
        }
        p->link_worked = works;
    }
}
