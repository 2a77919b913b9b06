/* Passes events to raft_step() and performs the updates that it returns.
 *
 * An event is a message, a timeout, a completed write or a submitted entry. The updates are always
 * performed in this order:
 *
 * 1. Write the term and the vote to the journal (raft_send.c).
 * 2. Truncate the log and append entries, in memory and in the journal (raft_append.c).
 * 3. Start installing a snapshot.
 * 4. Send messages (pacing.c and raft_send.c).
 * 5. Notify the other submodules of a new role, term or commit index.
 * 6. Arm the timer for the next deadline (raft_timer.c).
 *
 * The leader's own write thus runs in parallel with replication, so its fsync does not add to the
 * round trip.
 *
 * A failed journal write is fatal for the node. So is any libraft error other than a rejected
 * submission.
 *
 * Invariants:
 * D1: The term and the vote reach the journal before any later append. Messages from the same or a
 *     later call of raft_step() are sent only after the term and the vote are durable (invariant C2
 *     in cluster.h).
 * D2: The term and the vote are always written together, and a vote is never cleared while the term
 *     stays the same. */
#define LOG_MODULE "cluster"

#include "cluster/raft/driver.h"

#include <string.h>

#include "base/log.h"
#include "cluster/core/core.h"
#include "cluster/raft/raft_state.h"
#include "raftio/stages.h"

/* Limit on the unacknowledged bytes sent to one follower. It allows a few batches in flight, and is
 * well below the transport's queue limit. */
#define INFLIGHT_BYTES_MAX (16u * 1024 * 1024)
/* A follower may always have this many unacknowledged entries, even if their total size exceeds
 * INFLIGHT_BYTES_MAX. */
#define INFLIGHT_MIN       8

/* Sets libraft's limit on the number of unacknowledged entries per follower. The limit is derived
 * from the average entry size. */
static void limit_inflight(struct cluster *c)
{
    /* The average is at least 1, to avoid a division by zero. */
    uint64_t average = c->log.count > 0 ? c->log.bytes / c->log.count + 1 : 1;
    uint64_t n = INFLIGHT_BYTES_MAX / average;
    n = n > MESSAGE_ENTRIES_MAX ? MESSAGE_ENTRIES_MAX : n;
    n = n < INFLIGHT_MIN ? INFLIGHT_MIN : n;
    raft_set_max_inflight_entries(&c->raft, (unsigned)n);
}

/* Returns true if the event is a message from the leader of an older term. */
static bool event_is_stale(const struct cluster *c, const struct raft_event *event)
{
    if (event->type != RAFT_RECEIVE) {
        return false;
    }
    const struct raft_message *m = event->receive.message;
    return (m->type == RAFT_APPEND_ENTRIES && m->append_entries.term < c->raft.current_term) ||
           (m->type == RAFT_INSTALL_SNAPSHOT && m->install_snapshot.term < c->raft.current_term);
}

/* Call it after `event` has raised the term. libraft lets a follower keep the leader of the earlier
 * term until the new one sends something, so this node would report the two together. */
static void forget_former_leader(struct cluster *c, const struct raft_event *event)
{
    bool from_leader =
        event->type == RAFT_RECEIVE && (event->receive.message->type == RAFT_APPEND_ENTRIES ||
                                        event->receive.message->type == RAFT_INSTALL_SNAPSHOT);
    if (!from_leader && c->raft.state == RAFT_FOLLOWER) {
        c->raft.follower_state.current_leader.id = 0;
    }
}

static void state_changed(struct cluster *c)
{
    struct driver_state *state = c->driver_state;
    bool was_leader = state->state_seen == RAFT_LEADER,
         new_term = state->term_seen != c->raft.current_term;
    if (was_leader) {
        election_forget_delay(c);
    }
    state->state_seen = c->raft.state;
    state->term_seen = c->raft.current_term;
    c->run_again = true;
    c->announce->state_changed(c, was_leader, new_term);
}

static int run_step(struct cluster *c, struct raft_event *event)
{
    struct driver_state *state = c->driver_state;
    struct raft_update update;
    memset(&update, 0, sizeof update);
    event->time = now_ms(c);
    event->capacity = 0; /* libraft's own check for free disk space is not used. */
    bool stale = event_is_stale(c, event);
    limit_inflight(c);
    int rv = raft_step(&c->raft, event, &update);
    if (rv != 0) {
        return rv;
    }
    if (update.flags & (RAFT_UPDATE_CURRENT_TERM)) {
        forget_former_leader(c, event);
    }
    if (update.flags & ((RAFT_UPDATE_CURRENT_TERM) | (RAFT_UPDATE_VOTED_FOR))) {
        persist_vote(c);
    }
    if (update.flags & (RAFT_UPDATE_ENTRIES)) {
        persist_entries(c, update.entries.index, update.entries.batch, update.entries.n);
    }
    if (update.flags & (RAFT_UPDATE_SNAPSHOT)) {
        c->announce->snapshot_accepted(c, &update.snapshot.metadata);
    }
    if (update.flags & (RAFT_UPDATE_MESSAGES)) {
        for (unsigned i = 0; i < update.messages.n; i++) {
            pacing_send(c, &update.messages.batch[i], stale);
        }
    }
    const uint64_t commit = raft_commit_index(&c->raft);
    journal_note_commit(c->journal, commit < c->raft.last_stored ? commit : c->raft.last_stored);
    /* The calls below may run libraft again, which invalidates `update`.
     *
     * A role change must be handled before c->commit advances. A deposed leader uses c->commit to
     * decide which of its own entries were committed. The new leader may have replaced those
     * entries, so the new commit index would give the wrong answer. */
    if (c->raft.state != state->state_seen || c->raft.current_term != state->term_seen) {
        state_changed(c);
    }
    if (raft_commit_index(&c->raft) > c->commit) {
        c->commit = raft_commit_index(&c->raft);
        c->run_again = true;
        commit_advanced(c);
    }
    timer_arm(c);
    return 0;
}

int driver_step(struct cluster *c, struct raft_event *event)
{
    enum stage before = stage_enter(STAGE_ENCODE);
    int rv = run_step(c, event);
    stage_leave(before);
    return rv;
}

void driver_check(struct cluster *c, int rv, const char *what)
{
    if (rv == RAFT_SHUTDOWN) {
        c->announce->contradicted(
            c, "the leader's log contradicts an entry that this node has committed");
    } else if (rv != 0) {
        cluster_fail(c, /*stop_process=*/true, ERR_INTERNAL, "libraft rejected an event (%s): %s",
                     what, raft_strerror(rv));
    }
}

void driver_must_step(struct cluster *c, struct raft_event *event, const char *what)
{
    driver_check(c, driver_step(c, event), what);
}

int driver_submit(struct cluster *c, uint8_t type, struct log_payload *payload, const void *data,
                  size_t len)
{
    struct raft_entry entry = { .term = raft_current_term(&c->raft),
                                .type = (enum raft_entry_type)type,
                                .buf = { (void *)(uintptr_t)data, len },
                                .batch = payload->base };
    struct raft_event event = { .type = RAFT_SUBMIT };
    event.submit.entries = &entry;
    event.submit.n = 1;
    /* persist_entries() takes the payload from this field when libraft appends the entry. */
    c->driver_state->submitting = payload;
    int rv = driver_step(c, &event);
    c->driver_state->submitting = NULL;
    return rv;
}

int driver_submit_barrier(struct cluster *c)
{
    struct buf b = BUF_INIT;
    buf_put_u64(&b, 0);
    if (b.failed) {
        return RAFT_NOMEM;
    }
    uint8_t *data = b.data;
    struct log_payload *payload = payload_of_buf(&b);
    int rv = driver_submit(c, RAFT_BARRIER, payload, data, 8);
    if (rv != 0) {
        payload_unref(payload);
        if (rv != RAFT_NOTLEADER) {
            driver_check(c, rv, "barrier");
        }
    }
    return rv;
}
