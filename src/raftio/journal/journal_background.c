/* Performs the journal's maintenance: it creates the next log segment, deletes old segments and
 * runs a periodic job (the tick).
 *
 * The next segment (the spare) is created in the background once a quarter of the current one is
 * used. A batch of log writes that needs the spare waits for it, so the job that writes the log
 * never creates a file. A full disk or a lack of file descriptors can therefore prevent the
 * creation of a segment, but cannot leave a record half written. The queued writes wait, and every
 * tick tries again. On a full disk, journal_has_space() also returns false.
 *
 * The tick runs once a second and measures the free disk space. If the log is idle, the tick also
 * updates the mark: the position up to which the log has been synced, stored in the file `mark`. A
 * busy log updates only the mark's commit index, because every record stores the synced position.
 * Closing the journal also writes the mark.
 *
 * Invariants
 *   1 The spare's number is the current segment's number + 1. While the spare is being created, no
 *     batch that needs it is written.
 *   2 Segments are deleted oldest first, and only when a later, durable segment begins at or
 *     below the compaction index.
 *   3 The mark never exceeds a value that `log.durable` had while no write job was running. */
#include <inttypes.h>
#include <string.h>

#define LOG_MODULE "journal"
#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "raftio/journal/journal_impl.h"

/* ---- Removing old segments ---- */

/* Deletes a range of old log segments and syncs the directory, on a worker thread. */
static void removal_run(struct env_job *job)
{
    struct journal *j = job->arg;
    const struct env_ops *ops = j->env->ops;
    struct error e = { 0 };
    int rc = 0;
    for (uint64_t n = j->removal_first; n < j->removal_end && rc == 0; n++) {
        char *path = journal_segment_path(j->dir, n);
        rc = path == NULL ? error_set(&e, ERR_NOMEM, "out of memory")
                          : ops->remove(j->env, path, &e);
        rc = rc == ERR_NOTFOUND ? 0 : rc;
        mem_free(path);
    }
    if (rc != 0) {
        /* The failure is harmless, because a leftover segment only wastes space. The next
         * journal_open() will find that a snapshot already covers the segment's entries. */
        log_warn("cannot delete an old log segment: %s", e.message);
    }
    j->removal.status = ops->sync_dir(j->env, j->dir, &j->removal.error);
}

/* Handles the result of deleting old segments, and starts the next deletion if one is due. */
static void removal_done(struct env_job *job)
{
    struct journal *j = job->arg;
    j->removal.running = false;
    if (j->removal.status == ERR_BUSY) {
        /* The directory could not be synced after the deletion, because no file descriptor was
         * available. This is harmless. A deleted segment may reappear after a power loss, but a
         * snapshot already covers its entries. */
        log_warn("%s; the directory will be synced when the next segment is deleted",
                 j->removal.error.message);
    } else if (j->removal.status != 0) {
        journal_fail(j, &j->removal.error);
    }
    journal_remove_old_segments(j);
    journal_continue_close(j);
}

void journal_remove_old_segments(struct journal *j)
{
    struct log_writer *w = &j->log;
    if (j->removal.running || j->write.running || j->failed != 0) {
        return;
    }
    /* Find the last segment whose first entry has an index of at most compact_index. All segments
     * before that one can be deleted. */
    size_t first_kept = 0;
    for (size_t i = 1; i < w->segments_count; i++) {
        if (w->segments[i].first_index <= j->compact_index) {
            first_kept = i;
        }
    }
    if (first_kept == 0) {
        return;
    }
    j->removal_first = w->segments[0].number;
    j->removal_end = w->segments[first_kept].number;
    w->segments_count -= first_kept;
    memmove(w->segments, w->segments + first_kept, w->segments_count * sizeof *w->segments);
    j->removal.running = true;
    j->removal.job = (struct env_job){ .run = removal_run, .done = removal_done, .arg = j };
    j->env->ops->job(j->env, &j->removal.job);
}

/* ---- The next segment ---- */

/* Creates the next log segment on a worker thread. */
static void spare_run(struct env_job *job)
{
    struct journal *j = job->arg;
    j->spare.status = segment_create(j->env, j->dir, j->spare_number, j->spare_bytes,
                                     &j->spare_file, &j->spare.error);
}

/* Handles a temporary failure to create the next log segment. The journal's periodic job tries
 * again on its next run. */
static void postpone_spare(struct journal *j)
{
    int status = j->spare.status;
    /* Do not repeat the warning if the previous attempt failed with the same error. */
    if (j->spare_error != status) {
        log_warn("no %s for the next log segment: %s; retrying every second",
                 status == ERR_NOSPACE ? "space" : "file descriptor", j->spare.error.message);
    }
    j->spare_error = status;
    j->spare_postponed = true;
    j->low_space = j->low_space || status == ERR_NOSPACE;
}

/* Runs when the job that creates the next log segment (the spare) has finished, and gives that
 * segment to the log writer. After a temporary error, creation is retried later. Any other error is
 * fatal. */
static void spare_done(struct env_job *job)
{
    struct journal *j = job->arg;
    j->spare.running = false;
    if (j->spare.status == 0) {
        ASSERT(j->log.spare == NULL && j->spare_number == j->log.number + 1);
        j->log.spare = j->spare_file;
        j->log.spare_capacity = j->spare_bytes;
        j->spare_ready = true;
        j->spare_error = 0;
        j->spare_min_bytes = 0;
    } else if (journal_error_is_transient(j->spare.status)) {
        postpone_spare(j);
    } else {
        journal_fail(j, &j->spare.error);
    }
    journal_pump(j);
    journal_continue_close(j);
}

void journal_request_spare(struct journal *j, uint64_t bytes)
{
    struct log_writer *w = &j->log;
    bytes = bytes > j->options.segment_bytes ? bytes : j->options.segment_bytes;
    bytes = round_up_to_block(bytes);
    if (bytes > j->spare_min_bytes) {
        j->spare_min_bytes = bytes;
    }
    if (j->spare.running || j->spare_postponed || j->write.running || j->failed != 0) {
        return;
    }
    if (w->spare != NULL) {
        if (w->spare_capacity >= j->spare_min_bytes) {
            return;
        }
        /* The preallocated segment is too small, so create it again. */
        j->env->ops->file_close(w->spare);
        w->spare = NULL;
        j->spare_ready = false;
    }
    j->spare_number = w->number + 1;
    j->spare_bytes = j->spare_min_bytes;
    j->spare.running = true;
    j->spare.job = (struct env_job){ .run = spare_run, .done = spare_done, .arg = j };
    j->env->ops->job(j->env, &j->spare.job);
}

/* ---- The tick ---- */

/* Measures the free disk space and, if requested, records in the `mark` file how far the log has
 * been synced. It runs on a worker thread. */
static void tick_run(struct env_job *job)
{
    struct journal *j = job->arg;
    struct error e = { 0 };
    /* Writes to a deleted file still succeed, so ask for the space by the name of a file. This one
     * is as recent as the log. */
    char *path = journal_path(j->dir, "mark");
    int rc =
        path != NULL ? j->env->ops->free_bytes(j->env, path, &j->tick_free_bytes, &e) : ERR_NOMEM;
    mem_free(path);
    j->tick_free_known = rc == 0;
    if (rc == ERR_NOTFOUND) {
        j->tick.status =
            error_set(&j->tick.error, ERR_IO,
                      "the data in %s was deleted or moved while the node was running", j->dir);
        return;
    }
    journal_files_search(j);
    journal_verify_run(j);
    j->tick.status = j->tick_writes_mark
                         ? slots_write_mark(&j->slots, j->tick_mark, j->tick_commit, &j->tick.error)
                         : 0;
}

bool journal_space_is_low(const struct journal *j, uint64_t free_bytes)
{
    bool has_spare = j->spare_ready || j->spare.running;
    return free_bytes < j->options.reserve_bytes + (has_spare ? 0 : j->options.segment_bytes);
}

/* Completes the periodic job on the event loop. Updates the low-space flag from the measured free
 * space. Unless the journal is closing, it then retries a failed creation of the next log segment,
 * and schedules the next run. */
static void tick_done(struct env_job *job)
{
    struct journal *j = job->arg;
    j->tick.running = false;
    if (j->tick.status != 0) {
        journal_fail(j, &j->tick.error);
    }
    journal_files_end(j);
    journal_verify_end(j);
    if (j->tick_free_known) {
        j->free_bytes = j->tick_free_bytes;
        uint64_t free_mib = j->tick_free_bytes >> 20;
        bool low = journal_space_is_low(j, j->tick_free_bytes) || j->spare_error == ERR_NOSPACE;
        if (low && !j->low_space) {
            log_warn("%s: the disk is nearly full (%" PRIu64
                     " MiB free): new requests are rejected",
                     j->dir, free_mib);
        } else if (!low && j->low_space) {
            log_info("%s: disk space is available again (%" PRIu64 " MiB free)", j->dir, free_mib);
        }
        j->low_space = low;
    }
    if (!j->closing) {
        j->spare_postponed = false;
        if (j->spare_error != 0) {
            journal_request_spare(j, 0); /* 0 requests the default size. */
        }
        j->env->ops->timer_start(j->timer, JOURNAL_TICK_MS);
    }
    journal_continue_close(j);
}

void journal_start_tick(struct journal *j)
{
    /* `log.durable` is the position up to which the log has been synced. Save it in the file named
     * "mark" only while the log is idle. During a write, the worker thread owns `log.durable`, and
     * saves the position in each log record instead. */
    bool idle = !j->write.running && j->waiting.first == NULL && j->failed == 0;
    const struct file_slot *stored = &j->slots.current_mark;
    j->tick_mark = idle ? j->log.durable : stored->a;
    j->tick_commit = j->commit;
    j->tick_writes_mark = j->failed == 0 && (j->tick_mark != stored->a || j->commit != stored->b);
    journal_files_begin(j, idle);
    journal_verify_begin(j, idle);
    j->tick.running = true;
    j->tick.job = (struct env_job){ .run = tick_run, .done = tick_done, .arg = j };
    j->env->ops->job(j->env, &j->tick.job);
}

void journal_on_timer(void *arg) { journal_start_tick(arg); }
