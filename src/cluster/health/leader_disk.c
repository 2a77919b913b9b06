/* Transfers leadership away from a leader whose disk is stalled or full.
 *
 * Entries commit without the leader's disk as long as a majority of the other nodes stores them. A
 * leader with a stalled disk would therefore keep leading, but reject all writes once
 * UNSTORED_BYTES_MAX bytes are pending. A leader with a full disk rejects them immediately, even if
 * the others have space. As a follower, the same node merely lags.
 *
 * The transfer starts when an append hangs, or the disk has been full for FULL_MS. A failed
 * transfer is retried after TRY_ELECTIONS election timeouts.
 *
 * Invariants:
 * 1: Leadership is transferred only if a majority without this node is connected, reports healthy
 *    disks, and has stored all committed entries and the stalled append. Nodes that share one disk,
 *    or that are all full, therefore do not pass leadership around in circles. */
#define LOG_MODULE "cluster"

#include "cluster/health/health.h"

#include "base/log.h"
#include "cluster/core/core.h"
#include "cluster/core/peers.h"
#include "cluster/health/health_state.h"
#include "cluster/log/cluster_log.h"
#include "cluster/raft/driver.h"

/* The minimum time between attempts to transfer leadership, in election timeouts. */
#define TRY_ELECTIONS 10u
/* A leader with a full disk waits this long before it transfers leadership. That gives the other
 * nodes time to report the state of their own disks, which they do once a second. */
#define FULL_MS       3000
/* A stalled write takes the cluster out of service only after this long. */
#define STUCK_US      10000000

uint64_t disk_state(const struct cluster *c)
{
    return (journal_has_space(c->journal) ? 0 : DISK_FULL) | (appends_hang(c) ? DISK_HANGS : 0);
}

int cluster_check_disks(struct cluster *c, struct error *e)
{
    struct cluster_status st;
    const struct cluster_member *troubled = NULL;
    unsigned voters = 0, healthy = 0;
    cluster_status(c, &st);
    for (size_t i = 0; i < st.members_count; i++) {
        const struct cluster_member *m = &st.members[i];
        bool is_live_voter = m->voter && (m->self || m->reachable);
        bool is_stuck = (m->vitals.disk & DISK_HANGS) != 0 && m->vitals.write_us > STUCK_US;
        bool has_trouble = is_stuck || (m->vitals.disk & DISK_FULL) != 0;
        voters += m->voter;
        healthy += is_live_voter && !has_trouble;
        troubled = is_live_voter && has_trouble ? m : troubled;
    }
    if (troubled == NULL || healthy > voters / 2) {
        return 0;
    }
    return error_set(e, ERR_NOSPACE, "%s: the disk %s, so the cluster accepts no writes",
                     troubled->address,
                     (troubled->vitals.disk & DISK_FULL) != 0 ? "is full" : "does not respond");
}

static bool peer_has_stored(const struct cluster *c, const struct cluster_peer *p, uint64_t up_to)
{
    raft_index match = 0;
    /* vitals.disk holds the DISK_* problem flags that the peer last reported. */
    return peer_is_live_voter(c, p) && p->vitals.disk == 0 &&
           raft_match_index(&c->raft, p->node_id, &match) == 0 && match >= up_to;
}

/* Returns true if the other nodes could continue without this leader. A majority of the voters must
 * have healthy disks and an up-to-date log, and the voter that would lead next must be among
 * them. */
static bool others_can_take_over(const struct cluster *c)
{
    /* A follower counts as up to date if it has stored the log up to the index `up_to`. */
    uint64_t up_to = c->commit;
    uint64_t next_leader_id = transfer_choose_fitter(c);
    unsigned healthy = 0;
    bool next_is_healthy = false;
    /* If this node's disk has stalled while writing an entry, count only the followers that have
     * stored that entry. The disks of the other followers might have stalled too. */
    if (appends_hang(c) && appends_oldest(c) > up_to) {
        up_to = appends_oldest(c);
    }
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (peer_has_stored(c, p, up_to)) {
            healthy++;
            next_is_healthy = next_is_healthy || p->node_id == next_leader_id;
        }
    }
    return next_is_healthy && healthy > voters_count(c) / 2;
}

/* Returns true if the disk has been full for at least FULL_MS. Also records when the disk became
 * full, so this function must be called regularly. */
static bool disk_stays_full(struct cluster *c)
{
    struct health_state *state = c->health_state;
    if (journal_has_space(c->journal)) {
        state->full_since_ms = 0;
        return false;
    }
    if (state->full_since_ms == 0) {
        state->full_since_ms = now_ms(c);
    }
    return now_ms(c) - state->full_since_ms >= FULL_MS;
}

static bool may_try_transfer(const struct cluster *c)
{
    return transfer_can_start(c) &&
           (c->health_state->disk_tried_ms == 0 ||
            now_ms(c) - c->health_state->disk_tried_ms >= (uint64_t)TRY_ELECTIONS * c->election_ms);
}

void disk_run(struct cluster *c)
{
    if (!cluster_is_leader(c) || is_transferring_to_stop(c)) {
        c->health_state->full_since_ms = 0;
        return;
    }
    bool full = disk_stays_full(c);
    bool disk_is_bad = full || appends_hang(c);
    if (!disk_is_bad || !may_try_transfer(c) || !others_can_take_over(c)) {
        return;
    }
    c->health_state->disk_tried_ms = now_ms(c);
    if (appends_hang(c)) {
        log_warn("this node's disk has not finished a write for %llu ms; transferring leadership",
                 (unsigned long long)appends_age_ms(c));
    } else {
        log_warn("this node's disk is full and other nodes have space; transferring leadership");
    }
    cluster_transfer(c, "", NULL, NULL); /* "" selects the best voter. */
}
