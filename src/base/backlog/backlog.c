/* Writes undelivered messages to files (the backlog). New records are buffered in `tail`.
 * A worker job then appends them to the newest file. Only one job runs at a time.
 *
 * If a write fails, its messages are lost, and the next successful write records the gap. The same
 * happens if the disk is so slow that `tail` exceeds its limit. Bookings never wait for the
 * backlog.
 *
 * Invariants:
 * - `kept` is a log index. For every log entry up to `kept`, the files either contain its messages
 *   or record that they were lost.
 * - `reached` is the index of the last processed log entry. `tail` holds either no messages, or
 *   all messages of the entries `tail_from` + 1 through `reached`. */
#define LOG_MODULE "backlog"
#include "base/backlog/backlog.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/backlog/backlog_files.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"

#define REMOVED_AT_ONCE 16
#define FILES_MAX       ((size_t)(BACKLOG_BYTES_MAX / BACKLOG_FILE_BYTES) + 2)

struct backlog_writer {
    struct env_job job;
    bool busy, sync; /* Whether a job is running, and whether that job syncs the file. */
    bool unsynced;   /* Data was written after the last sync. */
    /* True if messages were lost since the last successful write. The next write must then record
     * the gap. */
    bool lost;
    /* True if the buffer of unwritten records, `tail`, has exceeded its size limit or run out of
     * memory. The whole buffer is discarded once the current log entry has been processed. */
    bool overflowing;
    bool mid_entry; /* True between a log entry's first message and backlog_finish_entry(). */
    bool discarded; /* backlog_restart() has discarded what the running job writes. */
    bool failing;   /* A write error has been logged. */
    /* `tail` holds the records that are waiting to be written. `batch` holds the records that the
     * background job is writing now. */
    struct buf tail, batch;
    /* An encoded header record, which starts a new file or marks a gap. The job writes it before
     * the other records. */
    uint8_t head[RECORD_START_BYTES];
    size_t head_len;
    uint64_t tail_from, kept, batch_reached;
    /* For each kind of message, how many were added to the backlog before the records in `tail`. */
    uint64_t tail_totals[BACKLOG_KINDS];
    /* The log index in the last RECORD_REACH that backlog_finish_entry() or backlog_tick() appended
     * to `tail`. Such a record states that the backlog has all messages up to that index. */
    uint64_t last_reach_index;
    uint64_t oldest, next_id; /* The lowest file ID that may exist, and the next file's ID. */
    /* The file that the running job appends to, with its size before that write. */
    struct backlog_file file;
    uint64_t full_id; /* The ID of a file that has just become full and still needs a sync, or 0. */
    bool dir_needs_sync; /* A file was created, so the directory needs a sync. */
    uint64_t remove_end; /* The running job deletes the files whose IDs are lower than this. */
    int code;
    struct error error;
};

static void next_job(struct backlog *b, bool sync);

/* ---- On a worker thread ---------------------------------------------------------------------- */

static int open_file(struct backlog *b, uint64_t id, struct env_file **out)
{
    char path[BACKLOG_PATH_BYTES];
    backlog_path(b->dir, id, path);
    return b->env->ops->file_open(b->env, path, ENV_WRITE | ENV_CREATE, out, &b->writer->error);
}

static int sync_full_file(struct backlog *b)
{
    struct backlog_writer *w = b->writer;
    struct env_file *f = NULL;
    int code = open_file(b, w->full_id, &f);
    if (code == 0) {
        code = b->env->ops->file_sync(f, &w->error);
        b->env->ops->file_close(f);
    }
    return code;
}

/* Appends the batch of records to the current backlog file, and syncs the file if w->sync is set.
 * After a failed write, the file is truncated to its previous length. If the directory needs a
 * sync, it is synced after the file. */
static int write_batch(struct backlog *b)
{
    struct backlog_writer *w = b->writer;
    const struct env_ops *ops = b->env->ops;
    struct env_file *f = NULL;
    int code = w->full_id != 0 ? sync_full_file(b) : 0;
    code = code != 0 ? code : open_file(b, w->file.id, &f);
    if (code != 0) {
        return code;
    }
    if (w->batch.len > 0) {
        uint64_t at = w->file.bytes;
        code = ops->file_write(f, at, w->head, w->head_len, &w->error);
        if (code == 0) {
            code = ops->file_write(f, at + w->head_len, w->batch.data, w->batch.len, &w->error);
        }
        if (code != 0) {
            (void)backlog_file_cut(b->env, f, at, NULL);
        }
    }
    if (code == 0 && w->sync) {
        code = ops->file_sync(f, &w->error);
    }
    ops->file_close(f);
    return code == 0 && w->sync && w->dir_needs_sync ? ops->sync_dir(b->env, b->dir, &w->error)
                                                     : code;
}

/* Writes the batch and deletes obsolete backlog files, on a background thread. */
static void job_run(struct env_job *job)
{
    struct backlog *b = job->arg;
    struct backlog_writer *w = b->writer;
    w->code = w->batch.len > 0 || w->sync ? write_batch(b) : 0;
    /* Delete the files that were dropped from the list. Errors are ignored. */
    for (uint64_t id = w->oldest; id < w->remove_end; id++) {
        char path[BACKLOG_PATH_BYTES];
        backlog_path(b->dir, id, path);
        (void)b->env->ops->remove(b->env, path, NULL);
    }
}

/* ---- On the event loop ----------------------------------------------------------------------- */

static struct backlog_file *newest(struct backlog *b) { return &b->files[b->count - 1]; }

static void log_write_state(const struct backlog *b)
{
    struct backlog_writer *w = b->writer;
    if (w->code != 0 && !w->failing) {
        log_error("cannot write to %s: %s", b->dir, w->error.message);
    } else if (w->code == 0 && w->failing) {
        log_info("%s is writable again", b->dir);
    }
    w->failing = w->code != 0;
}

/* Records the outcome of a write, and starts the next write. If the write added records, the
 * backlog's readers are notified. */
static void job_done(struct env_job *job)
{
    struct backlog *b = job->arg;
    struct backlog_writer *w = b->writer;
    bool had_records = w->batch.len > 0 && !w->discarded;
    w->busy = w->discarded = false;
    w->full_id = 0;
    w->oldest = w->remove_end; /* Files with IDs below `oldest` now count as deleted. */
    log_write_state(b);
    if (w->code == 0) {
        if (had_records) {
            /* Update the size of the file that the job wrote to. It is still the newest file,
             * because no file is added while a job runs. */
            newest(b)->bytes = w->file.bytes + w->head_len + w->batch.len;
            w->kept = w->batch_reached; /* All messages up to this log index have been written. */
        }
        /* After a sync, neither the file nor the directory needs another one. A write without a
         * sync leaves the file unsynced. */
        w->unsynced = !w->sync && (had_records || w->unsynced);
        w->dir_needs_sync = w->dir_needs_sync && !w->sync;
    } else if (had_records) {
        w->lost = true; /* The write failed, so the next write must record a gap. */
    }
    /* Empty the buffer. Its memory is freed if it has grown beyond a quarter of the file size
     * limit. */
    buf_recycle(&w->batch, BACKLOG_FILE_BYTES / 4);
    if (had_records && w->code == 0) {
        b->grown(b->arg);
    }
    if (w->tail.len > 0 && w->code == 0) {
        next_job(b, /*sync=*/false);
    }
}

/* Removes the oldest file from the backlog's list. A later job deletes it from the disk. */
static void drop_oldest(struct backlog *b)
{
    ASSERT(b->count > 1);
    b->count--;
    memmove(b->files, b->files + 1, b->count * sizeof *b->files);
}

/* Chooses the backlog file for the next batch of records. Starts a new file if there is none, or if
 * the newest file is full or must not be extended (b->closed). Prepares a header record in w->head
 * if the file is new or if lost messages must be recorded. */
static void choose_file(struct backlog *b)
{
    struct backlog_writer *w = b->writer;
    /* The batch holds the messages of the log entries after index `from`. The header marks the
     * messages of the entries `unknown` + 1 through `from` as lost. If nothing was lost, `unknown`
     * equals `from`. */
    struct backlog_file head = { .from = w->tail_from,
                                 .unknown = w->lost ? w->kept : w->tail_from };
    memcpy(head.totals, w->tail_totals, sizeof head.totals);
    bool needs_new_file = b->count == 0 || b->closed || newest(b)->bytes >= BACKLOG_FILE_BYTES;
    w->head_len = 0;
    if (needs_new_file) {
        /* `full_id` is the file that must be synced before the new file is written, or 0. */
        w->full_id = w->unsynced && b->count > 0 ? newest(b)->id : 0;
        w->dir_needs_sync = true;
        if (b->count == FILES_MAX) {
            drop_oldest(b);
        }
        head.id = w->next_id++;
        b->files[b->count++] = head;
        b->closed = false;
    }
    if (needs_new_file || w->lost) {
        /* Encode the record directly into the array w->head. The assertion checks that it
         * fitted. */
        struct buf head_buf = { w->head, 0, sizeof w->head, false };
        record_put_head(&head_buf, &head);
        ASSERT(head_buf.data == w->head);
        w->head_len = head_buf.len;
    }
    w->file = *newest(b);
}

/* Starts a background job that writes the buffered records and deletes the backlog files that are
 * no longer needed. If `sync` is true, the job also syncs the newest file. Does nothing if a job is
 * already running or there is no work. */
static void next_job(struct backlog *b, bool sync)
{
    struct backlog_writer *w = b->writer;
    if (w->busy) {
        return;
    }
    buf_clear(&w->batch);
    if (w->tail.len > 0) {
        struct buf empty = w->batch;
        choose_file(b);
        w->batch = w->tail;
        w->tail = empty;
        /* If messages were lost earlier, the job marks the gap in the file. If the job fails,
         * job_done() sets `lost` again. */
        w->lost = false;
        w->batch_reached = b->reached;
        w->tail_from = b->reached;
        memcpy(w->tail_totals, b->totals, sizeof b->totals);
    } else if (b->count > 0) {
        w->file = *newest(b);
    }
    w->sync = sync && b->count > 0;
    /* Choose the old files that the background job will delete: the IDs from w->oldest to
     * w->remove_end - 1. These files are no longer in b->files. Choose at most REMOVED_AT_ONCE
     * files, and none while a purge is rewriting files to remove personal data. */
    w->remove_end = b->count > 0 && !b->purging ? b->files[0].id : w->oldest;
    if (w->remove_end > w->oldest + REMOVED_AT_ONCE) {
        w->remove_end = w->oldest + REMOVED_AT_ONCE;
    }
    if (w->batch.len == 0 && !w->sync && w->remove_end == w->oldest) {
        return;
    }
    w->busy = true;
    error_clear(&w->error);
    w->job = (struct env_job){ .run = job_run, .done = job_done, .arg = b };
    b->env->ops->job(b->env, &w->job);
}

bool backlog_needs_entry(const struct backlog *b, uint64_t index) { return index > b->reached; }

/* If the buffer has overflowed, the message is discarded and is later recorded as lost. The message
 * is counted in b->totals in either case. */
void backlog_put(struct backlog *b, const struct backlog_message *m)
{
    struct backlog_writer *w = b->writer;
    if (!w->overflowing) {
        if (!w->mid_entry || m->topics_count > 0) {
            /* Older versions of Usher would misread a message record with a time or topics. */
            record_put_preface(&w->tail, b->reached, m);
        }
        record_put_message(&w->tail, m);
        w->overflowing = w->tail.failed || w->tail.len > BACKLOG_TAIL_BYTES_MAX;
    }
    w->mid_entry = true;
    b->totals[m->kind]++;
}

void backlog_finish_entry(struct backlog *b, uint64_t index)
{
    struct backlog_writer *w = b->writer;
    bool has_records = w->mid_entry;
    b->reached = index;
    w->mid_entry = false;
    if (!has_records) {
        return;
    }
    /* If the buffer of unwritten records (`tail`) has overflowed, discard the buffer and restart it
     * after entry `index`. Setting `lost` makes the next disk write mark the gap. */
    if (w->overflowing) {
        buf_free(&w->tail);
        w->overflowing = false;
        w->lost = true;
        w->tail_from = index;
        memcpy(w->tail_totals, b->totals, sizeof b->totals);
    }
    record_put_reach(&w->tail, index);
    w->last_reach_index = index;
    next_job(b, /*sync=*/false);
}

void backlog_skip(struct backlog *b, uint64_t index)
{
    if (index <= b->reached) {
        return;
    }
    /* Write a record that marks the gap: the log entries after b->reached, up to `index`. */
    struct backlog_file gap = { .from = index, .unknown = b->reached };
    memcpy(gap.totals, b->totals, sizeof gap.totals);
    record_put_head(&b->writer->tail, &gap);
    /* Set `mid_entry`, because backlog_finish_entry() would otherwise not start a disk write. */
    b->writer->mid_entry = true;
    backlog_finish_entry(b, index);
}

void backlog_restart(struct backlog *b, uint64_t index)
{
    struct backlog_writer *w = b->writer;
    b->count = 0; /* The job that starts the next file deletes the older ones. */
    buf_clear(&w->tail);
    w->discarded = w->busy;
    w->lost = false;
    b->reached = w->kept = w->tail_from = w->last_reach_index = index;
    memcpy(w->tail_totals, b->totals, sizeof b->totals);
    record_put_reach(&w->tail, index);
    next_job(b, /*sync=*/true);
}

void backlog_drop(struct backlog *b, uint64_t index)
{
    /* Each file covers the log entries after its index `from`. The oldest file, files[0], therefore
     * ends at files[1].from. */
    while (b->count > 1 && b->files[1].from <= index) {
        drop_oldest(b);
    }
}

void backlog_tick(struct backlog *b)
{
    struct backlog_writer *w = b->writer;
    if (b->reached > w->last_reach_index) {
        record_put_reach(&w->tail, b->reached);
        w->last_reach_index = b->reached;
    }
    next_job(b, w->unsynced);
}

bool backlog_freeze(struct backlog *b, uint64_t index, uint64_t *first, uint64_t *end)
{
    struct backlog_writer *w = b->writer;
    if (!b->purging) {
        /* Wait until log entry `index` has been processed, and no message of that entry or an
         * earlier one is still waiting in `tail`. */
        if (b->reached < index || (w->tail.len > 0 && w->tail_from < index)) {
            return false;
        }
        /* The purge will rewrite the existing files. `purging` keeps the writer from deleting those
         * files meanwhile. `closed` makes the next write start a new file. */
        b->purging = b->closed = true;
        *end = w->next_id;
    }
    *first = w->oldest;
    /* Return true if the caller can safely rewrite the files with IDs below *end. Either no job
     * is running, or the running job deletes no files and writes only to a newer file. */
    return !w->busy || (w->remove_end == w->oldest && w->file.id >= *end);
}

/* ---- Opening --------------------------------------------------------------------------------- */

struct found_ids {
    struct buf ids;
};

static void collect_file_id(void *arg, const char *name)
{
    struct found_ids *found = arg;
    int64_t id;
    if (text_int64(span_of(name), &id) && id > 0) {
        buf_put(&found->ids, &id, sizeof id);
    }
}

static int by_id(const void *a, const void *b)
{
    int64_t x, y;
    memcpy(&x, a, sizeof x);
    memcpy(&y, b, sizeof y);
    return x < y ? -1 : x > y;
}

/* Builds the list of backlog files from `ids`, an array of int64_t file IDs. Also restores the last
 * processed log index (b->reached) and the message counts (b->totals) from the files. A file with a
 * damaged header is skipped, and its messages are lost. */
static int read_files(struct backlog *b, struct buf *ids, struct error *e)
{
    struct backlog_writer *w = b->writer;
    size_t count = ids->len / sizeof(int64_t);
    if (count > 0) {
        qsort(ids->data, count, sizeof(int64_t), by_id);
    }
    for (size_t i = 0; i < count; i++) {
        struct backlog_file f = { 0 };
        int64_t id;
        memcpy(&id, ids->data + i * sizeof id, sizeof id);
        f.id = (uint64_t)id;
        w->oldest = i == 0 ? f.id : w->oldest;
        w->next_id = f.id + 1;
        bool scan_whole_file = i + 1 == count;
        int code =
            backlog_file_read(b->env, b->dir, &f, scan_whole_file, &b->reached, b->totals, e);
        if (code == ERR_CORRUPT) {
            log_warn("%s: its messages are lost", e->message);
            continue;
        }
        if (code != 0) {
            return code;
        }
        if (b->count == FILES_MAX) {
            drop_oldest(b);
        }
        b->files[b->count++] = f;
    }
    return 0;
}

/* Creates the backlog directory at startup, or reads its existing files. `applied` is the index of
 * the last log entry that the node has applied. If the files cover the log only up to an earlier
 * entry, the messages of the missing entries are recorded as lost. */
static int open_files(struct backlog *b, uint64_t applied, struct error *e)
{
    struct backlog_writer *w = b->writer;
    struct found_ids found = { BUF_INIT };
    w->oldest = w->next_id = 1;
    int code = b->env->ops->make_dir(b->env, b->dir, e);
    code = code != 0 ? code : b->env->ops->list_dir(b->env, b->dir, collect_file_id, &found, e);
    if (code == 0 && found.ids.failed) {
        code = error_set(e, ERR_NOMEM, "out of memory");
    }
    code = code != 0 ? code : read_files(b, &found.ids, e);
    buf_free(&found.ids);
    if (code != 0) {
        return code;
    }
    bool no_files = b->count == 0;
    /* A new backlog starts at the last applied log entry. The writer has no pending data yet, so
     * its log indices all equal the backlog's current index, b->reached. */
    b->reached = no_files ? applied : b->reached;
    w->kept = w->last_reach_index = w->tail_from = b->reached;
    /* The previous process may have been killed before it synced the newest file and the directory,
     * so both need a sync. */
    w->unsynced = w->dir_needs_sync = !no_files;
    memcpy(w->tail_totals, b->totals, sizeof b->totals);
    backlog_skip(b, applied);
    return 0;
}

int backlog_open(struct env *env, const char *dir, const char *name, uint64_t applied,
                 void (*grown)(void *arg), void *arg, struct backlog **out, struct error *e)
{
    struct backlog *b = mem_zalloc(sizeof *b);
    if (b != NULL) {
        b->env = env;
        b->grown = grown;
        b->arg = arg;
        b->files = mem_alloc(FILES_MAX * sizeof *b->files);
        b->writer = mem_zalloc(sizeof *b->writer);
        (void)snprintf(b->dir, sizeof b->dir, "%s/%s", dir, name);
    }
    if (b == NULL || b->files == NULL || b->writer == NULL) {
        backlog_free(b);
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    int code = open_files(b, applied, e);
    if (code != 0) {
        backlog_free(b);
        return code;
    }
    *out = b;
    return 0;
}

void backlog_free(struct backlog *b)
{
    if (b != NULL && b->writer != NULL) {
        buf_free(&b->writer->tail);
        buf_free(&b->writer->batch);
        mem_free(b->writer);
    }
    if (b != NULL) {
        mem_free(b->files);
        mem_free(b);
    }
}
