/* From the network into libraft.
 *
 * raft_message.c decodes a frame and checks it. Here comes what needs this node's state: a message
 * that libraft would mistake is dropped, adjusted or split, then delivered. Nothing here trusts the
 * sender beyond its proven identity. docs/engine.md tells what each rule is about.
 *
 * Invariants
 *   R1 (C3) an AppendEntries with a CHANGE behind other entries reaches libraft in parts that each
 *      begin with the CHANGE; after a rejected part the rest is dropped
 *   R2 while a snapshot is on its way to a follower, its rejections of heartbeats anchored at the
 *      snapshot are told to libraft as "rejected 0, last 0"
 *   R3 no term far beyond our own reaches libraft
 *   R4 entries below what the log still holds never reach libraft: it has forgotten their
 *      terms and would append them at the end, or refuse what follows them for ever
 *   R5 a learner votes: the candidate's log may hold its promotion, and need it; so does a founder
 *      that has nothing yet, since nobody else may be left to lead
 *   R6 a rejection of what the follower has acknowledged since is told to libraft as "rejected 0,
 *      last 0": it is late, and would make libraft start below the match
 *   R7 when libraft waits for a follower to install a snapshot and none is on its way any more, the
 *      follower's next rejection is told to it as that of the snapshot: it would ignore others */
#define LOG_MODULE "cluster"

#include "cluster/raft/raft_receive.h"

#include <string.h>

#include "base/log.h"
#include "cluster/core/announcements.h"
#include "cluster/core/life.h"
#include "cluster/core/peers.h"
#include "cluster/raft/caught_up.h"
#include "cluster/raft/pacing.h"
#include "cluster/raft/raft_append.h"
#include "cluster/raft/raft_room.h"
#include "cluster/raft/raft_step.h"
#include "cluster/wire/raft_message.h"

/* A term grows by one per election. Four billion elections ahead of us is damage. */
#define TERM_JUMP_MAX    (UINT64_C(1) << 32)
/* A peer that sends nonsense sends a lot of it. */
#define REFUSED_EVERY_MS 10000

static uint64_t message_term(const struct raft_message *m)
{
    switch (m->type) {
    case RAFT_APPEND_ENTRIES: return m->append_entries.term;
    case RAFT_APPEND_ENTRIES_RESULT: return m->append_entries_result.term;
    case RAFT_REQUEST_VOTE: return m->request_vote.term;
    case RAFT_REQUEST_VOTE_RESULT: return m->request_vote_result.term;
    case RAFT_INSTALL_SNAPSHOT: return m->install_snapshot.term;
    case RAFT_TIMEOUT_NOW: return m->timeout_now.term;
    default: return UINT64_MAX;
    }
}

/* R4. Whatever lies below the commit index equals what we have (that is what committed
 * means), so the message may start there instead. Of the entry right before the log libraft has
 * the term only if the snapshot ends there. */
static void skip_forgotten(struct cluster *c, struct raft_append_entries *a)
{
    if (a->prev_log_index >= c->log.first || a->prev_log_index == c->log.snapshot_index) {
        return;
    }
    uint64_t anchor = c->commit;
    uint64_t skip = anchor - a->prev_log_index;
    if (skip >= a->n_entries) {
        if (a->n_entries > 0) {
            raft_free(a->entries[0].batch);
            raft_free(a->entries);
            a->entries = NULL;
            a->n_entries = 0;
        }
    } else {
        a->n_entries -= (unsigned)skip;
        memmove(a->entries, a->entries + skip, a->n_entries * sizeof *a->entries);
    }
    a->prev_log_index = anchor;
    a->prev_log_term = log_cache_term(&c->log, anchor);
}

/* libraft takes the kind of a vote result from what it believes to be candidate state,
 * whatever state it is in, and a late pre-vote result can raise the term of a follower
 * that has found its leader. Only what a candidate has asked for passes. */
static bool vote_result_fits(const struct cluster *c, const struct raft_request_vote_result *r)
{
    return c->raft.state == RAFT_CANDIDATE && r->pre_vote == c->raft.candidate_state.in_pre_vote;
}

/* A rejection that must not move libraft's idea of what the follower has: R2, R6. */
static bool rejection_is_void(const struct cluster *c, const struct cluster_peer *p,
                              uint64_t follower_id, uint64_t rejected)
{
    raft_index match = 0;
    return p->send != NULL ||
           (c->raft.state == RAFT_LEADER && raft_match_index(&c->raft, follower_id, &match) == 0 &&
            rejected <= match);
}

/* What libraft may believe of a follower's answer: R2, R6, R7. */
static void adjust_result(const struct cluster *c, struct cluster_peer *p, uint64_t follower_id,
                          struct raft_append_entries_result *r)
{
    if (r->rejected == 0) {
        if (r->last_log_index >= p->install_index) {
            p->install_index = 0;
        }
    } else if (rejection_is_void(c, p, follower_id, r->rejected)) {
        r->rejected = 0;
        r->last_log_index = 0;
    } else if (p->install_index != 0) {
        r->rejected = p->install_index;
        if (r->last_log_index >= r->rejected) {
            r->last_log_index = r->rejected - 1;
        }
        p->install_index = 0;
    }
}

static bool accept_message(struct cluster *c, struct raft_message *m, struct cluster_peer *p)
{
    if (message_term(m) > raft_current_term(&c->raft) + TERM_JUMP_MAX) {
        if (log_allowed(&c->raft_room->refused_log, now_ms(c), REFUSED_EVERY_MS)) {
            log_warn("%s sent a message of term %llu, far beyond %llu: dropped", p->address,
                     (unsigned long long)message_term(m),
                     (unsigned long long)raft_current_term(&c->raft));
        }
        return false;
    }
    switch (m->type) {
    case RAFT_APPEND_ENTRIES:
        if (m->append_entries.term == raft_current_term(&c->raft) &&
            raft_state(&c->raft) == RAFT_LEADER) {
            log_error("%s claims to lead in this node's own term: dropped", p->address);
            return false;
        }
        if (m->append_entries.term >= raft_current_term(&c->raft)) {
            skip_forgotten(c, &m->append_entries);
        }
        return true;
    case RAFT_APPEND_ENTRIES_RESULT:
        adjust_result(c, p, m->server_id, &m->append_entries_result);
        pacing_on_stored(c, p, m->append_entries_result.last_log_index);
        return true;
    case RAFT_REQUEST_VOTE: return m->request_vote.candidate_id == m->server_id;
    case RAFT_REQUEST_VOTE_RESULT: return vote_result_fits(c, &m->request_vote_result);
    case RAFT_INSTALL_SNAPSHOT: return false; /* comes with its chunks: snapshot_receive.c */
    case RAFT_TIMEOUT_NOW: return true;
    default: return false;
    }
}

/* Sets this node's own role as libraft sees it, if it is `from`. */
static bool play_role(struct cluster *c, int from, int to)
{
    for (unsigned i = 0; i < c->raft.configuration.n; i++) {
        struct raft_server *s = &c->raft.configuration.servers[i];
        if (s->id == c->raft.id && s->role == from) {
            s->role = to;
            return true;
        }
    }
    return false;
}

static void forget_conf(struct cluster *c)
{
    raft_configuration_close(&c->raft.configuration);
    raft_configuration_init(&c->raft.configuration);
}

/* Without any configuration libraft knows no voter, not even this node: for a vote it gets one of
 * this node and the candidate. That is safe: a node id is drawn with its data directory, so a node
 * without entries has never acknowledged any. */
static bool play_founder(struct cluster *c, const struct raft_message *m)
{
    struct raft_configuration *conf = &c->raft.configuration;
    if (conf->n > 0 || log_cache_last(&c->log) > 0 || c->installing) {
        return false;
    }
    if (raft_configuration_add(conf, c->raft.id, c->o.address, RAFT_VOTER) != 0 ||
        raft_configuration_add(conf, m->server_id, m->server_address, RAFT_VOTER) != 0) {
        forget_conf(c); /* out of memory: it asks again */
        return false;
    }
    return true;
}

/* R5. The candidate decides by its own configuration whose votes count. While libraft does not
 * campaign (this node is no voter, or its append waits for the disk) it never forgets its leader,
 * and refuses all others for its sake. So the leader's silence is noticed here. */
static int deliver_message(struct cluster *c, struct raft_message *m)
{
    struct raft_event event = { .type = RAFT_RECEIVE };
    event.receive.message = m;
    bool asked = m->type == RAFT_REQUEST_VOTE;
    bool learner = asked && play_role(c, RAFT_STANDBY, RAFT_VOTER);
    bool founder = asked && play_founder(c, m);
    bool stuck = asked && appends_oldest(c) != 0;
    if ((learner || founder || stuck) && c->raft.state == RAFT_FOLLOWER &&
        leader_silent_ms(c) > c->election_ms) {
        c->raft.follower_state.current_leader.id = 0;
    }
    int rv = driver_step(c, &event);
    if (learner) {
        (void)play_role(c, RAFT_VOTER, RAFT_STANDBY);
    }
    if (founder) {
        forget_conf(c);
    }
    return rv;
}

static void deliver_parts(struct cluster *c, struct raft_message *m)
{
    struct raft_message part = *m, rest;
    for (;;) {
        int status = 0;
        bool more = message_split(&part, &rest, &status); /* R1 */
        if (status != 0) {
            message_release(&part); /* out of memory: the leader sends it again */
            return;
        }
        bool append = part.type == RAFT_APPEND_ENTRIES;
        uint64_t term = append ? part.append_entries.term : 0;
        uint64_t commit = append ? part.append_entries.leader_commit : 0;
        int rv = deliver_message(c, &part);
        if (append) {
            caught_up_told(c, term, commit);
        }
        bool stop = c->raft_room->step_rejected;
        message_consumed(&part);
        if (rv != 0 || stop || is_dead(c) || !more) {
            if (more) {
                message_release(&rest);
            }
            driver_check(c, rv, "message");
            return;
        }
        rest.server_id = m->server_id;
        rest.server_address = m->server_address;
        part = rest;
    }
}

void receive_raft(struct cluster *c, const struct transport_peer *from, const uint8_t *data,
                  size_t len)
{
    if (!raft_runs(c) || from->cluster_id != c->identity.cluster_id) {
        return;
    }
    struct cluster_peer *p = peer_get(c, from->address);
    struct raft_message m;
    struct error e = { 0 };
    if (p == NULL) {
        return;
    }
    if (message_decode(data, len, &m, &e) != 0) {
        if (log_allowed(&c->raft_room->refused_log, now_ms(c), REFUSED_EVERY_MS)) {
            log_warn("%s sent a message that was refused: %s", from->address, e.message);
        }
        return;
    }
    m.server_id = from->node_id;
    m.server_address = from->address;
    if (m.type == RAFT_APPEND_ENTRIES && m.append_entries.term >= raft_current_term(&c->raft)) {
        leader_heard(c);
    }
    if (is_removed(c) || !accept_message(c, &m, p)) {
        message_release(&m);
        return;
    }
    deliver_parts(c, &m);
}

void leader_heard(struct cluster *c)
{
    c->raft_room->leader_heard_ms = now_ms(c);
    c->announce->leader_heard(c);
}

uint64_t leader_silent_ms(const struct cluster *c)
{
    return now_ms(c) - c->raft_room->leader_heard_ms;
}
