/* Copies committed entries and reads snapshots, so that past requests can be replayed. */
#include "cluster/recovery/replay.h"

#include <raft.h>

#include "base/mem.h"
#include "base/memory_room.h"
#include "cluster/core/core.h"
#include "cluster/snapshot/cluster_snapshot.h"
#include "store/excerpt.h"
#include "store/private_copy.h"

void cluster_replay_begin(const struct cluster *c, uint64_t index, struct cluster_replay *out)
{
    struct snapshot_id id = replay_window_find(c, index);
    *out = (struct cluster_replay){ .snapshot_index = id.index,
                                    .snapshot_term = id.term,
                                    .commit = c->applied };
}

int cluster_replay_copy(const struct cluster *c, const struct cluster_replay *r, uint64_t *at,
                        size_t bytes, struct buf *out)
{
    size_t end = out->len + bytes;
    while (*at < r->commit && out->len < end) {
        const struct log_entry *e = log_cache_get(&c->log, *at + 1);
        if (e == NULL) {
            return ERR_NOTFOUND;
        }
        ++*at;
        if (e->type == RAFT_COMMAND) {
            buf_put_varint(out, *at);
            buf_put_bytes(out, e->data, e->len);
        }
        if (out->failed) {
            return ERR_NOMEM;
        }
    }
    return 0;
}

/* ---- Loading the snapshot -------------------------------------------------------------------- */

struct state_job {
    struct env_job job;
    struct cluster *c;
    struct cluster_replay from;
    cluster_replay_cb cb;
    void *arg;
    uint64_t needed_bytes;
    struct store *store;
    int status;
    struct error error;
};

/* The snapshot is loaded in pieces of this size, each of which takes a few dozen microseconds. */
#define PIECE_BYTES (16 * 1024)

/* Reads the snapshot file that s->from identifies, and passes it to `loader` piece by piece.
 * `piece` is a scratch buffer of PIECE_BYTES. This runs on a background thread, and rest() lets
 * that thread sleep between pieces so that it does not slow down requests. */
static int load_snapshot(struct state_job *s, struct store_loader *loader, uint8_t *piece)
{
    struct journal_snapshot_reader *r = NULL;
    struct buf meta = BUF_INIT;
    uint64_t total;
    size_t got = 1; /* Size of the last piece read. It is 0 at the end of the file. */
    int rc = journal_snapshot_open(s->c->journal, s->from.snapshot_index, s->from.snapshot_term, &r,
                                   &meta, &total, &s->error);
    while (rc == 0 && got > 0) {
        s->c->env->ops->rest(s->c->env, &s->job);
        rc = journal_snapshot_read(r, piece, PIECE_BYTES, &got, &s->error);
        if (rc == 0 && got > 0) {
            rc = store_load_feed(loader, piece, got, &s->error);
        }
    }
    if (r != NULL) {
        journal_snapshot_close(r);
    }
    buf_free(&meta);
    return rc;
}

/* Builds a store from the snapshot on a background thread, or an empty store if there is no
 * snapshot. */
static int build_store(void *arg)
{
    struct state_job *s = arg;
    if (s->from.snapshot_index == 0) {
        s->store = store_new_copy();
        return s->store != NULL ? 0 : error_set(&s->error, ERR_NOMEM, "out of memory");
    }
    struct store_loader *loader =
        s->from.filter != NULL ? store_load_excerpt(s->from.filter) : store_load_private_copy();
    uint8_t *piece = mem_alloc(PIECE_BYTES);
    int rc = loader == NULL || piece == NULL ? error_set(&s->error, ERR_NOMEM, "out of memory")
                                             : load_snapshot(s, loader, piece);
    if (rc == 0) {
        rc = store_load_end(loader, &s->store, &s->error);
    } else if (loader != NULL) {
        store_load_abort(loader);
    }
    mem_free(piece);
    return rc;
}

int cluster_reserve_copy(uint64_t bytes, struct error *e)
{
    return memory_room_reserve(bytes, "a copy of the state", e);
}

int cluster_load_copy(uint64_t bytes, int (*load)(void *arg), void *arg, struct error *e)
{
    int rc = cluster_reserve_copy(bytes, e);
    if (rc == 0) {
        rc = load(arg);
        memory_room_release(bytes);
    }
    return rc;
}

static void run_job(struct env_job *job)
{
    struct state_job *s = job->arg;
    s->status = cluster_load_copy(s->needed_bytes, build_store, s, &s->error);
}

/* The copy grows to the size of the node's store. The loader and the heap add to that. */
uint64_t cluster_copy_bytes(const struct cluster *c)
{
    struct store_stats stats;
    store_stats(c->store, &stats);
    return stats.bytes + stats.bytes / 4;
}

static void on_job_done(struct env_job *job)
{
    struct state_job *s = job->arg;
    s->c->jobs--;
    s->cb(s->arg, s->status, s->store, &s->error);
    mem_free(s);
}

void cluster_replay_state(struct cluster *c, const struct cluster_replay *r, cluster_replay_cb cb,
                          void *arg)
{
    struct state_job *load = mem_must_alloc(sizeof *load);
    *load = (struct state_job){ .c = c, .from = *r, .cb = cb, .arg = arg };
    load->needed_bytes = cluster_copy_bytes(c);
    load->job.run = run_job;
    load->job.done = on_job_done;
    load->job.arg = load;
    load->job.background = true;
    c->jobs++;
    c->env->ops->job(c->env, &load->job);
}

/* ---- Reading the snapshot for a client ------------------------------------------------------- */

#define PART_BYTES (64 * 1024)

struct replay_reader {
    struct env_job job;
    struct cluster *c; /* The cluster while a read is pending, and NULL otherwise. */
    struct cluster_replay from;
    struct journal_snapshot_reader *file;
    replay_reader_cb cb;
    void *arg;
    bool freed;
    struct error error;
    size_t len;
    char part[PART_BYTES];
};

struct replay_reader *replay_reader_new(const struct cluster_replay *r)
{
    struct replay_reader *reader = mem_must_alloc(sizeof *reader);
    *reader = (struct replay_reader){ .from = *r };
    return reader;
}

void replay_reader_free(struct replay_reader *r)
{
    if (r != NULL && r->c != NULL) { /* r->c is set only while a read is pending. */
        r->freed = true;
    } else if (r != NULL) {
        journal_snapshot_close(r->file);
        mem_free(r);
    }
}

/* Reads one part of the snapshot on a worker thread, and opens the file first if necessary. After a
 * failure, r->error is set and r->len is 0. */
static void read_part(struct env_job *job)
{
    struct replay_reader *r = job->arg;
    struct buf meta = BUF_INIT;
    uint64_t total;
    if (r->file == NULL) {
        (void)journal_snapshot_open(r->c->journal, r->from.snapshot_index, r->from.snapshot_term,
                                    &r->file, &meta, &total, &r->error);
        buf_free(&meta);
    }
    if (r->error.code != 0 ||
        journal_snapshot_read(r->file, r->part, PART_BYTES, &r->len, &r->error) != 0) {
        r->len = 0;
    }
}

static void on_part_read(struct env_job *job)
{
    struct replay_reader *r = job->arg;
    struct cluster *c = r->c;
    c->jobs--;
    r->cb(r->arg, span_make(r->part, r->len), &r->error);
    r->c = NULL;    /* Marks the reader as idle, so that it can be freed. */
    if (r->freed) { /* The owner called replay_reader_free() during the read. */
        replay_reader_free(r);
    }
    cluster_wake(c);
}

void replay_reader_next(struct cluster *c, struct replay_reader *r, replay_reader_cb cb, void *arg)
{
    r->c = c;
    r->cb = cb;
    r->arg = arg;
    r->job = (struct env_job){ .run = read_part, .done = on_part_read, .arg = r };
    c->jobs++;
    c->env->ops->job(c->env, &r->job);
}
