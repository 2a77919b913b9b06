/* Bootstraps a cluster from empty data directories, or joins an existing one.
 *
 * The configuration file (profile) lists the addresses of the nodes. The node at the first address
 * creates the cluster, and is called the founder. Only the founder generates a cluster ID, and each
 * node durably stores a promise to join that cluster before it is included in the Raft
 * configuration. One list can therefore never produce two clusters.
 *
 * The founder passes through these states:
 *
 * - GATHER: It waits until all listed nodes (a majority with --found) report that they are empty
 *   and have the same list.
 * - ASK: It generates and stores the cluster ID, and asks those nodes for their promises.
 * - WRITING: It writes a configuration of exactly those nodes to its own disk, as entry 1 of term
 *   1. From then on, the initial configuration is fixed.
 * - DONE: It starts Raft and sends the same bytes to the others.
 *
 * The other nodes pass through WAIT, PROMISED, WRITING and DONE. Any node may instead hear from a
 * member of an existing cluster. If that cluster lists the node, it joins with an empty log.
 * Otherwise it enters STRANGER and waits for add-node.
 *
 * A promise is stored in two steps: a vote for the founder in term 0, and then the cluster ID in
 * the identity file. After a restart, a vote in term 0 means that the node has promised, and entry
 * 1 means that it is a member. A cluster ID without a vote means that it joined an existing
 * cluster.
 *
 * Every member sends entry 1 to a promised node that the entry lists, so bootstrapping completes
 * even if the founder crashes right after writing it.
 *
 * Invariants:
 * F1: A cluster ID is generated at most once per data directory, and only by the founder.
 * F2: A promise names one founder and one cluster ID, and never changes.
 * F3: The founder sends the configuration only after it is durable on its own disk.
 * F4: Nodes with different lists do not form a cluster, and they print both lists. */
#define LOG_MODULE "founding"

#include "cluster/members/members.h"

#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/members/members_state.h"
#include "cluster/raft/driver.h"
#include "cluster/wire/raft_message.h"

#define HELLO_EVERY_MS         500
/* With --found, the first listed node waits this long for missing nodes before it creates the
 * cluster without them. */
#define MISSING_NODES_GRACE_MS 3000
#define LOG_EVERY_MS           10000

/* transitions[s] has one bit for each state that may follow the state s. */
#define TO(s) (1u << BOOTSTRAP_##s)
static const unsigned transitions[BOOTSTRAP_STATES] = {
    [BOOTSTRAP_WAIT] = TO(PROMISED) | TO(STRANGER) | TO(DONE),
    [BOOTSTRAP_GATHER] = TO(ASK) | TO(STRANGER) | TO(DONE),
    [BOOTSTRAP_ASK] = TO(WRITING) | TO(STRANGER) | TO(DONE),
    [BOOTSTRAP_PROMISED] = TO(WRITING) | TO(DONE),
    [BOOTSTRAP_STRANGER] = TO(DONE),
    [BOOTSTRAP_WRITING] = TO(DONE),
    [BOOTSTRAP_DONE] = 0,
};

static void set_bootstrap_state(struct cluster *c, enum bootstrap_state to)
{
    ASSERT(transitions[c->members_state->bootstrap] & (1u << to));
    c->members_state->bootstrap = to;
}

/* ---- Hello ------------------------------------------------------------------------ */

/* Returns true if a peer's hello frame lists the same node addresses as this node's configuration
 * file, in the same order. */
static bool same_list(const struct cluster *c, const struct wire_hello *h)
{
    if (h->nodes_count != c->nodes_count) {
        return false;
    }
    for (unsigned i = 0; i < h->nodes_count; i++) {
        if (!span_is(h->nodes[i], c->o.nodes[i])) {
            return false;
        }
    }
    return true;
}

static bool in_conf(const struct raft_configuration *conf, const struct cluster_peer *p)
{
    for (unsigned i = 0; i < conf->n; i++) {
        if (conf->servers[i].id == p->node_id &&
            strcmp(conf->servers[i].address, p->address) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the cluster's initial Raft configuration (log entry 1) in encoded form. Returns an empty
 * span if the configuration does not list the peer `p`, or if this node no longer has the
 * configuration. */
static struct span initial_conf_for(const struct cluster *c, const struct cluster_peer *p)
{
    const struct log_entry *e = log_cache_get(&c->log, 1);
    struct raft_configuration conf;
    struct span none = { NULL, 0 }, initial = none;
    if (e != NULL && e->type == RAFT_CHANGE) {
        initial = span_make(e->data, e->len);
    } else if (c->conf_index == 1) { /* Log entry 1 is gone, but c->conf still has its contents. */
        initial = span_make((const char *)c->conf.data, c->conf.len);
    }
    struct raft_buffer b = { (void *)(uintptr_t)initial.data, initial.len };
    if (initial.len == 0 || raft_configuration_decode(&b, &conf) != 0) {
        return none;
    }
    bool found = in_conf(&conf, p);
    raft_configuration_close(&conf);
    return found ? initial : none;
}

static void send_config(struct cluster *c, struct cluster_peer *p, struct span conf)
{
    struct buf b = BUF_INIT;
    buf_put_u8(&b, WIRE_CONFIG);
    buf_put_u64(&b, c->identity.cluster_id);
    buf_put(&b, conf.data, conf.len);
    peer_send(c, p, &b);
}

/* Sends a peer this node's bootstrap state and address list, and the initial configuration if the
 * peer needs it. If `want_reply` is true, the peer responds with its own hello. */
static void send_hello(struct cluster *c, struct cluster_peer *p, bool want_reply)
{
    struct wire_hello h = { .want_reply = want_reply, .cluster_id = c->identity.cluster_id };
    struct span initial_conf = { NULL, 0 };
    if (has_cluster(c)) {
        h.state = HELLO_MEMBER;
        /* Set h.known if both nodes are members. Its default is HELLO_STRANGER (0). */
        if (!is_removed(c) && in_conf(&c->raft.configuration, p)) {
            /* If the peer is one of the cluster's original members, send it log entry 1, the
             * initial Raft configuration. Before the first election, no leader can send it. */
            initial_conf = initial_conf_for(c, p);
            h.known = initial_conf.len > 0 ? HELLO_CONFIG : HELLO_KNOWN;
        }
    } else {
        /* This node has agreed to join a new cluster if it has stored both the ID of the node that
         * creates the cluster (the founder) and the cluster ID. */
        h.state =
            c->members_state->founder_id != 0 && h.cluster_id != 0 ? HELLO_PROMISED : HELLO_EMPTY;
        h.founder_id = c->members_state->founder_id;
    }
    for (size_t i = 0; i < c->nodes_count && i < CLUSTER_MEMBERS_MAX; i++) {
        h.nodes[h.nodes_count++] = span_of(c->o.nodes[i]);
    }
    struct buf b = BUF_INIT;
    wire_put_hello(&b, &h);
    peer_send(c, p, &b);
    if (initial_conf.len > 0) {
        send_config(c, p, initial_conf);
    }
}

void bootstrap_send_hello(struct cluster *c, struct cluster_peer *p, bool want_reply)
{
    send_hello(c, p, want_reply);
}

void bootstrap_on_connect(struct cluster *c, struct cluster_peer *p)
{
    if (!has_cluster(c)) {
        send_hello(c, p, /*want_reply=*/true);
    } else if (p->hello && p->hello_state != HELLO_MEMBER) {
        send_hello(c, p, /*want_reply=*/false);
    }
}

/* ---- Starting Raft --------------------------------------------------------------------------- */

/* Ends bootstrapping: stores `term` unless it is 0, starts libraft and reconnects to all peers. */
static void start_raft(struct cluster *c, uint64_t term)
{
    struct error e = { 0 };
    set_bootstrap_state(c, BOOTSTRAP_DONE);
    int rv = term > 0 ? journal_set_vote_now(c->journal, term, /*vote=*/0, &e) : 0;
    if (rv == 0) {
        rv = driver_start(c, term, /*vote=*/0, &e);
    }
    if (rv != 0) {
        cluster_fail(c, /*stop_process=*/true, rv, "%s", e.message);
        return;
    }
    /* The existing connections announced cluster ID 0, so reconnect as a member. */
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        transport_disconnect(c->transport, p->address);
        p->up = false;
        transport_connect(c->transport, p->address);
    }
}

/* Stores the ID of an existing cluster that lists this node, and starts Raft with an empty log. If
 * this node has already agreed to join a different cluster, only logs an error. */
static void join_cluster(struct cluster *c, struct cluster_peer *p, uint64_t cluster_id)
{
    struct error e = { 0 };
    if (c->identity.cluster_id != 0 && c->identity.cluster_id != cluster_id) {
        if (log_allowed(&c->members_state->bootstrap_log, now_ms(c), LOG_EVERY_MS)) {
            log_error("the cluster of %s lists this node, but this node has agreed to join a "
                      "different cluster; remove %s to join this one",
                      p->address, c->o.dir);
        }
        return;
    }
    c->identity.cluster_id = cluster_id;
    if (journal_set_identity(c->journal, &c->identity, &e) != 0) {
        cluster_fail(c, /*stop_process=*/true, e.code, "%s", e.message);
        return;
    }
    log_info("joining the cluster of %s", p->address);
    /* Being allowed to join counts as contact with a leader. */
    record_leader_contact(c);
    start_raft(c, /*term=*/0);
}

struct config_write {
    struct cluster *c;
    struct log_payload *payload;
    struct journal_entry entry;
};

/* Starts Raft once the initial configuration is on disk as entry 1, and notifies the peers that are
 * still bootstrapping. A failed write needs no handling here, because the journal reports it as a
 * fatal error. */
static void on_config_durable(void *arg, int status)
{
    struct config_write *w = arg;
    struct cluster *c = w->c;
    if (status == 0 && !is_halted(c)) {
        struct log_entry e = { .term = 1,
                               .data = w->entry.data,
                               .len = w->entry.len,
                               .payload = payload_ref(w->payload),
                               .type = RAFT_CHANGE };
        log_cache_append(&c->log, &e);
        start_raft(c, /*term=*/1);
        for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
            if (p->hello && p->hello_state != HELLO_MEMBER) {
                send_hello(c, p, /*want_reply=*/false);
            }
        }
    }
    payload_unref(w->payload);
    mem_free(w);
    cluster_wake(c);
}

/* Writes the initial configuration to the journal as entry 1 of term 1, and starts Raft once it is
 * durable. Takes ownership of `bytes`, which are identical on every node. */
static void write_config(struct cluster *c, struct buf *bytes)
{
    struct config_write *w = mem_must_alloc(sizeof *w);
    set_bootstrap_state(c, BOOTSTRAP_WRITING);
    w->c = c;
    w->entry = (struct journal_entry){
        .term = 1, .type = RAFT_CHANGE, .data = bytes->data, .len = bytes->len
    };
    w->payload = payload_of_buf(bytes);
    journal_append(c->journal, /*index=*/1, &w->entry, /*n=*/1, on_config_durable, w);
}

/* ---- Founder ---------------------------------------------------------------------------- */

bool bootstrap_is_founder(const struct cluster *c)
{
    return c->nodes_count > 0 && strcmp(c->o.nodes[0], c->o.address) == 0;
}

bool bootstrap_peer_is_eligible(const struct cluster *c, const struct cluster_peer *p)
{
    return p->listed && p->up && p->hello && p->hello_same_list &&
           (p->hello_state == HELLO_EMPTY ||
            (p->hello_state == HELLO_PROMISED && p->hello_founder == c->identity.node_id));
}

static bool has_enough_nodes(const struct cluster *c, size_t others)
{
    if (others + 1 == c->nodes_count) {
        return true;
    }
    /* With the option --found, a majority is enough once the grace period has passed. */
    return c->o.found && others + 1 > c->nodes_count / 2 &&
           now_ms(c) - c->members_state->bootstrap_since_ms >= MISSING_NODES_GRACE_MS;
}

/* Counts the peers that can join the new cluster. If `only_promised` is true, it counts only the
 * peers that have agreed to join. */
static size_t count_eligible_peers(const struct cluster *c, bool only_promised)
{
    size_t n = 0;
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        n += bootstrap_peer_is_eligible(c, p) && (!only_promised || p->promised);
    }
    return n;
}

/* Generates a random cluster ID, and durably records that this node is creating that cluster. The
 * node then enters BOOTSTRAP_ASK, the state in which it asks the peers to join. */
static void generate_cluster_id(struct cluster *c)
{
    struct error e = { 0 };
    int rv = 0;
    if (c->members_state->founder_id == 0) {
        /* A vote in term 0 records which node creates the cluster. Here it is this node. */
        rv = journal_set_vote_now(c->journal, /*term=*/0, c->identity.node_id, &e);
        c->members_state->founder_id = c->identity.node_id;
    }
    /* The ID 0 means "no cluster", so draw again if the random number is 0. */
    while (c->identity.cluster_id == 0) {
        c->env->ops->random(c->env, &c->identity.cluster_id, sizeof c->identity.cluster_id);
    }
    if (rv == 0) {
        rv = journal_set_identity(c->journal, &c->identity, &e);
    }
    if (rv != 0) {
        cluster_fail(c, /*stop_process=*/true, rv, "%s", e.message);
        return;
    }
    set_bootstrap_state(c, BOOTSTRAP_ASK);
}

/* Builds the cluster's initial Raft configuration from this node and the peers that have agreed to
 * join, and writes it to the log. */
static void write_initial_config(struct cluster *c)
{
    struct raft_configuration conf;
    struct raft_buffer encoded = { NULL, 0 };
    size_t members = 0;
    int rv = 0;
    raft_configuration_init(&conf);
    for (size_t i = 0; i < c->nodes_count && rv == 0; i++) {
        struct cluster_peer *p = peer_find(c, c->o.nodes[i]);
        if (strcmp(c->o.nodes[i], c->o.address) == 0) {
            rv = raft_configuration_add(&conf, c->identity.node_id, c->o.address, RAFT_VOTER);
            members++;
        } else if (p != NULL && bootstrap_peer_is_eligible(c, p) && p->promised) {
            rv = raft_configuration_add(&conf, p->node_id, p->address, RAFT_VOTER);
            members++;
        }
    }
    if (rv == 0) {
        rv = raft_configuration_encode(&conf, &encoded);
    }
    raft_configuration_close(&conf);
    struct buf bytes = BUF_INIT;
    buf_put(&bytes, encoded.base, encoded.len);
    raft_free(encoded.base);
    if (rv != 0 || bytes.failed) {
        cluster_fail(c, /*stop_process=*/true, ERR_INTERNAL,
                     "cannot build the initial configuration: %s", raft_strerror(rv));
        buf_free(&bytes);
        return;
    }
    if (members < c->nodes_count) {
        log_warn("bootstrapping the cluster with %zu of %zu nodes because of --found; add the "
                 "missing ones later with `usher add-node`",
                 members, c->nodes_count);
    } else {
        log_info("bootstrapping a cluster of %zu nodes", members);
    }
    /* Store the configuration durably on this node before sending it to the other nodes (invariant
     * F3 at the top of this file). */
    write_config(c, &bytes);
}

static void request_promises(struct cluster *c)
{
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (bootstrap_peer_is_eligible(c, p) && !p->promised) {
            struct buf b = BUF_INIT;
            wire_put_words(&b, WIRE_PROMISE_REQUEST, /*n=*/1, c->identity.cluster_id, 0, 0);
            peer_send(c, p, &b);
        }
    }
}

void bootstrap_forbid_founding(struct cluster *c, const struct error *reason)
{
    c->members_state->founding_refusal = *reason;
}

/* Stops the node and returns true if it must not take part in founding a cluster. */
static bool refuse_founding(struct cluster *c)
{
    const struct error *refusal = &c->members_state->founding_refusal;
    if (refusal->code != 0) {
        cluster_fail(c, /*stop_process=*/true, refusal->code, "%s; %s", refusal->message,
                     refusal->hint);
    }
    return refusal->code != 0;
}

/* Performs the next steps of creating the cluster, if this node is the one that creates it (the
 * founder). Once enough peers are available, it generates the cluster ID and asks them to join.
 * Once they have agreed, it writes the initial configuration. If `send_requests` is true, peers
 * that have not agreed yet are asked again. */
static void founder_advance(struct cluster *c, bool send_requests)
{
    if (c->members_state->bootstrap == BOOTSTRAP_GATHER &&
        has_enough_nodes(c, count_eligible_peers(c, /*only_promised=*/false))) {
        if (refuse_founding(c)) {
            return;
        }
        generate_cluster_id(c);
        send_requests = true;
    }
    if (c->members_state->bootstrap != BOOTSTRAP_ASK || is_halted(c)) {
        return;
    }
    size_t promised = count_eligible_peers(c, /*only_promised=*/true);
    if (promised == count_eligible_peers(c, /*only_promised=*/false) &&
        has_enough_nodes(c, promised)) {
        write_initial_config(c);
    } else if (send_requests) {
        request_promises(c);
    }
}

/* ---- Frames ------------------------------------------------------------------------------- */

/* Handles a hello frame from a peer that already belongs to a cluster. This node joins that cluster
 * if the frame says that this node is in the cluster's configuration. */
static void on_hello_from_member(struct cluster *c, struct cluster_peer *p,
                                 const struct wire_hello *h)
{
    struct members_state *state = c->members_state;
    if (state->bootstrap == BOOTSTRAP_WRITING) {
        return; /* This node is already writing a cluster's initial configuration. */
    }
    if (h->known == HELLO_KNOWN) {
        join_cluster(c, p, h->cluster_id);
    } else if (h->known == HELLO_STRANGER && state->bootstrap != BOOTSTRAP_PROMISED &&
               state->bootstrap != BOOTSTRAP_STRANGER) {
        /* This node is not a member of the peer's cluster, so it must wait to be added. A node that
         * has agreed to join a new cluster (BOOTSTRAP_PROMISED) keeps waiting for that cluster
         * instead. */
        set_bootstrap_state(c, BOOTSTRAP_STRANGER);
    }
    /* If h->known is HELLO_CONFIG, the peer sends the initial Raft configuration in its next frame.
     * This node joins when that frame arrives, so there is nothing to do here. */
}

void bootstrap_on_hello(struct cluster *c, struct cluster_peer *p, const struct wire_hello *h)
{
    p->hello = true;
    p->hello_ms = now_ms(c);
    p->hello_state = h->state;
    p->hello_cluster = h->cluster_id;
    p->hello_founder = h->founder_id;
    p->hello_same_list = same_list(c, h);
    if (has_cluster(c)) {
        if (h->want_reply) {
            send_hello(c, p, /*want_reply=*/false);
        }
        return;
    }
    p->rejection[0] = '\0';
    if (h->state != HELLO_MEMBER && p->listed && !p->hello_same_list) {
        /* Only nodes with the same list may create a cluster together (invariant F4). */
        bootstrap_note_list_mismatch(c, p, h);
    }
    if (h->want_reply) {
        send_hello(c, p, /*want_reply=*/false);
    }
    if (h->state == HELLO_MEMBER) {
        on_hello_from_member(c, p, h);
    } else {
        founder_advance(c, /*send_requests=*/false);
    }
}

void bootstrap_on_promise_request(struct cluster *c, struct cluster_peer *p, uint64_t cluster_id)
{
    struct members_state *state = c->members_state;
    struct error e = { 0 };
    /* Ignore the request unless this node has no cluster yet, the sender is first in this node's
     * list of nodes, and both nodes have the same list. The first node itself ignores such
     * requests. */
    if (has_cluster(c) || cluster_id == 0 || c->nodes_count == 0 ||
        strcmp(c->o.nodes[0], p->address) != 0 || !p->hello || !p->hello_same_list ||
        bootstrap_is_founder(c) || refuse_founding(c)) {
        return;
    }
    bool already_promised = state->bootstrap == BOOTSTRAP_PROMISED &&
                            state->founder_id == p->node_id && c->identity.cluster_id == cluster_id;
    /* A node promises to join a cluster by storing the sender's node ID and then the cluster ID. It
     * never changes that promise (invariant F2). An ID that was stored before a crash must
     * therefore match this request. */
    bool may_promise = state->bootstrap == BOOTSTRAP_WAIT &&
                       (state->founder_id == 0 || state->founder_id == p->node_id) &&
                       (c->identity.cluster_id == 0 || c->identity.cluster_id == cluster_id);
    if (!already_promised && !may_promise) {
        if (log_allowed(&state->bootstrap_log, now_ms(c), LOG_EVERY_MS)) {
            log_error("%s is bootstrapping a cluster, but this node has agreed to join a different "
                      "one; if that cluster is gone for good, remove %s and restart this node",
                      p->address, c->o.dir);
        }
        return;
    }
    if (may_promise) {
        /* Record on disk that this node agrees to join. First store the ID of the node that creates
         * the cluster, in the form of a Raft vote in term 0. Then store the cluster ID. */
        int rv = state->founder_id == 0
                     ? journal_set_vote_now(c->journal, /*term=*/0, p->node_id, &e)
                     : 0;
        state->founder_id = p->node_id;
        c->identity.cluster_id = cluster_id;
        if (rv != 0 || journal_set_identity(c->journal, &c->identity, &e) != 0) {
            cluster_fail(c, /*stop_process=*/true, e.code, "%s", e.message);
            return;
        }
        set_bootstrap_state(c, BOOTSTRAP_PROMISED);
    }
    struct buf b = BUF_INIT;
    wire_put_words(&b, WIRE_PROMISE, /*n=*/1, cluster_id, 0, 0);
    peer_send(c, p, &b);
}

void bootstrap_on_promise(struct cluster *c, struct cluster_peer *p, uint64_t cluster_id)
{
    if (!has_cluster(c) && c->members_state->bootstrap == BOOTSTRAP_ASK &&
        cluster_id == c->identity.cluster_id) {
        p->promised = true;
        founder_advance(c, /*send_requests=*/false);
    }
}

void bootstrap_on_config(struct cluster *c, struct cluster_peer *p, struct reader *r)
{
    uint64_t cluster_id = reader_u64(r);
    size_t len = reader_left(r);
    const uint8_t *bytes = reader_raw(r, len);
    struct raft_configuration conf;
    struct error e = { 0 };
    if (has_cluster(c) || c->members_state->bootstrap != BOOTSTRAP_PROMISED || r->failed ||
        cluster_id != c->identity.cluster_id) {
        return;
    }
    struct raft_buffer b = { (void *)(uintptr_t)bytes, len };
    if (message_check_configuration(bytes, len, &e) != 0 ||
        raft_configuration_decode(&b, &conf) != 0) {
        log_error("%s sent an invalid configuration: %s", p->address, e.message);
        return;
    }
    bool lists_self = false;
    for (unsigned i = 0; i < conf.n; i++) {
        lists_self = lists_self || (conf.servers[i].id == c->identity.node_id &&
                                    strcmp(conf.servers[i].address, c->o.address) == 0);
    }
    raft_configuration_close(&conf);
    struct buf copy = BUF_INIT;
    buf_put(&copy, bytes, len);
    if (!lists_self || copy.failed) {
        buf_free(&copy);
        return;
    }
    write_config(c, &copy);
}

/* ---- Startup and periodic work --------------------------------------------------------------- */

void bootstrap_tick(struct cluster *c)
{
    uint64_t now = now_ms(c);
    if (has_cluster(c) || is_halted(c) || now - c->members_state->hello_sent_ms < HELLO_EVERY_MS) {
        return;
    }
    c->members_state->hello_sent_ms = now;
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        send_hello(c, p, /*want_reply=*/true);
    }
    founder_advance(c, /*send_requests=*/true);
    if (!has_cluster(c)) {
        bootstrap_log_status(c);
    }
}

void bootstrap_skip(struct cluster *c) { c->members_state->bootstrap = BOOTSTRAP_DONE; }

void bootstrap_begin(struct cluster *c, uint64_t term, uint64_t vote)
{
    struct members_state *state = c->members_state;
    (void)term;
    state->bootstrap_since_ms = now_ms(c);
    state->founder_id = vote;
    if (vote == c->identity.node_id && c->identity.cluster_id != 0) {
        state->bootstrap = BOOTSTRAP_ASK; /* This node had started to create a cluster. */
    } else if (vote != 0 && vote != c->identity.node_id && c->identity.cluster_id != 0) {
        state->bootstrap = BOOTSTRAP_PROMISED; /* This node had agreed to join a new cluster. */
    } else {
        /* Start from the beginning. The first listed node gathers peers to create the cluster,
         * unless it has already voted for another node to create it. All other nodes wait. */
        state->bootstrap = bootstrap_is_founder(c) && (vote == 0 || vote == c->identity.node_id)
                               ? BOOTSTRAP_GATHER
                               : BOOTSTRAP_WAIT;
    }
    /* If the configuration lists no other node, this call can create the cluster immediately. */
    founder_advance(c, /*send_requests=*/true);
}
