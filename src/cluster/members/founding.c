/* Bootstraps a cluster from empty data directories, or joins an existing one.
 *
 * The first address in the profile's list is the founder. Only the founder generates a cluster ID,
 * and each node stores a durable promise before it is included in the configuration. One list can
 * therefore never produce two clusters.
 *
 * The founder passes through these states:
 *
 * - GATHER: It waits until all listed nodes (a majority with --found) report that they are empty
 *   and have the same list.
 * - ASK: It generates and stores the cluster ID, and asks those nodes for their promises.
 * - WRITING: It writes a configuration of exactly those nodes to its own disk, as entry 1 of term
 *   1. After that, the configuration can never differ.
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

#include "cluster/members/founding.h"

#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/life.h"
#include "cluster/core/wake.h"
#include "cluster/members/founding_status.h"
#include "cluster/members/members_room.h"
#include "cluster/raft/raft_receive.h"
#include "cluster/raft/raft_start.h"
#include "cluster/wire/raft_message.h"

#define HELLO_EVERY_MS 500
#define FOUND_GRACE_MS 3000 /* With --found, the founder waits this long for missing nodes. */
#define SAY_EVERY_MS   10000

#define TO(s) (1u << FOUNDING_##s)
static const unsigned moves[FOUNDING_STATES] = {
    [FOUNDING_WAIT] = TO(PROMISED) | TO(STRANGER) | TO(DONE),
    [FOUNDING_GATHER] = TO(ASK) | TO(STRANGER) | TO(DONE),
    [FOUNDING_ASK] = TO(WRITING) | TO(STRANGER) | TO(DONE),
    [FOUNDING_PROMISED] = TO(WRITING) | TO(DONE),
    [FOUNDING_STRANGER] = TO(DONE),
    [FOUNDING_WRITING] = TO(DONE),
    [FOUNDING_DONE] = 0,
};

static void founding_move(struct cluster *c, enum founding_state to)
{
    ASSERT(moves[c->members_room->founding] & (1u << to));
    c->members_room->founding = to;
}

/* ---- Hello ------------------------------------------------------------------------ */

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

/* Returns the encoded initial configuration if this node still has it and it lists the peer, or an
 * empty span otherwise. Even after entry 1 is compacted, its configuration is available as long as
 * it is the newest. */
static struct span first_conf_for(const struct cluster *c, const struct cluster_peer *p)
{
    const struct log_entry *e = log_cache_get(&c->log, 1);
    struct raft_configuration conf;
    struct span none = { NULL, 0 }, first = none;
    if (e != NULL && e->type == RAFT_CHANGE) {
        first = span_make(e->data, e->len);
    } else if (c->conf_index == 1) {
        first = span_make((const char *)c->conf.data, c->conf.len);
    }
    struct raft_buffer b = { (void *)(uintptr_t)first.data, first.len };
    if (first.len == 0 || raft_configuration_decode(&b, &conf) != 0) {
        return none;
    }
    bool found = in_conf(&conf, p);
    raft_configuration_close(&conf);
    return found ? first : none;
}

static void send_config(struct cluster *c, struct cluster_peer *p, struct span conf)
{
    struct buf b = BUF_INIT;
    buf_put_u8(&b, WIRE_CONFIG);
    buf_put_u64(&b, c->identity.cluster_id);
    buf_put(&b, conf.data, conf.len);
    peer_send(c, p, &b);
}

static void send_hello(struct cluster *c, struct cluster_peer *p, bool answer)
{
    struct wire_hello h = { .answer = answer, .cluster_id = c->identity.cluster_id };
    struct span first = { NULL, 0 };
    if (has_cluster(c)) {
        h.state = HELLO_MEMBER;
        if (!is_removed(c) && in_conf(&c->raft.configuration, p)) {
            /* An original member must start with entry 1. Until a leader exists, it has no other
             * way to get that entry. */
            first = first_conf_for(c, p);
            h.known = first.len > 0 ? HELLO_CONFIG : HELLO_KNOWN;
        }
    } else {
        h.state =
            c->members_room->founder_id != 0 && h.cluster_id != 0 ? HELLO_PROMISED : HELLO_EMPTY;
        h.founder_id = c->members_room->founder_id;
    }
    for (size_t i = 0; i < c->nodes_count && i < CLUSTER_MEMBERS_MAX; i++) {
        h.nodes[h.nodes_count++] = span_of(c->o.nodes[i]);
    }
    struct buf b = BUF_INIT;
    wire_put_hello(&b, &h);
    peer_send(c, p, &b);
    if (first.len > 0) {
        send_config(c, p, first);
    }
}

void founding_greet(struct cluster *c, struct cluster_peer *p, bool answer)
{
    send_hello(c, p, answer);
}

void founding_link(struct cluster *c, struct cluster_peer *p)
{
    if (!has_cluster(c)) {
        send_hello(c, p, true);
    } else if (p->hello && p->hello_state != HELLO_MEMBER) {
        send_hello(c, p, false);
    }
}

/* ---- Starting Raft --------------------------------------------------------------------------- */

static void start_raft(struct cluster *c, uint64_t term)
{
    struct error e = { 0 };
    founding_move(c, FOUNDING_DONE);
    int rv = term > 0 ? journal_set_vote_now(c->journal, term, 0, &e) : 0;
    if (rv == 0) {
        rv = driver_start(c, term, 0, &e);
    }
    if (rv != 0) {
        cluster_fail(c, true, rv, "%s", e.message);
        return;
    }
    /* The existing connections announced cluster ID 0, so reconnect as a member. */
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        transport_disconnect(c->transport, p->address);
        p->up = false;
        transport_connect(c->transport, p->address);
    }
}

static void join_cluster(struct cluster *c, struct cluster_peer *p, uint64_t cluster_id)
{
    struct error e = { 0 };
    if (c->identity.cluster_id != 0 && c->identity.cluster_id != cluster_id) {
        if (log_allowed(&c->members_room->founding_log, now_ms(c), SAY_EVERY_MS)) {
            log_error("%s belongs to a cluster that knows this node, but this node has promised "
                      "itself to another; remove %s to join",
                      p->address, c->o.dir);
        }
        return;
    }
    c->identity.cluster_id = cluster_id;
    if (journal_set_identity(c->journal, &c->identity, &e) != 0) {
        cluster_fail(c, true, e.code, "%s", e.message);
        return;
    }
    log_info("joining the cluster of %s", p->address);
    leader_heard(c);
    start_raft(c, 0);
}

struct writing {
    struct cluster *c;
    struct log_payload *payload;
    struct journal_entry entry;
};

static void config_durable(void *arg, int status)
{
    struct writing *w = arg;
    struct cluster *c = w->c;
    if (status == 0 && !is_dead(c)) {
        struct log_entry e = { .term = 1,
                               .data = w->entry.data,
                               .len = w->entry.len,
                               .payload = payload_ref(w->payload),
                               .type = RAFT_CHANGE };
        log_cache_append(&c->log, &e);
        start_raft(c, 1);
        for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
            if (p->hello && p->hello_state != HELLO_MEMBER) {
                send_hello(c, p, false);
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
    struct writing *w = mem_must_alloc(sizeof *w);
    founding_move(c, FOUNDING_WRITING);
    w->c = c;
    w->entry = (struct journal_entry){ 1, RAFT_CHANGE, bytes->data, bytes->len };
    w->payload = payload_of_buf(bytes);
    journal_append(c->journal, 1, &w->entry, 1, config_durable, w);
}

/* ---- Founder ---------------------------------------------------------------------------- */

bool founding_is_founder(const struct cluster *c)
{
    return c->nodes_count > 0 && strcmp(c->o.nodes[0], c->o.address) == 0;
}

bool founding_usable(const struct cluster *c, const struct cluster_peer *p)
{
    return p->listed && p->up && p->hello && p->hello_same &&
           (p->hello_state == HELLO_EMPTY ||
            (p->hello_state == HELLO_PROMISED && p->hello_founder == c->identity.node_id));
}

static bool are_enough(const struct cluster *c, size_t others)
{
    if (others + 1 == c->nodes_count) {
        return true;
    }
    return c->o.found && others + 1 > c->nodes_count / 2 &&
           now_ms(c) - c->members_room->founding_since_ms >= FOUND_GRACE_MS;
}

static size_t count_usable(const struct cluster *c, bool promised)
{
    size_t n = 0;
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        n += founding_usable(c, p) && (!promised || p->promised);
    }
    return n;
}

static void draw_cluster_id(struct cluster *c)
{
    struct error e = { 0 };
    int rv = 0;
    if (c->members_room->founder_id == 0) {
        rv = journal_set_vote_now(c->journal, 0, c->identity.node_id, &e);
        c->members_room->founder_id = c->identity.node_id;
    }
    while (c->identity.cluster_id == 0) {
        c->env->ops->random(c->env, &c->identity.cluster_id, sizeof c->identity.cluster_id);
    }
    if (rv == 0) {
        rv = journal_set_identity(c->journal, &c->identity, &e);
    }
    if (rv != 0) {
        cluster_fail(c, true, rv, "%s", e.message);
        return;
    }
    founding_move(c, FOUNDING_ASK);
}

static void found_cluster(struct cluster *c)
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
        } else if (p != NULL && founding_usable(c, p) && p->promised) {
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
        cluster_fail(c, true, ERR_INTERNAL, "no configuration can be made of the nodes: %s",
                     raft_strerror(rv));
        buf_free(&bytes);
        return;
    }
    if (members < c->nodes_count) {
        log_warn("founding the cluster with %zu of %zu nodes, as --found says; add the missing "
                 "ones later with `usher add-node`",
                 members, c->nodes_count);
    } else {
        log_info("founding the cluster of %zu nodes", members);
    }
    write_config(c, &bytes); /* The others get it only after it is durable here (invariant F3). */
}

static void ask_promises(struct cluster *c)
{
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (founding_usable(c, p) && !p->promised) {
            struct buf b = BUF_INIT;
            wire_put_words(&b, WIRE_ASK, 1, c->identity.cluster_id, 0, 0);
            peer_send(c, p, &b);
        }
    }
}

static void founder_advance(struct cluster *c, bool tick)
{
    if (c->members_room->founding == FOUNDING_GATHER && are_enough(c, count_usable(c, false))) {
        draw_cluster_id(c);
        tick = true;
    }
    if (c->members_room->founding != FOUNDING_ASK || is_dead(c)) {
        return;
    }
    size_t promised = count_usable(c, true);
    if (promised == count_usable(c, false) && are_enough(c, promised)) {
        found_cluster(c);
    } else if (tick) {
        ask_promises(c);
    }
}

/* ---- Frames ------------------------------------------------------------------------------- */

static void met_member(struct cluster *c, struct cluster_peer *p, const struct wire_hello *h)
{
    struct members_room *room = c->members_room;
    if (room->founding == FOUNDING_WRITING) {
        return;
    }
    if (h->known == HELLO_KNOWN) {
        join_cluster(c, p, h->cluster_id);
    } else if (h->known == HELLO_STRANGER && room->founding != FOUNDING_PROMISED &&
               room->founding != FOUNDING_STRANGER) {
        founding_move(c, FOUNDING_STRANGER);
    } /* For HELLO_CONFIG, wait for the configuration frame that follows. */
}

void founding_on_hello(struct cluster *c, struct cluster_peer *p, const struct wire_hello *h)
{
    p->hello = true;
    p->hello_ms = now_ms(c);
    p->hello_state = h->state;
    p->hello_cluster = h->cluster_id;
    p->hello_founder = h->founder_id;
    p->hello_same = same_list(c, h);
    if (has_cluster(c)) {
        if (h->answer) {
            send_hello(c, p, false);
        }
        return;
    }
    p->refusal[0] = '\0';
    if (h->state != HELLO_MEMBER && p->listed && !p->hello_same) {
        founding_lists_differ(c, p, h); /* Invariant F4. */
    }
    if (h->answer) {
        send_hello(c, p, false);
    }
    if (h->state == HELLO_MEMBER) {
        met_member(c, p, h);
    } else {
        founder_advance(c, false);
    }
}

void founding_on_ask(struct cluster *c, struct cluster_peer *p, uint64_t cluster_id)
{
    struct members_room *room = c->members_room;
    struct error e = { 0 };
    if (has_cluster(c) || cluster_id == 0 || c->nodes_count == 0 ||
        strcmp(c->o.nodes[0], p->address) != 0 || !p->hello || !p->hello_same ||
        founding_is_founder(c)) {
        return;
    }
    bool again = room->founding == FOUNDING_PROMISED && room->founder_id == p->node_id &&
                 c->identity.cluster_id == cluster_id;
    bool first = room->founding == FOUNDING_WAIT &&
                 (room->founder_id == 0 || room->founder_id == p->node_id) && /* Invariant F2. */
                 (c->identity.cluster_id == 0 || c->identity.cluster_id == cluster_id);
    if (!again && !first) {
        if (log_allowed(&room->founding_log, now_ms(c), SAY_EVERY_MS)) {
            log_error("%s wants to found a cluster, but this node has promised itself to another "
                      "founder; if that one is gone for good, remove %s and start again",
                      p->address, c->o.dir);
        }
        return;
    }
    if (first) {
        int rv = room->founder_id == 0 ? journal_set_vote_now(c->journal, 0, p->node_id, &e) : 0;
        room->founder_id = p->node_id;
        c->identity.cluster_id = cluster_id;
        if (rv != 0 || journal_set_identity(c->journal, &c->identity, &e) != 0) {
            cluster_fail(c, true, e.code, "%s", e.message);
            return;
        }
        founding_move(c, FOUNDING_PROMISED);
    }
    struct buf b = BUF_INIT;
    wire_put_words(&b, WIRE_PROMISE, 1, cluster_id, 0, 0);
    peer_send(c, p, &b);
}

void founding_on_promise(struct cluster *c, struct cluster_peer *p, uint64_t cluster_id)
{
    if (!has_cluster(c) && c->members_room->founding == FOUNDING_ASK &&
        cluster_id == c->identity.cluster_id) {
        p->promised = true;
        founder_advance(c, false);
    }
}

void founding_on_config(struct cluster *c, struct cluster_peer *p, struct reader *r)
{
    uint64_t cluster_id = reader_u64(r);
    size_t len = reader_left(r);
    const uint8_t *bytes = reader_raw(r, len);
    struct raft_configuration conf;
    struct error e = { 0 };
    if (has_cluster(c) || c->members_room->founding != FOUNDING_PROMISED || r->failed ||
        cluster_id != c->identity.cluster_id) {
        return;
    }
    struct raft_buffer b = { (void *)(uintptr_t)bytes, len };
    if (message_check_configuration(bytes, len, &e) != 0 ||
        raft_configuration_decode(&b, &conf) != 0) {
        log_error("%s sent a configuration that was refused: %s", p->address, e.message);
        return;
    }
    bool self = false;
    for (unsigned i = 0; i < conf.n; i++) {
        self = self || (conf.servers[i].id == c->identity.node_id &&
                        strcmp(conf.servers[i].address, c->o.address) == 0);
    }
    raft_configuration_close(&conf);
    struct buf copy = BUF_INIT;
    buf_put(&copy, bytes, len);
    if (!self || copy.failed) {
        buf_free(&copy);
        return;
    }
    write_config(c, &copy);
}

/* ---- Startup and periodic work --------------------------------------------------------------- */

void founding_tick(struct cluster *c)
{
    uint64_t now = now_ms(c);
    if (has_cluster(c) || is_dead(c) || now - c->members_room->hello_sent_ms < HELLO_EVERY_MS) {
        return;
    }
    c->members_room->hello_sent_ms = now;
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        send_hello(c, p, true);
    }
    founder_advance(c, true);
    if (!has_cluster(c)) {
        founding_say(c);
    }
}

void founding_skip(struct cluster *c) { c->members_room->founding = FOUNDING_DONE; }

void founding_begin(struct cluster *c, uint64_t term, uint64_t vote)
{
    struct members_room *room = c->members_room;
    (void)term;
    room->founding_since_ms = now_ms(c);
    room->founder_id = vote;
    if (vote == c->identity.node_id && c->identity.cluster_id != 0) {
        room->founding = FOUNDING_ASK;
    } else if (vote != 0 && vote != c->identity.node_id && c->identity.cluster_id != 0) {
        room->founding = FOUNDING_PROMISED;
    } else {
        room->founding = founding_is_founder(c) && (vote == 0 || vote == c->identity.node_id)
                             ? FOUNDING_GATHER
                             : FOUNDING_WAIT;
    }
    /* A list with one node has no peers to wait for, so it can bootstrap immediately. */
    founder_advance(c, true);
}
