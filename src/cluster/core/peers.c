/* Maintains the list of peers and looks up members in the Raft configuration. A peer that is not a
 * member is freed after STRANGER_GONE_MS of silence. */
#include "cluster/core/peers.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "cluster/core/core.h"

#define STRANGER_GONE_MS 30000

struct cluster_peer *peer_find(const struct cluster *c, const char *address)
{
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (strcmp(p->address, address) == 0) {
            return p;
        }
    }
    return NULL;
}

struct cluster_peer *peer_get(struct cluster *c, const char *address)
{
    struct cluster_peer *p = peer_find(c, address);
    if (p != NULL) {
        return p;
    }
    if (strcmp(address, c->o.address) == 0 || strlen(address) > ADDRESS_BYTES_MAX) {
        return NULL;
    }
    p = mem_zalloc(sizeof *p);
    if (p == NULL) {
        return NULL;
    }
    snprintf(p->address, sizeof p->address, "%s", address);
    struct cluster_peer **at = &c->peers;
    while (*at != NULL) {
        at = &(*at)->next; /* Append at the end, which keeps simulator runs deterministic. */
    }
    *at = p;
    return p;
}

bool peer_send(struct cluster *c, const struct cluster_peer *p, struct buf *b)
{
    bool sent = !b->failed && !is_halted(c) && p->up &&
                transport_send(c->transport, p->address, CHANNEL_CLUSTER, b);
    buf_free(b);
    return sent;
}

bool peer_is_live_voter(const struct cluster *c, const struct cluster_peer *p)
{
    const bool is_connected = p->up && p->link_id == p->node_id;
    return p->member && is_connected && p->node_id != c->raft.id && is_voter(c, p->node_id);
}

void peers_sync(struct cluster *c)
{
    const struct raft_configuration *conf = &c->raft.configuration;
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        /* Only a member's report is renewed. An old one would vouch for the next learner there. */
        if (member_by_id(c, p->node_id) == NULL) {
            memset(&p->vitals, 0, sizeof p->vitals);
            p->vitals_ms = 0;
        }
        p->member = false;
    }
    for (unsigned i = 0; i < conf->n; i++) {
        struct cluster_peer *p = peer_get(c, conf->servers[i].address);
        if (p != NULL) {
            p->member = true;
            p->node_id = conf->servers[i].id;
            transport_connect(c->transport, p->address);
        }
    }
}

uint64_t newest_conf_index(const struct cluster *c)
{
    const uint64_t pending = c->raft.configuration_uncommitted_index;
    return pending != 0 ? pending : c->raft.configuration_committed_index;
}

unsigned voters_count(const struct cluster *c)
{
    unsigned n = 0;
    for (unsigned i = 0; i < c->raft.configuration.n; i++) {
        n += c->raft.configuration.servers[i].role == RAFT_VOTER;
    }
    return n;
}

const struct raft_server *member_by_id(const struct cluster *c, uint64_t node_id)
{
    for (unsigned i = 0; i < c->raft.configuration.n; i++) {
        if (c->raft.configuration.servers[i].id == node_id) {
            return &c->raft.configuration.servers[i];
        }
    }
    return NULL;
}

const struct raft_server *member_by_address(const struct cluster *c, const char *address)
{
    for (unsigned i = 0; i < c->raft.configuration.n; i++) {
        if (strcmp(c->raft.configuration.servers[i].address, address) == 0) {
            return &c->raft.configuration.servers[i];
        }
    }
    return NULL;
}

bool is_voter(const struct cluster *c, uint64_t node_id)
{
    const struct raft_server *s = member_by_id(c, node_id);
    return s != NULL && s->role == RAFT_VOTER;
}

void peers_drop_strangers(struct cluster *c)
{
    for (struct cluster_peer **at = &c->peers; *at != NULL;) {
        struct cluster_peer *p = *at;
        /* A peer is needed if it is a member, takes part in bootstrapping, is receiving a snapshot,
         * is being asked for its membership, or is about to be added. */
        bool needed =
            p->member || (p->listed && !has_cluster(c)) || p->send != NULL ||
            now_ms(c) < p->needed_until_ms ||
            (p->add_requested_ms != 0 && now_ms(c) - p->add_requested_ms < STRANGER_GONE_MS);
        if (!needed && now_ms(c) - p->heard_ms > STRANGER_GONE_MS) {
            transport_disconnect(c->transport, p->address);
            *at = p->next;
            mem_free(p);
        } else {
            at = &p->next;
        }
    }
}

void peers_free(struct cluster *c)
{
    while (c->peers != NULL) {
        struct cluster_peer *p = c->peers;
        c->peers = p->next;
        mem_free(p);
    }
}
