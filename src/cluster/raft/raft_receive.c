/* Passes Raft messages from the network to libraft.
 *
 * wire/raft_message.c validates each message in isolation. This file adds the checks that depend on
 * the node's state: it drops or adjusts messages that libraft would mishandle. Nothing about the
 * sender is trusted except its authenticated identity. docs/internals/raft.md explains the numbered
 * workarounds.
 *
 * Invariants:
 * R1: While a follower is receiving a snapshot, that follower's rejections reach libraft with
 *     `rejected` and `last_log_index` set to 0 (workaround 1).
 * R2: A term far above this node's never reaches libraft (workaround 8).
 * R3: Entries from before the start of the in-memory log never reach libraft. libraft no longer
 *     knows the terms at those indexes. It would append such entries at the end of the log, or
 *     reject the entries after them forever. */
#define LOG_MODULE "cluster"

#include "cluster/raft/driver.h"

#include <string.h>

#include "base/log.h"
#include "cluster/core/core.h"
#include "cluster/core/peers.h"
#include "cluster/raft/raft_state.h"
#include "cluster/wire/raft_message.h"

/* A message is dropped if its term exceeds this node's term by more than this amount. Each election
 * adds only one to the term, so a jump of four billion indicates corruption. */
#define TERM_JUMP_MAX   (UINT64_C(1) << 32)
/* Limits how often invalid messages are logged, because a faulty peer tends to send many. */
#define REJECTED_LOG_MS 10000

/* Returns the sender's term from a Raft message, or UINT64_MAX for an unknown message type. */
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

/* Removes the committed entries from an incoming AppendEntries message, if the message starts in
 * the part of the log that this node has discarded after a snapshot (invariant R3).
 *
 * libraft compares the message's prev_log_term with the term of its own entry at prev_log_index.
 * That is impossible for a discarded entry, unless it is the snapshot's last entry. Skipping
 * committed entries is safe because they are identical on all nodes. */
static void skip_compacted_entries(struct cluster *c, struct raft_append_entries *a)
{
    if (a->prev_log_index >= c->log.first || a->prev_log_index == c->log.snapshot_index) {
        /* This node still knows the term at prev_log_index, so libraft can check the message as it
         * is. */
        return;
    }
    /* Rewrite the message so that it starts right after this node's last committed entry. While a
     * snapshot is being installed, c->commit is still behind it. */
    uint64_t last_committed = c->commit > c->log.snapshot_index ? c->commit : c->log.snapshot_index;
    uint64_t skip = last_committed - a->prev_log_index;
    if (skip >= a->n_entries) {
        if (a->n_entries > 0) {
            /* This node has already committed all entries in the message, so free them. Their data
             * is in a single allocation, `batch`. */
            raft_free(a->entries[0].batch);
            raft_free(a->entries);
            a->entries = NULL;
            a->n_entries = 0;
        }
    } else {
        a->n_entries -= (unsigned)skip;
        memmove(a->entries, a->entries + skip, a->n_entries * sizeof *a->entries);
    }
    a->prev_log_index = last_committed;
    a->prev_log_term = log_cache_term(&c->log, last_committed);
}

/* Returns true if this node is a candidate and the vote result `r` belongs to its current election
 * phase (pre-vote or vote). libraft processes a result without checking that the node is still a
 * candidate. A late pre-vote result could therefore raise the term of a node that already follows a
 * leader. A granted pre-vote must be for the term that this node would start. */
static bool vote_result_is_expected(const struct cluster *c,
                                    const struct raft_request_vote_result *r)
{
    if (r->pre_vote && r->vote_granted && r->term != c->raft.current_term + 1) {
        return false;
    }
    return c->raft.state == RAFT_CANDIDATE && r->pre_vote == c->raft.candidate_state.in_pre_vote;
}

bool may_campaign(const struct cluster *c)
{
    return c->mismatch_index == 0 && !sole_voter_must_wait(c);
}

/* Returns true if Raft rules out another leader in `term`. A term has one leader, and nobody can be
 * elected without the only voter. */
static bool excludes_leader(const struct cluster *c, uint64_t term)
{
    return c->raft.state == RAFT_LEADER &&
           (term == c->raft.current_term || (term > c->raft.current_term && is_sole_voter(c)));
}

/* Returns true if the leader has another entry than one that this node has committed. libraft
 * checks that too, but forgets its commit index in a restart. */
static bool contradicts_commit(const struct cluster *c, const struct raft_append_entries *a)
{
    const uint64_t commit = journal_noted_commit(c->journal);
    for (unsigned i = 0; i < a->n_entries && a->prev_log_index + i < commit; i++) {
        const uint64_t term = log_cache_term(&c->log, a->prev_log_index + 1 + i);
        if (term != 0 && term != a->entries[i].term) {
            return true;
        }
    }
    return false;
}

/* Decides whether a decoded Raft message may be passed to libraft, and adjusts it where libraft
 * would mishandle it. Returns false if the message must be dropped. */
static bool accept_message(struct cluster *c, struct raft_message *m, struct cluster_peer *p)
{
    if (message_term(m) > raft_current_term(&c->raft) + TERM_JUMP_MAX) {
        if (log_allowed(&c->driver_state->rejected_log, now_ms(c), REJECTED_LOG_MS)) {
            log_warn("dropped a message from %s because its term %llu is far ahead of this node's "
                     "term %llu",
                     p->address, (unsigned long long)message_term(m),
                     (unsigned long long)raft_current_term(&c->raft));
        }
        return false;
    }
    switch (m->type) {
    case RAFT_APPEND_ENTRIES:
        if (excludes_leader(c, m->append_entries.term)) {
            c->announce->contradicted(c, "another node leads although this one does");
            return false;
        }
        /* A message from an older term needs no adjustment, because libraft rejects it. */
        if (m->append_entries.term < raft_current_term(&c->raft)) {
            return true;
        }
        skip_compacted_entries(c, &m->append_entries);
        if (contradicts_commit(c, &m->append_entries)) {
            driver_check(c, RAFT_SHUTDOWN, "message");
            return false;
        }
        return true;
    case RAFT_APPEND_ENTRIES_RESULT:
        if (m->append_entries_result.rejected > 0) {
            send_on_rejection(c, p);
            if (p->send != NULL) { /* Invariant R1. */
                m->append_entries_result.rejected = m->append_entries_result.last_log_index = 0;
            }
        }
        /* Record the follower's progress, which is used to rank the followers by speed. */
        pacing_on_stored(c, p, m->append_entries_result.last_log_index);
        return true;
    case RAFT_REQUEST_VOTE:
        /* The response would wait for the disk, and then end the election that it waited for. */
        if (m->request_vote.pre_vote && election_vote_is_late(c)) {
            return false;
        }
        return m->request_vote.candidate_id == m->server_id; /* A node asks only for itself. */
    case RAFT_REQUEST_VOTE_RESULT:
        election_on_vote(c, &m->request_vote_result);
        return may_campaign(c) && vote_result_is_expected(c, &m->request_vote_result);
    /* A peer never sends this message. Snapshots arrive in chunks, and snapshot_receive.c creates
     * the message locally after the last chunk. */
    case RAFT_INSTALL_SNAPSHOT: return false;
    case RAFT_TIMEOUT_NOW: return may_campaign(c);
    default: return false;
    }
}

/* Passes the message `m` to libraft, and then frees `m`. */
static void deliver_message(struct cluster *c, struct raft_message *m)
{
    struct raft_event event = { .type = RAFT_RECEIVE, .receive.message = m };
    const int rv = driver_step(c, &event);
    if (m->type == RAFT_APPEND_ENTRIES) {
        caught_up_on_commit(c, m->append_entries.term, m->append_entries.leader_commit);
    }
    message_consumed(m);
    driver_check(c, rv, "message");
}

void receive_raft(struct cluster *c, const struct transport_peer *from, const uint8_t *data,
                  size_t len)
{
    if (!raft_is_running(c) || from->cluster_id != c->identity.cluster_id) {
        return;
    }
    struct cluster_peer *p = peer_get(c, from->address);
    struct raft_message m;
    struct error e = { 0 };
    if (p == NULL) {
        return;
    }
    if (message_decode(data, len, &m, &e) != 0) {
        if (log_allowed(&c->driver_state->rejected_log, now_ms(c), REJECTED_LOG_MS)) {
            log_warn("%s sent an invalid message: %s", from->address, e.message);
        }
        return;
    }
    m.server_id = from->node_id;
    m.server_address = from->address;
    /* Record the contact before calling is_removed(), because contact from a leader makes a removed
     * node a member again. */
    if (m.type == RAFT_APPEND_ENTRIES && m.append_entries.term >= raft_current_term(&c->raft)) {
        record_leader_contact(c);
    }
    if (is_removed(c) || !accept_message(c, &m, p)) {
        message_release(&m);
        return;
    }
    deliver_message(c, &m);
}

void record_leader_contact(struct cluster *c)
{
    c->driver_state->leader_contact_ms = now_ms(c);
    election_forget_delay(c);
    c->announce->leader_contact(c);
}

uint64_t leader_silent_ms(const struct cluster *c)
{
    return now_ms(c) - c->driver_state->leader_contact_ms;
}
