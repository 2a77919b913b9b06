/* Receives a snapshot from the leader, and replaces the log and the store with it.
 *
 * 1. Each chunk is written to a file and, in parallel, parsed by a loader on a background thread.
 *    It is acknowledged when both have finished.
 * 2. After the last chunk, the loader verifies the checksum, the digest and the store's invariants.
 *    The file is then synced and renamed. During slow steps, the last acknowledgement is repeated
 *    to keep the sender from timing out.
 * 3. libraft receives an InstallSnapshot message. If it accepts the snapshot, the journal discards
 *    the whole log. The new log starts with the entry that follows the snapshot.
 * 4. The store pointer is swapped, and libraft receives RAFT_PERSISTED_SNAPSHOT.
 *
 * Until step 3, the node keeps following, voting and serving its old state. If libraft does not
 * need the snapshot, the loaded store is discarded. A complete snapshot file is valid in any case,
 * because leaders send only committed state.
 *
 * The transfer fails if the sender disappears, a chunk is missing, the data is damaged or the disk
 * is full. The partial file is then removed and SNAP_FAILED is sent, and the leader retries after a
 * pause.
 *
 * Invariants:
 * SR1: There is one transfer at a time. A new transfer replaces the current one, unless the new
 *      sender's Raft term is older.
 * SR2: A file gets its final name only after its contents have been loaded and verified.
 * SR3: Between steps 3 and 4, no entries are applied. Log writes that were still pending are not
 *      reported to libraft, because the log that they belong to has been discarded. */
#define LOG_MODULE "snapshot"

#include "cluster/snapshot/cluster_snapshot.h"

#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/core/core_mark.h"
#include "cluster/log/cluster_log.h"
#include "cluster/log/led_alone.h"
#include "cluster/raft/driver.h"
#include "cluster/snapshot/snapshot_state.h"

/* Number of received chunks that can be queued. The sender keeps at most 4 in flight. */
#define CHUNKS_MAX    8
#define STALL_MS      20000
/* While this node is busy with a chunk, it repeats its last acknowledgement at this interval so
 * that the sender does not time out. The interval is well below STALL_MS in snapshot_send.c. */
#define REPEAT_ACK_MS 3000
/* Limits how often failed transfers are logged, because the leader keeps retrying while the disk is
 * full. */
#define DROP_LOG_MS   60000

struct received_chunk {
    struct buf bytes;
    bool last;
};

struct snapshot_receiving {
    struct cluster *c;
    char address[ADDRESS_BYTES_MAX + 1];
    uint64_t node_id, transfer, raft_term, index, term;
    struct buf meta;
    struct journal_snapshot_writer *writer;
    struct store_loader *loader;
    struct store *loaded;
    struct received_chunk queue[CHUNKS_MAX];
    unsigned queued;
    /* `expected` is the offset of the next chunk, which equals the number of bytes received.
     * `processed` counts the bytes that have been both written and loaded. */
    uint64_t expected, processed;
    struct env_job job;
    struct buf feed; /* The loader's copy of the current chunk. */
    bool feeding;    /* The loader's background job is running. */
    bool writing;    /* A chunk is being written to the file. */
    bool finishing;  /* The file is being synced and renamed. */
    bool ending;     /* The current chunk is the empty one that marks the end. */
    bool aborted;    /* The transfer was abandoned, and is freed once no work is pending. */
    int status;
    struct error error;
    /* Times of the last frame from the sender and of the last acknowledgement to it. */
    uint64_t heard_ms, ack_sent_ms;
};

static void receiving_free(struct snapshot_receiving *r)
{
    if (r->writer != NULL) {
        journal_snapshot_abandon(r->writer);
    }
    if (r->loader != NULL) {
        store_load_abort(r->loader);
    }
    if (r->loaded != NULL) {
        store_free(r->loaded);
    }
    for (unsigned i = 0; i < r->queued; i++) {
        buf_free(&r->queue[i].bytes);
    }
    buf_free(&r->feed);
    buf_free(&r->meta);
    mem_free(r);
}

/* Returns true while a chunk is being parsed or written, or the file is being finalized. */
static bool is_busy(const struct snapshot_receiving *r)
{
    return r->feeding || r->writing || r->finishing;
}

/* Tells the sender how much of the snapshot has been processed, and the state of the transfer. */
static void send_ack(struct snapshot_receiving *r, enum snap_ack state)
{
    struct cluster_peer *p = peer_find(r->c, r->address);
    r->ack_sent_ms = now_ms(r->c);
    if (p != NULL) {
        struct buf b = BUF_INIT;
        wire_put_words(&b, WIRE_SNAP_ACK, /*n=*/3, r->transfer, r->processed, state);
        peer_send(r->c, p, &b);
    }
}

void snapshot_receive_abort(struct cluster *c)
{
    struct snapshot_receiving *r = c->snapshot_state->receiving;
    if (r == NULL) {
        return;
    }
    c->snapshot_state->receiving = NULL;
    r->aborted = true;
    if (!is_busy(r)) {
        receiving_free(r);
    }
}

/* Logs why the incoming snapshot is dropped, notifies the sender and aborts the transfer. */
static void fail_transfer(struct snapshot_receiving *r, const char *why)
{
    if (log_allowed(&r->c->snapshot_state->recv_log, now_ms(r->c), DROP_LOG_MS)) {
        log_warn("the snapshot of entry %llu from %s was dropped: %s", (unsigned long long)r->index,
                 r->address, why);
    }
    send_ack(r, SNAP_FAILED);
    snapshot_receive_abort(r->c);
}

/* ---- Passing the complete snapshot to libraft ------------------------------------------------ */

/* Offers a fully received snapshot to libraft as an InstallSnapshot message. */
static void pass_snapshot_to_raft(struct cluster *c, struct snapshot_receiving *r)
{
    struct raft_message m = { .type = RAFT_INSTALL_SNAPSHOT };
    struct span conf;
    uint64_t conf_index = 0;
    m.server_id = r->node_id;
    m.server_address = r->address;
    m.install_snapshot.version = 0;
    m.install_snapshot.term = r->raft_term; /* The sender's current term. */
    m.install_snapshot.last_index = r->index;
    m.install_snapshot.last_term = r->term; /* The term of the snapshot's last log entry. */
    int rv =
        snapshot_meta_get(span_make((char *)r->meta.data, r->meta.len), &conf_index, &conf, NULL);
    struct raft_buffer encoded_conf = { (void *)(uintptr_t)conf.data, conf.len };
    if (rv != 0 || raft_configuration_decode(&encoded_conf, &m.install_snapshot.conf) != 0) {
        log_error("the snapshot's configuration cannot be read");
        return;
    }
    m.install_snapshot.conf_index = conf_index;
    /* If libraft accepts the snapshot, driver_must_step() calls snapshot_install(), which needs
     * install_store and sets c->installing. */
    c->snapshot_state->install_store = r->loaded;
    struct raft_event event = { .type = RAFT_RECEIVE };
    event.receive.message = &m;
    driver_must_step(c, &event, "snapshot");
    if (c->installing) {
        r->loaded = NULL; /* libraft accepted the snapshot, so `r` no longer owns this store. */
    } else {
        c->snapshot_state->install_store = NULL; /* libraft ignored the snapshot. */
    }
}

/* Runs after the received snapshot file has been synced and renamed, or after that has failed.
 * Reports the result to the sender, and offers the snapshot to libraft if this node can install it
 * now. An aborted transfer skips both steps. The transfer is freed in every case. */
static void on_finished(void *arg, int status)
{
    struct snapshot_receiving *r = arg;
    struct cluster *c = r->c;
    c->jobs--;
    r->finishing = false;
    if (!r->aborted) {
        c->snapshot_state->receiving = NULL;
        bool can_install =
            status == 0 && raft_is_running(c) && !c->installing && c->raft.state != RAFT_LEADER;
        send_ack(r, can_install ? SNAP_DONE : SNAP_FAILED);
        if (can_install) {
            pass_snapshot_to_raft(c, r);
        }
    }
    receiving_free(r);
    cluster_wake(c);
}

/* ---- Install ----------------------------------------------------------------------------- */

/* Replaces the store with the received one, after the journal has discarded the old log. Does
 * nothing if the journal has failed or this node is stopping. */
static void on_restarted(void *arg, int status)
{
    struct cluster *c = arg;
    struct snapshot_state *state = c->snapshot_state;
    if (status == 0 && has_cluster(c) && !is_halted(c)) {
        struct raft_event event = { .type = RAFT_PERSISTED_SNAPSHOT };
        uint64_t index = state->install_meta.index;
        event.persisted_snapshot.metadata = state->install_meta;
        event.persisted_snapshot.last = true;
        memset(&state->install_meta, 0, sizeof state->install_meta);
        store_free(c->store);
        c->store = state->install_store;
        busy_watch_store(c);
        state->install_store = NULL;
        c->applied = index;
        mismatch_end(c);
        c->installing = false;
        driver_must_step(c, &event, "snapshot persisted");
        caught_up_recheck(c);
        peers_sync(c);
        log_info("installed the snapshot of entry %llu", (unsigned long long)index);
        core_mark_enforce(c);
        if (c->o.on.restored != NULL && !is_halted(c)) {
            c->o.on.restored(c->o.arg, c->store);
        }
        c->run_again = true;
    }
    cluster_wake(c);
}

/* This runs inside driver_step(), after libraft has discarded its own view of the log. No entries
 * are applied until on_restarted() has finished the replacement (invariant SR3). */
void snapshot_install(struct cluster *c, struct raft_snapshot_metadata *meta)
{
    struct snapshot_state *state = c->snapshot_state;
    ASSERT(state->install_store != NULL && !c->installing && batches_in_flight(c) == 0);
    /* Stop writing this node's own snapshot, if any, because the store is about to be replaced. */
    snapshot_abandon(c);
    c->installing = true;
    state->install_meta = *meta;
    struct raft_buffer encoded_conf;
    if (raft_configuration_encode(&meta->configuration, &encoded_conf) == 0) {
        apply_set_conf(c, meta->configuration_index, encoded_conf.base, encoded_conf.len);
        raft_free(encoded_conf.base);
    } else {
        cluster_fail(c, /*stop_process=*/true, ERR_NOMEM, "out of memory");
    }
    log_cache_restart(&c->log, meta->index, meta->term);
    appends_invalidate(c);
    /* Restart the count of bytes that were applied since the last snapshot. */
    state->bytes_before = applied_bytes(c);
    journal_restart(c->journal, meta->index, on_restarted, c);
}

/* ---- Chunks -------------------------------------------------------------------------- */

static void process_next_chunk(struct snapshot_receiving *r);

/* Once the file has its final name, the next start would take it instead of this node's log. */
static bool may_replace_state(struct cluster *c, const struct store *received)
{
    led_alone_check_snapshot(c, received);
    return !is_quarantined(c);
}

/* Each chunk of an incoming snapshot is written to a file and parsed into the new store. This
 * function runs after each of these two steps. Once both steps are done, it does one of these:
 * - If the transfer was aborted, it frees the transfer.
 * - If a step failed, it fails the transfer.
 * - After the last chunk, it finishes the file.
 * - Otherwise it acknowledges the chunk and processes the next chunk. */
static void on_step_done(struct snapshot_receiving *r)
{
    struct cluster *c = r->c;
    c->jobs--;
    if (r->aborted) {
        if (!is_busy(r)) {
            receiving_free(r);
        }
    } else if (!is_busy(r)) {
        if (r->status != 0) {
            fail_transfer(r,
                          r->error.message[0] != '\0' ? r->error.message : error_text(r->status));
        } else if (r->ending && !may_replace_state(c, r->loaded)) {
            fail_transfer(r, "this node is quarantined");
        } else if (r->ending) {
            /* The contents are verified, so the file can get its final name (invariant SR2). */
            struct journal_snapshot_writer *w = r->writer;
            r->writer = NULL;
            r->finishing = true;
            c->jobs++;
            journal_snapshot_finish(w, on_finished, r);
        } else {
            r->processed += r->feed.len;
            send_ack(r, SNAP_OK);
            process_next_chunk(r);
        }
    }
    cluster_wake(c);
}

static void on_written(void *arg, int status)
{
    struct snapshot_receiving *r = arg;
    r->writing = false;
    if (status != 0) {
        r->status = status;
    }
    on_step_done(r);
}

/* Parses the current chunk of an incoming snapshot into the new store. If there are no more chunks,
 * it finishes loading that store and verifies it. This runs on a background thread. */
static void run_feed(struct env_job *job)
{
    struct snapshot_receiving *r = job->arg;
    int rv;
    if (r->ending) {
        rv = store_load_end(r->loader, &r->loaded, &r->error);
        r->loader = NULL;
        /* Also check that this binary supports the data format of the new store. */
        rv = rv != 0 ? rv : feature_check_store(r->c, r->loaded, &r->error);
    } else {
        rv = store_load_feed(r->loader, r->feed.data, r->feed.len, &r->error);
    }
    if (rv != 0) {
        /* Report the failure through r->feed.failed, because only the event loop thread may write
         * r->status. */
        r->feed.failed = true;
    }
}

static void on_feed_done(struct env_job *job)
{
    struct snapshot_receiving *r = job->arg;
    r->feeding = false;
    if (r->feed.failed) {
        r->status = r->error.code != 0 ? r->error.code : ERR_CORRUPT;
        r->feed.failed = false;
    }
    on_step_done(r);
}

static void start_feed(struct snapshot_receiving *r)
{
    r->feeding = true;
    r->c->jobs++; /* A shutdown waits for this job. */
    r->job.run = run_feed;
    r->job.done = on_feed_done;
    r->job.arg = r;
    r->c->env->ops->job(r->c->env, &r->job);
}

/* Starts writing and loading the oldest queued chunk, unless the previous one is still in
 * progress. */
static void process_next_chunk(struct snapshot_receiving *r)
{
    if (is_busy(r) || r->queued == 0) {
        return;
    }
    struct received_chunk chunk = r->queue[0];
    r->queued--;
    memmove(r->queue, r->queue + 1, r->queued * sizeof r->queue[0]);
    buf_clear(&r->feed);
    if (chunk.last) { /* This chunk only marks the end, and has no data to write. */
        buf_free(&chunk.bytes);
        r->ending = true;
        start_feed(r);
        return;
    }
    /* The loader needs its own copy, because journal_snapshot_write() takes over chunk.bytes. */
    buf_put(&r->feed, chunk.bytes.data, chunk.bytes.len);
    if (r->feed.failed) {
        buf_free(&chunk.bytes);
        r->feed.failed = false;
        fail_transfer(r, "out of memory");
        return;
    }
    r->writing = true;
    r->c->jobs++; /* Make a shutdown wait for the snapshot write that starts below. */
    start_feed(r);
    journal_snapshot_write(r->writer, &chunk.bytes, on_written, r);
}

void snapshot_receive_chunk(struct cluster *c, struct cluster_peer *p, struct reader *in)
{
    struct snapshot_receiving *r = c->snapshot_state->receiving;
    uint64_t transfer = reader_u64(in), offset = reader_u64(in);
    bool last = reader_u8(in) != 0;
    size_t len = reader_left(in);
    const uint8_t *bytes = reader_raw(in, len);
    if (r == NULL || in->failed || r->transfer != transfer || r->node_id != p->node_id) {
        return;
    }
    r->heard_ms = now_ms(c);
    /* The last chunk only marks the end, so it must be empty. */
    bool size_is_valid = last ? len == 0 : len > 0 && len <= SNAPSHOT_CHUNK_BYTES;
    if (offset != r->expected || r->queued == CHUNKS_MAX || !size_is_valid) {
        fail_transfer(r, "a chunk is missing");
        return;
    }
    struct received_chunk *chunk = &r->queue[r->queued];
    buf_init(&chunk->bytes);
    chunk->last = last;
    buf_put(&chunk->bytes, bytes, len);
    if (chunk->bytes.failed) {
        fail_transfer(r, "out of memory");
        return;
    }
    r->queued++;
    r->expected += len;
    process_next_chunk(r);
}

void snapshot_receive_begin(struct cluster *c, struct cluster_peer *p,
                            const struct wire_snapshot *s)
{
    struct snapshot_state *state = c->snapshot_state;
    uint64_t conf_index;
    struct span conf;
    /* Reject the snapshot if Raft is not running, another snapshot is being installed, the sender's
     * term is older than this node's, this node already has a snapshot that is at least as new, or
     * the metadata is invalid. */
    if (!raft_is_running(c) || c->installing || s->raft_term < c->raft.current_term ||
        s->index <= c->log.snapshot_index ||
        snapshot_meta_get(s->meta, &conf_index, &conf, NULL) != 0) {
        struct buf b = BUF_INIT;
        wire_put_words(&b, WIRE_SNAP_ACK, /*n=*/3, s->transfer, 0, SNAP_FAILED);
        peer_send(c, p, &b);
        return;
    }
    if (state->receiving != NULL && state->receiving->raft_term > s->raft_term) {
        return; /* A leader of a newer term is already sending a snapshot (invariant SR1). */
    }
    snapshot_receive_abort(c);
    struct snapshot_receiving *r = mem_zalloc(sizeof *r);
    if (r == NULL) {
        return;
    }
    r->c = c;
    snprintf(r->address, sizeof r->address, "%s", p->address);
    r->node_id = p->node_id;
    r->transfer = s->transfer;
    r->raft_term = s->raft_term;
    r->index = s->index;
    r->term = s->term;
    r->heard_ms = r->ack_sent_ms = now_ms(c);
    buf_put(&r->meta, s->meta.data, s->meta.len);
    r->loader = store_load_begin();
    if (!r->meta.failed && r->loader != NULL) {
        r->writer = journal_snapshot_create(c->journal, r->index, r->term, s->meta);
    }
    if (r->writer == NULL) {
        receiving_free(r);
        return;
    }
    state->receiving = r;
    log_info("receiving the snapshot of entry %llu, %llu bytes, from %s",
             (unsigned long long)s->index, (unsigned long long)s->bytes, p->address);
}

void snapshot_receive_tick(struct cluster *c)
{
    struct snapshot_receiving *r = c->snapshot_state->receiving;
    if (r == NULL) {
        return;
    }
    if (is_busy(r)) {
        if (now_ms(c) - r->ack_sent_ms >= REPEAT_ACK_MS) {
            send_ack(r, SNAP_OK);
        }
    } else if (now_ms(c) - r->heard_ms > STALL_MS) {
        fail_transfer(r, "the sender stopped responding");
    }
}
