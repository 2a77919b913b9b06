/* Transfers leadership to another voter. This happens on request, if the leader's clock is wrong or
 * its disk is failing, if it lacks a plugin, or if the operator has asked it not to lead
 * (draining).
 *
 * One ranking chooses the successor for all of these. A leader gives way by itself only to a node
 * that ranks higher, so two nodes never pass leadership back and forth.
 *
 * libraft tells the chosen voter to start an election as soon as that voter has the whole log. The
 * transfer succeeds when another node leads. The leader accepts no writes meanwhile, so it pauses
 * between attempts that fail. */
#define LOG_MODULE "cluster"

#include "cluster/log/cluster_log.h"

#include "base/log.h"
#include "cluster/core/core.h"
#include "cluster/core/peers.h"
#include "cluster/log/log_state.h"
#include "cluster/quorum.h"
#include "cluster/raft/driver.h"

#define CLOCK_LOG_MS        10000 /* Minimum interval between log lines about a wrong clock. */
/* The pause after a failed transfer doubles from one election timeout up to this many. */
#define PAUSE_ELECTIONS_MAX 8u
/* The slowest write for which a transfer allows, as in raft/election_wait.c. */
#define WRITE_MS_MAX        2000u

/* Returns true if a peer, or this node if `p` is NULL, does not campaign. */
static bool is_in_doubt(const struct cluster *c, const struct cluster_peer *p)
{
    if (p == NULL) {
        return c->mismatch_index != 0;
    }
    return p->vitals.mismatch_index != 0 || p->vitals.role == ROLE_QUARANTINED;
}

/* What makes a node a worse leader: without a plugin only some work fails, a draining node is about
 * to stop, with a failing disk it leads not for long, with a wrong clock it takes no writes, and
 * with a state in doubt it serves nothing. */
enum { UNFIT_PLUGIN = 1, UNFIT_DRAINING = 2, UNFIT_DISK = 4, UNFIT_CLOCK = 8, UNFIT_STATE = 16 };

/* Ranks a peer, or this node if `p` is NULL. The lower, the better it can lead. */
static unsigned unfitness(const struct cluster *c, const struct cluster_peer *p)
{
    const bool has_bad_disk =
        p != NULL ? p->vitals.disk != 0 : !journal_has_space(c->journal) || writes_hang(c);
    const bool is_draining = p != NULL ? p->vitals.draining != 0 : c->draining;
    const bool lacks_plugin = p != NULL ? p->vitals.lacks_plugin != 0 : c->lacks_plugin;
    return (is_in_doubt(c, p) ? UNFIT_STATE : 0u) + (clock_is_wrong(c, p) ? UNFIT_CLOCK : 0u) +
           (has_bad_disk ? UNFIT_DISK : 0u) + (is_draining ? UNFIT_DRAINING : 0u) +
           (lacks_plugin ? UNFIT_PLUGIN : 0u);
}

struct successor {
    const struct cluster_peer *peer; /* NULL if there is none. */
    enum quorum_prospect prospect;
    unsigned unfitness;
    raft_index match;
};

static bool runs_all_plugins(const struct successor *s)
{
    return (s->peer->vitals.policy_state & PLUGIN_UNUSABLE) == 0;
}

static bool is_better(const struct successor *a, const struct successor *b)
{
    if ((a->prospect == PROSPECT_LOSES) != (b->prospect == PROSPECT_LOSES)) {
        return b->prospect == PROSPECT_LOSES;
    }
    if (a->unfitness != b->unfitness) {
        return a->unfitness < b->unfitness;
    }
    /* A node does not report UNFIT_PLUGIN if a drain leaves no majority that runs the plugin. */
    if (runs_all_plugins(a) != runs_all_plugins(b)) {
        return runs_all_plugins(a);
    }
    return a->prospect != b->prospect ? a->prospect > b->prospect : a->match > b->match;
}

/* The choice is not left to libraft, because libraft would pick any voter, even a disconnected one,
 * when no voter has the whole log. */
static struct successor best_successor(struct cluster *c)
{
    struct successor best = { .prospect = PROSPECT_LOSES };
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        struct successor next = { .peer = p };
        if (!peer_is_live_voter(c, p) || is_in_doubt(c, p) ||
            raft_match_index(&c->raft, p->node_id, &next.match) != 0) {
            continue;
        }
        next.prospect = quorum_prospect_of(c, p->node_id, /*stored_index=*/0);
        next.unfitness = unfitness(c, p);
        if (best.peer == NULL || is_better(&next, &best)) {
            best = next;
        }
    }
    return best;
}

uint64_t transfer_choose_target(struct cluster *c)
{
    const struct successor best = best_successor(c);
    return best.peer != NULL ? best.peer->node_id : 0;
}

uint64_t transfer_choose_fitter(struct cluster *c)
{
    const struct successor best = best_successor(c);
    const bool is_fitter = best.prospect != PROSPECT_LOSES && best.unfitness < unfitness(c, NULL);
    return is_fitter ? best.peer->node_id : 0;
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
    if (rank >= UNFIT_DISK) {
        return "has a full or hanging disk and would transfer leadership back";
    }
    return rank >= UNFIT_DRAINING ? "is draining and would transfer leadership back"
                                  : "cannot run stored code and would transfer leadership back";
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

/* libraft gives a transfer one election timeout. A successor needs up to two writes to catch up,
 * and two more to store its vote, so each of these steps gets that time and a timeout (workaround 7
 * in docs/internals/raft.md). An entry appended during the second step would make it lose. */
static void allow_for_successors_disk(struct cluster *c)
{
    struct log_state *state = c->log_state;
    const struct raft_server *s = member_by_id(c, raft_transferee(&c->raft));
    const struct cluster_peer *p = s != NULL ? peer_find(c, s->address) : NULL;
    if (p == NULL || !peer_is_live_voter(c, p) || (p->vitals.disk & DISK_HANGS) != 0) {
        return;
    }
    if (state->attempt == ATTEMPT_CATCHING_UP && c->raft.leader_state.transferring) {
        state->attempt = ATTEMPT_ELECTING;
        state->step_began_ms = now_ms(c);
    }
    const uint64_t write_ms = p->vitals.write_us / 1000;
    const uint64_t start_ms =
        state->step_began_ms + 2 * (write_ms < WRITE_MS_MAX ? write_ms : WRITE_MS_MAX);
    /* libraft's clock stands at its last event, and the start must not be later than that. */
    if (start_ms > c->raft.leader_state.transfer_start) {
        c->raft.leader_state.transfer_start = start_ms < c->raft.now ? start_ms : c->raft.now;
    }
}

static void begin_pause(struct cluster *c)
{
    struct log_state *state = c->log_state;
    const uint64_t longest_ms = (uint64_t)PAUSE_ELECTIONS_MAX * c->election_ms;
    const bool has_failed_lately =
        state->pause_ms != 0 && now_ms(c) < state->pause_end_ms + longest_ms;
    if (!has_failed_lately) {
        state->pause_ms = c->election_ms;
    } else if (state->pause_ms < longest_ms) {
        state->pause_ms *= 2;
    }
    state->pause_end_ms = now_ms(c) + state->pause_ms;
}

/* An attempt has also failed if this node has won the election that the attempt caused. */
static void follow_attempt(struct cluster *c, raft_id leader)
{
    struct log_state *state = c->log_state;
    if (leader != 0 && leader != c->raft.id) {
        state->attempt = ATTEMPT_ENDED;
        state->pause_ms = state->pause_end_ms = 0;
    }
    if (state->attempt == ATTEMPT_ENDED || !cluster_is_leader(c)) {
        return;
    }
    if (raft_transferee(&c->raft) != 0) {
        allow_for_successors_disk(c);
    } else if (c->ready) {
        state->attempt = ATTEMPT_ENDED;
        begin_pause(c);
    }
}

void transfer_run(struct cluster *c)
{
    raft_id leader = 0;
    const char *address = NULL;
    if (has_cluster(c)) {
        raft_leader(&c->raft, &leader, &address);
    }
    follow_attempt(c, leader);
    if (!c->log_state->transferring) {
        return;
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
    state->attempt = ATTEMPT_CATCHING_UP;
    state->step_began_ms = now_ms(c);
    state->transfer_cb = cb;
    state->transfer_arg = arg;
    state->transfer_deadline_ms = now_ms(c) + 2u * c->election_ms;
}

bool transfer_can_start(const struct cluster *c)
{
    const struct log_state *state = c->log_state;
    if (state->transferring || raft_transferee(&c->raft) != 0) {
        return false;
    }
    if (unfitness(c, NULL) >= UNFIT_CLOCK) {
        return true; /* This leader would accept no writes in a pause. */
    }
    return state->attempt == ATTEMPT_ENDED && now_ms(c) >= state->pause_end_ms;
}
