/* A purge removes erased personal data from a node's files.
 *
 * To request a purge, lua/features/erasures/erasures.lua stores the current log index under a key
 * of the replicated state. Each node keeps the index of its last completed purge in the file
 * `purged`. If the requested index is higher, the node deletes its old log entries, snapshots and
 * records of rejected requests and commits, and removes the erased data from its webhook files.
 *
 * The node updates the file `purged` last. A node that was down, or that crashed during a purge,
 * therefore catches up without a message from another node. Failures are logged and retried. */
#define LOG_MODULE "purge"
#include "node/purge.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "cluster/recovery/archiver.h"

#define REQUEST_KEY POLICY_INTERNAL_PREFIX "purge"
#define IDLE_MS     500
#define STEP_MS     10
#define RETRY_MS    10000
#define PATH_BYTES  4400
#define LISTED_MAX  1000

struct purge {
    struct purge_options o;
    struct env_timer *timer;
    bool stopped;
    /* `purged` is the log index of the last completed purge (removal of erased personal data).
     * `kept_files` is the number of files, such as backups, that the purge left in place. */
    uint64_t purged, kept_files;
    /* The members below belong to the background job while that job is running. */
    struct env_job job;
    uint64_t index;            /* The index of the log entry that requested the running purge. */
    const char *folder;        /* The folder that is being listed. */
    char archived[PATH_BYTES]; /* The node's present folder, relative to the archive. */
    uint64_t found;            /* The number of files that the running purge leaves in place. */
    struct buf listing;        /* A JSON list of the paths that the purge leaves in place. */
    int code;
    struct error error;
};

/* ---- On a worker thread ---------------------------------------------------------------------- */

/* Counts one file that the purge leaves in place, and adds its path to p->listing unless that list
 * is full. */
static void add_to_listing(void *arg, const char *name)
{
    struct purge *p = arg;
    char path[2 * PATH_BYTES];
    if (p->found++ < LISTED_MAX) {
        (void)snprintf(path, sizeof path, "%s/%s", p->folder, name);
        json_put_comma(&p->listing);
        json_put_string(&p->listing, span_of(path));
    }
}

/* Deletes the file `name` in p->folder, unless an earlier step has failed. */
static void remove_from_folder(void *arg, const char *name)
{
    struct purge *p = arg;
    char path[2 * PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s/%s", p->folder, name);
    p->code = p->code != 0 ? p->code : p->o.env->ops->remove(p->o.env, path, &p->error);
}

/* Calls `visit` for each file in the folder `name` of `parent`. A missing folder is no error. */
static void visit_folder(struct purge *p, const char *parent, const char *name, env_names_cb visit)
{
    struct env *env = p->o.env;
    char folder[PATH_BYTES];
    (void)snprintf(folder, sizeof folder, "%s/%s", parent, name);
    p->folder = folder;
    int code = p->code == 0 ? env->ops->list_dir(env, folder, visit, p, &p->error) : p->code;
    /* If `visit` deleted files, sync the folder to make the deletions durable. Skip the sync if
     * list_dir() failed (`code`) or `visit` failed (p->code). */
    if (code == 0 && p->code == 0 && visit == remove_from_folder) {
        code = env->ops->sync_dir(env, folder, &p->error);
    }
    /* p->code keeps the first error. A missing folder is not an error. */
    if (p->code == 0 && code != ERR_NOTFOUND) {
        p->code = code;
    }
    p->folder = NULL;
}

/* Records the completed purge in the file `purged`, as two numbers: its log index and the number of
 * files that it left in place. The file needs no sync, because if it is lost, the purge simply runs
 * again. */
static int write_outcome(struct purge *p)
{
    const struct env_ops *ops = p->o.env->ops;
    char path[PATH_BYTES], text[48];
    struct env_file *f;
    (void)snprintf(path, sizeof path, "%s/purged", p->o.dir);
    int len = snprintf(text, sizeof text, "%" PRIu64 " %" PRIu64 "\n", p->index, p->found);
    int code = ops->file_open(p->o.env, path, ENV_WRITE | ENV_CREATE | ENV_TRUNCATE, &f, &p->error);
    if (code == 0) {
        code = ops->file_write(f, 0, text, (size_t)len, &p->error);
        ops->file_close(f);
    }
    return code;
}

/* Runs the last step of a purge, which removes personal data from this node's files. Records on
 * disk that the purge is complete. A purge skips backups, the log archive and files written by
 * scripts. The skipped files are listed in p->listing for the operator, and counted in p->found.
 * Any error is stored in p->code. */
static void run_finish(struct env_job *job)
{
    struct purge *p = job->arg;
    p->code = 0;
    p->found = 0;
    /* If no webhooks are configured, delete any webhook files that an earlier profile left. */
    if (p->o.config->outgoing.webhooks_count == 0) {
        visit_folder(p, p->o.dir, "webhooks", remove_from_folder);
    }
    buf_clear(&p->listing);
    buf_put_u8(&p->listing, '[');
    visit_folder(p, p->o.dir, "backups", add_to_listing);
    visit_folder(p, p->o.dir, "files", add_to_listing);
    if (p->o.config->archive.dir != NULL) {
        visit_folder(p, p->o.config->archive.dir, p->o.address, add_to_listing);
        if (strcmp(p->archived, p->o.address) != 0) { /* The node is a copy. */
            visit_folder(p, p->o.config->archive.dir, p->archived, add_to_listing);
        }
    }
    buf_put_u8(&p->listing, ']');
    p->code = p->code != 0 ? p->code : p->o.env->ops->sync_dir(p->o.env, p->o.dir, &p->error);
    p->code = p->code != 0 ? p->code : write_outcome(p);
}

/* ---- On the event loop ----------------------------------------------------------------------- */

/* Runs on the event loop after the last step of a purge, and logs the outcome. After a success,
 * records the purge's log index and the number of files that were not deleted. Then restarts the
 * timer, to check for the next purge request or to retry a failed purge. */
static void on_finished(struct env_job *job)
{
    struct purge *p = job->arg;
    if (p->code == 0) {
        p->purged = p->index;
        p->kept_files = p->found;
        scripts_kept_files(p->o.scripts, buf_span(&p->listing));
        log_info("purged the data up to entry %" PRIu64 "; %" PRIu64
                 " backups, archive files and files of scripts remain",
                 p->purged, p->found);
    } else {
        log_warn("cannot complete the purge: %s", p->error.message);
    }
    if (!p->stopped) {
        p->o.env->ops->timer_start(p->timer, p->code == 0 ? IDLE_MS : RETRY_MS);
    }
}

/* Returns the log index of the newest request to purge erased personal data, or 0 if there is none.
 * On the leader, that log entry may not be committed yet, in which case cluster_purge() waits for
 * the commit. */
static uint64_t requested_index(const struct purge *p)
{
    struct span value;
    int64_t index;
    bool found = store_kv(cluster_store(p->o.cluster), span_of(REQUEST_KEY), &value);
    return found && text_int64(value, &index) && index > 0 ? (uint64_t)index : 0;
}

/* Performs one step of purging erased personal data from disk, if a purge has been requested. The
 * cluster, the service, the webhooks and the scripts each purge their own files. Each *_purge()
 * function must be called repeatedly until it returns true. */
static void on_timer(void *arg)
{
    struct purge *p = arg;
    uint64_t index = requested_index(p);
    if (index <= p->purged) {
        p->o.env->ops->timer_start(p->timer, IDLE_MS);
    } else if (cluster_purge(p->o.cluster, index) && service_purge(p->o.service, index) &&
               outgoing_purge(p->o.outgoing, index) && scripts_purge(p->o.scripts, index)) {
        /* The cluster, the service, the webhooks and the scripts have purged their data. A
         * background job does the rest of the purge. */
        struct archive_status archive;
        cluster_archive_status(p->o.cluster, &archive);
        if (archive.folder != NULL) {
            (void)snprintf(p->archived, sizeof p->archived, "%s",
                           archive.folder + strlen(p->o.config->archive.dir) + 1);
        }
        p->index = index;
        p->job = (struct env_job){ .run = run_finish, .done = on_finished, .arg = p };
        p->o.env->ops->job(p->o.env, &p->job);
    } else {
        p->o.env->ops->timer_start(p->timer, STEP_MS);
    }
}

/* Reads two numbers from the file `purged`: the log index of the last completed purge, and the
 * number of files that it left in place. If the file is missing or incomplete, p->purged becomes 0,
 * so the purge is repeated. */
static void read_outcome(struct purge *p)
{
    const struct env_ops *ops = p->o.env->ops;
    char path[PATH_BYTES], text[48] = "";
    struct env_file *f;
    size_t got = 0;
    (void)snprintf(path, sizeof path, "%s/purged", p->o.dir);
    if (ops->file_open(p->o.env, path, ENV_READ, &f, NULL) == 0) {
        (void)ops->file_read(f, 0, text, sizeof text - 1, &got, NULL);
        ops->file_close(f);
    }
    if (sscanf(text, "%" SCNu64 " %" SCNu64, &p->purged, &p->kept_files) != 2) {
        p->purged = 0;
    }
}

struct purge *purge_new(const struct purge_options *o)
{
    struct purge *p = mem_zalloc(sizeof *p);
    if (p == NULL || (p->timer = o->env->ops->timer_new(o->env, on_timer, p)) == NULL) {
        mem_free(p);
        return NULL;
    }
    p->o = *o;
    read_outcome(p);
    o->env->ops->timer_start(p->timer, IDLE_MS);
    return p;
}

void purge_stop(struct purge *p)
{
    if (p != NULL) {
        p->stopped = true;
        p->o.env->ops->timer_stop(p->timer);
    }
}

void purge_free(struct purge *p)
{
    if (p != NULL) {
        p->o.env->ops->timer_free(p->timer);
        buf_free(&p->listing);
        mem_free(p);
    }
}

void purge_vitals(const struct purge *p, struct cluster_vitals *v)
{
    v->purged_index = p != NULL ? p->purged : 0;
    v->kept_files = p != NULL ? p->kept_files : 0;
}
