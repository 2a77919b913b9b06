/* Deletes the log segments and snapshots that may hold erased personal data.
 *
 * Ordinary compaction ignores a file that it cannot delete. A purge must guarantee that the files
 * are gone, so it reports every failure. It also lists the directory, to find files that earlier
 * runs left behind. The files may be deleted in any order, even though a crash may then leave a gap
 * in the segment numbers. journal_open() ignores the segments before such a gap. */
#include <string.h>

#define LOG_MODULE "journal"
#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "raftio/journal/journal_impl.h"

struct obsolete_files {
    const struct journal *j;
    struct buf names; /* Each name is followed by a NUL. */
};

/* Collects a directory entry if it is a segment or a snapshot that the purge must delete. */
static void collect_obsolete(void *arg, const char *name)
{
    struct obsolete_files *found = arg;
    uint64_t number, term; /* `number` is a segment's number or a snapshot's log index. */
    if ((segment_parse_name(name, &number) && number < found->j->new_segment) ||
        (snapshot_parse_name(name, &number, &term) && number < found->j->purge_snapshot_index)) {
        buf_put(&found->names, name, strlen(name) + 1);
    }
}

/* Deletes the file `name` from the data directory. A file that is already gone is not an error. */
static int remove_file(const struct journal *j, const char *name, struct error *e)
{
    char *path = journal_path(j->dir, name);
    int rc = path != NULL ? j->env->ops->remove(j->env, path, e)
                          : error_set(e, ERR_NOMEM, "out of memory");
    mem_free(path);
    return rc == ERR_NOTFOUND ? 0 : rc; /* Compaction may be deleting the same file. */
}

/* Deletes the obsolete files and syncs the directory, on a worker thread. */
static void purge_run(struct env_job *job)
{
    struct journal *j = job->arg;
    struct error *e = &j->purge.error;
    struct obsolete_files found = { j, BUF_INIT };
    int rc = j->env->ops->list_dir(j->env, j->dir, collect_obsolete, &found, e);
    if (rc == 0 && found.names.failed) {
        rc = error_set(e, ERR_NOMEM, "out of memory");
    }
    for (size_t at = 0; rc == 0 && at < found.names.len;) {
        const char *name = (const char *)found.names.data + at;
        rc = remove_file(j, name, e);
        at += strlen(name) + 1;
    }
    buf_free(&found.names);
    j->purge.status = rc != 0 ? rc : j->env->ops->sync_dir(j->env, j->dir, e);
}

/* Runs on the event loop after purge_run(). Reports the result to the caller's callback, and
 * resumes closing the journal if that was waiting for the purge. */
static void purge_done(struct env_job *job)
{
    struct journal *j = job->arg;
    j->purge.running = false;
    if (j->purge.status != 0) {
        log_warn("cannot purge the log: %s", j->purge.error.message);
    }
    j->purge_cb(j->purge_arg, j->purge.status);
    journal_continue_close(j);
}

void journal_purge(struct journal *j, uint64_t snapshot_index, journal_cb cb, void *arg)
{
    ASSERT(!j->closing && !j->purge.running);
    j->purge_snapshot_index = snapshot_index;
    j->purge_cb = cb;
    j->purge_arg = arg;
    j->purge.running = true;
    j->purge.job = (struct env_job){ .run = purge_run, .done = purge_done, .arg = j };
    j->env->ops->job(j->env, &j->purge.job);
}
