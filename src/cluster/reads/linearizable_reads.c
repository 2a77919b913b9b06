/* Serves linearizable reads without writing to the log (see "Processing read-only queries more
 * efficiently" in Ongaro's dissertation).
 *
 * A read records the commit index when it arrives. It then waits until that index is applied, and
 * until one of two events confirms that this node is still the leader:
 *
 * - A round of leadership checks that started after the read arrived succeeds. In a round, the
 *   leader sends a new number to the voters, and a majority must send that number back (an echo).
 * - The leader commits an entry of its own term that it appended after the read arrived.
 *
 * A read that arrives during a round waits for the next one, because a voter may have sent its echo
 * for the current round before the read arrived. One round serves all waiting reads.
 *
 * Invariants:
 * RD1: A round confirms only reads that arrived before it started.
 * RD2: A round counts only echoes from its own term, and confirms only reads from that term. */
#define LOG_MODULE "cluster"

#include "cluster/reads/reads.h"

#include <string.h>

#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/log/cluster_log.h"
#include "cluster/raft/driver.h"
#include "cluster/reads/reads_state.h"

#define READ_TIMEOUT_ELECTIONS 4u /* A read fails after this many election timeouts. */

/* Asks each voter that has not responded in the current round to confirm this node's term. A voter
 * confirms it by echoing the round number, and echoes from a majority prove that this node is still
 * the leader. */
static void send_round(struct cluster *c)
{
    struct reads_state *state = c->reads_state;
    state->round_sent_ms = now_ms(c);
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (p->member && is_voter(c, p->node_id) && p->echoed < state->round) {
            struct buf b = BUF_INIT;
            wire_put_words(&b, WIRE_ROUND, /*n=*/2, c->raft.current_term, state->round, 0);
            peer_send(c, p, &b);
        }
    }
}

static void open_round(struct cluster *c)
{
    c->reads_state->round++;
    c->reads_state->round_open = true;
    send_round(c);
}

static bool round_has_majority(const struct cluster *c)
{
    unsigned n = is_voter(c, c->raft.id) ? 1 : 0;
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        bool confirmed = p->echoed >= c->reads_state->round;
        n += confirmed && is_voter(c, p->node_id);
    }
    return n > voters_count(c) / 2;
}

void reads_on_round(struct cluster *c, struct cluster_peer *p, uint64_t term, uint64_t round)
{
    if (!raft_is_running(c) || term != c->raft.current_term) {
        return; /* Confirm a leader only if its term equals this node's term (invariant RD2). */
    }
    struct buf b = BUF_INIT;
    wire_put_words(&b, WIRE_ECHO, /*n=*/2, term, round, 0);
    peer_send(c, p, &b);
}

void reads_on_echo(struct cluster *c, struct cluster_peer *p, uint64_t term, uint64_t round)
{
    if (cluster_is_leader(c) && term == c->raft.current_term && round <= c->reads_state->round &&
        round > p->echoed) {
        p->echoed = round;
    }
}

static struct pending_read *pop_read(struct cluster *c)
{
    struct reads_state *state = c->reads_state;
    struct pending_read *w = state->reads.first;
    QUEUE_POP(&state->reads, next);
    return w;
}

void reads_end_round(struct cluster *c) { c->reads_state->round_open = false; }

/* Fails all pending linearizable reads with `status`, and abandons the leadership check that they
 * were waiting for. */
static void reads_fail(struct cluster *c, int status)
{
    c->reads_state->round_open = false;
    while (c->reads_state->reads.first != NULL) {
        struct pending_read *w = pop_read(c);
        cluster_defer_callback(c, w->cb, w->arg, status);
        mem_free(w);
    }
}

/* Marks a pending read as confirmed if this node has proved its leadership after the read arrived.
 * The proof is either a response from a majority or the commit of a newer log entry. */
static void mark_confirmed_reads(struct cluster *c)
{
    struct reads_state *state = c->reads_state;
    bool confirmed = state->round_open && round_has_majority(c);
    if (confirmed) {
        state->round_open = false;
    }
    bool committed_in_term = log_cache_term(&c->log, c->commit) == c->raft.current_term;
    for (struct pending_read *w = state->reads.first; w != NULL; w = w->next) {
        /* w->round is the first round that starts after the read arrived. w->last_index was the
         * last log index when the read arrived. */
        if ((confirmed && w->round <= state->round) ||
            (committed_in_term && c->commit > w->last_index)) {
            w->confirmed = true;
        }
    }
}

void reads_run(struct cluster *c)
{
    struct reads_state *state = c->reads_state;
    index_waits_run(c);
    if (state->reads.first == NULL) {
        return;
    }
    if (!cluster_is_leader(c) || state->reads.first->term != c->raft.current_term) {
        reads_fail(c, ERR_NOTLEADER);
        return;
    }
    if (!c->ready) {
        /* Keep the reads waiting, because a new leader may not know the latest commit index yet. */
        return;
    }
    mark_confirmed_reads(c);
    while (state->reads.first != NULL && state->reads.first->confirmed &&
           c->applied >= state->reads.first->index) {
        struct pending_read *w = pop_read(c);
        cluster_defer_callback(c, w->cb, w->arg, 0);
        mem_free(w);
    }
    if (!state->round_open && state->reads.first != NULL && !state->reads.last->confirmed) {
        open_round(c);
        if (round_has_majority(c)) { /* A node that is the only voter has a majority at once. */
            c->run_again = true;
        }
    }
}

void reads_tick(struct cluster *c)
{
    struct reads_state *state = c->reads_state;
    uint64_t now = now_ms(c);
    read_index_tick(c);
    follower_reads_tick(c);
    while (state->reads.first != NULL && now >= state->reads.first->deadline_ms) {
        struct pending_read *w = pop_read(c);
        cluster_defer_callback(c, w->cb, w->arg, ERR_NOQUORUM);
        mem_free(w);
    }
    if (state->round_open && cluster_is_leader(c) &&
        now - state->round_sent_ms >= c->heartbeat_ms) {
        send_round(c); /* Repeat the requests, which may have been lost in a reconnect. */
    }
    index_waits_expire(c, now);
}

void reads_cancel(struct cluster *c)
{
    reads_fail(c, ERR_CANCELED);
    read_index_cancel(c);
    follower_reads_cancel(c);
    index_waits_cancel(c);
}

void cluster_read(struct cluster *c, cluster_read_cb cb, void *arg)
{
    struct reads_state *state = c->reads_state;
    cluster_schedule(c);
    if (!cluster_is_leader(c)) {
        cluster_defer_callback(c, cb, arg, ERR_NOTLEADER);
        return;
    }
    struct pending_read *w = mem_zalloc(sizeof *w);
    if (w == NULL) {
        cluster_defer_callback(c, cb, arg, ERR_NOMEM);
        return;
    }
    w->cb = cb;
    w->arg = arg;
    w->term = c->raft.current_term;
    /* Only the next round of leadership checks can confirm this read, because the current round
     * started before the read arrived (invariant RD1). */
    w->round = state->round + 1;
    w->last_index = log_cache_last(&c->log);
    /* The read normally waits until the current commit index is applied. A new leader that is not
     * ready yet may not know the latest commit index, so its reads wait until its whole log is
     * applied. */
    w->index = c->ready ? c->commit : w->last_index;
    w->deadline_ms = now_ms(c) + READ_TIMEOUT_ELECTIONS * c->election_ms;
    QUEUE_PUSH(&state->reads, w, next);
}

uint64_t cluster_read_time_ms(const struct cluster *c)
{
    uint64_t wall = c->env->ops->wall_ms(c->env), newest = store_time_ms(c->store);
    return wall > newest ? wall : newest;
}

/* Returns ERR_NOTREADY and explains in `e` that the node was removed, is stopping or has no cluster
 * yet. */
static int explain_not_serving(const struct cluster *c, struct error *e)
{
    if (is_removed(c)) {
        (void)error_set(e, ERR_NOTREADY,
                        "this node cannot serve requests: it was removed from the cluster");
        error_hint(e,
                   "connect to a member instead; stop this node, or add it again with: add-node %s",
                   c->o.address);
    } else if (is_halted(c)) {
        (void)error_set(e, ERR_NOTREADY, "this node cannot serve requests: it is stopping");
        error_hint(e, "use another node");
    } else {
        (void)error_set(e, ERR_NOTREADY, "this node cannot serve requests: it has no cluster yet");
        error_hint(e, "`status` shows which nodes it is waiting for");
    }
    return ERR_NOTREADY;
}

int cluster_local_ready(const struct cluster *c, struct error *e)
{
    if (is_quarantined(c) || c->mismatch_index != 0) {
        return error_set(e, ERR_NOTREADY, "%s", quarantine_text(c));
    }
    if (!is_serving(c)) {
        return explain_not_serving(c, e);
    }
    if (cluster_is_leader(c) && c->ready) {
        return 0;
    }
    if (!has_caught_up(c)) {
        (void)error_set(e, ERR_NOTREADY, "this node has not caught up since it started");
        error_hint(e, "use another node, or try again in a moment");
        return ERR_NOTREADY;
    }
    return 0;
}

int reads_state_open(struct cluster *c)
{
    c->reads_state = mem_zalloc(sizeof *c->reads_state);
    return c->reads_state != NULL ? 0 : ERR_NOMEM;
}

void reads_state_close(struct cluster *c) { mem_free(c->reads_state); }
