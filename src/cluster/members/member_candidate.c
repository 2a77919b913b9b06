/* Checks whether a new node can join the cluster, before the leader logs the membership change.
 *
 * The add-node command polls the leader until the check has a result. Meanwhile, the leader stays
 * connected to the new node, and the two exchange hello frames.
 *
 * The connection's handshake detects a wrong secret, a node of another cluster, or an existing
 * member under another address. The new node's hello frame gives its state: empty, bootstrapping a
 * new cluster, or already a member of a cluster.
 *
 * - If the node has not responded yet, the result is ERR_NOTREADY and the caller tries again. This
 *   lets an operator run add-node before starting the node.
 * - A node with an empty data directory or a former member of this cluster is accepted. A former
 *   member keeps its log.
 * - Anything else is a final error that tells the operator what to do.
 *
 * The leader discards its record of the new node some time after the last poll. */
#define LOG_MODULE "member"

#include "cluster/members/members_state.h"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "cluster/core/core_mark.h"
#include "cluster/members/members.h"

/* The leader treats a new node's hello frame as up to date for this long. After that, the leader
 * requests another hello frame. */
#define FRESH_MS       3000
#define HELLO_EVERY_MS 300

static void report_waiting(struct cluster_change_state *st, const char *text)
{
    st->stage = STAGE_REACHING;
    (void)snprintf(st->text, sizeof st->text, "%s", text);
    st->hint[0] = 0;
}

static void report_not_started(struct cluster_change_state *st, const char *text)
{
    report_waiting(st, text);
    (void)snprintf(st->hint, sizeof st->hint, "start the node at that address");
}

static bool is_fresh(const struct cluster *c, uint64_t at_ms)
{
    return at_ms != 0 && now_ms(c) - at_ms < FRESH_MS;
}

/* A rejection may come from a node that the operator has corrected since, so it is final only if a
 * new handshake repeats it. Returns true if it has started that handshake. */
static bool redials(struct cluster *c, struct cluster_peer *p, struct cluster_change_state *st)
{
    p->is_redialed = !p->is_redialed;
    if (p->is_redialed) {
        p->rejected_id = 0;
        p->down_code = 0;
        transport_disconnect(c->transport, p->address);
        transport_connect(c->transport, p->address);
        report_not_started(st, "no answer yet");
    }
    return p->is_redialed;
}

/* Explains in `st` why the handshake with a node failed although that node knows the cluster
 * secret. Returns ERR_CONFLICT. */
static int explain_rejected(struct cluster *c, const struct cluster_peer *p,
                            struct cluster_change_state *st)
{
    const struct raft_server *member_with_id = member_by_id(c, p->rejected_id);
    /* First check whether the rejected node is this node or another member, reached under a
     * different address. */
    if (p->rejected_id == c->raft.id || member_with_id != NULL) {
        const char *name = p->rejected_id == c->raft.id ? c->o.address : member_with_id->address;
        change_fail(st, ERR_CONFLICT, "`nodes` lists the members",
                    "%s is the same node as %s, which is already a member; nothing was changed",
                    p->address, name);
    } else if (strcmp(p->rejected_address, p->address) != 0) {
        change_fail(st, ERR_CONFLICT, "use the address that the node itself uses",
                    "the node at %s advertises the address %s; nothing was changed", p->address,
                    p->rejected_address);
    } else if (p->rejected_cluster != 0 && p->rejected_cluster != c->identity.cluster_id) {
        change_fail(
            st, ERR_CONFLICT,
            "stop that node, remove its data directory, start it again and repeat this command",
            "%s belongs to another cluster (%016llx); nothing was changed", p->address,
            (unsigned long long)p->rejected_cluster);
    } else {
        change_fail(st, ERR_CONFLICT, "see that node's log for details",
                    "%s: %s; nothing was changed", p->address, p->down);
    }
    return ERR_CONFLICT;
}

/* Explains in `st` why the new node is not connected. Returns ERR_NOTREADY if waiting may help, and
 * another error code if the node cannot be added to the cluster. */
static int explain_disconnected(struct cluster *c, struct cluster_peer *p,
                                struct cluster_change_state *st)
{
    if ((p->rejected_id != 0 || p->down_code == ERR_NOAUTH) && redials(c, p, st)) {
        return ERR_NOTREADY;
    }
    if (p->rejected_id != 0) {
        return explain_rejected(c, p, st);
    }
    if (p->down_code == ERR_NOAUTH) {
        change_fail(st, ERR_NOAUTH, "give both profiles the same `secret` and start the node again",
                    "%s uses a different secret than this cluster; nothing was changed",
                    p->address);
        return ERR_NOAUTH;
    }
    if (p->down_code == ERR_CORRUPT) { /* The reply to the handshake was malformed. */
        report_waiting(st, "the server at that address is not an usher node");
    } else {
        report_not_started(st, p->down_code != 0 ? p->down : "no answer yet");
    }
    return ERR_NOTREADY;
}

/* Checks the hello frame of a node that the operator wants to add to the cluster. Returns 0 and
 * sets *node_id if the node can join. Returns ERR_CONFLICT, with the reason in `st`, if its major
 * version or its program does not fit, or it has agreed to join another cluster. */
static int check_hello(struct cluster *c, struct cluster_peer *p, uint64_t *node_id,
                       struct cluster_change_state *st)
{
    /* A version number is major * 1000000 + minor * 1000 + patch. */
    if (p->version / 1000000 != c->o.version / 1000000) {
        change_fail(st, ERR_CONFLICT, "run the same major version on every node",
                    "%s runs version %u.%u.%u, which is incompatible; nothing was changed",
                    p->address, p->version / 1000000, p->version / 1000 % 1000, p->version % 1000);
        return ERR_CONFLICT;
    }
    if (!p->is_full_program && !core_mark_permits(c->store)) {
        change_fail(
            st, ERR_CONFLICT, "start that node with `usher`, and repeat this command",
            "%s runs usher-core, but the full program has run in this cluster; nothing was changed",
            p->address);
        return ERR_CONFLICT;
    }
    if (p->hello_state == HELLO_PROMISED && p->hello_cluster != c->identity.cluster_id) {
        change_fail(
            st, ERR_CONFLICT,
            "stop that node, remove its data directory, start it again and repeat this command",
            "%s has agreed to join another cluster that is bootstrapping; nothing was changed",
            p->address);
        return ERR_CONFLICT;
    }
    *node_id = p->node_id;
    return 0;
}

int candidate_check(struct cluster *c, const char *address, uint64_t *node_id,
                    struct cluster_change_state *st)
{
    if (strcmp(address, c->o.address) == 0) {
        change_fail(st, ERR_CONFLICT, "`nodes` lists the members",
                    "%s is this node itself; nothing was changed", address);
        return ERR_CONFLICT;
    }
    struct cluster_peer *p = peer_get(c, address);
    if (p == NULL) {
        change_fail(st, ERR_NOMEM, "try again", "out of memory; nothing was changed");
        return ERR_NOMEM;
    }
    p->add_requested_ms = now_ms(c);
    transport_connect(c->transport, p->address);
    if (!p->up) {
        return explain_disconnected(c, p, st);
    }
    if (!is_fresh(c, p->hello_ms)) {
        if (now_ms(c) - p->hello_requested_ms >= HELLO_EVERY_MS) {
            p->hello_requested_ms = now_ms(c);
            bootstrap_send_hello(c, p, /*want_reply=*/true);
        }
        report_waiting(st, "connected, but the node has not responded yet");
        return ERR_NOTREADY;
    }
    return check_hello(c, p, node_id, st);
}

/* A node with an empty data directory cannot connect while `old` is a member, so the check uses the
 * IDs that the new node sent in its rejected handshake. */
int candidate_check_replaced(struct cluster *c, const struct raft_server *old, uint64_t *node_id,
                             struct cluster_change_state *st)
{
    struct cluster_peer *p = peer_find(c, old->address);
    /* Fail if the old member is still running: it is this node, or it is connected with its old
     * ID. */
    if (old->id == c->raft.id || (p != NULL && p->up && p->link_id == old->id)) {
        change_fail(
            st, ERR_CONFLICT,
            "`usher node --rebuild` replaces a node by itself, so this command is not needed "
            "after it; to rebuild a running node, restart it with that option",
            "%s is still running as a member, so there is nothing to replace", old->address);
        return ERR_CONFLICT;
    }
    /* Accept a different node that is already connected at the old member's address. Such a node
     * passed the handshake because it is a former member and still has this cluster's ID. */
    if (p != NULL && p->up) {
        *node_id = p->link_id;
        return 0;
    }
    /* Wait until a node with a new ID appears at the old member's address. The handshake with that
     * node is rejected, and the rejected_* fields then hold the node's ID and address. */
    if (p == NULL || p->rejected_id == 0 || p->rejected_id == old->id ||
        strcmp(p->rejected_address, old->address) != 0) {
        report_not_started(st, "no answer yet from a node with an empty data directory");
        return ERR_NOTREADY;
    }
    if (p->rejected_cluster != 0 && p->rejected_cluster != c->identity.cluster_id) {
        return explain_disconnected(c, p, st);
    }
    *node_id = p->rejected_id;
    return 0;
}
