/* Removes erased personal data from the backlog files, which hold undelivered messages. The
 * files are processed one at a time:
 *   1. A worker thread reads the file.
 *   2. The event loop redacts a few messages at a time. Only the event loop may read the store.
 *   3. A worker thread replaces the file atomically.
 *
 * Records keep their offsets, so code that reads the files need not know about the purge. */
#define LOG_MODULE "backlog"
#include "base/backlog/backlog_purge.h"

#include <stdio.h>
#include <string.h>

#include "base/backlog/backlog_files.h"
#include "base/log.h"
#include "base/mem.h"

#define SLICE_NS 2000000
#define RETRY_MS 10000

struct backlog_purge {
    struct backlog *backlog;
    enum { FILES_FREEZE, FILE_READ, FILE_REDACT, FILES_DONE } step; /* What to do next. */
    uint64_t index, retry_ms;
    uint64_t id, end; /* The ID of the current file, and the ID after the last one. */
    struct buf bytes; /* The contents of the current file. */
    size_t at;        /* The offset of the next record to redact. */
    bool changed, busy;
    struct env_job job;
    int code;
    struct error error;
};

/* Reads the current file on a worker thread. A missing file counts as empty. */
static void run_read(struct env_job *job)
{
    struct backlog_purge *p = job->arg;
    struct env *env = p->backlog->env;
    char path[BACKLOG_PATH_BYTES];
    struct env_file *f = NULL;
    uint64_t size = 0;
    backlog_path(p->backlog->dir, p->id, path);
    int code = env->ops->file_open(env, path, ENV_READ, &f, &p->error);
    if (code != 0) {
        p->code = code == ERR_NOTFOUND ? 0 : code;
        return;
    }
    code = env->ops->file_size(f, &size, &p->error);
    /* Reserve one extra byte, so that the buffer is allocated even for an empty file. */
    if (code == 0 && !buf_reserve(&p->bytes, (size_t)size + 1)) {
        code = error_set(&p->error, ERR_NOMEM, "out of memory");
    }
    p->code = code != 0 ? code
                        : env->ops->file_read(f, 0, p->bytes.data, (size_t)size, &p->bytes.len,
                                              &p->error);
    env->ops->file_close(f);
}

/* Replaces the current file with its redacted contents, on a worker thread. */
static void run_write(struct env_job *job)
{
    struct backlog_purge *p = job->arg;
    struct env *env = p->backlog->env;
    char path[BACKLOG_PATH_BYTES], temp_path[BACKLOG_PATH_BYTES];
    struct env_file *f = NULL;
    backlog_path(p->backlog->dir, p->id, path);
    (void)snprintf(temp_path, sizeof temp_path, "%s/purge.part", p->backlog->dir);
    int code =
        env->ops->file_open(env, temp_path, ENV_WRITE | ENV_CREATE | ENV_TRUNCATE, &f, &p->error);
    if (code == 0) {
        code = env->ops->file_write(f, 0, p->bytes.data, p->bytes.len, &p->error);
        code = code != 0 ? code : env->ops->file_sync(f, &p->error);
        env->ops->file_close(f);
    }
    p->code = code != 0 ? code : env->ops->rename(env, temp_path, path, &p->error);
}

/* Deletes the temporary file of an interrupted purge, and makes all renames and deletions durable,
 * on a worker thread. */
static void run_finish(struct env_job *job)
{
    struct backlog_purge *p = job->arg;
    struct env *env = p->backlog->env;
    char temp_path[BACKLOG_PATH_BYTES];
    (void)snprintf(temp_path, sizeof temp_path, "%s/purge.part", p->backlog->dir);
    (void)env->ops->remove(env, temp_path, NULL);
    p->code = env->ops->sync_dir(env, p->backlog->dir, &p->error);
}

/* Handles the end of a background job that removes erased personal data from a backlog file. After
 * an error, the purge starts again later. After a successful write, it moves on to the next
 * file. */
static void job_done(struct env_job *job)
{
    struct backlog_purge *p = job->arg;
    p->busy = false;
    if (p->code != 0) {
        log_warn("cannot purge %s: %s", p->backlog->dir, p->error.message);
        p->retry_ms = p->backlog->env->ops->mono_ms(p->backlog->env) + RETRY_MS;
        p->step = FILES_FREEZE;
    } else if (job->run == run_write) {
        p->id++;
    }
    /* If the purge has failed or finished, allow old backlog files to be deleted again. */
    if (p->step == FILES_FREEZE || p->step == FILES_DONE) {
        p->backlog->purging = false;
        buf_free(&p->bytes);
    }
}

static void start_job(struct backlog_purge *p, void (*run)(struct env_job *job))
{
    p->busy = true;
    p->job = (struct env_job){ .run = run, .done = job_done, .arg = p };
    p->backlog->env->ops->job(p->backlog->env, &p->job);
}

/* Removes erased personal data from the next few records of the backlog file that is being purged.
 * Returns true at the end of the file. */
static bool redact_slice(struct backlog_purge *p, backlog_redact_cb *redact, const void *arg)
{
    struct env *env = p->backlog->env;
    uint64_t stop_ns = env->ops->mono_ns(env) + SLICE_NS;
    while (p->at < p->bytes.len && env->ops->mono_ns(env) < stop_ns) {
        struct backlog_entry entry;
        char *record = (char *)p->bytes.data + p->at;
        size_t len = record_read(span_make(record, p->bytes.len - p->at), &entry);
        /* A length of 0 means that the record is damaged. Nothing after a damaged record is ever
         * delivered, so fill the rest of the file with zeros. */
        if (len == 0) {
            len = p->bytes.len - p->at;
            memset(record, 0, len);
            p->changed = true;
        } else if (entry.record == RECORD_MESSAGE) {
            size_t body_len = entry.message.body.len;
            char *body = record + len - body_len; /* The body is at the end of the record. */
            if (redact(arg, entry.message.index, body, body_len)) {
                record_rehash(record, len);
                p->changed = true;
            }
        }
        p->at += len;
    }
    return p->at == p->bytes.len;
}

bool backlog_purge_step(struct backlog_purge *p, uint64_t index, backlog_redact_cb *redact,
                        const void *arg)
{
    if (p->busy || p->backlog->env->ops->mono_ms(p->backlog->env) < p->retry_ms) {
        return false;
    }
    if (index != p->index) {
        p->index = index;
        p->step = FILES_FREEZE;
        p->backlog->purging = false; /* backlog_freeze() sets it again. */
    }
    /* The first step waits until the writer has stopped appending to the existing files.
     * backlog_freeze() then returns true. The files to purge have the IDs [p->id, p->end). */
    if (p->step == FILES_FREEZE && backlog_freeze(p->backlog, index, &p->id, &p->end)) {
        p->step = FILE_READ;
    } else if (p->step == FILE_READ) {
        buf_clear(&p->bytes);
        p->at = 0;
        p->changed = false;
        p->step = p->id < p->end ? FILE_REDACT : FILES_DONE;
        start_job(p, p->id < p->end ? run_read : run_finish);
    } else if (p->step == FILE_REDACT && redact_slice(p, redact, arg)) {
        /* Redaction of this file has finished. If the contents changed, write them back.
         * job_done() then advances p->id to the next file. */
        p->step = FILE_READ;
        if (p->changed) {
            start_job(p, run_write);
        } else {
            p->id++;
        }
    }
    return p->step == FILES_DONE && !p->busy;
}

struct backlog_purge *backlog_purge_new(struct backlog *b)
{
    struct backlog_purge *p = mem_zalloc(sizeof *p);
    if (p != NULL) {
        p->backlog = b;
    }
    return p;
}

void backlog_purge_free(struct backlog_purge *p)
{
    if (p != NULL) {
        buf_free(&p->bytes);
        mem_free(p);
    }
}
