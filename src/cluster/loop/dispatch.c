/* Handles the transport's callbacks: it admits peers, tracks connections and routes incoming
 * frames.
 *
 * A peer is a member, an address from the profile's list, or a stranger: a node that knows the
 * secret and is looking for its cluster. Raft and service frames are accepted only from nodes with
 * this cluster's ID. Bootstrap frames are accepted from any peer.
 *
 * A known address with a different node ID is rejected with an explanation. The number of strangers
 * is limited, and silent ones are forgotten. Malformed frames are dropped. */
#define LOG_MODULE "cluster"

#include "cluster/loop/loop_state.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/core/peers.h"
#include "cluster/health/health.h"
#include "cluster/members/members.h"
#include "cluster/raft/driver.h"
#include "cluster/snapshot/cluster_snapshot.h"

#define STRANGERS_MAX 16 /* Limit on peers that are neither members nor listed in the profile. */

/* ---- Transport callbacks --------------------------------------------------------------------- */

/* Returns the cluster ID that the transport announces in handshakes, or 0 while bootstrapping. */
static uint64_t on_cluster_id(void *arg)
{
    struct cluster *c = arg;
    return has_cluster(c) ? c->identity.cluster_id : 0;
}

/* Decides whether an authenticated peer may connect. Returns an error if its node ID, cluster ID or
 * feature level conflicts with this node's. */
static int on_admit(void *arg, const struct transport_peer *peer, struct error *e)
{
    struct cluster *c = arg;
    if (peer->node_id == c->identity.node_id) {
        return error_set(e, ERR_CONFLICT,
                         "%s has the same node ID as this node: two nodes cannot use copies of one "
                         "data directory",
                         peer->address);
    }
    if (!has_cluster(c)) {
        return 0; /* A bootstrapping node admits every peer that knows the secret. */
    }
    if (peer->cluster_id != 0 && peer->cluster_id != c->identity.cluster_id) {
        return error_set(e, ERR_CONFLICT, "%s belongs to another cluster, not to that of %s",
                         peer->address, c->o.address);
    }
    for (unsigned i = 0; i < c->raft.configuration.n; i++) {
        const struct raft_server *s = &c->raft.configuration.servers[i];
        /* Reject a peer that has a member's address but a different node ID, if it belongs to no
         * cluster. If it has this cluster's ID instead, it is admitted: it must have replaced the
         * member in a configuration that this node has not received yet. */
        if (strcmp(s->address, peer->address) == 0 && s->id != peer->node_id &&
            peer->cluster_id == 0) {
            return error_set(e, ERR_CONFLICT,
                             "%s is a member with a different node ID (its data directory was "
                             "emptied or replaced): run `usher replace-node %s %s`",
                             peer->address, peer->address, peer->address);
        }
    }
    return feature_admit(c, peer, e);
}

/* Resets a peer's state for a new connection, and sends the peer the initial frames. `peer` holds
 * the identity and version from the handshake, and may be NULL. */
static void link_up(struct cluster *c, struct cluster_peer *p, const struct transport_peer *peer)
{
    p->missed_pings = 0;
    snapshot_send_reset_backoff(p);
    p->rejection[0] = '\0';
    p->down_code = 0;
    p->rejected_id = p->hello_ms = 0;
    p->feature_level = 0;
    if (peer != NULL) {
        p->version = peer->version;
        p->link_id = peer->node_id;
        p->feature_level = peer->feature_level;
    }
    if (peer != NULL && !p->member) {
        p->node_id = peer->node_id;
    }
    bootstrap_on_connect(c, p);
    clock_send(c, p);
}

/* Handles a lost or failed connection to the peer `p`. It records the reason, forgets the peer's
 * part in bootstrapping, and aborts any snapshot transfer to it. If a node answered at the peer's
 * address but was rejected, `rejected` identifies that node. Otherwise it is NULL. */
static void link_down(struct cluster *c, struct cluster_peer *p,
                      const struct transport_peer *rejected, const struct error *why)
{
    p->promised = false;
    p->hello = has_cluster(c) && p->hello; /* A bootstrapping node waits for a new hello. */
    if (why != NULL && why->code == ERR_CONFLICT) {
        snprintf(p->rejection, sizeof p->rejection, "%s", why->message);
    }
    p->down_code = why != NULL ? why->code : ERR_IO;
    snprintf(p->down, sizeof p->down, "%s", why != NULL ? why->message : "no answer");
    p->rejected_id = 0;
    if (rejected != NULL && p->down_code == ERR_CONFLICT) {
        p->rejected_id = rejected->node_id;
        p->rejected_cluster = rejected->cluster_id;
        snprintf(p->rejected_address, sizeof p->rejected_address, "%s", rejected->address);
    }
    snapshot_send_abort(p, "the connection was lost");
}

/* Handles a connection to `address` that was established (`up`) or lost. */
static void on_link(void *arg, const char *address, bool up, const struct transport_peer *peer,
                    const struct error *why)
{
    struct cluster *c = arg;
    struct cluster_peer *p = peer_find(c, address);
    if (p == NULL || is_halted(c)) {
        return;
    }
    p->up = up;
    if (up) {
        link_up(c, p, peer);
    } else {
        link_down(c, p, peer, why);
    }
    cluster_wake(c);
}

/* Counts the peers that are neither members nor listed in the profile. */
static unsigned count_strangers(const struct cluster *c)
{
    unsigned n = 0;
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        n += !p->listed && !p->member;
    }
    return n;
}

/* Returns the peer that sent a frame, or NULL if the frame must be dropped. Sets *id_differs to
 * true if this node's Raft configuration lists the sender's address with a different node ID. */
static struct cluster_peer *find_sender(struct cluster *c, const struct transport_peer *from,
                                        bool *id_differs)
{
    struct cluster_peer *p = peer_find(c, from->address);
    if (p == NULL) {
        if (count_strangers(c) >= STRANGERS_MAX) {
            return NULL;
        }
        p = peer_get(c, from->address);
        if (p == NULL) {
            return NULL;
        }
    }
    if (!p->member) {
        /* Connect to the sender, because responses travel on this node's outgoing connection. The
         * sender may be a member that is missing from this node's outdated configuration, and it
         * may need this node's vote. */
        transport_connect(c->transport, p->address);
    }
    *id_differs = p->member && p->node_id != from->node_id;
    if (*id_differs) {
        /* Accept the sender only if it has this cluster's ID. Otherwise it is a node with an erased
         * disk at a member's address, which on_admit() reports. */
        return has_cluster(c) && from->cluster_id == c->identity.cluster_id ? p : NULL;
    }
    p->node_id = from->node_id;
    p->heard_ms = now_ms(c);
    return p;
}

/* Routes a received frame by its channel, and drops it if the sender may not send it. */
static void on_frame(void *arg, const struct transport_peer *from, enum transport_channel ch,
                     const uint8_t *data, size_t len)
{
    struct cluster *c = arg;
    bool id_differs = false;
    struct cluster_peer *p = is_halted(c) ? NULL : find_sender(c, from, &id_differs);
    bool same_cluster = has_cluster(c) && from->cluster_id == c->identity.cluster_id;
    if (p == NULL) {
        return;
    }
    /* The sender has this cluster's ID but is not a member, so it may have been removed. */
    if (same_cluster && (id_differs || !p->member)) {
        removed_notify(c, p, from->node_id);
    }
    switch (ch) {
    case CHANNEL_RAFT: receive_raft(c, from, data, len); break;
    case CHANNEL_CLUSTER:
        /* The frame kinds numbered up to WIRE_CLOCK are used for bootstrapping, so they are
         * accepted even from a peer that is not in this cluster. If the sender's ID differs from
         * the one in this node's configuration, only the kinds that a node with an outdated
         * configuration needs are accepted. */
        if (len > 0 && (same_cluster || data[0] <= WIRE_CLOCK) &&
            (!id_differs || frame_is_for_lagging_node(data[0]))) {
            frame_deliver(c, p, data, len);
        }
        break;
    case CHANNEL_SERVICE:
        pacing_on_clients(c, p);
        if (same_cluster && c->o.on.frame != NULL) {
            c->o.on.frame(c->o.arg, from, data, len);
        }
        break;
    default: break;
    }
    cluster_wake(c);
}

/* Creates the transport, with the callbacks that admit peers and route their frames. */
int dispatch_open(struct cluster *c, struct error *e)
{
    struct transport_options t = { .secret = c->o.secret,
                                   .second_secret = c->o.second_secret,
                                   .node_id = c->identity.node_id,
                                   .address = c->o.address,
                                   .version = c->o.version,
                                   .feature_level = feature_supported_level(c),
                                   .cluster_id = on_cluster_id,
                                   .admit = on_admit,
                                   .frame = on_frame,
                                   .link = on_link,
                                   .arg = c };
    secrets_remember(c, t.secret, t.second_secret);
    /* The caller of cluster_start() owns the secrets, so do not keep pointers to them. */
    c->o.secret = c->o.second_secret = SPAN_EMPTY;
    return transport_new(c->env, &t, &c->transport, e);
}

/* ---- Public API ------------------------------------------------------------------------------ */

void cluster_accept(struct cluster *c, struct env_stream *stream)
{
    if (c->transport == NULL || is_halted(c)) {
        c->env->ops->stream_close(stream);
        return;
    }
    transport_accept(c->transport, stream);
}

bool cluster_send(struct cluster *c, const char *address, struct buf *b)
{
    struct cluster_peer *p = peer_find(c, address);
    bool sent = p != NULL && p->member && p->up && !is_halted(c) && !b->failed &&
                transport_send(c->transport, address, CHANNEL_SERVICE, b);
    buf_free(b);
    return sent;
}
