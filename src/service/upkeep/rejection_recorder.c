/* Records rejected requests on disk and collects them from all nodes when a new policy is tested
 * against past requests.
 *
 * Records are buffered. After one second or 64 KiB, a background job appends them to DIR/refused. A
 * full file is renamed to refused.1, replacing the previous one, so about twice `file_bytes` is
 * kept. To collect the records, a node flushes and reads its own files, and requests the records of
 * every other member.
 *
 * Jobs run one at a time and in order, so a read sees all earlier writes. Only one collection runs
 * at a time, and its callback is called exactly once.
 *
 * A disk error loses records and is logged once. No request waits for the disk, and the files are
 * not synced, because they are not part of the state. A member that does not respond in time is
 * counted as missing. If a crash has truncated a record, reading of that file stops there (see
 * rejection_record_next()). */
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/mem.h"
#include "cluster/cluster.h"
#include "service/service_impl.h"
#include "service/upkeep/upkeep.h"

#define LOG_MODULE "service"
#include "base/log.h"

#define FLUSH_MS           1000
#define FLUSH_LEN          (64 * 1024)
#define COLLECT_TIMEOUT_MS 2000
/* The maximum size of one file of rejected requests. The current and the rotated file must together
 * fit into one network frame. */
#define FILE_BYTES_MAX     (16ull * 1024 * 1024)
#define PATH_LEN           4200

/* A request for this node's recorded rejections, made by this node itself or by a peer. */
struct record_request {
    struct record_request *next;
    uint64_t number; /* Identifies the request, so that the requester can match the response. */
    char address[ADDRESS_BYTES_MAX + 1]; /* The peer's address, or "" for this node. */
};

struct recorder {
    struct service *service;
    struct env *env;
    char *dir;
    struct buf pending;
    struct env_timer *timer;
    bool ticking, due;
    uint64_t dropped;
    bool error_logged;
    /* `purge_index` is the log index of the newest `purge` command. `purged_index` is the log index
     * of the newest `purge` for which the record files have been deleted. */
    uint64_t purge_index, purged_index;
    /* While `busy` is true, the background job owns `bytes`, `status` and `error`. */
    struct env_job job;
    bool busy, reading;
    uint64_t file_bytes; /* A record file is rotated once it exceeds this size. */
    struct buf bytes;
    int status;
    struct error error;
    struct record_request *requests, *serving;
    /* The callback of the running recorder_collect() call, or NULL if there is none. */
    request_refusals_cb cb;
    void *arg;
    struct buf all;
    uint64_t number;
    /* `waiting` is the number of cluster members that may still respond. `missing` is the number of
     * unreachable members. */
    unsigned waiting, missing;
    struct env_timer *deadline;
};

static void start_job(struct recorder *r);

static void on_timer(void *arg)
{
    struct recorder *r = arg;
    r->ticking = false;
    r->due = true; /* The next background job must write the buffered records. */
    start_job(r);
}

/* Passes the collected records to the callback, with the number of nodes that did not respond. */
static void finish_collection(struct recorder *r)
{
    request_refusals_cb cb = r->cb;
    r->cb = NULL;
    r->env->ops->timer_stop(r->deadline);
    cb(r->arg, span_make((const char *)r->all.data, r->all.len), r->missing + r->waiting);
    buf_free(&r->all);
}

/* Stops collecting recorded rejections at the timeout, without waiting for the remaining nodes. */
static void on_deadline(void *arg)
{
    struct recorder *r = arg;
    if (r->cb != NULL) {
        finish_collection(r);
    }
}

struct recorder *recorder_new(struct service *s, struct env *env, const char *dir)
{
    struct recorder *r = dir != NULL ? mem_zalloc(sizeof *r) : NULL;
    if (r != NULL) {
        r->service = s;
        r->env = env;
        r->file_bytes = REFUSALS_FILE_BYTES;
        r->dir = mem_strndup(dir, strlen(dir));
        r->timer = env->ops->timer_new(env, on_timer, r);
        r->deadline = env->ops->timer_new(env, on_deadline, r);
        if (r->dir == NULL || r->timer == NULL || r->deadline == NULL) {
            recorder_free(r);
            r = NULL;
        }
    }
    return r;
}

static void free_record_requests(struct record_request *w)
{
    while (w != NULL) {
        struct record_request *following = w->next;
        mem_free(w);
        w = following;
    }
}

void recorder_stop(struct recorder *r)
{
    if (r != NULL) {
        r->env->ops->timer_stop(r->timer);
        on_deadline(r); /* Stops waiting, as if the timeout had expired. */
        on_timer(r);
    }
}

void recorder_free(struct recorder *r)
{
    if (r == NULL) {
        return;
    }
    ASSERT(!r->busy);
    if (r->timer != NULL) {
        r->env->ops->timer_free(r->timer);
    }
    if (r->deadline != NULL) {
        r->env->ops->timer_free(r->deadline);
    }
    free_record_requests(r->requests);
    free_record_requests(r->serving);
    buf_free(&r->pending);
    buf_free(&r->bytes);
    buf_free(&r->all);
    mem_free(r->dir);
    mem_free(r);
}

void recorder_add(struct recorder *r, const struct rejection_record *one)
{
    if (r == NULL) {
        return;
    }
    if (r->pending.len > REFUSALS_PENDING_BYTES) {
        r->dropped++;
        return;
    }
    rejection_record_put(&r->pending, one);
    if (r->pending.len >= FLUSH_LEN) {
        r->due = true;
        start_job(r);
    } else if (!r->ticking) {
        r->ticking = true;
        r->env->ops->timer_start(r->timer, FLUSH_MS);
    }
}

/* ---- On the background thread ------------------------------------------------------------- */

/* Appends the buffered records to the file at `path`. If the file already exceeds r->file_bytes, it
 * is first renamed to PATH.1 and a new file is started. Returns 0 or an error code. */
static int append_records(struct recorder *r, const char *path)
{
    const struct env_ops *ops = r->env->ops;
    struct env_file *f;
    char old[PATH_LEN + 8];
    uint64_t size = 0;
    (void)snprintf(old, sizeof old, "%s.1", path);
    int rc = ops->file_open(r->env, path, ENV_WRITE | ENV_CREATE, &f, &r->error);
    if (rc != 0) {
        return rc;
    }
    rc = ops->file_size(f, &size, &r->error);
    if (rc == 0 && size > r->file_bytes) {
        ops->file_close(f);
        size = 0;
        rc = ops->rename(r->env, path, old, &r->error);
        if (rc == 0) {
            rc = ops->file_open(r->env, path, ENV_WRITE | ENV_CREATE, &f, &r->error);
        }
        if (rc != 0) {
            return rc;
        }
    }
    if (rc == 0) {
        rc = ops->file_write(f, size, r->bytes.data, r->bytes.len, &r->error);
        if (rc != 0) {
            (void)ops->file_truncate(f, size, NULL); /* Remove a partly written record. */
        }
    }
    ops->file_close(f);
    return rc;
}

/* Appends the contents of a record file to r->bytes. A file is ignored if it cannot be read or is
 * much larger than the recorder would have made it. */
static void read_records(struct recorder *r, const char *path)
{
    const struct env_ops *ops = r->env->ops;
    struct env_file *f;
    uint64_t size = 0;
    size_t got = 0;
    if (ops->file_open(r->env, path, ENV_READ, &f, &r->error) != 0) {
        return; /* The file does not exist yet. */
    }
    if (ops->file_size(f, &size, &r->error) == 0 && size <= 2 * FILE_BYTES_MAX &&
        buf_reserve(&r->bytes, (size_t)size) &&
        ops->file_read(f, 0, r->bytes.data + r->bytes.len, (size_t)size, &got, &r->error) == 0) {
        r->bytes.len += got;
    }
    ops->file_close(f);
}

/* Runs on a background thread. If r->reading is set, it reads the older file `refused.1` and then
 * the current file `refused` into r->bytes. Otherwise it appends r->bytes to `refused`. */
static void run_job(struct env_job *job)
{
    struct recorder *r = job->arg;
    char path[PATH_LEN], old[PATH_LEN + 8];
    error_clear(&r->error);
    (void)snprintf(path, sizeof path, "%s/refused", r->dir);
    if (!r->reading) {
        r->status = append_records(r, path);
        return;
    }
    (void)snprintf(old, sizeof old, "%s.1", path);
    read_records(r, old);
    read_records(r, path);
    r->status = 0;
}

/* Deletes the two files that store rejected requests. Runs on a background thread. */
static void run_purge(struct env_job *job)
{
    static const char *const names[] = { "refused", "refused.1" };
    struct recorder *r = job->arg;
    char path[PATH_LEN];
    r->status = 0;
    for (size_t i = 0; i < 2 && r->status == 0; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", r->dir, names[i]);
        int rc = r->env->ops->remove(r->env, path, &r->error);
        r->status = rc == ERR_NOTFOUND ? 0 : rc;
    }
}

/* ---- On the event loop ----------------------------------------------------------------------- */

/* Sends this node's recorded rejections to the node that requested them. An empty address means
 * that this node made the request itself. */
static void send_records(struct recorder *r, const struct record_request *w)
{
    if (w->address[0] == 0) {
        /* Keep the records only if this node is still waiting for the responses to request `w`. */
        if (r->cb != NULL && w->number == r->number) {
            buf_put(&r->all, r->bytes.data, r->bytes.len);
            r->waiting--;
        }
        return;
    }
    struct buf b = BUF_INIT;
    buf_put_u8(&b, FRAME_REJECTIONS);
    buf_put_varint(&b, w->number);
    buf_put_bytes(&b, r->bytes.data, r->bytes.len);
    if (r->service->cluster != NULL) { /* The cluster is NULL while the node is stopping. */
        (void)cluster_send(r->service->cluster, w->address, &b);
    }
    buf_free(&b);
}

/* Completes a background job. After a read, it sends the records to the nodes that requested them.
 * It then starts the next job. */
static void end_job(struct env_job *job)
{
    struct recorder *r = job->arg;
    r->busy = false;
    if (r->status != 0 && !r->error_logged) {
        r->error_logged = true;
        log_warn("cannot record rejected requests for rehearsals: %s", r->error.message);
    }
    if (r->reading) {
        for (const struct record_request *request = r->serving; request != NULL;
             request = request->next) {
            send_records(r, request);
        }
        free_record_requests(r->serving);
        r->serving = NULL;
    }
    buf_clear(&r->bytes);
    /* If this node is collecting records, finish once no more responses are expected. */
    if (r->cb != NULL && r->waiting == 0) {
        finish_collection(r);
    }
    start_job(r);
}

/* Starts a background job, unless one is running. If a write is due, the job writes the buffered
 * rejections to disk. Otherwise, if a node has requested the saved rejections, the job reads them
 * from disk. */
static void start_job(struct recorder *r)
{
    /* Also write the buffered rejections if a node has asked for the saved rejections
     * (r->requests). The response is read from disk, and must be complete. */
    bool write = r->pending.len > 0 && (r->due || r->requests != NULL);
    if (r->busy || (!write && r->requests == NULL)) {
        return;
    }
    buf_clear(&r->bytes);
    r->reading = !write;
    if (write) {
        /* Swap the buffers: the job writes `bytes`, while new rejections collect in `pending`. */
        struct buf empty = r->bytes;
        r->bytes = r->pending;
        r->pending = empty;
        r->due = false;
    } else {
        r->serving = r->requests;
        r->requests = NULL;
    }
    /* Limit each record file to one eighth of the amount of Raft log that is kept for replaying
     * requests. The limit is at least REFUSALS_FILE_BYTES and at most FILE_BYTES_MAX. */
    if (r->service->cluster != NULL) {
        uint64_t limit = cluster_replay_bytes(r->service->cluster) / 8;
        limit = limit < FILE_BYTES_MAX ? limit : FILE_BYTES_MAX;
        r->file_bytes = limit > REFUSALS_FILE_BYTES ? limit : REFUSALS_FILE_BYTES;
    }
    r->busy = true;
    r->job = (struct env_job){ .run = run_job, .done = end_job, .arg = r };
    r->env->ops->job(r->env, &r->job);
}

static void end_purge(struct env_job *job)
{
    struct recorder *r = job->arg;
    /* If the job succeeded, remember the log index of the `purge` command that it carried out. */
    r->purged_index = r->status == 0 ? r->purge_index : 0;
    end_job(job);
}

bool service_purge(struct service *s, uint64_t index)
{
    struct recorder *r = s->recorder;
    if (r == NULL || r->purged_index == index) {
        return true; /* Nothing is recorded, or this purge has finished. */
    }
    if (r->purge_index != index) { /* This purge has not started yet. */
        buf_clear(&r->pending);    /* Discard the unwritten rejections too. */
    }
    if (!r->busy) {
        r->purge_index = index;
        r->busy = true;
        r->reading = false;
        r->job = (struct env_job){ .run = run_purge, .done = end_purge, .arg = r };
        r->env->ops->job(r->env, &r->job);
    }
    return false;
}

/* Queues a request from the node at `address` for the rejections that this node has recorded. The
 * response repeats `number`, so that the requester can match it. */
static void add_record_request(struct recorder *r, const char *address, uint64_t number)
{
    struct record_request *w = mem_zalloc(sizeof *w);
    if (w != NULL) {
        w->number = number;
        (void)snprintf(w->address, sizeof w->address, "%s", address);
        w->next = r->requests;
        r->requests = w;
        start_job(r);
    }
}

void recorder_collect(struct service *s, request_refusals_cb cb, void *arg)
{
    struct recorder *r = s->recorder;
    if (r == NULL || r->cb != NULL) {
        cb(arg, span_make("", 0), 1);
        return;
    }
    r->cb = cb;
    r->arg = arg;
    r->number++;    /* Identifies this collection in the requests to the other nodes. */
    r->waiting = 1; /* Counts the nodes whose records are still expected, starting with this one. */
    r->missing = 0;
    buf_clear(&r->all);
    struct cluster_status status;
    cluster_status(r->service->cluster, &status);
    for (size_t i = 0; i < status.members_count; i++) {
        if (!status.members[i].self) {
            struct buf b = BUF_INIT;
            buf_put_u8(&b, FRAME_REJECTIONS_REQUEST);
            buf_put_varint(&b, r->number);
            if (cluster_send(r->service->cluster, status.members[i].address, &b)) {
                r->waiting++;
            } else {
                r->missing++;
            }
            buf_free(&b);
        }
    }
    r->env->ops->timer_start(r->deadline, COLLECT_TIMEOUT_MS);
    add_record_request(r, "", r->number); /* An empty address means this node. */
}

void recorder_frame(struct recorder *r, const struct transport_peer *peer, const uint8_t *data,
                    size_t len)
{
    struct reader in;
    if (r == NULL) {
        return;
    }
    reader_init(&in, data + 1, len - 1); /* Skip data[0], which is the frame's kind. */
    uint64_t number = reader_varint(&in);
    if (in.failed) {
        return;
    }
    if (data[0] == FRAME_REJECTIONS_REQUEST) {
        add_record_request(r, peer->address, number);
    } else if (r->cb != NULL && number == r->number && r->waiting > 0) {
        /* This node is collecting the peers' recorded rejections, and this frame is a response. */
        struct span bytes = reader_bytes(&in);
        if (!in.failed) {
            buf_put(&r->all, bytes.data, bytes.len);
            r->waiting--;
            if (r->waiting == 0) {
                finish_collection(r);
            }
        }
    }
}
