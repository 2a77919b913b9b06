/* Transfers leadership to another voter. This happens on request, if the leader's clock is wrong or
 * its disk is failing, or if the operator has asked the node not to lead (draining).
 *
 * One ranking chooses the successor for all of these. A leader gives way by itself only to a node
 * that ranks higher, so two nodes never pass leadership back and forth.
 *
 * libraft tells the chosen voter to start an election as soon as that voter has the whole log. The
 * transfer succeeds when another node leads, and fails after at most two election timeouts. */
#define LOG_MODULE "cluster"

#include "cluster/log/cluster_log.h"

#include "base/log.h"
#include "cluster/core/core.h"
#include "cluster/core/peers.h"
#include "cluster/log/log_state.h"
#include "cluster/raft/driver.h"

#define CLOCK_LOG_MS 10000 /* Minimum interval between log lines about a wrong clock. */

/* Returns true if a peer, or this node if `p` is NULL, does not campaign. */
static bool is_in_doubt(const struct cluster *c, const struct cluster_peer *p)
{
    if (p == NULL) {
        return c->mismatch_index != 0;
    }
    return p->vitals.mismatch_index != 0 || p->vitals.role == ROLE_QUARANTINED;
}

/* What makes a node a worse leader: draining is only a wish, with a failing disk it leads not for
 * long, with a wrong clock it takes no writes, and with a state in doubt it serves nothing. */
enum { UNFIT_DRAINING = 1, UNFIT_DISK = 2, UNFIT_CLOCK = 4, UNFIT_STATE = 8 };

/* Ranks a peer, or this node if `p` is NULL. The lower, the better it can lead. */
static unsigned unfitness(const struct cluster *c, const struct cluster_peer *p)
{
    const bool has_bad_disk =
        p != NULL ? p->vitals.disk != 0 : !journal_has_space(c->journal) || appends_hang(c);
    const bool is_draining = p != NULL ? p->vitals.draining != 0 : c->draining;
    return (is_in_doubt(c, p) ? UNFIT_STATE : 0u) + (clock_is_wrong(c, p) ? UNFIT_CLOCK : 0u) +
           (has_bad_disk ? UNFIT_DISK : 0u) + (is_draining ? UNFIT_DRAINING : 0u);
}

/* The choice is not left to libraft, because libraft would pick any voter, even a disconnected one,
 * when no voter has the whole log. */
static const struct cluster_peer *best_successor(const struct cluster *c)
{
    const struct cluster_peer *best = NULL;
    uint64_t best_match = 0;
    unsigned best_rank = 0;
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        raft_index match = 0;
        if (!peer_is_live_voter(c, p) || is_in_doubt(c, p) ||
            raft_match_index(&c->raft, p->node_id, &match) != 0) {
            continue;
        }
        const unsigned rank = unfitness(c, p);
        if (best == NULL || rank < best_rank || (rank == best_rank && match > best_match)) {
            best = p;
            best_match = match;
            best_rank = rank;
        }
    }
    return best;
}

uint64_t transfer_choose_target(const struct cluster *c)
{
    const struct cluster_peer *best = best_successor(c);
    return best != NULL ? best->node_id : 0;
}

uint64_t transfer_choose_fitter(const struct cluster *c)
{
    const struct cluster_peer *best = best_successor(c);
    return best != NULL && unfitness(c, best) < unfitness(c, NULL) ? best->node_id : 0;
}

const char *transfer_objection(const struct cluster *c, const struct cluster_peer *p)
{
    const unsigned rank = unfitness(c, p);
    if (rank <= unfitness(c, NULL)) {
        return NULL;
    }
    if (rank >= UNFIT_STATE) {
        return "is quarantined, or its state does not match the log";
    }
    if (rank >= UNFIT_CLOCK) {
        return "has a wrong clock and would transfer leadership back";
    }
    return rank >= UNFIT_DISK ? "has a full or hanging disk and would transfer leadership back"
                              : "is draining and would transfer leadership back";
}

void transfer_for_bad_clock(struct cluster *c, int64_t median_ms)
{
    if (log_allowed(&c->log_state->clock_log, now_ms(c), CLOCK_LOG_MS)) {
        log_error("this node's clock differs from the majority's by %lld ms, so it accepts no "
                  "writes and is transferring leadership; correct the clock",
                  (long long)-median_ms);
    }
    if (transfer_can_start(c) && transfer_choose_fitter(c) != 0) {
        cluster_transfer(c, "", NULL, NULL);
    }
}

static void transfer_finish(struct cluster *c, int status)
{
    struct log_state *state = c->log_state;
    cluster_read_cb cb = state->transfer_cb;
    state->transferring = false;
    state->transfer_cb = NULL;
    /* Request the `ready` callback, because this node can accept proposals again if it is still the
     * leader. */
    state->ready_wanted = true;
    if (cb != NULL) {
        cluster_defer_callback(c, cb, state->transfer_arg, status);
    }
}

void transfer_run(struct cluster *c)
{
    if (!c->log_state->transferring) {
        return;
    }
    raft_id leader = 0;
    const char *address = NULL;
    if (has_cluster(c)) {
        raft_leader(&c->raft, &leader, &address);
    }
    if (is_halted(c) || is_quarantined(c)) {
        transfer_finish(c, ERR_CANCELED);
    } else if (leader != 0 && leader != c->raft.id) {
        transfer_finish(c, 0);
    } else if ((cluster_is_leader(c) && raft_transferee(&c->raft) == 0) ||
               now_ms(c) >= c->log_state->transfer_deadline_ms) {
        /* libraft has given up the transfer, or the deadline has passed. */
        transfer_finish(c, ERR_NOQUORUM);
    }
}

void cluster_transfer(struct cluster *c, const char *address, cluster_read_cb cb, void *arg)
{
    struct log_state *state = c->log_state;
    cluster_schedule(c);
    if (!cluster_is_leader(c)) {
        cluster_defer_callback(c, cb, arg, ERR_NOTLEADER);
        return;
    }
    if (state->transferring || raft_transferee(&c->raft) != 0) {
        cluster_defer_callback(c, cb, arg, ERR_BUSY);
        return;
    }
    bool has_target = address[0] != '\0';
    const struct raft_server *target = has_target ? member_by_address(c, address) : NULL;
    uint64_t target_id = target != NULL ? target->id : 0;
    if (has_target && (target_id == 0 || target_id == c->raft.id || !is_voter(c, target_id))) {
        /* A transfer to this node itself succeeds at once. Any other target must be a voter. */
        cluster_defer_callback(c, cb, arg, target_id == c->raft.id ? 0 : ERR_BADARG);
        return;
    }
    struct raft_event event = { .type = RAFT_TRANSFER };
    event.transfer.server_id = target_id != 0 ? target_id : transfer_choose_target(c);
    int rv = driver_step(c, &event);
    if (rv != 0) {
        cluster_defer_callback(c, cb, arg, rv == RAFT_NOTFOUND ? ERR_NOTFOUND : ERR_NOTLEADER);
        return;
    }
    state->transferring = true;
    state->transfer_cb = cb;
    state->transfer_arg = arg;
    state->transfer_deadline_ms = now_ms(c) + 2u * c->election_ms;
}

bool transfer_can_start(const struct cluster *c)
{
    return !c->log_state->transferring && raft_transferee(&c->raft) == 0;
}
