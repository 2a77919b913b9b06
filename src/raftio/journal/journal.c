/* Implements the journal's operation queue and group commit.
 *
 * Appends, truncations, restarts and votes are queued. At the end of the event loop iteration,
 * journal_pump() takes a batch from the queue and writes it. When the write completes, the next
 * batch starts immediately, and then the callbacks run in order. All operations that arrive during
 * one fsync therefore share the next one, which gives group commit without a timer.
 *
 * A small batch is encoded on the event loop and submitted as one direct write (env_write in
 * base/env.h). That needs no thread switch and no metadata update, because the segment's blocks
 * already exist. A batch that exceeds LOG_DIRECT_BYTES goes to a worker thread, because encoding it
 * would block the loop. A batch that switches segments or contains a vote also goes to a worker,
 * because it needs more than one write.
 *
 * A batch that needs the next segment waits until journal_background.c has created it. Votes
 * overtake a waiting batch, because they need no new space and no leader can be elected without
 * them.
 *
 * Any write or fsync error is fatal and is never retried. The fatal callback is called once, and
 * all queued and later callbacks receive the error, in order.
 *
 * Invariants (continued from journal.h)
 *   5 At most one write job runs at a time. A job that encodes its batch on a worker has exclusive
 *     use of the journal's fields `log` and `slots.vote`. A direct write has exclusive use of the
 *     field `direct` and of no other field.
 *   6 A batch switches segments at most once. The file of the next segment (the spare) has been
 *     created and synced before the switch. */
#include <string.h>

#define LOG_MODULE "journal"
#include "base/assert.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "raftio/journal/journal_impl.h"
#include "raftio/stages.h"

/* Maximum size of one batch of log writes. It limits memory use, because the entries are copied
 * into a buffer to be written. */
#define BATCH_WRITE_MAX ((uint64_t)16 * 1024 * 1024)
/* The journal records the log's total size each time the log has grown by this many bytes. After a
 * compaction, journal_log_bytes() is therefore accurate to within this amount. */
#define SAMPLE_BYTES    ((uint64_t)64 * 1024)
/* The event loop busy-polls for the completion of log writes if they take less than this many
 * microseconds. Sleeping and waking up would add about 10% to the latency of such a write. */
#define QUICK_WRITE_US  400

/* Schedules journal_pump() for the end of this event loop iteration. */
static void pump_later(struct journal *j) { j->env->ops->defer(j->env, &j->pump); }

/* ---- Fatal errors ---- */

void journal_fail(struct journal *j, const struct error *e)
{
    if (j->failed != 0) {
        return;
    }
    j->failed = e->code != 0 ? e->code : ERR_IO;
    log_error("%s; this error is fatal, so the node is stopping", e->message);
    pump_later(j); /* journal_pump() then fails the operations that are waiting for disk space. */
    if (j->options.fatal != NULL) {
        j->options.fatal(j->options.arg, e);
    }
}

/* ---- Tracking the size of the log ---- */

void journal_track_entry_size(struct journal *j, uint64_t index, size_t bytes)
{
    uint64_t bytes_before = j->bytes_total;
    j->bytes_total += bytes;
    size_t n = j->samples_count;
    if (n > 0 && bytes_before - j->samples[n - 1].bytes < SAMPLE_BYTES) {
        return;
    }
    if (n == j->samples_cap) {
        size_t cap = n * 2 + 64;
        struct size_sample *grown = mem_realloc(j->samples, cap * sizeof *grown);
        if (grown == NULL) {
            return; /* Out of memory. This only makes journal_log_bytes() less accurate. */
        }
        j->samples = grown;
        j->samples_cap = cap;
    }
    j->samples[j->samples_count++] = (struct size_sample){ .index = index, .bytes = bytes_before };
}

/* Drops the samples of the log's size that belong to entry `index` or a later entry. It is called
 * when those entries are truncated. */
static void truncate_samples(struct journal *j, uint64_t index)
{
    while (j->samples_count > 0 && j->samples[j->samples_count - 1].index >= index) {
        j->samples_count--;
    }
}

/* Excludes the entries below `index` from the estimated size of the log. j->samples records the
 * byte offsets of some entries. The last recorded entry at or below `index` becomes the start of
 * the log, and its offset is stored in j->bytes_base. */
static void compact_samples(struct journal *j, uint64_t index)
{
    size_t drop = 0;
    while (drop < j->samples_count && j->samples[drop].index <= index) {
        j->bytes_base = j->samples[drop].bytes;
        drop++;
    }
    /* `drop` is the number of samples at or below `index`. Remove all of them but the last, which
     * marks the new start of the log. */
    if (drop > 1) {
        drop--;
        j->samples_count -= drop;
        memmove(j->samples, j->samples + drop, j->samples_count * sizeof *j->samples);
    }
}

uint64_t journal_log_bytes(const struct journal *j) { return j->bytes_total - j->bytes_base; }

uint64_t journal_write_us(const struct journal *j) { return j->write_us; }

uint64_t journal_free_bytes(const struct journal *j) { return j->free_bytes; }

bool journal_has_space(const struct journal *j) { return !j->low_space && j->failed == 0; }

/* Frees a list of operations and calls their callbacks with `status`. */
static void complete_ops(struct op *op, int status)
{
    while (op != NULL) {
        struct op *next = op->next;
        journal_cb cb = op->cb;
        void *arg = op->arg;
        mem_free(op);
        if (cb != NULL) {
            cb(arg, status);
        }
        op = next;
    }
}

void journal_fail_queued(struct journal *j, int status)
{
    struct op *op = j->waiting.first;
    j->waiting.first = j->waiting.last = NULL;
    complete_ops(op, status);
}

/* ---- The write job ---- */

/* Adds the records of one operation to the log writer. Votes are written separately. */
static int write_op(struct journal *j, const struct op *op, struct error *e)
{
    struct log_writer *w = &j->log;
    int rc = 0;
    switch (op->kind) {
    case OP_APPEND:
        for (size_t i = 0; i < op->n && rc == 0; i++) {
            const struct journal_entry *entry = &op->entries[i];
            rc = log_put(w,
                         &(struct log_record){ .kind = RECORD_ENTRY,
                                               .type = entry->type,
                                               .term = entry->term,
                                               .index = op->index + i,
                                               .data = entry->data,
                                               .len = entry->len },
                         e);
        }
        return rc;
    case OP_TRUNCATE:
        return log_put(w, &(struct log_record){ .kind = RECORD_TRUNCATE, .index = op->index }, e);
    case OP_RESTART:
        return log_put(w, &(struct log_record){ .kind = RECORD_RESTART, .index = op->index }, e);
    case OP_NEW_SEGMENT:
        rc = log_new_segment(w, e);
        j->new_segment = w->number;
        return rc;
    case OP_VOTE: return 0;
    }
    return 0;
}

static int write_ops(struct journal *j, struct error *e)
{
    int rc = 0;
    for (const struct op *op = j->running; op != NULL && rc == 0; op = op->next) {
        rc = write_op(j, op, e);
    }
    return rc;
}

/* Writes and syncs the current batch of operations on a worker thread. */
static void write_run(struct env_job *job)
{
    struct journal *j = job->arg;
    struct error *e = &j->write.error;
    int rc = 0;
    /* Write the term and vote first. They must be durable before any later append, and writing them
     * early does not harm earlier appends. Only the last vote in the batch matters. */
    const struct op *vote = NULL;
    for (const struct op *op = j->running; op != NULL; op = op->next) {
        vote = op->kind == OP_VOTE ? op : vote;
    }
    if (vote != NULL) {
        rc = slots_write_vote(&j->slots, vote->term, vote->vote, e);
    }
    if (rc == 0) {
        rc = write_ops(j, e);
    }
    j->write.status = rc != 0 ? rc : log_flush(&j->log, e);
}

/* Writes and syncs the prepared batch in j->direct on a worker thread. This is the fallback if the
 * write cannot be submitted to the kernel asynchronously. */
static void direct_run(struct env_job *job)
{
    struct journal *j = job->arg;
    const struct env_ops *ops = j->env->ops;
    struct env_write *w = &j->direct;
    int rc = ops->file_write(w->file, w->at, w->data, w->len, &w->error);
    w->status = rc != 0 ? rc : ops->file_sync(w->file, &w->error);
}

/* Finishes a write job on the event loop, and runs the callbacks of its batch. On success, it first
 * starts the next batch. If the journal has failed, the queued operations fail too. */
static void write_done(struct env_job *job)
{
    struct journal *j = job->arg;
    enum stage before = stage_enter(STAGE_JOURNAL);
    struct op *done = j->running;
    j->running = NULL;
    j->write.running = false;
    /* j->write_ns is the time at which the write started. */
    uint64_t us = (j->env->ops->mono_ns(j->env) - j->write_ns) / 1000;
    /* Update the moving average, in which the new duration has a weight of 1/16. */
    j->write_us = j->write_us == 0 ? us : (15 * j->write_us + us) / 16;
    int status = j->write.status;
    j->spare_ready = j->log.spare != NULL;
    if (status != 0) {
        journal_fail(j, &j->write.error);
    }
    if (j->failed != 0) {
        /* The journal has failed, in this write or in another job. Report the result of this batch
         * first, and then let journal_pump() fail the queued operations. */
        complete_ops(done, status);
        journal_pump(j);
    } else {
        journal_remove_old_segments(j);
        journal_pump(j); /* Start the next batch before the callbacks run. */
        complete_ops(done, 0);
    }
    stage_leave(before);
    journal_continue_close(j);
}

/* Does nothing. It is the `run` callback of a job that only reports an error through its `done`
 * callback. */
static void run_nothing(struct env_job *job) { (void)job; }

/* Completes a batch that was encoded on the event loop and written with a single call (a direct
 * write). */
static void direct_done(struct env_job *job)
{
    struct journal *j = job->arg;
    j->write.status = j->direct.status;
    if (j->direct.status == 0) {
        log_written(&j->log);
    } else {
        j->write.error = j->direct.error;
    }
    write_done(job);
}

/* Returns the maximum size of the next batch: the free space of the current log segment or of the
 * preallocated next one, whichever is larger. A batch of that size fits completely into at least
 * one of the two segments, so it switches segments at most once. */
static uint64_t batch_limit(const struct journal *j)
{
    const struct log_writer *w = &j->log;
    uint64_t current_space = log_space_left(w->capacity, w->offset);
    uint64_t spare_space = w->spare != NULL ? log_space_left(w->spare_capacity, 0) : 0;
    return current_space > spare_space ? current_space : spare_space;
}

/* Moves the queued vote operations to j->running, keeping their order. The votes thus overtake the
 * appends that are waiting for disk space. Returns false if no vote is queued. */
static bool dequeue_votes(struct journal *j)
{
    QUEUE(struct op) votes = { NULL, NULL };
    for (struct op *op = j->waiting.first, *after; op != NULL; op = after) {
        after = op->next;
        if (op->kind == OP_VOTE) {
            QUEUE_REMOVE(&j->waiting, op, next);
            QUEUE_PUSH(&votes, op, next);
        }
    }
    j->running = votes.first;
    return j->running != NULL;
}

/* Moves the next batch of operations from the queue to j->running. Returns false if everything
 * queued must wait until the next log segment has been created. Sets *direct to true if the batch
 * can be written without a worker thread. */
static bool dequeue_batch(struct journal *j, bool *direct)
{
    uint64_t limit = batch_limit(j), bytes = 0;
    bool has_vote = false;
    QUEUE(struct op) batch = { NULL, NULL };
    /* OP_NEW_SEGMENT gets its own batch, because a batch may switch segments only once. */
    if (j->waiting.first->kind == OP_NEW_SEGMENT) {
        j->running = j->waiting.first;
        QUEUE_POP(&j->waiting, next);
        j->running->next = NULL;
        *direct = false;
        j->spare_wanted = false; /* The segment switch no longer waits for a new file. */
        return true;
    }
    /* Take operations while they fit into the available space. After the first one, also stop at
     * BATCH_WRITE_MAX bytes and before an OP_NEW_SEGMENT. */
    for (struct op *op; (op = j->waiting.first) != NULL && bytes + op->bytes <= limit;) {
        if (batch.first != NULL &&
            (bytes + op->bytes > BATCH_WRITE_MAX || op->kind == OP_NEW_SEGMENT)) {
            break;
        }
        bytes += op->bytes;
        has_vote = has_vote || op->kind == OP_VOTE;
        QUEUE_POP(&j->waiting, next);
        QUEUE_PUSH(&batch, op, next);
    }
    *direct = !has_vote && log_is_direct(&j->log, bytes);
    if (batch.first == NULL) {
        /* The first queued write does not fit. Request a new log segment with space for that write,
         * the segment header and the empty record that ends every segment. Meanwhile, write only
         * the queued Raft votes. */
        journal_request_spare(j, j->waiting.first->bytes + SEGMENT_HEADER_BYTES + record_bytes(0));
        *direct = false;
        return dequeue_votes(j);
    }
    j->running = batch.first;
    return true;
}

/* Encodes the current batch of records on the event loop, and returns the job that writes the
 * encoded bytes. If encoding fails, the returned job only reports the error. The write is marked as
 * urgent because requests are waiting for it. */
static struct env_job direct_job(struct journal *j)
{
    struct error *e = &j->write.error;
    int rc = write_ops(j, e);
    if (rc == 0) {
        rc = log_prepare(&j->log, &j->direct, e);
    }
    if (rc != 0) {
        j->write.status = rc;
        return (struct env_job){ .run = run_nothing, .done = write_done, .arg = j };
    }
    return (struct env_job){
        .run = direct_run, .done = direct_done, .arg = j, .urgent = true, .write = &j->direct
    };
}

/* Starts writing the current batch: as a single direct write if `direct` is true, and otherwise on
 * a worker thread. */
static void start_write(struct journal *j, bool direct)
{
    j->write.running = true;
    j->write_ns = j->env->ops->mono_ns(j->env);
    j->write.job =
        direct ? direct_job(j)
               : (struct env_job){ .run = write_run, .done = write_done, .arg = j, .urgent = true };
    j->env->ops->job(j->env, &j->write.job);
    /* If writes are fast, busy-poll for the result instead of sleeping. Polling lasts up to 1.25
     * times the average duration of a write (1250 = 1.25 * 1000 ns per microsecond). */
    if (direct && j->write_us < QUICK_WRITE_US) {
        j->env->ops->stay_awake(j->env, j->write_ns + j->write_us * 1250);
    }
}

void journal_pump(struct journal *j)
{
    bool direct;
    if (j->write.running) {
        return;
    }
    if (j->failed != 0) {
        journal_fail_queued(j, j->failed);
        return;
    }
    /* Create the next segment (the spare) on request, or once the current one is a quarter full. */
    if (!j->closing && j->log.spare == NULL &&
        (j->spare_wanted || j->log.offset > j->log.capacity / 4)) {
        journal_request_spare(j, 0);
    }
    struct op *first = j->waiting.first;
    /* OP_NEW_SEGMENT fails with ERR_BUSY if the file for the next segment does not exist yet. The
     * caller of journal_new_segment() can try again later. */
    if (first != NULL && first->kind == OP_NEW_SEGMENT && j->log.spare == NULL) {
        QUEUE_POP(&j->waiting, next);
        first->next = NULL;
        complete_ops(first, ERR_BUSY);
    }
    if (j->waiting.first == NULL || !dequeue_batch(j, &direct)) {
        return;
    }
    start_write(j, direct);
}

/* ---- Public functions ---- */

/* Queues a new operation with space for `entries` log entries, and returns it for the caller to
 * fill in. */
static struct op *add_op(struct journal *j, enum op_kind kind, size_t entries, journal_cb cb,
                         void *arg)
{
    ASSERT(!j->closing);
    struct op *op = mem_must_alloc(sizeof *op + entries * sizeof op->entries[0]);
    *op = (struct op){ .kind = kind, .n = entries, .cb = cb, .arg = arg };
    QUEUE_PUSH(&j->waiting, op, next);
    pump_later(j);
    return op;
}

void journal_append(struct journal *j, uint64_t index, const struct journal_entry *entries,
                    size_t n, journal_cb cb, void *arg)
{
    ASSERT(index == j->next_index && n > 0);
    for (size_t i = 0; i < n; i++) {
        ASSERT(entries[i].len <= ENTRY_BYTES_MAX);
    }
    struct op *op = add_op(j, OP_APPEND, n, cb, arg);
    op->index = index;
    memcpy(op->entries, entries, n * sizeof *entries);
    for (size_t i = 0; i < n; i++) {
        size_t bytes = record_bytes(entries[i].len);
        op->bytes += bytes;
        journal_track_entry_size(j, index + i, bytes);
    }
    j->next_index += n;
}

void journal_truncate(struct journal *j, uint64_t index)
{
    ASSERT(index > 0);
    if (index >= j->next_index) {
        return;
    }
    struct op *op = add_op(j, OP_TRUNCATE, /*entries=*/0, /*cb=*/NULL, /*arg=*/NULL);
    op->index = index;
    op->bytes = record_bytes(0); /* The record has no payload. */
    truncate_samples(j, index);
    j->next_index = index;
}

void journal_restart(struct journal *j, uint64_t index, journal_cb cb, void *arg)
{
    struct op *op = add_op(j, OP_RESTART, /*entries=*/0, cb, arg);
    op->index = index;
    op->bytes = record_bytes(0); /* The record has no payload. */
    /* Nothing that was written so far counts toward the size of the log any more. */
    j->samples_count = 0;
    j->bytes_base = j->bytes_total;
    j->next_index = index + 1;
    j->compact_index = index;
}

void journal_new_segment(struct journal *j, journal_cb cb, void *arg)
{
    j->spare_wanted = true;
    (void)add_op(j, OP_NEW_SEGMENT, /*entries=*/0, cb, arg);
}

void journal_note_commit(struct journal *j, uint64_t index)
{
    if (index > j->commit) {
        j->commit = index;
    }
}

uint64_t journal_noted_commit(const struct journal *j) { return j->commit; }

void journal_compact(struct journal *j, uint64_t index)
{
    if (index > j->next_index) {
        index = j->next_index;
    }
    if (index > j->compact_index) {
        j->compact_index = index;
    }
    compact_samples(j, index);
    journal_remove_old_segments(j);
}

/* Asserts that the term does not decrease and that the vote does not change within a term.
 * Repeating the same vote is allowed. A vote of 0 means that the node has not voted yet. */
static void check_vote(const struct journal *j, uint64_t term, uint64_t vote)
{
    ASSERT(term > j->term || (term == j->term && (j->vote == 0 || j->vote == vote)));
}

void journal_set_vote(struct journal *j, uint64_t term, uint64_t vote, journal_cb cb, void *arg)
{
    check_vote(j, term, vote);
    struct op *op = add_op(j, OP_VOTE, /*entries=*/0, cb, arg);
    op->term = j->term = term;
    op->vote = j->vote = vote;
}

int journal_set_vote_now(struct journal *j, uint64_t term, uint64_t vote, struct error *e)
{
    ASSERT(!j->write.running && j->waiting.first == NULL);
    check_vote(j, term, vote);
    int rc = slots_write_vote(&j->slots, term, vote, e);
    if (rc == 0) {
        j->term = term;
        j->vote = vote;
    }
    return rc;
}

int journal_set_identity(struct journal *j, const struct journal_identity *id, struct error *e)
{
    int rc = identity_write(j->env, j->dir, id, e);
    if (rc == 0) {
        j->identity = *id;
    }
    return rc;
}

/* ---- Starting and closing ---- */

/* Runs at the end of an event loop iteration. It starts writing the queued operations. If the
 * journal is being closed, it also performs the next step of closing. */
static void on_deferred_pump(void *arg)
{
    struct journal *j = arg;
    enum stage before = stage_enter(STAGE_JOURNAL);
    journal_pump(j);
    stage_leave(before);
    journal_continue_close(j);
}

int journal_start(struct journal *j, struct error *e)
{
    j->pump = (struct env_defer){ .cb = on_deferred_pump, .arg = j };
    uint64_t free_bytes = 0;
    int rc = j->env->ops->free_bytes(j->env, j->dir, &free_bytes, e);
    if (rc != 0) {
        return rc;
    }
    j->spare_ready = j->log.spare != NULL;
    j->free_bytes = free_bytes;
    j->low_space = journal_space_is_low(j, free_bytes);
    j->timer = j->env->ops->timer_new(j->env, journal_on_timer, j);
    j->env->ops->timer_start(j->timer, JOURNAL_TICK_MS);
    return 0;
}

void journal_destroy(struct journal *j)
{
    journal_snapshot_close(j->verification.reader);
    log_close(&j->log);
    slots_close(&j->slots);
    if (j->lock != NULL) {
        j->env->ops->file_close(j->lock);
    }
    if (j->timer != NULL) {
        j->env->ops->timer_free(j->timer);
    }
    for (size_t i = 0; i < j->recovery_count; i++) {
        mem_free(j->recovered[i].data);
    }
    mem_free(j->recovered);
    mem_free(j->samples);
    mem_free(j->dir);
    mem_free(j);
}

/* Returns true if the journal has no queued operation, running job or open snapshot. */
static bool is_idle(const struct journal *j)
{
    return j->waiting.first == NULL && !j->write.running && !j->spare.running &&
           !j->removal.running && !j->purge.running && !j->tick.running && j->snapshots == 0;
}

void journal_continue_close(struct journal *j)
{
    if (!j->closing) {
        return;
    }
    if (j->spare_postponed && !j->write.running) {
        /* The last attempt to create the next log segment has failed, and a closing journal does
         * not try again. Any operations that are still queued need that segment, so they fail. */
        journal_fail_queued(j, j->spare_error);
    }
    if (!is_idle(j)) {
        return;
    }
    if (!j->final_tick_started) {
        /* Run the periodic job one last time to record how far the log is synced. When that job has
         * finished, it calls this function again. */
        j->final_tick_started = true;
        journal_start_tick(j);
        return;
    }
    void (*cb)(void *) = j->close_cb;
    void *arg = j->close_arg;
    j->env->ops->undefer(j->env, &j->pump);
    journal_destroy(j);
    cb(arg);
}

/* Runs after journal_close(). Stops the journal's periodic timer, and starts any queued writes. The
 * journal closes once all of its work has finished. */
static void on_deferred_close(void *arg)
{
    struct journal *j = arg;
    j->env->ops->timer_stop(j->timer);
    on_deferred_pump(j);
}

void journal_close(struct journal *j, void (*cb)(void *arg), void *arg)
{
    ASSERT(!j->closing);
    j->closing = true;
    j->spare_postponed = false; /* Allow one last attempt to create the next segment. */
    j->close_cb = cb;
    j->close_arg = arg;
    /* Close later, from the event loop, because the caller may be inside one of the journal's
     * callbacks. j->pump is the deferred call that starts writes. Cancel it, and schedule it again
     * with a callback that also closes the journal. */
    j->env->ops->undefer(j->env, &j->pump);
    j->pump.cb = on_deferred_close;
    pump_later(j);
}
