/* Determines which node is wrong when replicas diverge, and quarantines it.
 *
 * Each log entry carries a checksum (digest) of the state from which the leader computed it. A node
 * whose own state has a different digest does not apply that entry. It asks the other nodes which
 * digest their state had just before the entry:
 *
 * - If a majority has another digest, this node is wrong and quarantines itself.
 * - If a majority has this node's digest, the leader that proposed the entry was wrong. The entry
 *   is committed and may have been acknowledged, so apply.c applies those of its transactions that
 *   are valid.
 * - Otherwise the node stays paused and asks again. It goes on storing entries and voting, because
 *   the others may need both to reach that entry. It does not campaign or serve, and if it was
 *   elected before it came to the entry, it hands over.
 *
 * A node that is too far past the entry to remember its digest answers DIGEST_PASSED. The entry has
 * fitted its state, so that answer counts for any digest but the requester's. A node that has
 * restarted from a later snapshot cannot tell whether it salvaged the entry, so a sound node that
 * is still behind that snapshot may have to be rebuilt.
 *
 * A request includes the requester's digest. A leader with a diverged state therefore learns from
 * the requests that a majority disagrees. It quarantines itself, and the others elect a new leader.
 *
 * A quarantined node passes no events to libraft, so it neither votes nor campaigns. It rejects
 * reads and proposals. Its log on disk is intact, so the next start judges it again, unless it has
 * led alone (led_alone.c).
 *
 * Invariants:
 * Q1: For each RAFT_COMMAND entry among the last DIGEST_RING log entries, log_state.ring holds the
 *     digest that this node's state had just before that entry.
 * Q2: Only a majority of the voters, which may include this node, resolves a mismatch. A
 *     follower never does so alone, because a membership without other voters is outdated if
 *     another node leads. */
#define LOG_MODULE "cluster"

#include "cluster/log/cluster_log.h"

#include <string.h>

#include "base/log.h"
#include "cluster/core/core.h"
#include "cluster/log/log_state.h"

#define REQUEST_EVERY_MS 200
#define DIGEST_PASSED    UINT64_MAX

void digest_remember(struct cluster *c, uint64_t index, uint64_t digest)
{
    struct digest_mark *m = &c->log_state->ring[index % DIGEST_RING];
    m->index = index;
    m->digest = digest;
    c->log_state->newest_digest = index;
}

void digest_forget(struct cluster *c, uint64_t index)
{
    struct digest_mark *m = &c->log_state->ring[index % DIGEST_RING];
    if (m->index == index) {
        m->index = 0; /* Mark this element of the ring buffer as unused. */
    }
}

bool digest_known(const struct cluster *c, uint64_t index, uint64_t *digest)
{
    const struct digest_mark *m = &c->log_state->ring[index % DIGEST_RING];
    *digest = m->digest;
    return index != 0 && m->index == index;
}

/* Asks all members for the checksum (digest) that their state had just before the log entry that
 * this node could not apply. The request includes this node's own digest. */
static void request_digests(struct cluster *c)
{
    struct log_state *state = c->log_state;
    state->mismatch_requested_ms = now_ms(c);
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (p->member) {
            struct buf b = BUF_INIT;
            wire_put_words(&b, WIRE_DIGEST_REQUEST, /*n=*/2, c->mismatch_index,
                           state->mismatch_digest, 0);
            peer_send(c, p, &b);
        }
    }
}

static unsigned count_voters_with_digest(const struct cluster *c, uint64_t index, uint64_t digest)
{
    uint64_t mine;
    const bool is_mine = digest_known(c, index, &mine) && mine == digest;
    unsigned n = is_mine && is_voter(c, c->raft.id) ? 1 : 0;
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        const bool has_it =
            p->reported_digest == DIGEST_PASSED ? !is_mine : p->reported_digest == digest;
        n += p->reported_index == index && has_it && is_voter(c, p->node_id);
    }
    return n;
}

static void explain(struct cluster *c, const char *why, const char *advice)
{
    snprintf(c->log_state->quarantine_text, sizeof c->log_state->quarantine_text,
             "%s, so it no longer serves requests or votes; %s", why, advice);
}

/* Stops this node from serving requests and voting, and reports `why` to the operator. */
static void quarantine_enter(struct cluster *c, int code, const char *why, const char *advice)
{
    struct log_state *state = c->log_state;
    if (is_quarantined(c)) {
        return;
    }
    /* MEMBERSHIP_EXPELLED means both removed and quarantined. */
    set_membership(c, is_removed(c) ? MEMBERSHIP_EXPELLED : MEMBERSHIP_QUARANTINED);
    explain(c, why, advice);
    c->ready = false;
    propose_undo(c);
    c->announce->quarantined(c);
    cluster_fail(c, /*stop_process=*/false, code, "%s", state->quarantine_text);
}

void quarantine_contradicted(struct cluster *c, const char *why)
{
    quarantine_enter(c, ERR_INTERNAL, why,
                     "see \"A node was put back from an image\" in docs/operate/recover.md");
}

void quarantine_led_alone(struct cluster *c)
{
    const char *why =
        "this node was put back from an image, and has led alone although its cluster "
        "has a newer membership";
    const char *advice = "restart it with --rebuild, which keeps what it has sold aside";
    quarantine_enter(c, ERR_NOTREADY, why, advice);
    explain(c, why, advice);
}

/* Checks whether a majority of the voters had the same state digest before entry `index`. If the
 * majority's digest differs from this node's, the node quarantines itself. If the two are equal and
 * the node had paused at that entry, it resumes applying entries. */
static void compare_digests(struct cluster *c, uint64_t index)
{
    struct log_state *state = c->log_state;
    uint64_t mine;
    if (is_quarantined(c) || !digest_known(c, index, &mine)) {
        return;
    }
    unsigned majority = voters_count(c) / 2 + 1;
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (p->reported_index == index && p->reported_digest != mine &&
            count_voters_with_digest(c, index, p->reported_digest) >= majority) {
            char why[160];
            snprintf(why, sizeof why,
                     "this node's state before entry %llu differs from the majority's",
                     (unsigned long long)index);
            quarantine_enter(c, ERR_NOTREADY, why,
                             "unless `doctor` at the leader advises a restore, restart it with "
                             "--rebuild, which moves its files aside");
            return;
        }
    }
    const bool may_confirm = majority > 1 || c->raft.state == RAFT_LEADER; /* Invariant Q2. */
    if (c->mismatch_index == index && !state->majority_agrees && may_confirm &&
        count_voters_with_digest(c, index, mine) >= majority) {
        state->majority_agrees = true;
        c->run_again = true;
    }
}

void mismatch_begin(struct cluster *c, uint64_t index)
{
    struct log_state *state = c->log_state;
    c->mismatch_index = index;
    snprintf(state->quarantine_text, sizeof state->quarantine_text,
             "this node's state does not match entry %llu, so it serves no requests until a "
             "majority of the voters has compared that state with its own",
             (unsigned long long)index);
    state->mismatch_digest = store_digest(c->store);
    state->majority_agrees = false;
    request_digests(c);
    compare_digests(c, index);
}

void mismatch_tick(struct cluster *c)
{
    if (c->mismatch_index == 0 || is_quarantined(c) ||
        now_ms(c) - c->log_state->mismatch_requested_ms < REQUEST_EVERY_MS) {
        return;
    }
    request_digests(c);
    if (cluster_is_leader(c) && transfer_can_start(c) && transfer_choose_fitter(c) != 0) {
        cluster_transfer(c, "", NULL, NULL);
    }
}

void mismatch_salvage(struct cluster *c)
{
    const struct digest_mark mark = { c->mismatch_index, c->log_state->mismatch_digest };
    buf_put(&c->log_state->salvaged, &mark, sizeof mark);
    mismatch_end(c);
}

/* Gets this node's answer about its state before the entry `index`. Returns false if it has none.
 */
static bool find_answer(const struct cluster *c, uint64_t index, uint64_t *digest)
{
    const struct buf *salvaged = &c->log_state->salvaged;
    if (digest_known(c, index, digest)) {
        return true;
    }
    for (size_t at = 0; at < salvaged->len; at += sizeof(struct digest_mark)) {
        struct digest_mark mark;
        memcpy(&mark, salvaged->data + at, sizeof mark);
        if (mark.index == index) {
            *digest = mark.digest;
            return true;
        }
    }
    if (!raft_is_running(c) || c->installing) {
        return false;
    }
    if (index <= c->applied) {
        *digest = DIGEST_PASSED;
        return true;
    }
    /* Without a leader, this node may never learn that the entry is committed. */
    *digest = store_digest(c->store);
    return index == c->applied + 1 && batches_in_flight(c) == 0 && !batch_is_open(c);
}

static void record_peer_digest(struct cluster *c, struct cluster_peer *p, uint64_t index,
                               uint64_t digest)
{
    p->reported_index = index;
    p->reported_digest = digest;
    compare_digests(c, index);
}

void digest_on_request(struct cluster *c, struct cluster_peer *p, uint64_t index, uint64_t digest)
{
    uint64_t mine;
    if (!p->member || !has_cluster(c)) {
        return;
    }
    if (find_answer(c, index, &mine)) {
        struct buf b = BUF_INIT;
        wire_put_words(&b, WIRE_DIGEST, /*n=*/2, index, mine, 0);
        peer_send(c, p, &b);
    }
    record_peer_digest(c, p, index, digest);
}

void digest_on_response(struct cluster *c, struct cluster_peer *p, uint64_t index, uint64_t digest)
{
    if (p->member && has_cluster(c)) {
        record_peer_digest(c, p, index, digest);
    }
}

uint64_t digest_newest(const struct cluster *c) { return c->log_state->newest_digest; }

void mismatch_end(struct cluster *c)
{
    c->mismatch_index = 0;
    c->log_state->majority_agrees = false;
}

void quarantine_close(struct cluster *c)
{
    if (c->log_state != NULL) {
        buf_free(&c->log_state->salvaged);
        buf_free(&c->log_state->alone.heard);
    }
}

const char *quarantine_text(const struct cluster *c) { return c->log_state->quarantine_text; }
