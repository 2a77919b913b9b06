/* The loop around raft_step(): events in, updates out.
 *
 * An event (message, timeout, something persisted, something submitted) goes into libraft; what
 * comes out is carried out in one fixed order:
 *
 *   term and vote -> journal                                    raft_send.c
 *   truncation, then entries -> journal and the log in memory   raft_append.c
 *   snapshot to install -> announced
 *   messages -> transport                                       pacing.c, raft_send.c
 *   state, commit index -> announced
 *   next deadline -> timer                                      raft_timer.c
 *
 * The leader's append and the messages to the followers therefore travel at the same
 * time; a commit costs one sync beside one round trip, not one after the other.
 *
 * How it fails: the journal reports a failed write once and the node ends; an error of
 * libraft other than a refused submission ends the node too.
 *
 * Invariants
 *   D1 (C2) term and vote are handed to the journal before any later append (its queue
 *      keeps order), and no message of the same or a later step leaves before they are
 *      durable
 *   D2 term and vote change together and the vote of an unchanged term is never cleared:
 *      libraft sets both flags at once and we always write both */
#define LOG_MODULE "cluster"

#include "cluster/raft/raft_step.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/announcements.h"
#include "cluster/core/wake.h"
#include "cluster/raft/commit_notice.h"
#include "cluster/raft/pacing.h"
#include "cluster/raft/raft_append.h"
#include "cluster/raft/raft_send.h"
#include "cluster/raft/raft_timer.h"
#include "raftio/stages.h"

/* Unacknowledged bytes that libraft may send to one follower: a few batches ahead, well below
 * the transport's own queue limit. */
#define INFLIGHT_BYTES_MAX (16u * 1024 * 1024)
#define INFLIGHT_MIN       8 /* entries, however large */

static void limit_inflight(struct cluster *c)
{
    uint64_t average = c->log.count > 0 ? c->log.bytes / c->log.count + 1 : 1;
    uint64_t n = INFLIGHT_BYTES_MAX / average;
    n = n > MESSAGE_ENTRIES_MAX ? MESSAGE_ENTRIES_MAX : n;
    n = n < INFLIGHT_MIN ? INFLIGHT_MIN : n;
    raft_set_max_inflight_entries(&c->raft, (unsigned)n);
}

static bool event_is_stale(const struct cluster *c, const struct raft_event *event)
{
    if (event->type != RAFT_RECEIVE) {
        return false;
    }
    const struct raft_message *m = event->receive.message;
    return (m->type == RAFT_APPEND_ENTRIES && m->append_entries.term < c->raft.current_term) ||
           (m->type == RAFT_INSTALL_SNAPSHOT && m->install_snapshot.term < c->raft.current_term);
}

static void state_changed(struct cluster *c)
{
    struct raft_room *room = c->raft_room;
    bool led = room->state_seen == RAFT_LEADER, new_term = room->term_seen != c->raft.current_term;
    room->state_seen = c->raft.state;
    room->term_seen = c->raft.current_term;
    c->again = true;
    c->announce->state_changed(c, led, new_term);
}

static int run_step(struct cluster *c, struct raft_event *event)
{
    struct raft_room *room = c->raft_room;
    struct raft_update update;
    memset(&update, 0, sizeof update);
    event->time = now_ms(c);
    event->capacity = 0;
    bool stale = event_is_stale(c, event);
    limit_inflight(c);
    room->step_rejected = false;
    int rv = raft_step(&c->raft, event, &update);
    if (rv != 0) {
        return rv;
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
    /* From here on `update` is not touched: what follows may step again. The state comes
     * first: own groups count as committed by what this node knew while it led, never by
     * the commit index of the leader that has just replaced them. */
    if (c->raft.state != room->state_seen || c->raft.current_term != room->term_seen) {
        state_changed(c);
    }
    if (raft_commit_index(&c->raft) > c->commit) {
        c->commit = raft_commit_index(&c->raft);
        c->again = true;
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
    if (rv != 0) {
        cluster_fail(c, true, ERR_INTERNAL, "the consensus core refused an event (%s): %s", what,
                     raft_strerror(rv));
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
    c->raft_room->submitting = payload;
    int rv = driver_step(c, &event);
    c->raft_room->submitting = NULL;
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
