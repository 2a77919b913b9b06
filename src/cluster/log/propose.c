/* Proposes log entries on the leader, and decides when the leader is ready to do so.
 *
 * A new leader first commits an empty entry (a barrier) in its own term and applies its whole log.
 * Only then does it evaluate requests, provided that its clock agrees with the majority's. From
 * that point, each new entry is a barrier, a Raft configuration, or a batch of transactions that
 * this leader has evaluated. A batch changes the store at once, and the changes become permanent
 * when its entry commits.
 *
 * Each batch is opened and then either proposed or abandoned. When the Raft role or term changes,
 * the changes of committed batches become permanent, and all others are undone (invariant C4 in
 * cluster.h). A callback reports the undone batches.
 *
 * Invariants:
 * P1: own[] lists the proposed batches that are still pending, oldest first. Each corresponds to
 *     exactly one uncommitted group of changes in the store, and the store has no others.
 * P2: own[] is empty unless this node is the leader and the batches belong to the current term.
 * P3: Nothing is appended to the log while a batch is open, so a batch's index is known when it is
 *     opened. */
#define LOG_MODULE "cluster"

#include "cluster/log/cluster_log.h"

#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/core/core_mark.h"
#include "cluster/core/feature.h"
#include "cluster/core/leader_number.h"
#include "cluster/core/level_hold.h"
#include "cluster/core/peers.h"
#include "cluster/log/log_state.h"
#include "cluster/raft/driver.h"
#include "cluster/time_leap.h"

bool batch_is_open(const struct cluster *c) { return c->log_state->batch; }

unsigned batches_in_flight(const struct cluster *c) { return c->log_state->own_count; }

bool is_oldest_own_batch(const struct cluster *c, uint64_t index)
{
    return c->log_state->own_count > 0 && c->log_state->own[0].index == index;
}

void pop_own_batch(struct cluster *c)
{
    struct log_state *state = c->log_state;
    ASSERT(state->own_count > 0);
    state->own_count--;
    memmove(state->own, state->own + 1, state->own_count * sizeof state->own[0]);
}

/* The state hashes (digests) of those batches are discarded too, because they describe states that
 * never committed. */
void propose_undo(struct cluster *c)
{
    struct log_state *state = c->log_state;
    if (state->own_count == 0) {
        return;
    }
    /* Remember the lowest undone index, which the `undone` callback reports later. */
    if (!state->undone_pending || state->own[0].index < state->undone_first) {
        state->undone_first = state->own[0].index;
    }
    state->undone_pending = true;
    for (unsigned i = 0; i < state->own_count; i++) {
        digest_forget(c, state->own[i].index);
    }
    state->own_count = 0;
    store_undo_all(c->store);
}

void propose_notify_undone(struct cluster *c)
{
    struct log_state *state = c->log_state;
    if (!state->undone_pending) {
        return;
    }
    state->undone_pending = false;
    if (c->o.on.undone != NULL) {
        c->o.on.undone(c->o.arg, state->undone_first);
    }
    c->run_again = true; /* The callback may have created more work. */
}

void propose_state_changed(struct cluster *c, bool led)
{
    struct log_state *state = c->log_state;
    c->ready = false;
    state->ready_wanted = true; /* Call the `ready` callback once the node is ready again. */
    state->barrier_sent = false;
    write_probe_reset(c); /* Discard the pending test writes of the `health` command. */
    if (!led) {
        return;
    }
    ASSERT(!state->batch);
    apply_own_committed(c);
    propose_undo(c);
}

/* ---- Readiness ----------------------------------------------------------------- */

/* Appends an empty entry (a barrier) unless the log already ends with an entry of the current term.
 * A new leader needs such an entry to learn what is committed, but libraft does not always append
 * one (workaround 5 in docs/internals/raft.md). */
static void submit_barrier(struct cluster *c)
{
    if (c->log_state->barrier_sent ||
        log_cache_term(&c->log, log_cache_last(&c->log)) == raft_current_term(&c->raft)) {
        return;
    }
    /* If submitting fails, the flag stays false and the next call tries again. */
    c->log_state->barrier_sent = driver_submit_barrier(c) == 0;
}

static bool pipeline_has_slot(const struct cluster *c)
{
    return c->log_state->own_count < PIPELINE_ENTRIES_MAX;
}

/* Returns 0 if this node is the leader, has applied its whole log, and has a clock that agrees with
 * the majority's. */
static int check_ready(struct cluster *c, struct error *e)
{
    if (!cluster_is_leader(c)) {
        return error_set(e, ERR_NOTLEADER, "this node is not the leader");
    }
    if (!c->ready) {
        return error_set(e, ERR_NOTREADY, "the leader is still taking over");
    }
    bool clock_differs = false;
    int64_t median = 0;
    if (clock_agrees(c, &clock_differs, &median) != 0) {
        return error_set(e, ERR_NOTREADY, "%s",
                         clock_differs ? "the leader's clock differs from the majority's"
                                       : "the clocks of a majority have not been compared yet");
    }
    return 0;
}

/* Returns whether a majority of the voters report free disk space. If fewer than a majority are
 * connected, it skips this check and returns true. */
static bool majority_has_space(const struct cluster *c)
{
    /* `up` counts the connected voters, and with_space counts those that have disk space. This node
     * is one of the voters. */
    unsigned up = 1, with_space = journal_has_space(c->journal) ? 1 : 0;
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (peer_is_live_voter(c, p)) {
            up++;
            with_space += (p->vitals.disk & DISK_FULL) == 0 ? 1 : 0;
        }
    }
    unsigned majority = voters_count(c) / 2 + 1;
    return up < majority || with_space >= majority;
}

/* Returns 0 if this node can open a new batch of transactions. The node must pass check_ready() and
 * must not be transferring leadership. There must be fewer than PIPELINE_ENTRIES_MAX uncommitted
 * entries, and the leader's disk must keep up with the writes. */
static int check_can_open(struct cluster *c, struct error *e)
{
    int rv = check_ready(c, e);
    if (rv != 0) {
        return rv;
    }
    if (raft_transferee(&c->raft) != 0 || is_transferring_to_stop(c)) {
        /* During a transfer, libraft would reject the entry with a misleading "not leader". */
        return error_set(e, ERR_BUSY, "leadership is being transferred");
    }
    if (!pipeline_has_slot(c)) {
        return error_set(e, ERR_BUSY, "%d entries are in flight", PIPELINE_ENTRIES_MAX);
    }
    if (appends_bytes(c) >= UNSTORED_BYTES_MAX) {
        return error_set(e, ERR_BUSY, "%d MiB are waiting to be written to the leader's disk",
                         UNSTORED_BYTES_MAX / (1024 * 1024));
    }
    return 0;
}

/* Commands are rejected while a little disk space is still left. That reserve is for Raft's own
 * entries and the cluster's records, so that the members can still be changed. */
static int check_space(const struct cluster *c, struct error *e)
{
    if (!journal_has_space(c->journal)) {
        error_set(e, ERR_NOSPACE, "the leader's disk is full");
        error_hint(e, "reads still work; free some disk space, and writes resume automatically");
        return ERR_NOSPACE;
    }
    if (!majority_has_space(c)) {
        /* This leader's own disk has space, but too few other voters have space for the entry to
         * reach a majority. */
        error_set(e, ERR_NOSPACE, "the disks of too many nodes are full");
        error_hint(
            e, "reads still work; free some space on those disks, and writes resume automatically");
        return ERR_NOSPACE;
    }
    return 0;
}

int check_writable_level(const struct cluster *c, struct error *e)
{
    if (cluster_feature_level(c) >= FEATURE_LEVEL_MIN) {
        return 0;
    }
    int rv = level_hold_check(c, e);
    return rv != 0 ? rv
                   : error_set(e, ERR_NOTREADY, "the leader is still raising the feature level");
}

/* Like check_can_open(), for a batch of commands. */
static int check_can_run_commands(struct cluster *c, struct error *e)
{
    int rv = check_can_open(c, e);
    rv = rv != 0 ? rv : check_space(c, e);
    rv = rv != 0 ? rv : check_writable_level(c, e);
    if (rv == 0 && core_mark_is_set(c->store) != c->o.is_core_alone) { /* Invariant CM1. */
        return error_set(e, ERR_NOTREADY, "the cluster is changing to the full program");
    }
    return rv;
}

void propose_run(struct cluster *c)
{
    if (!cluster_is_leader(c)) {
        return;
    }
    if (!c->ready) {
        submit_barrier(c);
        if (is_halted(c)) {
            return;
        }
        uint64_t last = log_cache_last(&c->log);
        c->ready = c->applied == last && log_cache_term(&c->log, last) == c->raft.current_term;
        if (c->ready) {
            caught_up_as_leader(c);
        }
    }
    bool clock_differs = false;
    int64_t majority_offset_ms = 0;
    if (clock_agrees(c, &clock_differs, &majority_offset_ms) != 0 && clock_differs) {
        transfer_for_bad_clock(c, majority_offset_ms);
        return;
    }
    if (c->log_state->ready_wanted && check_can_run_commands(c, NULL) == 0) {
        c->log_state->ready_wanted = false;
        if (c->o.on.ready != NULL) {
            c->o.on.ready(c->o.arg);
        }
        c->run_again = true; /* The callback may have created more work. */
    }
}

/* ---- Public API ------------------------------------------------------------------------------ */

bool cluster_is_ready_leader(struct cluster *c) { return check_ready(c, NULL) == 0; }

static int open_batch(struct cluster *c, int (*check)(struct cluster *, struct error *),
                      uint64_t *index, uint64_t *time_ms, struct error *e)
{
    struct log_state *state = c->log_state;
    ASSERT(!state->batch);
    int rv = check(c, e);
    if (rv != 0) {
        state->ready_wanted = true;
        return rv;
    }
    uint64_t wall = c->env->ops->wall_ms(c->env), newest = store_time_ms(c->store);
    *index = log_cache_last(&c->log) + 1;
    /* The store's time never goes backward, and leaps only in the batch that records the leap. */
    bool hides_leap = check != check_can_run_commands && cluster_new_leap(c).to_ms != 0;
    *time_ms = newest > wall || hides_leap ? newest : wall;
    state->batch = true;
    state->batch_index = *index;
    state->batch_digest = store_digest(c->store);
    store_group_begin(c->store, *time_ms, *index);
    return 0;
}

int cluster_batch_open(struct cluster *c, uint64_t *index, uint64_t *time_ms, struct error *e)
{
    return open_batch(c, check_can_run_commands, index, time_ms, e);
}

int batch_open_internal(struct cluster *c, uint64_t *index, uint64_t *time_ms, struct error *e)
{
    return open_batch(c, check_can_open, index, time_ms, e);
}

uint64_t cluster_batch_digest(const struct cluster *c)
{
    ASSERT(c->log_state->batch);
    return c->log_state->batch_digest;
}

/* Validates an entry before it is proposed. The entry must carry the hash (digest) that the store
 * had when the current batch began. A wrong hash would make all followers stop applying the log. */
static int check_entry(const struct cluster *c, const struct buf *entry, struct error *e)
{
    struct reader r;
    struct entry_head head;
    /* An encoded entry is never empty, so an empty buffer also counts as a failed allocation. */
    if (entry->failed || entry->len == 0) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    if (entry->len > ENTRY_BYTES_MAX) {
        return error_set(e, ERR_TOOBIG, "one entry holds at most %d bytes", ENTRY_BYTES_MAX);
    }
    if (entry_open(&r, entry->data, entry->len, &head, e) != 0 ||
        head.digest_before != c->log_state->batch_digest) {
        return error_set(e, ERR_INTERNAL, "the entry does not belong to the open batch");
    }
    if (!cluster_is_leader(c)) {
        return error_set(e, ERR_NOTLEADER, "this node is no longer the leader");
    }
    return 0;
}

/* Submits the open batch to Raft as a log entry, and takes ownership of `entry`. `internal` is true
 * for a batch that the cluster module itself created. No client waits for such a batch. On failure,
 * the batch's changes to the store are undone. */
static int propose_batch(struct cluster *c, struct buf *entry, bool internal, struct error *e)
{
    struct log_state *state = c->log_state;
    ASSERT(state->batch);
    state->batch = false;
    leader_number_record(c, entry);
    int rv = check_entry(c, entry, e);
    if (rv != 0) {
        buf_free(entry);
        store_group_cancel(c->store);
        return rv;
    }
    /* Nothing was appended to the log while the batch was open (invariant P3). */
    ASSERT(log_cache_last(&c->log) + 1 == state->batch_index);
    size_t len = entry->len;
    if (len >= BATCH_BYTES_SOFT * 2) {
        /* The followers are silent until the entry begins to arrive, so give them a whole election
         * timeout before libraft checks its contact with them. */
        cluster_still_busy(c);
        c->raft.election_timer_start = now_ms(c);
    }
    const void *data = entry->data;
    struct log_payload *payload = payload_of_buf(entry);
    rv = driver_submit(c, RAFT_COMMAND, payload, data, len);
    cluster_schedule(c);
    if (rv != 0) {
        payload_unref(payload);
        store_group_cancel(c->store);
        if (rv != RAFT_NOTLEADER) {
            driver_check(c, rv, "proposal");
        }
        return error_set(e, ERR_NOTLEADER, "this node is no longer the leader");
    }
    /* Finish the batch. Its changes stay applied, but can be undone until its log entry commits. */
    store_group_seal(c->store);
    digest_remember(c, state->batch_index, state->batch_digest);
    state->own[state->own_count].index = state->batch_index;
    state->own[state->own_count].term = c->raft.current_term;
    state->own[state->own_count].internal = internal;
    state->own_count++;
    state->ready_wanted = true;
    return 0;
}

int cluster_batch_propose(struct cluster *c, struct buf *entry, struct error *e)
{
    return propose_batch(c, entry, /*internal=*/false, e);
}

int propose_internal(struct cluster *c, struct buf *entry, struct error *e)
{
    return propose_batch(c, entry, /*internal=*/true, e);
}

void cluster_batch_abandon(struct cluster *c)
{
    ASSERT(c->log_state->batch);
    c->log_state->batch = false;
    store_group_cancel(c->store);
    cluster_schedule(c);
}

/* ---- Setup and teardown ---------------------------------------------------------------------- */

int log_state_open(struct cluster *c)
{
    c->log_state = mem_zalloc(sizeof *c->log_state);
    if (c->log_state == NULL) {
        return ERR_NOMEM;
    }
    /* Call the `ready` callback as soon as this node can accept its first batch of writes. */
    c->log_state->ready_wanted = true;
    return apply_wait_open(c);
}

void log_state_close(struct cluster *c)
{
    if (c->log_state != NULL) {
        apply_wait_close(c);
        mem_free(c->log_state);
    }
}
