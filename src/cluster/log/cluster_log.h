/* The interface of the log submodule, which proposes log entries, applies committed ones and
 * verifies that the replicas agree. */
#ifndef USHER_CLUSTER_LOG_H
#define USHER_CLUSTER_LOG_H

#include "cluster/core/core.h"
#include "cluster/core/peers.h"

/* ---- Proposing entries as the leader (propose.c) --------------------------------------------- */

/* Lets a new leader accept writes once it has applied its whole log. Calls the `ready` callback
 * when a batch of transactions can be opened. Transfers leadership instead if this node's clock
 * differs from the majority's. */
void propose_run(struct cluster *c);
/* Handles a change of the Raft role or term. The node stops accepting proposals, and undoes its
 * uncommitted batches if it was the leader (`led`). */
void propose_state_changed(struct cluster *c, bool led);

/* Returns true if the oldest batch that this leader has proposed but not yet applied is the log
 * entry at `index`. */
bool is_oldest_own_batch(const struct cluster *c, uint64_t index);
/* Removes the oldest batch from this leader's list of proposed batches. Call it once that batch has
 * been applied. */
void pop_own_batch(struct cluster *c);
/* Undoes the store changes of this leader's uncommitted batches, and schedules the `undone`
 * callback. */
void propose_undo(struct cluster *c);

/* Returns true while a batch is open. No other entry may be appended during that time. */
bool batch_is_open(const struct cluster *c);
/* Returns the number of transaction batches that this leader has proposed but not yet applied. */
unsigned batches_in_flight(const struct cluster *c);
/* Calls the `undone` callback if uncommitted batches have been undone since the last call. */
void propose_notify_undone(struct cluster *c);
/* Returns an error until feature_raise_run() has reached FEATURE_LEVEL_MIN, because this release
 * writes no older format. */
[[nodiscard]] int check_writable_level(const struct cluster *c, struct error *e);
/* Like cluster_batch_open(), but works at every feature level. */
int batch_open_internal(struct cluster *c, uint64_t *index, uint64_t *time_ms, struct error *e);
/* Like cluster_batch_propose(), but for a batch that the cluster module itself has created. No
 * client waits for a response to such a batch. */
int propose_internal(struct cluster *c, struct buf *entry, struct error *e);

/* Allocates the private state of the log submodule. Returns 0 or ERR_NOMEM. */
int log_state_open(struct cluster *c);
void log_state_close(struct cluster *c);

/* ---- Applying committed entries (apply.c) ---------------------------------------------------- */

/* Applies a limited number of committed log entries to the store. A follower postpones this until
 * it has finished and acknowledged its current disk write. */
void apply_run(struct cluster *c);
/* Makes the store changes of this leader's committed batches permanent. Call this when leadership
 * ends, before the uncommitted batches are undone. */
void apply_own_committed(struct cluster *c);
/* Returns the total size of the entries applied since startup. */
uint64_t applied_bytes(const struct cluster *c);
/* Stores a copy of a snapshot's encoded Raft configuration in c->conf. */
void apply_set_conf(struct cluster *c, uint64_t index, const void *data, size_t len);
/* Returns the index of the last entry with transactions up to `index`, or 0 if none is in memory.
 */
uint64_t last_write(const struct cluster *c, uint64_t index);
/* Returns the time of an entry with transactions that is in memory, or 0 for any other. */
uint64_t write_time_ms(const struct cluster *c, uint64_t index);

/* ---- Cluster records (cluster_record.c) ------------------------------------------------------ */

/* Proposes a log entry that sets the cluster record `name` (a small named value in the store) to
 * `bytes`. Stores the entry's index in *index unless `index` is NULL. Returns the same errors as
 * cluster_batch_open(). */
int record_save(struct cluster *c, const char *name, struct span bytes, uint64_t *index,
                struct error *e);
/* Like record_save(), but sets `count` records, at least one, in the same transaction. It also
 * works below FEATURE_LEVEL_MIN, where the records must raise the level. */
int records_save(struct cluster *c, const struct kv *records, size_t count, uint64_t *index,
                 struct error *e);

/* ---- Raising the feature level (feature_raise.c) --------------------------------------------- */

/* On the leader, raises the cluster's feature level (the version of its data formats) if every
 * member supports a higher one. It does nothing until the leader has applied its whole log
 * (c->ready), or while a batch of changes for the next log entry is open. It also waits while a
 * node is joining, which may be older. It asks that only if a rise is possible. */
void feature_raise_run(struct cluster *c, bool (*is_node_joining)(const struct cluster *c));

/* ---- Leadership transfer (leader_transfer.c) ------------------------------------------------- */

/* Completes the running leadership transfer if it has succeeded, failed or timed out. */
void transfer_run(struct cluster *c);
/* Returns the ID of the voter that is best suited to lead next, or 0 if no other voter is
 * connected. */
uint64_t transfer_choose_target(struct cluster *c);
/* The same, but returns 0 unless that voter can win, and can lead better than this node. */
uint64_t transfer_choose_fitter(struct cluster *c);
/* Returns why `p` can lead worse than this node, as a static text to follow its address, or NULL.
 */
const char *transfer_objection(const struct cluster *c, const struct cluster_peer *p);
/* Returns true if no leadership transfer is in progress, and the pause after a failed one is over.
 */
bool transfer_can_start(const struct cluster *c);
/* Transfers leadership to a voter with a more accurate clock. `median_ms` is the time on which most
 * nodes agree, minus this leader's time. */
void transfer_for_bad_clock(struct cluster *c, int64_t median_ms);

/* ---- Comparing digests and quarantining a diverged node (quarantine.c) ----------------------- */

/* Remembers the digest (hash) that this node's state had before the entry at `index` was
 * applied. */
void digest_remember(struct cluster *c, uint64_t index, uint64_t digest);
void digest_forget(struct cluster *c, uint64_t index);
/* Returns true if this node remembers the digest (hash) of its state before the entry at `index`,
 * and stores it in *digest. */
bool digest_known(const struct cluster *c, uint64_t index, uint64_t *digest);
/* Returns the log index that was last passed to digest_remember(). */
uint64_t digest_newest(const struct cluster *c);

/* Stops applying the log at entry `index`, whose state checksum (digest) differs from the checksum
 * of this node's store. Requests the other nodes' checksums to find out whether the entry or this
 * node is wrong. */
void mismatch_begin(struct cluster *c, uint64_t index);
/* If this node has stopped at a log entry that does not match its state, repeats the request for
 * the members' state checksums (digests) every REQUEST_EVERY_MS. */
void mismatch_tick(struct cluster *c);
/* Quarantines a node that has proof of a broken invariant, which `why` describes. It keeps sending
 * status reports, from which the leader learns of its entries. */
void quarantine_contradicted(struct cluster *c, const char *why);
/* Lets this node apply log entries again if it had stopped at an entry that did not match its
 * state. This is called when a snapshot has replaced that state. */
void mismatch_end(struct cluster *c);

/* Explains to the operator why the node is quarantined, or else its open mismatch. Call it only in
 * one of these states. */
const char *quarantine_text(const struct cluster *c);

void quarantine_close(struct cluster *c); /* Call it before log_state_close(). */

/* Handles a peer's request for the checksum (digest) that this node's state had just before entry
 * `index`. `digest` is the peer's own checksum at that point. This node records the peer's
 * checksum, so that it can detect when its own state differs from the majority's. */
void digest_on_request(struct cluster *c, struct cluster_peer *p, uint64_t index, uint64_t digest);
/* Records the state digest that a peer reported for a log index. Non-members are ignored. */
void digest_on_response(struct cluster *c, struct cluster_peer *p, uint64_t index, uint64_t digest);

/* ---- Write probes for the `health` command (write_probe.c) ----------------------------------- */

/* Starts a test commit on the leader, or reports the progress of one that has already started. `id`
 * identifies the test commit. The requester polls until the stage is STAGE_DONE. Until then,
 * st->stage is STAGE_LOGGING. With STAGE_DONE, st->match holds the duration of the commit in
 * microseconds, and st->last holds the entry's log index. */
void write_probe_poll(struct cluster *c, uint64_t id, struct cluster_change_state *st);
/* Records the commit duration in each write probe (a test commit) that was waiting for the entry at
 * `index`. */
void write_probe_applied(struct cluster *c, uint64_t index);
/* Discards all write probes (test commits), because their entries may be lost after a change of
 * leader. */
void write_probe_reset(struct cluster *c);

#endif
