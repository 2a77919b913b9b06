/* Sends a snapshot to a follower that is too far behind.
 *
 * libraft requests a transfer with an InstallSnapshot message. That message is never sent. Instead,
 * the leader sends WIRE_SNAP_BEGIN and then the file in chunks on CHANNEL_CLUSTER, with at most
 * WINDOW chunks unacknowledged. The file is read on a background thread. The follower installs the
 * snapshot only after it has verified all of it, so an interrupted transfer changes nothing.
 * libraft repeats its request with every heartbeat, and repeats are ignored while a transfer is
 * running.
 *
 * A transfer is aborted if no acknowledgement arrives for STALL_MS, the connection or leadership is
 * lost, the follower rejects the snapshot, or the file is unreadable. When the follower next
 * rejects a heartbeat, libraft requests a new transfer. A
 * damaged file is rewritten before it is sent again (invariant SN4 in snapshot_take.c). Retries use
 * backoff, because a follower with a full disk would otherwise cause transfers without a pause.
 *
 * Invariants:
 * SS1: Each peer has at most one transfer, and each transfer has at most one background job.
 * SS2: p->send is set exactly while a transfer is running. raft_receive.c relies on this (R1).
 * SS3: After a rejection or a temporary read error, the next transfer to that peer waits for an
 *      election timeout. The wait doubles until a transfer succeeds or the peer reconnects. */
#define LOG_MODULE "snapshot"

#include "cluster/snapshot/cluster_snapshot.h"

#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/snapshot/snapshot_state.h"

#define WINDOW       4
#define STALL_MS     15000
#define PAUSE_MS_MAX 10000
#define SEND_LOG_MS  60000

struct snapshot_sending {
    struct cluster *c;
    struct cluster_peer *peer; /* NULL if the transfer was aborted while its job was running. */
    struct env_job job;
    bool busy; /* A background job is opening or reading the snapshot file. */
    bool opened, end;
    struct journal_snapshot_reader *reader;
    /* `meta` is the snapshot's metadata. `chunk` is the next WIRE_SNAP_CHUNK frame, including its
     * header. The background job fills in both. */
    struct buf meta, chunk;
    uint64_t transfer, raft_term, index, term, bytes;
    uint64_t offset, acked; /* Bytes sent, and bytes that the follower has acknowledged. */
    uint64_t heard_ms;
    int status;
    struct error error;
};

static void send_free(struct snapshot_sending *s)
{
    if (s->reader != NULL) {
        journal_snapshot_close(s->reader);
    }
    buf_free(&s->meta);
    buf_free(&s->chunk);
    mem_free(s);
}

void snapshot_send_abort(struct cluster_peer *p, const char *why)
{
    struct snapshot_sending *s = p->send;
    if (s == NULL) {
        return;
    }
    p->send = NULL;
    if (why != NULL) {
        log_info("stopped sending the snapshot to %s: %s", p->address, why);
    }
    s->peer = NULL; /* If the background job is running, on_job_done() sees this and frees `s`. */
    if (!s->busy) {
        send_free(s);
    }
}

void snapshot_send_abort_all(struct cluster *c, const char *why)
{
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        snapshot_send_abort(p, why);
    }
}

/* Delays the next snapshot transfer to a peer, with exponential backoff. */
static void pause_sending(struct cluster *c, struct cluster_peer *p)
{
    uint64_t pause = p->send_pause_ms == 0 ? c->election_ms : p->send_pause_ms * 2;
    p->send_pause_ms = pause < PAUSE_MS_MAX ? pause : PAUSE_MS_MAX;
    p->send_retry_ms = now_ms(c) + p->send_pause_ms;
}

void snapshot_send_reset_backoff(struct cluster_peer *p)
{
    p->send_retry_ms = p->send_pause_ms = 0;
}

bool snapshot_send_active(const struct cluster *c)
{
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (p->send != NULL) {
            return true;
        }
    }
    return false;
}

void snapshot_send_progress(const struct cluster_peer *p, uint64_t *sent, uint64_t *total)
{
    *sent = p->send != NULL ? p->send->acked : 0;
    *total = p->send != NULL ? p->send->bytes : 0;
}

/* ---- Reading the file on a background thread ------------------------------------------------- */

/* Reads the next part of the snapshot file into a WIRE_SNAP_CHUNK frame. An empty chunk marks the
 * end. */
static void read_chunk(struct snapshot_sending *s)
{
    buf_clear(&s->chunk);
    buf_put_u8(&s->chunk, WIRE_SNAP_CHUNK);
    buf_put_u64(&s->chunk, s->transfer);
    buf_put_u64(&s->chunk, s->offset);
    size_t end_flag_at = s->chunk.len, got = 0;
    buf_put_u8(&s->chunk, 0); /* The end-of-file flag, which is filled in after the read. */
    if (!buf_reserve(&s->chunk, SNAPSHOT_CHUNK_BYTES)) {
        s->status = error_set(&s->error, ERR_NOMEM, "out of memory");
        return;
    }
    s->status = journal_snapshot_read(s->reader, s->chunk.data + s->chunk.len, SNAPSHOT_CHUNK_BYTES,
                                      &got, &s->error);
    s->chunk.len += got;
    s->end = got == 0;
    s->chunk.data[end_flag_at] = s->end ? 1 : 0;
}

/* Runs one step of a snapshot transfer on a background thread. The first step opens the snapshot
 * file, and each later step reads one chunk. The event loop sets s->opened after the first step. */
static void run_job(struct env_job *job)
{
    struct snapshot_sending *s = job->arg;
    s->status = 0;
    if (!s->opened) {
        s->status = journal_snapshot_open(s->c->journal, s->index, s->term, &s->reader, &s->meta,
                                          &s->bytes, &s->error);
        s->status = s->status != 0 ? s->status : snapshot_meta_readdress(s->c, &s->meta, &s->error);
        return;
    }
    read_chunk(s);
}

static void start_job(struct snapshot_sending *s);

static void send_begin(struct snapshot_sending *s)
{
    struct buf b = BUF_INIT;
    struct wire_snapshot w = { .transfer = s->transfer,
                               .raft_term = s->raft_term,
                               .index = s->index,
                               .term = s->term,
                               .bytes = s->bytes,
                               .meta = span_make((char *)s->meta.data, s->meta.len) };
    s->opened = true;
    wire_put_snapshot(&b, &w);
    peer_send(s->c, s->peer, &b);
    log_info("sending the snapshot of entry %llu, %llu bytes, to %s", (unsigned long long)s->index,
             (unsigned long long)s->bytes, s->peer->address);
}

/* Aborts a transfer whose snapshot file could not be read. If the file is damaged,
 * snapshot_unreadable() deals with it. Any other error may be temporary, so this function logs it
 * and delays the next transfer to the follower. */
static void on_unreadable(struct snapshot_sending *s)
{
    struct cluster *c = s->c;
    bool damaged = snapshot_unreadable(c, s->index, s->status, &s->error);
    if (!damaged) {
        if (log_allowed(&c->snapshot_state->send_log, now_ms(c), SEND_LOG_MS)) {
            log_error("the snapshot of entry %llu cannot be read now: %s",
                      (unsigned long long)s->index, s->error.message);
        }
        pause_sending(c, s->peer);
    }
    snapshot_send_abort(s->peer, NULL);
}

/* Continues a snapshot transfer after its background job has finished. If the job opened the file,
 * this announces the snapshot to the follower. If the job read a chunk, this sends the chunk. In
 * both cases it then starts the next read. */
static void on_job_done(struct env_job *job)
{
    struct snapshot_sending *s = job->arg;
    struct cluster *c = s->c;
    s->busy = false;
    /* Restart the timeout for the follower's response, so that the time spent reading the local
     * disk is not blamed on the follower. */
    s->heard_ms = now_ms(c);
    c->jobs--;
    if (s->peer == NULL) { /* The transfer was aborted while the job was running. */
        send_free(s);
    } else if (s->status != 0) {
        on_unreadable(s);
    } else if (!s->opened) {
        send_begin(s);
        start_job(s);
    } else {
        /* Count only the file's bytes, not the frame's header. The header has the frame kind (1
         * byte), the transfer ID (8), the offset (8) and the end-of-file flag (1). */
        size_t header = 1 + 8 + 8 + 1;
        s->offset += s->chunk.len - header;
        peer_send(c, s->peer, &s->chunk);
        buf_init(&s->chunk);
        start_job(s);
    }
    cluster_wake(c);
}

/* Starts a background job that opens the snapshot file or, once it is open, reads the next chunk.
 * Does nothing if a job is already running, the whole file has been read, or WINDOW chunks are
 * still unacknowledged. */
static void start_job(struct snapshot_sending *s)
{
    if (s->busy || s->end || s->offset - s->acked >= (uint64_t)WINDOW * SNAPSHOT_CHUNK_BYTES) {
        return;
    }
    s->busy = true;
    s->c->jobs++;
    s->job.run = run_job;
    s->job.done = on_job_done;
    s->job.arg = s;
    s->c->env->ops->job(s->c->env, &s->job);
}

/* ---- From libraft and from the follower ---------------------------------------------- */

void snapshot_send_start(struct cluster *c, const struct raft_message *m)
{
    struct cluster_peer *p = peer_get(c, m->server_address);
    if (p != NULL) {
        c->snapshot_state->repeated_requests += p->send != NULL;
    }
    if (p == NULL || p->send != NULL || !p->up || is_halted(c) || snapshot_is_damaged(c) ||
        now_ms(c) < p->send_retry_ms) {
        return;
    }
    struct snapshot_sending *s = mem_zalloc(sizeof *s);
    if (s == NULL) {
        return;
    }
    s->c = c;
    s->peer = p;
    s->transfer = ++c->snapshot_state->transfers;
    s->raft_term = m->install_snapshot.term;
    s->index = m->install_snapshot.last_index;
    s->term = m->install_snapshot.last_term;
    s->heard_ms = now_ms(c);
    p->send = s;
    start_job(s);
}

void snapshot_send_ack(struct cluster *c, struct cluster_peer *p, uint64_t transfer,
                       uint64_t offset, uint64_t state)
{
    struct snapshot_sending *s = p->send;
    if (s == NULL || s->transfer != transfer || offset > s->offset) {
        return; /* The acknowledgement is for another transfer, or for bytes that were not sent. */
    }
    s->heard_ms = now_ms(c);
    if (state == SNAP_OK) {
        s->acked = offset > s->acked ? offset : s->acked;
        start_job(s);
    } else if (state == SNAP_DONE) {
        snapshot_send_reset_backoff(p);
        snapshot_send_abort(p, NULL); /* The transfer has succeeded. This only frees its state. */
    } else {
        bool should_log = log_allowed(&p->rejected_log, now_ms(c), SEND_LOG_MS);
        snapshot_send_abort(p, should_log ? "the follower rejected it" : NULL);
        pause_sending(c, p);
    }
}

void snapshot_send_tick(struct cluster *c)
{
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        /* A transfer does not time out while this node is reading the next chunk from its own disk,
         * because that delay is not the follower's fault. */
        bool awaits_ack = p->send != NULL && !p->send->busy;
        /* heard_ms is the time of the last acknowledgement or of the last finished read. */
        if (p->send != NULL &&
            (!p->up || (awaits_ack && now_ms(c) - p->send->heard_ms > STALL_MS))) {
            snapshot_send_abort(p, p->up ? "no answer" : "the connection was lost");
        }
    }
}
