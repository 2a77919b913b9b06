/* Copies the node's store without a file and without the log. The event loop encodes a snapshot in
 * slices, and worker threads load each part while the next one is being encoded.
 *
 * Invariants:
 * LC1: At most one job runs. It owns `loader`, `loading` and `outcome`.
 * LC2: The last job builds or frees the store, also after a failure, because either takes long. */
#include "base/mem.h"
#include "base/memory_room.h"
#include "cluster/core/core.h"
#include "cluster/recovery/replay.h"
#include "cluster/snapshot/cluster_snapshot.h"
#include "store/private_copy.h"

/* Encoding a slice takes well under a millisecond. */
#define SLICE_BYTES     (128 * 1024)
#define AHEAD_BYTES_MAX (8 * SLICE_BYTES)
/* Applying the log costs a worker several times as much as loading the same orders. A short log is
 * still better, because it leaves the event loop alone. */
#define LOG_BYTES_MIN   (1024 * 1024)
#define LOG_SHARE_MIN   8 /* The log must have an eighth of the snapshot's size. */

struct live_copy {
    struct cluster *c;
    cluster_replay_cb cb;
    void *arg;
    struct snapshot *view; /* NULL once the encoding has ended. */
    struct env_timer *timer;
    struct buf encoded;
    struct error interruption; /* Its code is 0 unless the encoding has failed. */
    struct env_job job;
    bool is_loading;
    uint64_t needed_bytes;
    struct store_loader *loader; /* While it exists, `needed_bytes` are reserved. */
    struct buf loading;
    struct store *store;
    struct error outcome;
};

static void load_part(struct env_job *job)
{
    struct live_copy *l = job->arg;
    if (l->loader == NULL && cluster_reserve_copy(l->needed_bytes, &l->outcome) == 0) {
        l->loader = store_load_private_copy();
        if (l->loader == NULL) {
            memory_room_release(l->needed_bytes);
            (void)error_set(&l->outcome, ERR_NOMEM, "out of memory");
        }
    }
    if (l->loader != NULL) {
        (void)store_load_feed(l->loader, l->loading.data, l->loading.len, &l->outcome);
    }
}

static void end_loading(struct env_job *job)
{
    struct live_copy *l = job->arg;
    if (l->loader == NULL) {
        return;
    }
    if (l->outcome.code == 0) {
        (void)store_load_end(l->loader, &l->store, &l->outcome);
    } else {
        store_load_abort(l->loader);
    }
    memory_room_release(l->needed_bytes);
}

static void on_ended(struct env_job *job)
{
    struct live_copy *l = job->arg;
    struct cluster *c = l->c;
    c->jobs--;
    l->cb(l->arg, l->outcome.code, l->store, &l->outcome);
    c->env->ops->timer_free(l->timer);
    buf_free(&l->encoded);
    buf_free(&l->loading);
    mem_free(l);
    cluster_wake(c);
}

static void end_encoding(struct live_copy *l)
{
    if (l->view != NULL) {
        l->c->env->ops->timer_stop(l->timer);
        snapshot_take_back(l->c, l->view);
        l->view = NULL;
    }
}

static void on_part_loaded(struct env_job *job);

/* Starts the next job unless one is running, and schedules the next slice. */
static void advance(struct live_copy *l)
{
    struct env *env = l->c->env;
    if (!l->is_loading && (l->encoded.len > 0 || l->view == NULL)) {
        if (l->outcome.code == 0) {
            l->outcome = l->interruption;
        }
        const struct buf spare = l->loading;
        l->loading = l->encoded;
        l->encoded = spare;
        buf_clear(&l->encoded);
        l->is_loading = true;
        l->job = (struct env_job){ .run = load_part, .done = on_part_loaded, .arg = l };
        if (l->outcome.code != 0 || l->loading.len == 0) {
            l->job = (struct env_job){
                .run = end_loading, .done = on_ended, .arg = l, .background = true
            };
        }
        env->ops->job(env, &l->job);
    }
    if (l->view != NULL && l->encoded.len < AHEAD_BYTES_MAX) {
        env->ops->timer_start(l->timer, 0);
    }
}

static void on_part_loaded(struct env_job *job)
{
    struct live_copy *l = job->arg;
    l->is_loading = false;
    if (l->outcome.code != 0) {
        end_encoding(l);
    }
    advance(l);
}

static void encode_slice(void *arg)
{
    struct live_copy *l = arg;
    bool done = false;
    if (store_snapshot_next(l->view, SLICE_BYTES, &l->encoded, &done, &l->interruption) != 0 ||
        done) {
        end_encoding(l);
    }
    advance(l);
}

static void on_recalled(void *arg)
{
    struct live_copy *l = arg;
    (void)error_set(&l->interruption, ERR_NOTREADY,
                    "this node stopped or replaced its state while it was being copied");
    end_encoding(l);
    advance(l);
}

bool cluster_copy_live(struct cluster *c, cluster_replay_cb cb, void *arg)
{
    const uint64_t log_bytes = bytes_since_snapshot(c);
    if (log_bytes < LOG_BYTES_MIN || log_bytes < cluster_snapshot_bytes(c) / LOG_SHARE_MIN) {
        return false;
    }
    struct live_copy *l = mem_must_alloc(sizeof *l);
    *l = (struct live_copy){ .c = c, .cb = cb, .arg = arg, .needed_bytes = cluster_copy_bytes(c) };
    l->view = snapshot_lend(c, on_recalled, l);
    if (l->view == NULL) {
        mem_free(l);
        return false;
    }
    l->timer = c->env->ops->timer_new(c->env, encode_slice, l);
    c->jobs++;
    advance(l);
    return true;
}
