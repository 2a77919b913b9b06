/* Gives access to the snapshots that are kept for replaying past requests, and to the committed log
 * entries that follow those snapshots.
 *
 * These functions change nothing and do not block the event loop. Each call copies a limited number
 * of entries, and the snapshot is loaded on a background thread. */
#ifndef USHER_CLUSTER_REPLAY_H
#define USHER_CLUSTER_REPLAY_H

#include "cluster/cluster.h"

struct cluster_replay {
    /* Position of the snapshot from which the replay starts. The index and term are 0 if the replay
     * starts from the empty state of a new cluster. */
    uint64_t snapshot_index, snapshot_term;
    uint64_t commit;
    /* If the caller sets it, cluster_replay_state() loads an excerpt (store/excerpt.h). */
    const struct excerpt_filter *filter;
};
/* Chooses the snapshot from which a replay starts: the newest one at or before log index `index`,
 * or else the oldest one. Pass 0 to replay all requests that are kept, and UINT64_MAX to reach the
 * current state quickly. The replay ends at out->commit, the last entry that this node has
 * applied. */
void cluster_replay_begin(const struct cluster *c, uint64_t index, struct cluster_replay *out);

/* Appends the log entries after index *at to `out`, and advances *at. It stops at r->commit, or
 * once it has appended at least `bytes` bytes. Only entries that hold transactions are copied, each
 * as a varint index and the length-prefixed data. Returns 0 or ERR_NOMEM. Returns ERR_NOTFOUND if
 * log compaction has removed the entries, and the caller must then start over with
 * cluster_replay_begin(). */
int cluster_replay_copy(const struct cluster *c, const struct cluster_replay *r, uint64_t *at,
                        size_t bytes, struct buf *out);

/* Returns how many bytes of memory a second copy of the node's state needs. */
uint64_t cluster_copy_bytes(const struct cluster *c);
/* Reserves those bytes until memory_room_release(). Returns 0, or ERR_LIMIT and `e` if they do not
 * fit. Call it on a worker thread. */
int cluster_reserve_copy(uint64_t bytes, struct error *e);
/* Loads such a copy with load(arg), whatever its source, and reserves `bytes` meanwhile. Returns
 * the result of `load`, or ERR_LIMIT and `e` if the bytes do not fit. Call it on a worker thread.
 */
int cluster_load_copy(uint64_t bytes, int (*load)(void *arg), void *arg, struct error *e);

/* Receives the store that cluster_replay_state() has loaded from a snapshot, and takes ownership of
 * the store. The status is ERR_NOTFOUND if the snapshot no longer exists, and ERR_LIMIT if the
 * store would not fit into memory. The callback runs exactly once on the event loop, after
 * cluster_replay_state() has returned. */
typedef void (*cluster_replay_cb)(void *arg, int status, struct store *store,
                                  const struct error *e);
/* Loads the snapshot that `r` identifies into a new store on a background thread, and passes that
 * store to `cb`. */
void cluster_replay_state(struct cluster *c, const struct cluster_replay *r, cluster_replay_cb cb,
                          void *arg);

/* Copies the applied state directly, and passes the new store to `cb` in the same way. The status
 * is ERR_NOTREADY if the node stops or replaces its store meanwhile. Returns false and does nothing
 * if the log after the newest snapshot is short, or if no snapshot of the store can begin now. */
bool cluster_copy_live(struct cluster *c, cluster_replay_cb cb, void *arg);

/* Reads the snapshot that cluster_replay_begin() has chosen, in parts that can be passed to
 * store_load_feed(). */
struct replay_reader;
/* Receives one part of the snapshot. It runs on the event loop, never from inside
 * replay_reader_next(). `bytes` is empty at the end and after an error, and is valid only during
 * the callback. e->code is 0 unless the read failed. */
typedef void (*replay_reader_cb)(void *arg, struct span bytes, const struct error *e);
/* Creates a reader for the snapshot file of the replay `r`, which cluster_replay_begin() has filled
 * in. Aborts if memory runs out. */
struct replay_reader *replay_reader_new(const struct cluster_replay *r);
/* Reads the next chunk of bytes from the reader's snapshot, and calls `cb` exactly once with the
 * result. Do not call this function again until `cb` has been called. */
void replay_reader_next(struct cluster *c, struct replay_reader *r, replay_reader_cb cb, void *arg);
/* Frees the reader, which may be NULL, as soon as no read is pending. */
void replay_reader_free(struct replay_reader *r);

#endif
