/* Runs write probes, which are test commits that show the `health` command that the cluster accepts
 * writes.
 *
 * A probe commits a barrier, which is a log entry that changes no state. Any node can request a
 * probe, and then polls the leader for the result with the probe's ID. This uses the same mechanism
 * as a membership change (see members/member_request.c). Requests that arrive before the barrier
 * has committed share it, so at most one probe entry is uncommitted at a time. If the leader fails,
 * the next leader appends a new entry.
 *
 * Invariant: As long as a requester keeps polling, its slot in probes[] is not reused before it has
 * received the result. */
#define LOG_MODULE "cluster"

#include "cluster/log/cluster_log.h"

#include <string.h>

#include "cluster/log/log_state.h"
#include "cluster/raft/driver.h"

#define REQUESTER_GONE_MS 2000

/* Submits a barrier, which is a log entry that changes no state, and stores its log index in
 * *index. Returns false if that is not possible now. */
static bool submit_barrier(struct cluster *c, uint64_t *index)
{
    /* No entry can be submitted while the leader is collecting transactions for its next entry, or
     * while it is transferring leadership. */
    if (c->log_state->batch || raft_transferee(&c->raft) != 0) {
        return false;
    }
    *index = log_cache_last(&c->log) + 1;
    return driver_submit_barrier(c) == 0;
}

static struct write_probe *find_probe(struct cluster *c, uint64_t id)
{
    for (unsigned i = 0; i < PROBES_KEPT; i++) {
        if (c->log_state->probes[i].id == id) {
            return &c->log_state->probes[i];
        }
    }
    return NULL;
}

/* Returns a reusable element of the array `probes`, or NULL if all are in use. A probe tests
 * whether the cluster can commit a log entry. An element is reusable if it is empty, if its result
 * has been reported, or if the requester has stopped polling for the result. */
static struct write_probe *find_free_slot(struct cluster *c)
{
    struct log_state *state = c->log_state;
    /* Start at probe_next, just after the slot that was chosen last, so that the slots are reused
     * in rotation. */
    for (unsigned i = 0; i < PROBES_KEPT; i++) {
        struct write_probe *p = &state->probes[(state->probe_next + i) % PROBES_KEPT];
        if (p->id == 0 || p->reported || now_ms(c) - p->polled_ms >= REQUESTER_GONE_MS) {
            state->probe_next += i + 1;
            return p;
        }
    }
    return NULL;
}

/* Returns a write probe (a test commit) whose log entry has not committed yet, or NULL. A new probe
 * can wait for that entry instead of writing its own. Any commit after the start of the new probe
 * proves that writes work. */
static const struct write_probe *find_pending(const struct cluster *c)
{
    const struct log_state *state = c->log_state;
    for (unsigned i = 0; i < PROBES_KEPT; i++) {
        /* An unused element has the ID 0. `took_us` stays 0 until the log entry commits. */
        if (state->probes[i].id != 0 && state->probes[i].took_us == 0) {
            return &state->probes[i];
        }
    }
    return NULL;
}

/* Starts a test commit (a write probe) with this `id`. It submits an empty log entry, or shares the
 * entry of another probe that has not committed yet. Returns NULL if that is not possible now. */
static struct write_probe *begin_probe(struct cluster *c, uint64_t id)
{
    struct write_probe fresh = { .id = id, .began_ns = c->env->ops->mono_ns(c->env) };
    const struct write_probe *pending = find_pending(c);
    struct write_probe *p = find_free_slot(c);
    if (p == NULL) {
        return NULL;
    }
    if (pending != NULL) {
        fresh.index = pending->index;
        fresh.began_ns = pending->began_ns;
    } else if (!submit_barrier(c, &fresh.index)) {
        return NULL;
    }
    *p = fresh;
    return p;
}

void write_probe_poll(struct cluster *c, uint64_t id, struct cluster_change_state *st)
{
    struct write_probe *p = find_probe(c, id);
    p = p != NULL ? p : begin_probe(c, id);
    st->stage = STAGE_LOGGING;
    if (p == NULL) {
        return; /* The test commit cannot start now. The next poll tries again. */
    }
    p->polled_ms = now_ms(c);
    if (p->took_us > 0) {
        p->reported = true; /* A new test commit can now reuse `p`. */
        st->stage = STAGE_DONE;
        st->match = p->took_us;
        st->last = p->index;
    }
}

void write_probe_applied(struct cluster *c, uint64_t index)
{
    struct log_state *state = c->log_state;
    for (unsigned i = 0; i < PROBES_KEPT; i++) {
        if (state->probes[i].index == index && state->probes[i].took_us == 0) {
            /* Add 1, because a duration of 0 means that the probe is still pending. */
            state->probes[i].took_us =
                (c->env->ops->mono_ns(c->env) - state->probes[i].began_ns) / 1000 + 1;
        }
    }
}

void write_probe_reset(struct cluster *c)
{
    memset(c->log_state->probes, 0, sizeof c->log_state->probes);
}
