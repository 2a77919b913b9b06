/* Takes snapshots of this node's store without blocking requests, and then compacts the log.
 *
 * The store is encoded in slices, and each slice waits until the journal has accepted the previous
 * one. The file is then synced and renamed, and libraft is notified. The store preserves the state
 * from the start of the snapshot with copy-on-write, so entries can be applied in the meantime.
 * Installing a snapshot from the leader abandons the local one.
 *
 * If disk space, file descriptors or memory run out, only the snapshot fails, and it is retried
 * after RETRY_MS. Any other write error is fatal for the journal. A file that turns out to be
 * damaged during a transfer or a backup, or that is deleted, is rewritten from the store.
 *
 * Invariants:
 * SN1: A snapshot describes the moment at which it started. It has the index and term of the last
 *      entry that had been applied then, and the Raft configuration as of that entry.
 * SN2: Compaction keeps at least one entry in the log, and all that this node is still writing.
 *      libraft requires both.
 * SN3: While a snapshot is being sent, the log may grow to four times its usual limit before it is
 *      compacted, because the follower needs the entries after that snapshot.
 * SN4: While the newest file is damaged, it is not used for transfers or backups. It is rewritten
 *      every RETRY_MS until that succeeds, at the same index if there is no newer entry.
 * SN5: bytes_since_snapshot() resets when a snapshot starts, and is restored if the snapshot
 *      fails. */
#define LOG_MODULE "snapshot"

#include "cluster/snapshot/cluster_snapshot.h"

#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/log/cluster_log.h"
#include "cluster/raft/driver.h"
#include "cluster/snapshot/snapshot_state.h"

/* Bytes of the store that are encoded per event loop iteration. This takes well under a
 * millisecond. */
#define SLICE_BYTES        (128 * 1024)
/* The approximate minimum size of the old log entries that are kept after a snapshot. These entries
 * let a follower catch up from the log after a short outage. This minimum does not apply if the
 * option snapshot_bytes is set. */
#define TRAILING_BYTES_MIN (1024 * 1024)
#define TRIGGER_BYTES      (64ull * 1024 * 1024)
/* The delay between attempts to write a snapshot, after a failure or to replace a damaged file.
 * Without it, the node would write to a broken or full disk continuously. */
#define RETRY_MS           10000

struct snapshot_taking {
    struct cluster *c;
    struct snapshot *snap;
    struct journal_snapshot_writer *writer;
    uint64_t index, term, bytes;
    uint64_t log_bytes; /* Value of bytes_since_snapshot() when this snapshot started. */
    struct buf meta;
    bool writing; /* A journal callback is pending. */
    bool last;
};

/* Returns the number of bytes by which the log must grow to trigger an automatic snapshot. The
 * option snapshot_bytes sets this number. By default, it is the size of the last snapshot, but at
 * least TRIGGER_BYTES. */
static uint64_t trigger_bytes(const struct cluster *c)
{
    if (c->o.settings.snapshot_bytes != 0) {
        return c->o.settings.snapshot_bytes;
    }
    return c->snapshot_state->size > TRIGGER_BYTES ? c->snapshot_state->size : TRIGGER_BYTES;
}

uint64_t bytes_since_snapshot(const struct cluster *c)
{
    return applied_bytes(c) - c->snapshot_state->bytes_before;
}

static void complete_waiters(struct cluster *c, int status)
{
    struct snapshot_state *state = c->snapshot_state;
    while (state->waiters != NULL) {
        struct snapshot_waiter *w = state->waiters;
        state->waiters = w->next;
        cluster_defer_callback(c, w->cb, w->arg, status);
        mem_free(w);
    }
}

static void taking_free(struct snapshot_taking *s)
{
    buf_free(&s->meta);
    mem_free(s);
}

/* ---- Compacting the log after a snapshot ----------------------------------------------------- */

/* Returns the highest log index that compaction may remove after a snapshot at `index`. The entry
 * at `index` always stays in the log (invariant SN2). Some older entries stay too: those that
 * lagging followers may need, and those that are needed to replay past requests. A purge (see
 * cluster_purge()) can force the removal of these older entries. */
static uint64_t last_index_to_drop(const struct cluster *c, uint64_t index)
{
    /* For lagging followers, keep about an eighth of the log size that triggers a snapshot. */
    uint64_t bytes_to_keep = trigger_bytes(c) / 8, bytes = 0;
    uint64_t first_kept = index;
    /* The minimum applies only if the snapshot threshold is not configured. */
    if (bytes_to_keep < TRAILING_BYTES_MIN && c->o.settings.snapshot_bytes == 0) {
        bytes_to_keep = TRAILING_BYTES_MIN;
    }
    while (first_kept > c->log.first) {
        const struct log_entry *e = log_cache_get(&c->log, first_kept);
        bytes += e->len;
        if (bytes > bytes_to_keep) {
            break;
        }
        first_kept--;
    }
    const struct snapshot_state *state = c->snapshot_state;
    /* Past requests are replayed from the oldest snapshot that is kept, older[0]. All entries after
     * that snapshot must therefore stay in the log. */
    uint64_t drop = state->older_count > 0 && state->older[0].index < first_kept
                        ? state->older[0].index
                        : first_kept - 1;
    /* The `purge` command must remove all log entries up to purge.boundary, even if followers or
     * replays could use them. The boundary is 0 if there was no purge. Entry `index` is always
     * kept. */
    uint64_t last_purged = state->purge.boundary < index ? state->purge.boundary : index - 1;
    drop = drop > last_purged ? drop : last_purged;
    return drop < c->raft.last_stored ? drop : c->raft.last_stored;
}

uint64_t snapshot_trailing_bytes(const struct cluster *c)
{
    uint64_t bytes = trigger_bytes(c) / 8;
    /* The archiver continues from the log, and its queue was lost when the node stopped. */
    return (bytes > TRAILING_BYTES_MIN ? bytes : TRAILING_BYTES_MIN) +
           (c->o.archive_dir != NULL ? ARCHIVE_QUEUE_BYTES_MAX : 0);
}

/* Reports a finished snapshot to libraft, and removes old log entries that the snapshot covers.
 * Neither happens if the snapshot only replaces a damaged file at the same index, or if it has
 * become obsolete. */
static void compact_log(struct cluster *c, struct snapshot_taking *s)
{
    struct snapshot_state *state = c->snapshot_state;
    if (snapshot_is_damaged(c) && s->index == state->damaged_index) {
        state->damaged_index = 0;
        log_info("snapshot of entry %llu rewritten", (unsigned long long)s->index);
        /* This snapshot only replaces a damaged copy. libraft and the log cache already know its
         * index. */
        return;
    }
    if (s->index < c->log.snapshot_index || log_cache_get(&c->log, s->index) == NULL ||
        log_cache_term(&c->log, s->index) != s->term) {
        return; /* A newer snapshot from the leader was installed in the meantime. */
    }
    uint64_t last_dropped = last_index_to_drop(c, s->index);
    struct span conf;
    struct raft_event event = { .type = RAFT_SNAPSHOT };
    struct raft_snapshot_metadata *metadata = &event.snapshot.metadata;
    metadata->index = s->index;
    metadata->term = s->term;
    uint64_t conf_index = 0;
    int rv =
        snapshot_meta_get(span_make((char *)s->meta.data, s->meta.len), &conf_index, &conf, NULL);
    struct raft_buffer encoded_conf = { (void *)(uintptr_t)conf.data, conf.len };
    if (rv != 0 || raft_configuration_decode(&encoded_conf, &metadata->configuration) != 0) {
        cluster_fail(c, /*stop_process=*/true, ERR_INTERNAL,
                     "the snapshot's own header cannot be read");
        return;
    }
    metadata->configuration_index = conf_index;
    /* `trailing` tells libraft how many of the entries that the snapshot covers stay in the log. */
    event.snapshot.trailing = (unsigned)(s->index - last_dropped);
    driver_must_step(c, &event, "snapshot"); /* libraft takes ownership of the configuration. */
    pacing_flush(c);
    log_cache_snapshot(&c->log, s->index, s->term, last_dropped);
    journal_compact(c->journal, c->log.first);
    state->size = s->bytes;
    log_info("snapshot of entry %llu written, %llu bytes; the log keeps %zu entries",
             (unsigned long long)s->index, (unsigned long long)s->bytes, c->log.count);
}

static void schedule_retry(struct cluster *c, const struct snapshot_taking *s)
{
    /* Undo begin_snapshot()'s reset of bytes_since_snapshot(), so that a snapshot is still due.
     * Lowering `bytes_before` raises bytes_since_snapshot(). */
    c->snapshot_state->bytes_before -= s->log_bytes;
    c->snapshot_state->auto_retry_ms = now_ms(c) + RETRY_MS;
}

/* Runs when the journal has finished the snapshot file. On success, it compacts the log, unless the
 * node has stopped running Raft or is installing a snapshot from the leader. On failure, it
 * schedules a retry. It then notifies the waiting callers. If the snapshot was abandoned in the
 * meantime, it only frees the snapshot's state. */
static void on_finished(void *arg, int status)
{
    struct snapshot_taking *s = arg;
    struct cluster *c = s->c;
    c->jobs--;
    if (c->snapshot_state->taking == s) {
        c->snapshot_state->taking = NULL;
        if (status != 0) {
            schedule_retry(c, s);
        } else if (has_cluster(c) && !is_halted(c) && !c->installing && !is_quarantined(c)) {
            compact_log(c, s);
        }
        complete_waiters(c, status);
    }
    taking_free(s);
    cluster_wake(c);
}

/* ---- Slices --------------------------------------------------------------------------- */

static void write_slice(struct snapshot_taking *s);

/* Releases the copy-on-write view of the store, and deletes the partly written snapshot file. */
static void release_view_and_writer(struct snapshot_taking *s)
{
    if (s->snap != NULL) {
        store_snapshot_end(s->snap);
        s->snap = NULL;
    }
    if (s->writer != NULL) {
        journal_snapshot_abandon(s->writer);
        s->writer = NULL;
    }
}

/* Abandons the snapshot in progress after the error `status`, and reports the error to the waiting
 * callers. It also schedules a retry and frees `s`. */
static void fail_snapshot(struct snapshot_taking *s, int status)
{
    schedule_retry(s->c, s);
    complete_waiters(s->c, status);
    snapshot_abandon(s->c);
}

static void on_written(void *arg, int status)
{
    struct snapshot_taking *s = arg;
    struct cluster *c = s->c;
    c->jobs--;
    s->writing = false;
    if (c->snapshot_state->taking != s) {
        taking_free(s); /* The snapshot was abandoned during the write. */
    } else if (status != 0) {
        fail_snapshot(s, status);
    } else if (is_halted(c)) {
        snapshot_abandon(c);
    } else {
        write_slice(s);
    }
    cluster_wake(c);
}

/* Releases the copy-on-write view of the store after its last slice has been written, and asks the
 * journal to sync and rename the snapshot file. */
static void finish_file(struct snapshot_taking *s)
{
    struct journal_snapshot_writer *w = s->writer;
    store_snapshot_end(s->snap);
    s->snap = NULL;
    s->writer = NULL;
    s->writing = true; /* Stays true until the journal calls on_finished(). */
    s->c->jobs++;
    /* The journal takes ownership of the writer `w`. */
    journal_snapshot_finish(w, on_finished, s);
}

/* Encodes and writes the next slice of the store, or finishes the file after the last one. */
static void write_slice(struct snapshot_taking *s)
{
    if (s->last) {
        finish_file(s);
        return;
    }
    struct buf b = BUF_INIT;
    struct error e = { 0 };
    bool done = false;
    if (store_snapshot_next(s->snap, SLICE_BYTES, &b, &done, &e) != 0 || b.failed) {
        log_error("cannot write a snapshot: %s", e.message);
        buf_free(&b);
        fail_snapshot(s, ERR_NOMEM);
        return;
    }
    s->last = done;
    s->bytes += b.len;
    s->writing = true;
    s->c->jobs++;
    journal_snapshot_write(s->writer, &b, on_written, s);
}

/* Starts writing a snapshot of the applied state. Returns 0 or ERR_NOMEM. */
static int begin_snapshot(struct cluster *c)
{
    struct error e = { 0 };
    struct snapshot_taking *s = mem_zalloc(sizeof *s);
    if (s == NULL) {
        return ERR_NOMEM;
    }
    s->c = c;
    s->index = c->applied;
    s->term = log_cache_term(&c->log, c->applied);
    snapshot_meta_put(&s->meta, c->conf_index, c->conf.data, c->conf.len);
    ASSERT(s->term != 0);
    if (s->meta.failed || store_snapshot_begin(c->store, &s->snap, &e) != 0) {
        taking_free(s);
        return ERR_NOMEM;
    }
    replay_window_advance(c, s->index);
    s->writer = journal_snapshot_create(c->journal, s->index, s->term,
                                        span_make((char *)s->meta.data, s->meta.len));
    if (s->writer == NULL) {
        release_view_and_writer(s);
        taking_free(s);
        return ERR_NOMEM;
    }
    s->log_bytes = bytes_since_snapshot(c);
    c->snapshot_state->bytes_before = applied_bytes(c);
    c->snapshot_state->taking = s;
    write_slice(s);
    return 0;
}

void snapshot_abandon(struct cluster *c)
{
    struct snapshot_taking *s = c->snapshot_state->taking;
    complete_waiters(c, ERR_CANCELED);
    if (c->snapshot_state->recall != NULL) {
        c->snapshot_state->recall(c->snapshot_state->recall_arg);
    }
    if (s == NULL) {
        return;
    }
    c->snapshot_state->taking = NULL;
    release_view_and_writer(s);
    /* If a write is still pending, its completion callback frees `s` later. */
    if (!s->writing) {
        taking_free(s);
    }
}

static bool is_in_progress(const struct snapshot_state *state)
{
    return state->taking != NULL || state->recall != NULL;
}

/* The store must contain exactly the applied entries. That is not the case while the leader is
 * collecting a batch of new changes, or after the store's checksum has differed from the one in the
 * log. */
static bool can_encode(const struct cluster *c)
{
    return raft_is_running(c) && !c->installing && !is_in_progress(c->snapshot_state) &&
           !batch_is_open(c) && c->mismatch_index == 0;
}

struct snapshot *snapshot_lend(struct cluster *c, void (*recall)(void *arg), void *arg)
{
    struct snapshot *lent;
    struct error e;
    if (!can_encode(c) || store_snapshot_begin(c->store, &lent, &e) != 0) {
        return NULL;
    }
    c->snapshot_state->recall = recall;
    c->snapshot_state->recall_arg = arg;
    return lent;
}

void snapshot_take_back(struct cluster *c, struct snapshot *lent)
{
    store_snapshot_end(lent);
    c->snapshot_state->recall = NULL;
    cluster_schedule(c);
}

/* Returns true if a snapshot can start now and would be useful. It is useful if entries have been
 * applied since the last snapshot, or if the last snapshot's file is damaged. It is also useful if
 * cluster_purge() needs a snapshot before it can delete old entries. */
static bool can_begin(const struct cluster *c)
{
    /* The file also needs a Raft configuration and the term of the last applied entry. */
    return can_encode(c) && c->conf.len > 0 &&
           (c->applied > c->log.snapshot_index || snapshot_is_damaged(c) ||
            purge_wants_snapshot(c)) &&
           log_cache_term(&c->log, c->applied) != 0;
}

bool snapshot_is_damaged(const struct cluster *c)
{
    /* damaged_index is the index of the last snapshot that was found damaged, or 0. It no longer
     * matters once there is a newer snapshot. */
    return c->snapshot_state->damaged_index != 0 &&
           c->snapshot_state->damaged_index == c->log.snapshot_index;
}

bool snapshot_unreadable(struct cluster *c, uint64_t index, int status, const struct error *e)
{
    if (status != ERR_CORRUPT && status != ERR_IO && status != ERR_NOTFOUND) {
        return false;
    }
    if (index == c->log.snapshot_index && !snapshot_is_damaged(c)) {
        log_error("%s; writing a new snapshot to replace it", e->message);
        c->snapshot_state->damaged_index = index;
    }
    return true;
}

static void notice_lost_snapshot(struct cluster *c)
{
    journal_need_snapshot(c->journal,
                          (struct snapshot_id){ c->log.snapshot_index, c->log.snapshot_term });
    uint64_t index = journal_take_lost_snapshot(c->journal);
    if (index != 0) {
        struct error e;
        int status = error_set(&e, ERR_NOTFOUND, "the newest snapshot was deleted or damaged");
        (void)snapshot_unreadable(c, index, status, &e);
    }
}

void snapshot_run(struct cluster *c)
{
    struct snapshot_state *state = c->snapshot_state;
    notice_lost_snapshot(c);
    purge_damaged_log(c);
    uint64_t log_bytes_limit = trigger_bytes(c);
    if (snapshot_send_active(c)) {
        /* A follower is receiving a snapshot, and will then need the later log entries. Allow a
         * longer log, so that compaction does not delete those entries yet (invariant SN3). */
        log_bytes_limit *= 4;
    }
    bool rewrite_due = snapshot_is_damaged(c) && now_ms(c) >= state->rewrite_retry_ms;
    bool automatic_needed = bytes_since_snapshot(c) >= log_bytes_limit ||
                            replay_window_wants_snapshot(c) || purge_wants_snapshot(c);
    /* After a failure, automatic snapshots are suspended until auto_retry_ms. */
    bool automatic_due = automatic_needed && now_ms(c) >= state->auto_retry_ms;
    bool should_start = state->waiters != NULL || automatic_due || rewrite_due;
    if (!should_start || is_in_progress(state)) {
        return;
    }
    if (!can_begin(c)) {
        if (state->waiters != NULL && has_cluster(c) && !c->installing) {
            /* No snapshot can start. Report success to the waiting callers if the existing snapshot
             * already covers all applied entries, and otherwise an error. */
            complete_waiters(c, c->applied == c->log.snapshot_index ? 0 : ERR_NOTREADY);
        }
        return;
    }
    state->rewrite_retry_ms = snapshot_is_damaged(c) ? now_ms(c) + RETRY_MS : 0;
    if (begin_snapshot(c) != 0) {
        complete_waiters(c, ERR_NOMEM);
        state->auto_retry_ms = now_ms(c) + RETRY_MS;
    }
}

void cluster_snapshot(struct cluster *c, cluster_read_cb cb, void *arg)
{
    cluster_schedule(c);
    struct snapshot_waiter *w = mem_zalloc(sizeof *w);
    if (w == NULL || is_halted(c) || !has_cluster(c)) {
        mem_free(w);
        cluster_defer_callback(c, cb, arg, ERR_NOTREADY);
        return;
    }
    w->cb = cb;
    w->arg = arg;
    w->next = c->snapshot_state->waiters;
    c->snapshot_state->waiters = w;
}

/* ---- Loading at startup ---------------------------------------------------------------------- */

/* Replaces the cluster's store with the contents of a snapshot file. After an error, the store is
 * unchanged. */
static int load_store_from_snapshot(struct cluster *c, struct journal_snapshot_reader *r,
                                    struct error *e)
{
    struct store_loader *loader = store_load_begin();
    uint8_t *chunk = mem_alloc(SNAPSHOT_CHUNK_BYTES);
    int rv = loader != NULL && chunk != NULL ? 0 : error_set(e, ERR_NOMEM, "out of memory");
    size_t got = 1; /* Size of the last chunk read. It is 0 at the end of the file. */
    while (rv == 0 && got > 0) {
        rv = journal_snapshot_read(r, chunk, SNAPSHOT_CHUNK_BYTES, &got, e);
        if (rv == 0 && got > 0) {
            rv = store_load_feed(loader, chunk, got, e);
        }
    }
    mem_free(chunk);
    struct store *loaded = NULL;
    if (rv != 0) {
        if (loader != NULL) {
            store_load_abort(loader);
        }
        return rv;
    }
    rv = store_load_end(loader, &loaded, e);
    if (rv == 0) {
        store_free(c->store);
        c->store = loaded;
    }
    return rv;
}

int snapshot_restore(struct cluster *c, struct journal *j, uint64_t index, uint64_t term,
                     struct error *e)
{
    struct journal_snapshot_reader *r = NULL;
    struct buf meta = BUF_INIT;
    struct span conf;
    uint64_t conf_index = 0;
    int rv = journal_snapshot_open(j, index, term, &r, &meta, &c->snapshot_state->size, e);
    rv = rv != 0 ? rv : snapshot_meta_readdress(c, &meta, e);
    if (rv == 0) {
        rv = snapshot_meta_get(span_make((char *)meta.data, meta.len), &conf_index, &conf, e);
    }
    if (rv == 0) {
        apply_set_conf(c, conf_index, conf.data, conf.len);
        rv = load_store_from_snapshot(c, r, e);
    }
    if (r != NULL) {
        journal_snapshot_close(r);
    }
    buf_free(&meta);
    if (rv != 0) {
        error_prefix(e, "snapshot of entry %llu", (unsigned long long)index);
    }
    return rv;
}

uint64_t cluster_snapshot_bytes(const struct cluster *c) { return c->snapshot_state->size; }

/* ---- Setup and teardown ---------------------------------------------------------------------- */

int snapshot_state_open(struct cluster *c)
{
    c->snapshot_state = mem_zalloc(sizeof *c->snapshot_state);
    return c->snapshot_state != NULL ? 0 : ERR_NOMEM;
}

void snapshot_state_close(struct cluster *c)
{
    struct snapshot_state *state = c->snapshot_state;
    if (state == NULL) {
        return;
    }
    raft_configuration_close(&state->install_meta.configuration);
    if (state->install_store != NULL) {
        store_free(state->install_store);
    }
    mem_free(state);
}
