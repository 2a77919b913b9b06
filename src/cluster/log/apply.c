/* Applies committed entries to the store. The work depends on the kind of entry:
 *
 * - A batch of transactions that this node proposed as the leader is already in the store. The
 *   commit callback runs first, because it reads the batch's changes from the store's undo records.
 *   Those records are then dropped.
 * - Any other batch is applied by entry_apply(), which first checks that the state checksum
 *   (digest) in the entry equals the store's.
 * - A configuration change is reported to libraft as committed.
 * - An empty entry (a barrier) changes nothing.
 *
 * The work per event loop iteration is limited, so a node that replays a long log still responds to
 * heartbeats.
 *
 * If the digests differ or the store rejects one of the entry's changes, this node stops applying
 * entries. quarantine.c then determines whether this node or the entry is wrong. If a majority has
 * the same state as this node, the leader computed the entry from a wrong state. That leader may
 * already have responded to the clients, so the entry is not simply skipped. Instead, each
 * transaction in the entry is applied if the store accepts its changes. All correct nodes keep the
 * same transactions. No seat is sold twice, and only conflicting bookings are lost.
 *
 * Invariants:
 * A1: applied <= commit, and the store holds exactly the applied entries plus the batches in own[].
 * A2: Another leader's entry is applied only if the store's digest equals the digest in the entry,
 *     or the digest on a majority of the nodes (see C5 in cluster.h).
 * A3: Another leader's entry is applied only while the store has no uncommitted changes (see P2 in
 *     propose.c). */
#define LOG_MODULE "cluster"

#include "cluster/log/cluster_log.h"

#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/log.h"
#include "cluster/core/core.h"
#include "cluster/core/core_mark.h"
#include "cluster/log/led_alone.h"
#include "cluster/log/log_state.h"
#include "cluster/raft/driver.h"
#include "raftio/stages.h"
#include "store/history.h"

/* Limits on the number of entries, their bytes and the time spent applying them in one event loop
 * iteration. At 150,000 bookings per second, an iteration reaches these limits after about 2 ms. */
#define SLICE_ENTRIES 64
#define SLICE_BYTES   (1024 * 1024)
#define SLICE_NS      2000000

/* Reports a committed entry to the cluster's owner. `mine` is true for a batch that this node
 * proposed. */
static void notify_committed(struct cluster *c, uint64_t index, const struct log_entry *e,
                             bool mine)
{
    struct span bytes = { NULL, 0 };
    if (e->type == RAFT_COMMAND) {
        bytes = span_make(e->data, e->len);
    }
    if (c->o.on.committed != NULL && !is_stopping(c)) {
        c->o.on.committed(c->o.arg, index, e->term, bytes, mine);
    }
}

static void set_conf(struct cluster *c, uint64_t index, const void *data, size_t len)
{
    buf_clear(&c->conf);
    buf_put(&c->conf, data, len);
    c->conf_index = index;
    if (c->conf.failed) {
        cluster_fail(c, /*stop_process=*/true, ERR_NOMEM, "out of memory");
    }
}

void apply_set_conf(struct cluster *c, uint64_t index, const void *data, size_t len)
{
    set_conf(c, index, data, len);
    led_alone_on_conf(c, /*is_from_snapshot=*/true);
}

/* Applies a committed Raft configuration. Marks this node as removed if the configuration does not
 * list this node and is the newest log entry. */
static void apply_change(struct cluster *c, uint64_t index, const struct log_entry *e)
{
    /* Move the old configuration out of c->conf, because configuration_applied() needs both the old
     * and the new one. */
    struct buf old_conf = c->conf;
    buf_init(&c->conf);
    set_conf(c, index, e->data, e->len);
    led_alone_on_conf(c, /*is_from_snapshot=*/false);
    struct raft_buffer encoded = { (void *)(uintptr_t)e->data, e->len };
    struct raft_event event = { .type = RAFT_CONFIGURATION };
    event.configuration.index = index;
    int rv = raft_configuration_decode(&encoded, &event.configuration.conf);
    bool lists_self = false;
    for (unsigned i = 0; rv == 0 && i < event.configuration.conf.n; i++) {
        lists_self = lists_self || event.configuration.conf.servers[i].id == c->raft.id;
    }
    if (rv == 0) {
        rv = driver_step(c, &event); /* libraft takes ownership of the configuration. */
    }
    driver_check(c, rv, "configuration");
    peers_sync(c);
    if (rv == 0) {
        c->announce->configuration_applied(c, index,
                                           span_make((const char *)old_conf.data, old_conf.len),
                                           span_make(e->data, e->len));
    }
    buf_free(&old_conf);
    if (rv == 0 && !lists_self && log_cache_last(&c->log) == index) {
        /* Treat this node as removed only if this configuration is the newest log entry. Otherwise
         * a later entry might add this node again. */
        c->announce->removed(c);
    }
}

/* Applies the state changes (effects) of one logged transaction. If a change cannot be decoded or
 * the store rejects it, undoes the whole transaction and returns false. `scratch` is temporary
 * space for the decoder. */
static bool salvage_tx(struct cluster *c, const struct entry_tx *tx, struct buf *scratch)
{
    struct reader r;
    struct effect effect;
    int rv = 0;
    reader_init(&r, tx->effects.data, tx->effects.len);
    store_tx_begin(c->store);
    while (rv == 0 && reader_left(&r) > 0) {
        rv = effect_decode(&r, &effect, scratch, NULL);
        if (rv == 0) {
            rv = store_do(c->store, &effect, NULL);
        }
    }
    if (rv != 0) {
        store_tx_undo(c->store);
        return false;
    }
    store_tx_end(c->store);
    return true;
}

/* The entry's leader has shown clients a state that the cluster never had, so no cursor may stay
 * valid. Every node must record the same number, which therefore derives from the entry. */
static void restart_history(struct cluster *c, uint64_t index, const struct log_entry *e)
{
    if (store_feature_level(c->store) < LEVEL_FEED) {
        return;
    }
    store_tx_begin(c->store);
    int rv = store_history_restart(c->store, (hash64(e->data, e->len) ^ index) | 1, NULL);
    store_tx_end(c->store);
    if (rv != 0) {
        cluster_fail(c, /*stop_process=*/true, ERR_NOMEM, "out of memory");
    }
}

/* Applies as much as possible of a log entry that a leader computed while its state differed from
 * the majority's. The entry's state checksum (digest) is ignored, and each transaction that the
 * store rejects is skipped. The entry does not describe the result, so listeners get a gap. */
static void salvage_entry(struct cluster *c, uint64_t index, const struct log_entry *e)
{
    struct reader r;
    struct entry_head head;
    struct entry_tx tx;
    struct buf scratch = BUF_INIT;
    uint32_t kept = 0, lost = 0;
    if (entry_open(&r, e->data, e->len, &head, NULL) != 0) {
        log_error("entry %llu cannot be read: skipped", (unsigned long long)index);
        return;
    }
    /* Use the entry's time, unless that would move the store's time backward. */
    uint64_t time_ms = store_time_ms(c->store);
    store_group_begin(c->store, head.time_ms > time_ms ? head.time_ms : time_ms, index);
    for (uint32_t i = 0; i < head.transactions && entry_next(&r, &tx, NULL) == 0; i++) {
        bool accepted = salvage_tx(c, &tx, &scratch);
        kept += accepted;
        lost += !accepted;
    }
    buf_free(&scratch);
    restart_history(c, index, e);
    store_group_seal(c->store);
    log_error("entry %llu was computed on a state that differs from the majority's: applied %u of "
              "its transactions and skipped %u that conflict",
              (unsigned long long)index, kept, lost);
    store_group_commit(c->store);
    c->applied = index;
    if (c->o.on.restored != NULL && !is_stopping(c)) {
        c->o.on.restored(c->o.arg, c->store);
    }
}

/* Applies a committed batch of transactions that this node has not already applied speculatively as
 * the leader. Returns false if applying must pause before this entry. */
static bool apply_replicated(struct cluster *c, uint64_t index, const struct log_entry *e)
{
    struct log_state *state = c->log_state;
    /* If this entry has already failed to apply, this node's state might be corrupt. Do not retry
     * until a majority of the nodes has confirmed that they have the same state. */
    if (c->mismatch_index == index && !state->majority_agrees) {
        return false;
    }
    ASSERT(state->own_count == 0); /* The store has no uncommitted changes (invariant A3). */
    if (c->mismatch_index == index) {
        mismatch_salvage(c);
        salvage_entry(c, index, e);
        return true;
    }
    struct error err = { 0 };
    if (feature_check_entry(c, index, e->data, e->len, &err) != 0) {
        cluster_fail(c, /*stop_process=*/true, err.code, "%s; %s", err.message, err.hint);
        return false;
    }
    digest_remember(c, index, store_digest(c->store));
    int rv = entry_apply(c->store, e->data, e->len, index, &err);
    if (rv == ERR_NOMEM) {
        cluster_fail(c, /*stop_process=*/true, rv, "entry %llu: %s", (unsigned long long)index,
                     err.message);
        return false;
    }
    if (rv != 0) {
        log_error("entry %llu does not match this node's state: %s", (unsigned long long)index,
                  err.message);
        mismatch_begin(c, index);
        return false;
    }
    notify_committed(c, index, e, /*mine=*/false);
    store_group_commit(c->store);
    return true;
}

/* Applies the next committed entry. Returns false if it cannot be applied now. */
static bool apply_one(struct cluster *c)
{
    struct log_state *state = c->log_state;
    uint64_t index = c->applied + 1;
    const struct log_entry *found = log_cache_get(&c->log, index);
    if (found == NULL) {
        return false; /* The entry is missing because a snapshot is being installed. */
    }
    struct log_entry e = *found;
    /* Keep the payload alive, because a callback may change the log cache. */
    payload_ref(e.payload);
    bool was_applied = true;
    /* If this node proposed the batch as the leader, its changes are already in the store and only
     * need to be made permanent. */
    if (e.type == RAFT_COMMAND && is_oldest_own_batch(c, index)) {
        /* The committed entry must have the term in which this leader proposed the batch (invariant
         * C1 in cluster.h). */
        ASSERT(state->own[0].term == e.term);
        /* An internal batch comes from the cluster module itself instead of from clients. */
        bool internal = state->own[0].internal;
        c->applied = index;
        pop_own_batch(c);
        if (internal) {
            c->announce->record_applied(c);
        }
        notify_committed(c, index, &e, /*mine=*/!internal);
        store_group_commit(c->store);
    } else if (e.type == RAFT_COMMAND) {
        was_applied = apply_replicated(c, index, &e);
        if (was_applied) {
            c->applied = index;
        }
    } else {
        c->applied = index;
        if (e.type == RAFT_CHANGE) {
            apply_change(c, index, &e);
        } else { /* An empty (barrier) entry. */
            write_probe_applied(c, index);
            notify_committed(c, index, &e, /*mine=*/false);
        }
    }
    if (was_applied && e.type == RAFT_COMMAND) {
        led_alone_on_write(c);
    }
    if (was_applied) {
        state->applied_bytes += e.len;
        c->run_again = true;
    }
    if (state->own_count == 0) {
        core_mark_enforce(c);
    }
    payload_unref(e.payload);
    return was_applied;
}

static bool may_apply(const struct cluster *c)
{
    return raft_is_running(c) && !c->installing && !c->log_state->in_apply &&
           !cluster_is_yielding(c) && c->applied < c->commit;
}

/* Applies committed entries until the limits for one event loop iteration are reached. */
static void apply_slice(struct cluster *c)
{
    struct log_state *state = c->log_state;
    uint64_t began = c->env->ops->mono_ns(c->env), bytes = 0;
    for (unsigned n = 0; may_apply(c); n++) {
        if (n >= SLICE_ENTRIES || bytes >= SLICE_BYTES ||
            c->env->ops->mono_ns(c->env) - began >= SLICE_NS) {
            cluster_yield(c);
            return;
        }
        uint64_t bytes_before = state->applied_bytes;
        /* Tell the profiler to count the following time as applying. */
        enum stage outer_stage = stage_enter(STAGE_APPLY);
        state->in_apply = true;
        bool was_applied = apply_one(c);
        state->in_apply = false;
        stage_leave(outer_stage);
        if (!was_applied) {
            return;
        }
        bytes += state->applied_bytes - bytes_before;
    }
}

void apply_run(struct cluster *c)
{
    if (may_apply(c) && apply_is_due(c)) {
        apply_slice(c);
    }
    if (c->applied >= c->commit) {
        apply_wait_reset(c);
    }
}

void apply_own_committed(struct cluster *c)
{
    struct log_state *state = c->log_state;
    /* This can run in the middle of applying an entry, if that entry is a configuration that
     * removes this leader. The previous value of in_apply is therefore restored afterward. */
    bool was_in_apply = state->in_apply;
    state->in_apply = true;
    /* Apply entries in log order for as long as own[0], the oldest batch that this leader still
     * tracks, is committed. */
    while (state->own_count > 0 && state->own[0].index <= c->commit && c->applied < c->commit &&
           !c->installing && apply_one(c)) {
        /* The loop needs no body, because its condition applies the next entry. */
    }
    state->in_apply = was_in_apply;
}

uint64_t applied_bytes(const struct cluster *c) { return c->log_state->applied_bytes; }

/* ---- Reading applied entries that are still in memory ---------------------------------------- */

bool cluster_entry(const struct cluster *c, uint64_t index, struct cluster_entry *out)
{
    const struct log_entry *e = index <= c->applied ? log_cache_get(&c->log, index) : NULL;
    if (e == NULL) {
        return false;
    }
    *out = (struct cluster_entry){ .term = e->term,
                                   .command = e->type == RAFT_COMMAND,
                                   .change = e->type == RAFT_CHANGE,
                                   .data = span_make(e->data, e->len) };
    return true;
}

uint64_t last_write(const struct cluster *c, uint64_t index)
{
    for (const struct log_entry *e; (e = log_cache_get(&c->log, index)) != NULL; index--) {
        if (e->type == RAFT_COMMAND) {
            return index;
        }
    }
    return 0;
}

uint64_t write_time_ms(const struct cluster *c, uint64_t index)
{
    const struct log_entry *e = log_cache_get(&c->log, index);
    struct reader r;
    struct entry_head head;
    if (e == NULL || e->type != RAFT_COMMAND || entry_open(&r, e->data, e->len, &head, NULL) != 0) {
        return 0;
    }
    return head.time_ms;
}

uint64_t cluster_first(const struct cluster *c)
{
    return c->log.count > 0 ? c->log.first : log_cache_last(&c->log) + 1;
}
