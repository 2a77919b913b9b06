/* Writes snapshot files, off the event loop and with bounded memory.
 *
 * The caller queues chunks of data in a writer. One job at a time writes all queued chunks to
 * snapshot-INDEX-TERM.N.part. The last job adds the trailer, syncs and renames the file, syncs the
 * directory, and deletes old snapshots. The two newest snapshots are kept, and so are those needed
 * for replaying past requests. A writer that fails or is abandoned deletes its .part file. After a
 * crash, journal_open() deletes the leftover file.
 *
 * A full disk (ERR_NOSPACE) or a lack of file descriptors (ERR_BUSY) fails only the snapshot. Any
 * other write or fsync error indicates a broken disk and is fatal for the journal.
 *
 * Invariants
 *   1 A file gets the name snapshot-INDEX-TERM only after it is complete and synced.
 *   2 Callbacks run on the event loop, in the order in which they were passed to the writer. A
 *     callback never runs inside the function that it was passed to. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOG_MODULE "journal"
#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "raftio/journal/journal_impl.h"

#define SNAPSHOTS_KEPT 2
/* Minimum interval between warnings about failed snapshots. Snapshots are retried soon, and the
 * disk may stay full for a long time. */
#define FAILED_LOG_MS  60000
/* A snapshot is synced in pieces, because writes to the log wait while the disk syncs one. */
#define SYNC_BYTES     (2 * 1024 * 1024)

struct snapshot_chunk {
    struct snapshot_chunk *next;
    struct buf data;
    journal_cb cb;
    void *arg;
};

struct journal_snapshot_writer {
    struct journal *j;
    struct snapshot_header header;
    struct buf meta, out;
    char *part, *path;
    /* Indexes of the older snapshots that must not be deleted. This is the worker's copy of
     * journal.kept_snapshots. */
    uint64_t kept[JOURNAL_OLDER_SNAPSHOTS];
    /* While a job runs, only the worker thread may use the fields from `file` to `discard`. */
    struct env_file *file;
    uint64_t at;
    struct snapshot_trailer written;
    struct snapshot_chunk *running;
    /* `last` is true if the running job completes the file, and `discard` is true if it deletes the
     * file. */
    bool last, discard;
    struct background job;
    /* This field and the ones below it are used only on the event loop. */
    QUEUE(struct snapshot_chunk) waiting;
    bool finishing, abandoned;
    int failed;
    journal_cb finish_cb;
    void *finish_arg;
};

/* ---- Functions that run on the worker ---- */

static int write_at_end(struct journal_snapshot_writer *w, const void *data, size_t len,
                        struct error *e)
{
    int rc = w->j->env->ops->file_write(w->file, w->at, data, len, e);
    w->at += len;
    return rc == 0 && w->at % SYNC_BYTES < len ? w->j->env->ops->file_sync(w->file, e) : rc;
}

static int write_out(struct journal_snapshot_writer *w, struct error *e)
{
    int rc = w->out.failed ? error_set(e, ERR_NOMEM, "out of memory while writing a snapshot")
                           : write_at_end(w, w->out.data, w->out.len, e);
    buf_clear(&w->out);
    return rc;
}

static int begin_file(struct journal_snapshot_writer *w, struct error *e)
{
    int rc = w->j->env->ops->file_open(w->j->env, w->part, ENV_WRITE | ENV_CREATE | ENV_TRUNCATE,
                                       &w->file, e);
    if (rc != 0) {
        w->file = NULL;
        return rc;
    }
    snapshot_header_encode(&w->out, &w->header, w->meta.data);
    return write_out(w, e);
}

static int put_chunk(struct journal_snapshot_writer *w, const struct buf *data, struct error *e)
{
    int rc = 0;
    for (size_t at = 0; at < data->len && rc == 0;) {
        size_t len = data->len - at;
        len = len < SNAPSHOT_BLOCK_MAX ? len : SNAPSHOT_BLOCK_MAX;
        uint8_t block_header[SNAPSHOT_BLOCK_HEADER];
        snapshot_block_encode(block_header, &w->header, w->written.blocks, data->data + at, len);
        buf_put(&w->out, block_header, sizeof block_header);
        buf_put(&w->out, data->data + at, len);
        rc = write_out(w, e);
        w->written.blocks++;
        w->written.bytes += len;
        at += len;
    }
    return rc;
}

/* Maximum number of snapshot files that are examined when old snapshots are deleted. */
#define FOUND_MAX 64

struct found_snapshots {
    uint64_t index[FOUND_MAX], term[FOUND_MAX];
    size_t n;
};

/* If `name` is the name of a snapshot file, adds that snapshot's log index and Raft term to the
 * list in `arg`. */
static void find_snapshot(void *arg, const char *name)
{
    struct found_snapshots *f = arg;
    uint64_t index, term;
    if (f->n < FOUND_MAX && snapshot_parse_name(name, &index, &term)) {
        f->index[f->n] = index;
        f->term[f->n++] = term;
    }
}

/* Deletes old snapshot files. Keeps the newest SNAPSHOTS_KEPT snapshots, and also every snapshot
 * whose index is in w->kept. A failure only wastes space, and the deletion is tried again after the
 * next snapshot. */
static void remove_old_snapshots(const struct journal_snapshot_writer *w)
{
    struct journal *j = w->j;
    struct found_snapshots found = { .n = 0 };
    struct error e = { 0 };
    if (j->env->ops->list_dir(j->env, j->dir, find_snapshot, &found, &e) != 0) {
        log_warn("cannot delete old snapshots: %s", e.message);
        return;
    }
    for (size_t i = 0; i < found.n; i++) {
        /* Count the snapshots that are newer than snapshot i, comparing by index and then by
         * term. */
        size_t newer = 0;
        for (size_t k = 0; k < found.n; k++) {
            newer += found.index[k] > found.index[i] ||
                     (found.index[k] == found.index[i] && found.term[k] > found.term[i]);
        }
        bool keep = newer < SNAPSHOTS_KEPT;
        for (size_t k = 0; k < JOURNAL_OLDER_SNAPSHOTS; k++) {
            keep = keep || w->kept[k] == found.index[i];
        }
        char *path = keep ? NULL : snapshot_path(j->dir, found.index[i], found.term[i]);
        if (path != NULL && j->env->ops->remove(j->env, path, &e) != 0) {
            log_warn("cannot delete an old snapshot: %s", e.message);
        }
        mem_free(path);
    }
}

/* Writes the trailer, makes the snapshot durable under its final name, and deletes old
 * snapshots. */
static int finish_file(struct journal_snapshot_writer *w, struct error *e)
{
    const struct env_ops *ops = w->j->env->ops;
    uint8_t trailer[SNAPSHOT_TRAILER_BYTES];
    snapshot_trailer_encode(trailer, &w->header, &w->written);
    int rc = write_at_end(w, trailer, sizeof trailer, e);
    if (rc == 0) {
        rc = ops->file_sync(w->file, e);
    }
    ops->file_close(w->file);
    w->file = NULL;
    if (rc == 0) {
        rc = ops->rename(w->j->env, w->part, w->path, e);
    }
    if (rc == 0) {
        rc = ops->sync_dir(w->j->env, w->j->dir, e);
    }
    if (rc == 0) {
        remove_old_snapshots(w);
    }
    return rc;
}

static void discard_file(struct journal_snapshot_writer *w)
{
    if (w->file != NULL) {
        w->j->env->ops->file_close(w->file);
        w->file = NULL;
    }
    (void)w->j->env->ops->remove(w->j->env, w->part, NULL);
}

/* Writes the chunks in w->running to the snapshot file, on a worker thread. If w->last is set, it
 * then completes the file. After an error, or if w->discard is set, the file is deleted instead. */
static void writer_run(struct env_job *job)
{
    struct journal_snapshot_writer *w = job->arg;
    struct error *e = &w->job.error;
    int rc = 0;
    if (w->discard) {
        discard_file(w);
        return;
    }
    if (w->file == NULL) {
        rc = begin_file(w, e);
    }
    for (struct snapshot_chunk *c = w->running; c != NULL && rc == 0; c = c->next) {
        rc = put_chunk(w, &c->data, e);
    }
    if (rc == 0 && w->last) {
        rc = finish_file(w, e);
    }
    if (rc != 0) {
        discard_file(w);
    }
    w->job.status = rc;
}

/* ---- Functions that run on the event loop ---- */

/* Frees a snapshot writer. If the journal is waiting for its writers in order to close, closing
 * continues. */
static void writer_free(struct journal_snapshot_writer *w)
{
    struct journal *j = w->j;
    buf_free(&w->meta);
    buf_free(&w->out);
    mem_free(w->part);
    mem_free(w->path);
    mem_free(w);
    j->snapshots--;
    journal_continue_close(j);
}

/* Frees a list of chunks, calling the callback of each with `status`. */
static void complete_chunks(struct snapshot_chunk *c, int status)
{
    while (c != NULL) {
        struct snapshot_chunk *next = c->next;
        journal_cb cb = c->cb;
        void *arg = c->arg;
        buf_free(&c->data);
        mem_free(c);
        if (cb != NULL) {
            cb(arg, status);
        }
        c = next;
    }
}

/* Starts the writer's next job if there is work and no job is running. */
static void writer_pump(struct journal_snapshot_writer *w)
{
    bool more = w->waiting.first != NULL || w->finishing || w->abandoned;
    if (w->job.running || !more) {
        return;
    }
    /* Move all queued chunks to w->running, the list that the job writes. `last` tells the job to
     * complete the file afterwards. `discard` tells it to delete the file and write nothing. */
    w->running = w->waiting.first;
    w->waiting.first = w->waiting.last = NULL;
    w->last = w->finishing && w->failed == 0;
    w->discard = w->abandoned || w->failed != 0;
    w->job.running = true;
    w->job.status = 0;
    w->j->env->ops->job(w->j->env, &w->job.job);
}

/* Finishes a job on the event loop. Runs the chunks' callbacks, and then frees the writer or starts
 * its next job. */
static void writer_done(struct env_job *job)
{
    struct journal_snapshot_writer *w = job->arg;
    struct journal *j = w->j;
    /* After journal_snapshot_finish(), the last job either completes the file (w->last) or deletes
     * it (w->discard). `was_last` is true in both cases. */
    bool was_last = w->last || (w->discard && w->finishing);
    bool was_discard = w->discard;
    if (w->job.status != 0 && w->failed == 0) {
        w->failed = w->job.status;
        if (journal_error_is_transient(w->failed)) {
            if (log_allowed(&j->snapshot_log, j->env->ops->mono_ms(j->env), FAILED_LOG_MS)) {
                log_warn("a snapshot was not written: %s", w->job.error.message);
            }
            /* low_space stays set until the journal next measures the free space. */
            j->low_space = j->low_space || w->failed == ERR_NOSPACE;
        } else {
            journal_fail(j, &w->job.error);
        }
    }
    struct snapshot_chunk *done = w->running;
    w->running = NULL;
    /* Run the chunks' callbacks while job.running is still set, so that a callback cannot start
     * another job. If the snapshot was discarded and no error occurred, they get ERR_CANCELED. */
    complete_chunks(done, was_discard && w->failed == 0 ? ERR_CANCELED : w->failed);
    w->job.running = false;
    if (was_last && w->waiting.first == NULL) {
        if (w->finish_cb != NULL) {
            w->finish_cb(w->finish_arg, w->failed);
        }
        writer_free(w);
    } else if (was_discard && w->abandoned && w->waiting.first == NULL) {
        /* The caller abandoned the snapshot, and its file has now been deleted. */
        writer_free(w);
    } else {
        writer_pump(w);
    }
}

struct journal_snapshot_writer *journal_snapshot_create(struct journal *j, uint64_t index,
                                                        uint64_t term, struct span meta)
{
    ASSERT(!j->closing && meta.len <= SNAPSHOT_META_MAX);
    struct journal_snapshot_writer *w = mem_zalloc(sizeof *w);
    char name[JOURNAL_NAME_BYTES];
    (void)snprintf(name, sizeof name, "snapshot-%016" PRIx64 "-%016" PRIx64 ".%" PRIu64 ".part",
                   index, term, ++j->snapshot_counter);
    char *part = journal_path(j->dir, name);
    char *path = snapshot_path(j->dir, index, term);
    if (w == NULL || part == NULL || path == NULL) {
        mem_free(w);
        mem_free(part);
        mem_free(path);
        return NULL;
    }
    w->j = j;
    memcpy(w->kept, j->kept_snapshots, sizeof w->kept);
    w->header = (struct snapshot_header){ index, term, (uint32_t)meta.len };
    buf_put(&w->meta, meta.data, meta.len);
    if (w->meta.failed) {
        mem_free(w);
        mem_free(part);
        mem_free(path);
        return NULL;
    }
    w->part = part;
    w->path = path;
    w->job.job = (struct env_job){ .run = writer_run, .done = writer_done, .arg = w };
    j->snapshots++; /* Counts the writers that have not been freed yet. */
    return w;
}

void journal_snapshot_write(struct journal_snapshot_writer *w, struct buf *b, journal_cb cb,
                            void *arg)
{
    ASSERT(!w->finishing && !w->abandoned);
    struct snapshot_chunk *c = mem_must_alloc(sizeof *c);
    *c = (struct snapshot_chunk){ .data = *b, .cb = cb, .arg = arg };
    buf_init(b);
    QUEUE_PUSH(&w->waiting, c, next);
    writer_pump(w);
}

void journal_snapshot_finish(struct journal_snapshot_writer *w, journal_cb cb, void *arg)
{
    ASSERT(!w->finishing && !w->abandoned);
    w->finishing = true;
    w->finish_cb = cb;
    w->finish_arg = arg;
    writer_pump(w);
}

void journal_keep_snapshots(struct journal *j, const struct snapshot_id *ids, size_t count)
{
    for (size_t i = 0; i < JOURNAL_OLDER_SNAPSHOTS; i++) {
        j->kept_snapshots[i] = i < count ? ids[i].index : 0;
    }
}

void journal_snapshot_abandon(struct journal_snapshot_writer *w)
{
    ASSERT(!w->finishing && !w->abandoned);
    w->abandoned = true;
    writer_pump(w);
}
