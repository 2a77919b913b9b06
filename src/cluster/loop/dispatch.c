/* Handles the transport's callbacks: it admits peers, tracks connections and routes incoming
 * frames.
 *
 * A peer is a member, a node that is listed in the configuration file, or a stranger. A stranger is
 * any other node that knows the shared secret and is looking for its cluster. Raft and service
 * frames are accepted only from nodes with this cluster's ID. Bootstrap frames are accepted from
 * any peer.
 *
 * A node without a cluster might connect from a member's address but with a different node ID. Such
 * a node is rejected with an explanation. The number of strangers is limited, and silent strangers
 * are forgotten. Malformed frames are dropped. */
#define LOG_MODULE "cluster"

#include "cluster/loop/loop_state.h"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "cluster/core/core.h"
#include "cluster/core/core_mark.h"
#include "cluster/core/peers.h"
#include "cluster/health/health.h"
#include "cluster/members/members.h"
#include "cluster/raft/driver.h"
#include "cluster/recovery/archiver.h"
#include "cluster/snapshot/cluster_snapshot.h"

/* Set in the version that a node announces if its data is marked as a copy's. */
#define COPY_VERSION_BIT (UINT32_C(1) << 30)

#define STRANGERS_MAX 16 /* Limit on peers that are neither members nor in the config file. */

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
    if (((peer->version & COPY_VERSION_BIT) != 0) != c->loop_state->is_copy) {
        return error_set(e, ERR_CONFLICT,
                         "%s is a copy, and %s is not: start every node of a copy with --copy",
                         c->loop_state->is_copy ? c->o.address : peer->address,
                         c->loop_state->is_copy ? peer->address : c->o.address);
    }
    if (peer->node_id == c->identity.node_id) {
        return error_set(e, ERR_CONFLICT,
                         "%s has the same node ID as this node: two nodes cannot use copies of one "
                         "data directory",
                         peer->address);
    }
    if (!has_cluster(c)) {
        return feature_admit(c, peer, e);
    }
    if (peer->cluster_id != 0 && peer->cluster_id != c->identity.cluster_id) {
        return error_set(e, ERR_CONFLICT, "%s belongs to another cluster, not to that of %s",
                         peer->address, c->o.address);
    }
    for (unsigned i = 0; i < c->raft.configuration.n; i++) {
        const struct raft_server *s = &c->raft.configuration.servers[i];
        /* The two would take each other's place, and break the member's links each time. */
        const struct cluster_peer *member = peer_find(c, s->address);
        if (s->id == peer->node_id && strcmp(s->address, peer->address) != 0 && member != NULL &&
            member->up && member->link_id == s->id) {
            return error_set(
                e, ERR_CONFLICT,
                "%s has the data of the member that runs at %s: stop it, or start it with --copy",
                peer->address, s->address);
        }
        /* Reject a peer that has a member's address, a different node ID and no cluster ID. If such
         * a peer has this cluster's ID, admit it. That peer has replaced the member, and this node
         * has not received the new Raft configuration yet. */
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

/* Resets a peer's state for a new connection, and sends the peer the initial frames. `handshake`
 * holds the identity and version that the peer announced, and may be NULL. */
static void link_up(struct cluster *c, struct cluster_peer *p,
                    const struct transport_peer *handshake)
{
    p->link = ++c->loop_state->links;
    p->missed_pings = p->unanswered = 0;
    snapshot_send_reset_backoff(p);
    p->rejection[0] = '\0';
    p->down_code = 0;
    p->is_redialed = false;
    p->rejected_id = p->hello_ms = 0;
    p->feature_level = 0;
    if (handshake != NULL) {
        p->version = handshake->version & ~(CORE_VERSION_BIT | COPY_VERSION_BIT);
        p->is_full_program = (handshake->version & CORE_VERSION_BIT) == 0;
        p->link_id = handshake->node_id;
        p->feature_level = handshake->feature_level;
    }
    /* A member's node ID comes from the Raft configuration, so it is not overwritten. */
    if (handshake != NULL && !p->member) {
        p->node_id = handshake->node_id;
    }
    bootstrap_on_connect(c, p);
    sole_voter_on_link(c, p, handshake);
    clock_send(c, p);
}

/* Handles a lost or failed connection to the peer `p`. Records the reason, forgets that the peer
 * agreed to join a new cluster, and aborts any snapshot transfer to the peer. `rejected` identifies
 * the node that answered at the peer's address but was rejected, or is NULL if there is no such
 * node. */
static void link_down(struct cluster *c, struct cluster_peer *p,
                      const struct transport_peer *rejected, const struct error *why)
{
    p->promised = false;
    /* If this node has no cluster yet, forget the peer's hello frame and wait for a new one. */
    if (!has_cluster(c)) {
        p->hello = false;
    }
    if (why != NULL && why->code == ERR_CONFLICT) { /* The connection was rejected. */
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

/* Handles a connection to `address` that was established (`up`) or lost. `peer` identifies the node
 * that answered, and `why` is the reason for a loss. Either may be NULL. */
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
    links_count_flaps(c);
    cluster_wake(c);
}

static unsigned count_strangers(const struct cluster *c)
{
    unsigned n = 0;
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        n += !p->listed && !p->member;
    }
    return n;
}

/* Returns the peer that sent a frame, and creates that peer if the sender is new. Returns NULL if
 * the frame must be dropped. Sets *id_differs to true if this node's Raft configuration lists the
 * sender's address with a different node ID. */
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
        /* Connect to the sender, because this node sends responses only on its own outgoing
         * connections. This node's list of members might be outdated, so the sender could be a new
         * member that is asking for a vote. */
        transport_connect(c->transport, p->address);
    }
    *id_differs = p->member && p->node_id != from->node_id;
    if (*id_differs) {
        /* The sender has a member's address but a different node ID. Accept the sender only if its
         * cluster ID matches this node's. Otherwise the sender's disk was erased, and on_admit()
         * reports the error. */
        return has_cluster(c) && from->cluster_id == c->identity.cluster_id ? p : NULL;
    }
    p->node_id = from->node_id;
    p->heard_ms = now_ms(c);
    return p;
}

/* Routes a received frame by its channel. Drops the frame if the sender is not authorized. */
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
    /* A sender might have been removed if it has this cluster's ID but is not a member.
     * `id_differs` means that the member at the sender's address has another node ID. */
    if (same_cluster && (id_differs || !p->member)) {
        removed_notify(c, p, from->node_id);
    }
    switch (ch) {
    case CHANNEL_RAFT: receive_raft(c, from, data, len); break;
    case CHANNEL_CLUSTER:
        /* data[0] is the kind of frame, and two rules restrict it:
         *
         * - A sender outside this cluster may send only the bootstrap frames, which are the kinds
         *   up to WIRE_CLOCK.
         * - If the sender's node ID differs from the one in this node's configuration, it may send
         *   only the kinds that help an outdated node catch up. */
        if (len > 0 && (same_cluster || data[0] <= WIRE_CLOCK) &&
            (!id_differs || frame_is_for_lagging_node(data[0]))) {
            frame_deliver(c, p, data, len);
        }
        break;
    case CHANNEL_SERVICE:
        /* This channel carries client requests, so the peer probably has waiting clients. For a
         * while, send new log entries to the peer without delay. */
        pacing_on_clients(c, p);
        if (same_cluster && c->o.on.frame != NULL) {
            c->o.on.frame(c->o.arg, from, data, len);
        }
        break;
    default: break;
    }
    cluster_wake(c);
}

static uint32_t announced_version(const struct cluster *c)
{
    return c->o.version | (c->o.is_core_alone ? CORE_VERSION_BIT : 0) |
           (c->loop_state->is_copy ? COPY_VERSION_BIT : 0);
}

int dispatch_open(struct cluster *c, struct error *e)
{
    struct transport_options t = { .secret = c->o.secret,
                                   .second_secret = c->o.second_secret,
                                   .node_id = c->identity.node_id,
                                   .address = c->o.address,
                                   .version = announced_version(c),
                                   .feature_level = feature_supported_level(c),
                                   .cluster_id = on_cluster_id,
                                   .admit = on_admit,
                                   .frame = on_frame,
                                   .link = on_link,
                                   .arg = c };
    secrets_remember(c, t.secret, t.second_secret);
    /* Clear the pointers to the secrets. The caller of cluster_start() owns that memory and may
     * free it later. */
    c->o.secret = c->o.second_secret = SPAN_EMPTY;
    return transport_new(c->env, &t, &c->transport, e);
}

/* ---- Public API ------------------------------------------------------------------------------ */

void cluster_set_mandate(struct cluster *c, const struct mandate *mandate)
{
    if (c->transport == NULL || is_halted(c)) {
        return;
    }
    c->loop_state->is_copy = mandate->copy_since_ms != 0;
    transport_set_version(c->transport, announced_version(c));
    archiver_set_mandate(c, mandate);
    vitals_hurry(c);
}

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

uint64_t cluster_link(const struct cluster *c, const char *address)
{
    const struct cluster_peer *p = peer_find(c, address);
    return p != NULL && p->up ? p->link : 0;
}
