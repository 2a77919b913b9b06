/* The interface of the snapshot submodule, which takes, sends, receives and installs snapshots. */
#ifndef USHER_CLUSTER_SNAPSHOT_H
#define USHER_CLUSTER_SNAPSHOT_H

#include "base/buf.h"
#include "base/error.h"
#include "cluster/core/core.h"
#include "cluster/core/peers.h"

/* ---- Taking and loading this node's own snapshots (snapshot_take.c) -------------------------- */

/* Starts a snapshot if a caller has requested one, the log has grown enough, or the last snapshot
 * is too old or damaged. It also starts one if cluster_purge() needs a snapshot before it can
 * delete old entries. */
void snapshot_run(struct cluster *c);
/* Abandons the snapshot in progress, if any, so that the store can be replaced or freed. All
 * callers that wait for a snapshot get ERR_CANCELED, even if theirs has not started yet. */
void snapshot_abandon(struct cluster *c);
/* Returns the size of the log entries that were applied since the last snapshot started. */
uint64_t bytes_since_snapshot(const struct cluster *c);

/* Begins a snapshot of the applied state that the caller encodes itself. Returns NULL if none can
 * begin now. A store has only one, so no file is written until snapshot_take_back().
 * snapshot_abandon() calls `recall`, which must call snapshot_take_back(). */
struct snapshot *snapshot_lend(struct cluster *c, void (*recall)(void *arg), void *arg);
void snapshot_take_back(struct cluster *c, struct snapshot *lent);

/* Handles the error `status` from reading the snapshot at `index`. Returns true if the file is
 * damaged or missing. Returns false for a temporary error, such as a lack of memory or file
 * descriptors. If the newest snapshot is damaged or missing, the function also schedules a
 * replacement. */
bool snapshot_unreadable(struct cluster *c, uint64_t index, int status, const struct error *e);
/* Returns true if the newest snapshot file is unreadable and has not been replaced yet. */
bool snapshot_is_damaged(const struct cluster *c);

/* Allocates the private state of the snapshot submodule. Returns 0 or ERR_NOMEM. */
int snapshot_state_open(struct cluster *c);
/* Frees the snapshot submodule's state. That includes any snapshot that was received from the
 * leader and loaded into memory, but not installed yet. */
void snapshot_state_close(struct cluster *c);

/* Size limit of the archiver's queue. While it is full, newer entries stay in the Raft log. */
#define ARCHIVE_QUEUE_BYTES_MAX (UINT64_C(32) << 20)
/* Returns how many bytes of the entries that its snapshots cover a starting node loads. */
uint64_t snapshot_trailing_bytes(const struct cluster *c);
/* Loads a snapshot into c->store and c->conf at startup. The call blocks. */
int snapshot_restore(struct cluster *c, struct journal *j, uint64_t index, uint64_t term,
                     struct error *e);

/* ---- Older snapshots from which requests can be replayed (replay_window.c) ------------------- */

/* Chooses which older snapshot files to keep. They are the starting states from which past requests
 * can be run again (replayed). Call this at startup, after the log has been loaded. */
void replay_window_open(struct cluster *c, const struct journal_recovery *rec);
/* Updates the set of older snapshots that are kept so that past requests can be replayed. Call this
 * when starting to write a new snapshot. `index` is the last log entry that the new snapshot
 * covers. */
void replay_window_advance(struct cluster *c, uint64_t index);
/* Returns true if a snapshot is due because the last one is at least replay_window_ms old. The age
 * is counted from the start of the last snapshot, or from startup if there has been none since. */
bool replay_window_wants_snapshot(const struct cluster *c);
/* Returns the snapshot from which to replay past requests. This is the newest snapshot whose log
 * index is at most `index`, or the oldest snapshot if there is none. A snapshot is considered only
 * if the entries that follow it are still in the log. */
struct snapshot_id replay_window_find(const struct cluster *c, uint64_t index);

/* ---- Removing erased data from the log and the snapshots (log_purge.c) ----------------------- */

/* Advances the purge that replaces the log, if the journal has found a damaged segment. */
void purge_damaged_log(struct cluster *c);
/* Returns true if a snapshot should start now so that cluster_purge() can delete old log entries.
 * The snapshot must wait until this node has applied all of those entries. No snapshot is needed if
 * the log is already compacted that far. */
bool purge_wants_snapshot(const struct cluster *c);

/* ---- Sending snapshots to followers that are too far behind (snapshot_send.c) ---------------- */

/* Starts sending the snapshot that libraft's InstallSnapshot message `m` describes. No transfer
 * starts if one is already running for that follower, the follower is disconnected, this node is
 * halted, the snapshot is damaged, or the delay after a failed transfer has not passed. */
void snapshot_send_start(struct cluster *c, const struct raft_message *m);
/* Handles a follower's acknowledgement of `offset` bytes of the snapshot that is being sent to it.
 * `state`, an enum snap_ack, says whether the transfer continues, is complete or has failed. */
void snapshot_send_ack(struct cluster *c, struct cluster_peer *p, uint64_t transfer,
                       uint64_t offset, uint64_t state);
/* Aborts outgoing snapshot transfers whose peer has disconnected or stopped acknowledging. */
void snapshot_send_tick(struct cluster *c);
/* Clears the backoff from failed transfers to this peer, for example after it has reconnected. */
void snapshot_send_reset_backoff(struct cluster_peer *p);

/* Aborts the transfer to `p`, if there is one. The reason `why` is logged unless it is NULL. */
void snapshot_send_abort(struct cluster_peer *p, const char *why);
void snapshot_send_abort_all(struct cluster *c, const char *why);

/* Returns true if a snapshot is being sent to any peer. */
bool snapshot_send_active(const struct cluster *c);
/* Sets *sent to the bytes of the snapshot that `p` has acknowledged, and *total to the snapshot's
 * size. Both are 0 if no snapshot is being sent to `p`. */
void snapshot_send_progress(const struct cluster_peer *p, uint64_t *sent, uint64_t *total);

/* ---- Receiving and installing the leader's snapshot (snapshot_receive.c) --------------------- */

/* Starts receiving the snapshot that a leader has announced, in place of any current transfer. The
 * snapshot is rejected if it is outdated or this node cannot install it now. If memory runs out,
 * the announcement is ignored. */
void snapshot_receive_begin(struct cluster *c, struct cluster_peer *p,
                            const struct wire_snapshot *s);
/* Queues a received snapshot chunk for writing. A chunk that belongs to another transfer is
 * ignored. If the chunk's offset or size is unexpected, the transfer fails. */
void snapshot_receive_chunk(struct cluster *c, struct cluster_peer *p, struct reader *r);
/* Checks an incoming snapshot transfer periodically. While this node is busy processing the data,
 * it repeats its last acknowledgement so that the sender does not time out. Otherwise, the transfer
 * fails if the sender has gone silent. */
void snapshot_receive_tick(struct cluster *c);
/* Abandons the incoming snapshot transfer, if any. If a background job is still using the
 * transfer's state, that state is freed later. */
void snapshot_receive_abort(struct cluster *c);

/* Starts replacing the log and the store with a snapshot that libraft has accepted. Takes ownership
 * of the configuration in `meta`. */
void snapshot_install(struct cluster *c, struct raft_snapshot_metadata *meta);

/* ---- Snapshot metadata: the configuration as of the snapshot's index (snapshot_meta.c) ------- */

/* Appends the metadata of a snapshot to `b`. The metadata consists of the encoded Raft
 * configuration `conf`, which has `len` bytes, and the log index of that configuration. */
void snapshot_meta_put(struct buf *b, uint64_t conf_index, const void *conf, size_t len);
/* Decodes the snapshot metadata in `meta` into a Raft configuration and its log index. *conf is a
 * slice of `meta`, not a copy. Returns 0, or ERR_CORRUPT if the metadata is malformed. */
int snapshot_meta_get(struct span meta, uint64_t *conf_index, struct span *conf, struct error *e);
/* Applies wire/new_addresses.h to metadata from one of this node's files. The call blocks. */
int snapshot_meta_readdress(const struct cluster *c, struct buf *meta, struct error *e);

#endif
