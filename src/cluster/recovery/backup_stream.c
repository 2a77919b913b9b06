/* Streams a backup from the newest snapshot. A backup passes through these states:
 *
 * - PROVING: It waits for a log index that covers all acknowledged writes (the read index). A local
 *   backup does not contact the leader, and uses this node's applied index instead.
 * - WAITING: It waits for a snapshot at that index or a later one.
 * - READING: Background jobs read the snapshot file, and add the backup's header and trailer.
 * - ENDED: The last piece or an error has been delivered.
 *
 * A backup holds the committed state at one index. It omits the Raft configuration, because a
 * restored cluster gets a new one.
 *
 * A backup fails with NOQUORUM if no leader confirms the read index. If writing a snapshot fails,
 * the backup fails with the same error. A damaged snapshot is rewritten (SN4 in
 * snapshot/snapshot_take.c). If the backup has not delivered any bytes yet, it switches to the
 * rewritten snapshot. Otherwise it fails with CORRUPT.
 *
 * Invariants:
 * B1: The snapshot's index is at least the read index.
 * B2: While a callback or job is pending (`busy`), cluster_backup_free() only sets `freed`. The
 *     backup is destroyed when that work completes. */
#define LOG_MODULE "backup"

#include "cluster/recovery/backup_stream.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/core/feature.h"
#include "cluster/recovery/frame_file.h"
#include "cluster/snapshot/cluster_snapshot.h"
#include "raftio/journal/journal_format.h"

#define PIECE_BYTES           (256 * 1024)
/* Limit on attempts to get a snapshot. An attempt can fail if the leader changes, or if this node
 * installs a snapshot from the leader meanwhile. */
#define SNAPSHOT_ATTEMPTS_MAX 8

enum backup_state { BACKUP_NEW, BACKUP_PROVING, BACKUP_WAITING, BACKUP_READING, BACKUP_ENDED };

struct cluster_backup {
    struct cluster *c;
    bool local, busy, freed;
    enum backup_state state;
    unsigned tries;
    cluster_backup_cb cb;
    void *arg;
    uint64_t min_index; /* The lowest snapshot index that is new enough (invariant B1). */
    struct env_job job;
    struct journal_snapshot_reader *reader;
    struct buf meta, raw, out;
    struct backup_head head;
    struct snapshot_trailer written;
    const char *const *keys;
    struct frame_file encrypted;
    uint8_t salt[FRAME_FILE_SALT_BYTES];
    uint64_t bytes;
    bool last;
    int status;
    struct error error;
};

static void backup_destroy(struct cluster_backup *b)
{
    journal_snapshot_close(b->reader);
    buf_free(&b->meta);
    buf_free(&b->raw);
    buf_free(&b->out);
    frame_file_close(&b->encrypted);
    mem_free(b);
}

/* Marks the backup as no longer busy, after a callback or job has completed. If
 * cluster_backup_free() was called in the meantime, this function destroys the backup and returns
 * true. */
static bool destroy_if_freed(struct cluster_backup *b)
{
    ASSERT(b->busy);
    b->busy = false;
    if (b->freed) {
        backup_destroy(b);
        return true;
    }
    return false;
}

static void deliver_error(struct cluster_backup *b, int code, const struct error *e)
{
    cluster_backup_cb cb = b->cb;
    b->state = BACKUP_ENDED;
    b->cb = NULL;
    if (cb != NULL) {
        cb(b->arg, code, e, &b->out, /*last=*/true);
    }
}

/* Ends the backup with a message and a hint that explain `code` to the operator. */
static void fail_backup(struct cluster_backup *b, int code)
{
    struct error e;
    switch (code) {
    case ERR_NOQUORUM:
        (void)error_set(
            &e, code,
            "no leader could confirm that this node's state is current; nothing was written");
        error_hint(
            &e, "`backup FILE --stale` backs up this node's own state, which may be out of date");
        break;
    case ERR_CANCELED:
        (void)error_set(&e, ERR_NOTREADY,
                        "the backup was interrupted because this node is stopping");
        error_hint(&e, "use another node");
        break;
    default:
        /* If the node is not ready, cluster_local_ready() fills `e` with the reason, and that error
         * is reported. Otherwise `code` is reported. */
        if (cluster_local_ready(b->c, &e) == 0) {
            (void)error_set(&e, code, "no snapshot can be written now (%s)", error_text(code));
            error_hint(&e, code == ERR_NOSPACE
                               ? "free some space on this node's disk, or use another node"
                               : "try again in a moment, or use another node");
        }
        break;
    }
    deliver_error(b, e.code, &e);
}

/* ---- Reading the snapshot file --------------------------------------------------------------- */

/* Appends the backup's header. The store's time and checksum (digest) in that header are read from
 * the first bytes of the snapshot. */
static void put_backup_header(struct cluster_backup *b)
{
    struct store_snapshot_facts facts;
    uint8_t head[BACKUP_HEADER_BYTES];
    b->status = store_snapshot_peek(b->raw.data, b->raw.len, &facts, &b->error);
    if (b->status != 0) {
        return;
    }
    b->head.time_ms = facts.time_ms;
    b->head.digest = facts.digest;
    backup_head_encode(head, &b->head);
    buf_put(&b->out, head, sizeof head);
}

/* Encrypts the piece of the backup in b->out, replacing the plain bytes. The file's header is put
 * before the first piece. An empty frame is put after the last piece, to mark the end of the
 * file. */
static int encrypt_piece(struct cluster_backup *b, bool first)
{
    struct buf plain = b->out;
    buf_init(&b->out);
    int rc = 0;
    if (first) {
        rc = frame_file_create(&b->encrypted, FRAME_FILE_BACKUP, b->keys, b->salt, &b->out,
                               &b->error);
    }
    if (rc == 0) {
        rc = frame_file_put(&b->encrypted, buf_span(&plain), &b->out, &b->error);
    }
    if (rc == 0 && b->last) {
        rc = frame_file_put(&b->encrypted, SPAN_EMPTY, &b->out, &b->error);
    }
    buf_free(&plain);
    return rc;
}

/* Reads the next part of the snapshot file, and encodes it into b->out in the backup format. */
static void run_job(struct env_job *job)
{
    struct cluster_backup *b = job->arg;
    bool first_piece = b->reader == NULL;
    uint64_t unused_size = 0;
    size_t bytes_read = 0;
    b->status = 0;
    if (first_piece) {
        b->status = journal_snapshot_open(b->c->journal, b->head.index, b->head.term, &b->reader,
                                          &b->meta, &unused_size, &b->error);
    }
    if (b->status == 0 && !buf_reserve(&b->raw, PIECE_BYTES)) {
        b->status = error_set(&b->error, ERR_NOMEM, "out of memory");
    }
    if (b->status == 0) {
        b->status =
            journal_snapshot_read(b->reader, b->raw.data, PIECE_BYTES, &bytes_read, &b->error);
        b->raw.len = bytes_read;
    }
    if (b->status == 0 && first_piece) {
        put_backup_header(b);
    }
    if (b->status != 0) {
        return;
    }
    if (bytes_read > 0) {
        backup_put_blocks(&b->out, &b->head, &b->written, b->raw.data, bytes_read);
    } else {
        backup_put_trailer(&b->out, &b->head, &b->written);
        b->last = true;
    }
    b->raw.len = 0;
    if (b->out.failed) {
        b->status = error_set(&b->error, ERR_NOMEM, "out of memory");
    } else if (has_backup_key(b->keys)) {
        b->status = encrypt_piece(b, first_piece);
    }
}

static void get_recent_snapshot(struct cluster_backup *b);

/* Handles an error from reading the snapshot file. If the file is damaged or missing, tries to
 * restart the backup with a new snapshot. Returns true if the backup was restarted, and false if
 * the caller must report the error. */
static bool restart_with_new_snapshot(struct cluster_backup *b)
{
    if (!snapshot_unreadable(b->c, b->head.index, b->status, &b->error)) {
        return false; /* The error is temporary, and the file itself is not at fault. */
    }
    /* A backup cannot restart once some of its bytes have been delivered. */
    if (b->bytes > 0 || ++b->tries >= SNAPSHOT_ATTEMPTS_MAX) {
        error_hint(&b->error, "a new snapshot is being written; try again in a moment");
        return false;
    }
    journal_snapshot_close(b->reader);
    b->reader = NULL;
    get_recent_snapshot(b);
    return true;
}

/* Runs after the background job has read a piece of the backup. Passes that piece to the backup's
 * callback. If the job failed, the backup restarts with a new snapshot or ends with the error.
 * Nothing is delivered if the backup was freed while the job ran. */
static void on_job_done(struct env_job *job)
{
    struct cluster_backup *b = job->arg;
    struct cluster *c = b->c;
    c->jobs--;
    if (!destroy_if_freed(b)) {
        if (b->status != 0 && restart_with_new_snapshot(b)) {
            log_info("a backup is waiting for a new snapshot");
        } else if (b->status != 0) {
            log_error("a backup cannot be read from the snapshot of entry %llu: %s",
                      (unsigned long long)b->head.index, b->error.message);
            deliver_error(b, b->status, &b->error);
        } else {
            cluster_backup_cb cb = b->cb;
            b->bytes += b->out.len;
            b->cb = NULL;
            b->state = b->last ? BACKUP_ENDED : b->state;
            cb(b->arg, 0, NULL, &b->out, b->last); /* The callback may free `b`. */
        }
    }
    cluster_wake(c);
}

static void read_piece(struct cluster_backup *b)
{
    struct cluster *c = b->c;
    if (is_halted(c)) {
        fail_backup(b, ERR_CANCELED);
        return;
    }
    buf_clear(&b->out);
    b->busy = true;
    c->jobs++;
    b->job = (struct env_job){ .run = run_job, .done = on_job_done, .arg = b };
    c->env->ops->job(c->env, &b->job);
}

/* ---- Waiting for a read index and a snapshot ------------------------------------------------- */

static void on_snapshot(void *arg, int status);

/* Fills in the backup's header from the newest snapshot, and starts reading that snapshot. */
static void read_newest(struct cluster_backup *b)
{
    struct cluster *c = b->c;
    b->state = BACKUP_READING;
    b->head.index = c->log.snapshot_index;
    b->head.term = c->log.snapshot_term;
    b->head.cluster_id = c->identity.cluster_id;
    b->head.node_id = c->identity.node_id;
    b->head.taken_ms = c->env->ops->wall_ms(c->env);
    b->head.version = c->o.version;
    b->head.feature_level = cluster_feature_level(c);
    (void)snprintf(b->head.address, sizeof b->head.address, "%s", c->o.address);
    b->keys = c->o.backup_keys;
    if (has_backup_key(b->keys)) {
        c->env->ops->random(c->env, b->salt, sizeof b->salt);
    }
    read_piece(b);
}

/* Starts reading the newest snapshot if it is intact and includes the log entry b->min_index.
 * Otherwise requests a new snapshot. */
static void get_recent_snapshot(struct cluster_backup *b)
{
    uint64_t newest = b->c->log.snapshot_index;
    if (newest != 0 && newest >= b->min_index && !snapshot_is_damaged(b->c)) {
        read_newest(b);
        return;
    }
    b->state = BACKUP_WAITING;
    b->busy = true;
    cluster_snapshot(b->c, on_snapshot, b);
}

static void on_snapshot(void *arg, int status)
{
    struct cluster_backup *b = arg;
    if (destroy_if_freed(b)) {
        return;
    }
    b->tries++;
    /* A cancelled snapshot is not a failure, because the backup can try again. */
    if ((status != 0 && status != ERR_CANCELED) || is_halted(b->c)) {
        fail_backup(b, status != 0 ? status : ERR_CANCELED);
    } else if (b->tries >= SNAPSHOT_ATTEMPTS_MAX) {
        fail_backup(b, ERR_BUSY);
    } else {
        get_recent_snapshot(b);
    }
}

/* Receives the log index that the backup must include, and looks for a snapshot that covers it. */
static void on_index(void *arg, int status, uint64_t index)
{
    struct cluster_backup *b = arg;
    if (destroy_if_freed(b)) {
        return;
    }
    if (status != 0) {
        fail_backup(b, status);
        return;
    }
    b->min_index = index;
    get_recent_snapshot(b);
}

/* Starts a backup of this node's own state, without asking the leader whether that state is up to
 * date. `status` is the result of check_local(). If it is an error, the backup fails. */
static void begin_local(void *arg, int status)
{
    on_index(arg, status, ((struct cluster_backup *)arg)->c->applied);
}

/* Returns 0 if this node can back up its own state without contacting the leader. The node must be
 * a running member of the cluster. It must not be quarantined, which happens when its state differs
 * from the majority's. */
static int check_local(const struct cluster *c, struct error *e)
{
    if (is_serving(c)) {
        return 0; /* The node may be behind, but everything that it has applied was committed. */
    }
    return cluster_local_ready(c, e); /* This call always fails here, and puts the reason in `e`. */
}

struct cluster_backup *cluster_backup_new(struct cluster *c, bool local)
{
    struct cluster_backup *b = mem_zalloc(sizeof *b);
    if (b != NULL) {
        b->c = c;
        b->local = local;
    }
    return b;
}

void cluster_backup_next(struct cluster_backup *b, cluster_backup_cb cb, void *arg)
{
    ASSERT(!b->busy && b->cb == NULL && (b->state == BACKUP_NEW || b->state == BACKUP_READING));
    b->cb = cb;
    b->arg = arg;
    if (b->state == BACKUP_READING) {
        read_piece(b);
        return;
    }
    b->state = BACKUP_PROVING;
    b->busy = true;
    if (b->local) {
        struct error e;
        int status = check_local(b->c, &e);
        cluster_defer_callback(b->c, begin_local, b, status);
    } else {
        cluster_read_index(b->c, on_index, b);
    }
}

const struct backup_head *cluster_backup_head(const struct cluster_backup *b) { return &b->head; }
uint64_t cluster_backup_bytes(const struct cluster_backup *b) { return b->bytes; }

/* If a job is pending, the memory is released when that job completes. */
void cluster_backup_free(struct cluster_backup *b)
{
    b->freed = true;
    b->cb = NULL;
    if (!b->busy) {
        backup_destroy(b);
    }
}

void cluster_backup_completed(const struct cluster_backup *b)
{
    cluster_note_backup(b->c, b->c->env->ops->wall_ms(b->c->env));
}
