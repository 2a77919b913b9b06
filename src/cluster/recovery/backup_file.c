/* Writes a backup to a file on this node. When a RESP client or a script calls the `backup`
 * command, the file is backups/NAME in the data directory. (The command line and the console
 * download the backup instead.) The archiver uses the same code to write backups into the archive.
 *
 * backup_stream.c produces the backup in pieces. A background thread writes them to NAME.part,
 * syncs that file, renames it to NAME and syncs the directory. After an error, the partial file is
 * removed. An existing file is never overwritten.
 *
 * Invariant: A file without the .part suffix is complete and synced. */
#define LOG_MODULE "backup"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/recovery/backup_stream.h"

#define FILE_NAME_BYTES_MAX 200
#define PATH_BYTES          4096

struct backup_file {
    struct cluster *c;
    struct cluster_backup *b;
    cluster_backup_file_cb cb;
    /* If not NULL, chooses the file's name once the backup's header is known. */
    cluster_backup_name_cb name;
    void *arg;
    char dir[PATH_BYTES], path[PATH_BYTES + 256], part[PATH_BYTES + 264];
    struct env_job job;
    struct env_file *file;
    struct buf piece;
    uint64_t at;
    /* How many backups of this series to keep, or 0 to keep all. Backups belong to the same series
     * if their file names differ only in digits. */
    unsigned keep;
    bool last;
    int status;
    struct error error;
};

/* Reports the backup's status, header, path and size in bytes (f->at) to its callback, and frees
 * `f`. The header is NULL if the backup stream (f->b) could not be created. */
static void end_backup(struct backup_file *f, int status, const struct error *e)
{
    if (status == 0) {
        cluster_backup_completed(f->b);
        log_info("backup of entry %llu written to %s, %llu bytes",
                 (unsigned long long)cluster_backup_head(f->b)->index, f->path,
                 (unsigned long long)f->at);
    }
    f->cb(f->arg, status, e, f->b != NULL ? cluster_backup_head(f->b) : NULL, f->path, f->at);
    if (f->b != NULL) {
        cluster_backup_free(f->b);
    }
    buf_free(&f->piece);
    mem_free(f);
}

/* ---- On the background thread ---------------------------------------------------------------- */

/* Creates the backup directory and the temporary .part file. Fails if the final file already
 * exists. */
static int open_part(struct backup_file *f, struct error *e)
{
    const struct env_ops *ops = f->c->env->ops;
    struct env_file *existing = NULL;
    int rc = ops->file_open(f->c->env, f->path, ENV_READ, &existing, e);
    if (rc == 0) {
        ops->file_close(existing);
        error_set(e, ERR_CONFLICT, "%s already exists", f->path);
        error_hint(e, "choose another name, or remove that file on the node");
        return ERR_CONFLICT;
    }
    if (rc == ERR_NOTFOUND) { /* The expected result: the name is not in use. */
        rc = ops->make_dir(f->c->env, f->dir, e);
    }
    return rc != 0 ? rc
                   : ops->file_open(f->c->env, f->part, ENV_WRITE | ENV_CREATE | ENV_TRUNCATE,
                                    &f->file, e);
}

/* The result of scanning for files whose names differ from `name` only in digits, such as
 * 2026-05-01.usher and 2026-05-02.usher. */
struct siblings {
    const char *name;
    char oldest[FILE_NAME_BYTES_MAX + 1];
    unsigned count;
};

/* Increments the number of backups if the file name `other` differs from the new backup's name only
 * in digits. Also remembers the oldest backup, which is the matching name that sorts first. */
static void count_sibling(void *arg, const char *other)
{
    struct siblings *s = arg;
    const char *a = s->name, *b = other;
    /* Compare the names, treating any two digits as equal. */
    while (*a != 0 && (*a == *b || (isdigit((unsigned char)*a) && isdigit((unsigned char)*b)))) {
        a++;
        b++;
    }
    if (*a != 0 || *b != 0) {
        return;
    }
    if (s->count++ == 0 || strcmp(other, s->oldest) < 0) {
        (void)snprintf(s->oldest, sizeof s->oldest, "%s", other);
    }
}

/* Removes the oldest backups until f->keep remain. A file counts as a backup if it has the
 * same name as the new backup, apart from the digits. This runs after the new backup is durable,
 * and a failure is only logged. */
static void remove_oldest(const struct backup_file *f)
{
    struct env *env = f->c->env;
    struct error e;
    char path[sizeof f->path];
    /* If f->keep is 0, all backups are kept. The loop ends at the first error. */
    for (bool keep_removing = f->keep > 0; keep_removing;) {
        struct siblings s = { .name = strrchr(f->path, '/') + 1 };
        error_clear(&e);
        int rc = env->ops->list_dir(env, f->dir, count_sibling, &s, &e);
        /* Each iteration removes the backup with the alphabetically first name. If that would be
         * the new backup, the loop stops instead. */
        keep_removing = rc == 0 && s.count > f->keep && strcmp(s.oldest, s.name) != 0;
        if (keep_removing) {
            (void)snprintf(path, sizeof path, "%s/%s", f->dir, s.oldest);
            rc = env->ops->remove(env, path, &e);
            keep_removing = rc == 0;
        }
        if (rc != 0) {
            log_warn("cannot remove old backups from %s: %s", f->dir, e.message);
        }
    }
}

/* Syncs the temporary file, renames it to its final name and prunes old backups. */
static int finish_file(struct backup_file *f, struct error *e)
{
    const struct env_ops *ops = f->c->env->ops;
    int rc = ops->file_sync(f->file, e);
    ops->file_close(f->file);
    f->file = NULL;
    rc = rc != 0 ? rc : ops->rename(f->c->env, f->part, f->path, e);
    rc = rc != 0 ? rc : ops->sync_dir(f->c->env, f->dir, e);
    if (rc == 0) {
        remove_oldest(f);
    }
    return rc;
}

/* Writes the current piece of the backup to the temporary .part file, on a background thread. After
 * the last piece, it gives the file its final name. After an error, it removes the file. */
static void run_job(struct env_job *job)
{
    struct backup_file *f = job->arg;
    const struct env_ops *ops = f->c->env->ops;
    if (f->status == 0 && f->at == 0) { /* This is the first piece. */
        f->status = open_part(f, &f->error);
        if (f->status != 0) {
            f->file = NULL;
            return; /* No partial file was created, so there is nothing to remove. */
        }
    }
    if (f->status == 0) {
        f->status = ops->file_write(f->file, f->at, f->piece.data, f->piece.len, &f->error);
        f->at += f->piece.len;
    }
    if (f->status == 0 && f->last) {
        f->status = finish_file(f, &f->error);
    }
    if (f->status != 0) {
        if (f->file != NULL) {
            ops->file_close(f->file);
            f->file = NULL;
        }
        (void)ops->remove(f->c->env, f->part, NULL);
    }
}

/* ---- On the event loop ----------------------------------------------------------------------- */

static void on_piece(void *arg, int status, const struct error *e, struct buf *b, bool last);

static void on_job_done(struct env_job *job)
{
    struct backup_file *f = job->arg;
    struct cluster *c = f->c;
    c->jobs--;
    if (f->status != 0 || f->last) {
        end_backup(f, f->status, &f->error);
    } else {
        cluster_backup_next(f->b, on_piece, f);
    }
    cluster_wake(c);
}

static void start_job(struct backup_file *f)
{
    f->c->jobs++; /* A shutdown waits until this count is 0. */
    f->job = (struct env_job){ .run = run_job, .done = on_job_done, .arg = f };
    f->c->env->ops->job(f->c->env, &f->job);
}

static void set_name(struct backup_file *f, struct span name)
{
    (void)snprintf(f->path, sizeof f->path, "%s/%.*s", f->dir, SPAN_ARG(name));
    (void)snprintf(f->part, sizeof f->part, "%s.part", f->path);
}

/* Receives the next piece of the backup stream, takes ownership of its bytes and starts the
 * background job that writes them. After an error, that job removes the partial file. */
static void on_piece(void *arg, int status, const struct error *e, struct buf *b, bool last)
{
    struct backup_file *f = arg;
    f->last = last;
    if (status != 0) {
        f->status = status;
        f->error = *e;
        if (f->at == 0) { /* Nothing has been written, so there is no file to remove. */
            end_backup(f, status, &f->error);
            return;
        }
        /* A partial file exists. The job started below sees the error and removes that file. */
    }
    /* The callback f->name chooses the file name once the first piece has provided the header. */
    if (f->name != NULL && f->at == 0) {
        char name[FILE_NAME_BYTES_MAX];
        f->name(f->arg, cluster_backup_head(f->b), name);
        set_name(f, span_of(name));
    }
    buf_free(&f->piece);
    f->piece = *b;
    buf_init(b);
    start_job(f);
}

/* Returns true if `name` is a plain file name that is not hidden and does not end in ".part". */
static bool name_ok(struct span name)
{
    bool ok = name.len > 0 && name.len <= FILE_NAME_BYTES_MAX && name.data[0] != '.';
    for (size_t i = 0; ok && i < name.len; i++) {
        unsigned char ch = (unsigned char)name.data[i];
        /* Reject spaces, control characters and path separators. */
        ok = ch > 0x20 && ch != 0x7f && ch != '/' && ch != '\\';
    }
    const size_t suffix_len = sizeof ".part" - 1;
    return ok && !(name.len > suffix_len &&
                   memcmp(name.data + name.len - suffix_len, ".part", suffix_len) == 0);
}

static struct backup_file *backup_file_new(struct cluster *c, const char *dir,
                                           cluster_backup_file_cb cb, void *arg)
{
    struct backup_file *f = mem_must_alloc(sizeof *f);
    *f = (struct backup_file){ .c = c, .cb = cb, .arg = arg };
    (void)snprintf(f->dir, sizeof f->dir, "%s", dir);
    return f;
}

/* Creates the backup stream and requests its first piece. If `local` is true, the backup holds the
 * state that this node has applied, and no leader is contacted. */
static void start_backup(struct backup_file *f, bool local)
{
    f->b = cluster_backup_new(f->c, local);
    if (f->b == NULL) {
        end_backup(f, error_set(&f->error, ERR_NOMEM, "out of memory"), &f->error);
        return;
    }
    cluster_backup_next(f->b, on_piece, f);
}

void cluster_backup_file(struct cluster *c, bool local, unsigned keep, struct span name,
                         cluster_backup_file_cb cb, void *arg)
{
    struct error e;
    if (!name_ok(name)) {
        (void)error_set(&e, ERR_BADARG, "`%.*s` is not a valid file name",
                        (int)(name.len < FILE_NAME_BYTES_MAX ? name.len : FILE_NAME_BYTES_MAX),
                        name.data);
        error_hint(
            &e, "over RESP and from scripts, backups are written to backups/ in this node's data "
                "directory, so give a name without a path; `usher backup FILE` can write anywhere");
        cb(arg, e.code, &e, NULL, "", 0);
        return;
    }
    char dir[PATH_BYTES];
    (void)snprintf(dir, sizeof dir, "%s/backups", c->o.dir);
    struct backup_file *f = backup_file_new(c, dir, cb, arg);
    f->keep = keep;
    set_name(f, name);
    start_backup(f, local);
}

void cluster_backup_into(struct cluster *c, const char *dir, cluster_backup_name_cb name,
                         cluster_backup_file_cb cb, void *arg)
{
    struct backup_file *f = backup_file_new(c, dir, cb, arg);
    f->name = name;
    start_backup(f, /*local=*/true);
}
