/* The journal stores everything that a node must remember after a power loss: its identity, its
 * Raft term and vote, the log, and snapshots.
 *
 * A data directory contains these files, each with a magic number, a format version and checksums
 * (see docs/internals/storage-formats.md):
 *   lock                  Locked while the node runs.
 *   identity              Node ID, cluster ID (0 before bootstrap or join) and address.
 *   vote-0, vote-1        Two copies of the last acknowledged (sequence, term, vote). A
 *                         damaged copy is repaired from the other.
 *   mark                  The durable mark: a position up to which the log is known to have
 *                         been synced. Only data after it can be dropped as a torn write.
 *                         It also has the index from journal_note_commit().
 *   log-XXXXXXXXXXXXXXXX  Log segments, numbered from 1. They are preallocated with zeros and
 *                         are append-only (a truncation is also a record).
 *   snapshot-INDEX-TERM   Complete snapshots. Each is written to a temporary .part file, which is
 *                         synced and then renamed.
 *
 * Votes and changes to the log go through one ordered queue. One job at a time writes a batch from
 * that queue, whose log records share an fsync (group commit). A callback always runs later, from
 * the event loop, and never inside the function that queued its operation.
 *
 * A failed write or fsync is never retried. The fatal callback is called once, all current and
 * later operations fail with the error, and the process must exit. A full disk is not fatal:
 * appends that need a new segment wait for free space, while votes are still written.
 * journal_has_space() returns false long before appends have to wait.
 *
 * Invariants
 *   1 A callback with status 0 means that the data is durable.
 *   2 Callbacks run in the order of the calls, except that a vote may overtake an append that
 *     is waiting for disk space.
 *   3 Opening drops a torn write after the mark. Any other damage makes opening fail with an
 *     error that names the file and offset.
 *   4 The term never decreases, and a vote never changes within its term. */
#ifndef USHER_RAFTIO_JOURNAL_H
#define USHER_RAFTIO_JOURNAL_H

#include "base/buf.h"
#include "base/env.h"
#include "base/error.h"

struct journal;

struct journal_entry {
    uint64_t term;
    uint8_t type; /* An enum raft_entry_type, which the journal does not interpret. */
    const void *data;
    size_t len;
};

struct journal_identity {
    uint64_t node_id;    /* Random, and never 0 after the first open. */
    uint64_t cluster_id; /* 0 if the node is not in a cluster yet. */
    char address[256];
};

struct snapshot_id {
    uint64_t index, term; /* Index and term of the last log entry that the snapshot covers. */
};
/* Maximum number of snapshots that journal_keep_snapshots() can protect. */
#define JOURNAL_OLDER_SNAPSHOTS  2
#define JOURNAL_SNAPSHOTS_LISTED 8

/* The state that journal_open() recovered from disk. The journal owns the entries and their data
 * until journal_release_recovery(). */
struct journal_recovery {
    struct journal_identity identity;
    bool fresh; /* The data directory was newly created. */
    uint64_t term, vote;
    uint64_t snapshot_index, snapshot_term; /* The newest snapshot, or 0 if none. */
    /* The snapshot files that were found in the directory, unverified and in no particular order.
     * Files that do not fit into the array are omitted. */
    struct snapshot_id snapshots[JOURNAL_SNAPSHOTS_LISTED];
    size_t snapshots_count;
    uint64_t first_index; /* Log index of entries[0]. */
    struct journal_entry *entries;
    size_t entries_count;
    size_t skipped;     /* The first entries that have no valid `data` (see `covered_bytes`). */
    uint64_t cut_bytes; /* Size of the torn write that was dropped from the end of the log. */
};

struct journal_options {
    uint64_t segment_bytes; /* Size of a log segment, or 0 for 64 MiB. */
    /* Disk space to keep free for the log entries that Raft itself needs: the empty entry of a new
     * leader (a barrier) and membership changes. 0 selects the default of 16 MiB. */
    uint64_t reserve_bytes;
    /* A segment is deleted only as a whole, so the log can begin long before the oldest snapshot.
     * Of the entries that this snapshot covers, journal_open() keeps about `covered_bytes` in
     * memory, or all if that is 0. A log that begins with entry 1 stays whole if they take at most
     * `whole_log_bytes`. */
    uint64_t covered_bytes, whole_log_bytes;
    bool verifies_files; /* Keep reading the files in the background, to notice damage. */
    /* May be NULL. journal_open() calls it once it has read an existing directory, and before it
     * modifies the log. It may read snapshots from `j`. `entries` are those after the newest
     * snapshot, and of `rec` only the snapshots are set. An error ends the opening. */
    int (*accept)(void *arg, struct journal *j, const struct journal_recovery *rec,
                  const struct journal_entry *entries, size_t count, struct error *e);
    void (*fatal)(void *arg, const struct error *e);
    void *arg;
};

/* Opens the data directory, creating it if necessary, and returns the stored state in `rec`. This
 * call blocks, so use it only at startup. Returns ERR_CONFLICT if a running node has locked the
 * directory, or ERR_CORRUPT with the file, the offset and a hint if it is damaged. */
int journal_open(struct env *env, const char *dir, const struct journal_options *o,
                 struct journal **out, struct journal_recovery *rec, struct error *e);
/* Gives back most of the memory of the recovered entries before `entry`. Their `data` is invalid
 * afterwards. Call it in the order of the log. It is cheap enough to call for every entry. */
void journal_release_before(struct journal *j, const struct journal_entry *entry);
/* Frees the log entries that journal_open() loaded into `rec`. */
void journal_release_recovery(struct journal *j, struct journal_recovery *rec);
/* Finishes the queued operations, frees the journal and calls cb. Operations that cannot be written
 * fail with ERR_NOSPACE (disk full) or ERR_BUSY (no file descriptors). All snapshot writers must
 * have been finished or abandoned first. */
void journal_close(struct journal *j, void (*cb)(void *arg), void *arg);

typedef void (*journal_cb)(void *arg, int status);

/* These functions durably store the node's identity, or its Raft term and vote. journal_set_vote()
 * is asynchronous and calls cb when the vote is durable. journal_set_identity() and
 * journal_set_vote_now() block, and are meant for startup. */
int journal_set_identity(struct journal *j, const struct journal_identity *id, struct error *e);
void journal_set_vote(struct journal *j, uint64_t term, uint64_t vote, journal_cb cb, void *arg);
/* No other write may be running or queued. */
int journal_set_vote_now(struct journal *j, uint64_t term, uint64_t vote, struct error *e);
/* Appends entries[0..n) to the log. `index` must be the index after the last entry. The array is
 * copied, but the entries' data must stay valid until cb is called. */
void journal_append(struct journal *j, uint64_t index, const struct journal_entry *entries,
                    size_t n, journal_cb cb, void *arg);
/* Removes the entries from `index` on, and does nothing if there are none. The truncation is
 * written before any later append. */
void journal_truncate(struct journal *j, uint64_t index);
/* Notes that the entries up to `index` are committed and in this journal. The note becomes durable
 * within about a second, or when the journal closes. A lower index than before is ignored. */
void journal_note_commit(struct journal *j, uint64_t index);
/* Returns the highest noted index, also from before the journal was opened, or 0. */
uint64_t journal_noted_commit(const struct journal *j);
/* Deletes the segments that contain only entries below `index`. Call it after a snapshot. */
void journal_compact(struct journal *j, uint64_t index);
/* Discards the whole log. The next entry will have the index `index` + 1. Call this after
 * installing a snapshot from the leader, with the index of the last entry that the snapshot
 * covers. */
void journal_restart(struct journal *j, uint64_t index, journal_cb cb, void *arg);
/* Queues a switch to a new segment file. The current segment can then be deleted even though it is
 * not full. The switch never delays appends. If the new file does not exist yet, the call starts
 * creating it, and cb gets ERR_BUSY. The caller can try again once cb has run. */
void journal_new_segment(struct journal *j, journal_cb cb, void *arg);
/* Durably deletes old segments and snapshots. A segment is old if it was written before the last
 * call of journal_new_segment(). A snapshot is old if its index is less than `snapshot_index`. The
 * caller must already have a snapshot that covers the old segments. cb gets the status 0 only if
 * all old files are gone. Only one purge may run at a time. */
void journal_purge(struct journal *j, uint64_t snapshot_index, journal_cb cb, void *arg);

/* Returns false if the disk is nearly full, in which case requests that grow the state must be
 * rejected with NOSPACE. Also returns false after ENOSPC or a fatal error. Free space is checked in
 * the background every second, so the journal recovers from a full disk automatically. */
bool journal_has_space(const struct journal *j);
/* Every second, the journal looks whether the files that its next opening needs still exist, and
 * with `verifies_files`, whether a part of them is intact.
 * journal_need_snapshot() names the snapshot among them, and journal_lacks_file() has the result.
 */
void journal_need_snapshot(struct journal *j, struct snapshot_id id);
bool journal_lacks_file(const struct journal *j);
/* Returns the index of a needed snapshot that was found missing or damaged since the last call, or
 * 0. */
uint64_t journal_take_lost_snapshot(struct journal *j);
/* Returns true if a segment was found damaged since the last call. A purge replaces it. */
bool journal_take_damaged_log(struct journal *j);
/* Returns the size of the log entries that have not been compacted, including those that are still
 * queued for writing. The result is accurate to 64 KiB. This is how much space a snapshot would
 * free. */
uint64_t journal_log_bytes(const struct journal *j);

/* Returns the moving average of the time to write a batch, in microseconds, including the fsync and
 * any event loop delay. Returns 0 before the first write. */
uint64_t journal_write_us(const struct journal *j);
/* Returns the free disk space, which is measured once a second. */
uint64_t journal_free_bytes(const struct journal *j);

/* Starts writing a snapshot file, or returns NULL if out of memory. `meta` is an opaque header (the
 * Raft configuration) that is stored with a checksum. Chunks are written in order, off the event
 * loop.
 *
 * A full disk (ERR_NOSPACE) or a lack of file descriptors (ERR_BUSY) fails only the snapshot. Any
 * other error is fatal for the journal. */
struct journal_snapshot_writer;
struct journal_snapshot_writer *journal_snapshot_create(struct journal *j, uint64_t index,
                                                        uint64_t term, struct span meta);
/* Queues a chunk, taking over b's memory and leaving b empty. Calls cb when the chunk has been
 * written or has failed. The caller can use this callback for flow control. */
void journal_snapshot_write(struct journal_snapshot_writer *w, struct buf *b, journal_cb cb,
                            void *arg);
/* Syncs the snapshot file, gives it its final name, calls cb and frees w. It also deletes old
 * snapshots, except for the two newest and those that journal_keep_snapshots() protects. */
void journal_snapshot_finish(struct journal_snapshot_writer *w, journal_cb cb, void *arg);
/* Protects the `count` snapshots in `ids` from being deleted by snapshot writers that are created
 * after this call. Each call replaces the list from the previous call. Only the first
 * JOURNAL_OLDER_SNAPSHOTS entries are used. */
void journal_keep_snapshots(struct journal *j, const struct snapshot_id *ids, size_t count);
/* Cancels the snapshot. A background job deletes the partial file, and the writer is then freed. */
void journal_snapshot_abandon(struct journal_snapshot_writer *w);

/* A reader for a snapshot file, used to restore the snapshot or send it to a peer. Its functions
 * block, so call them on a worker thread. journal_snapshot_open() verifies the file's header and
 * length, stores the metadata in `meta` and sets *bytes to the payload's length. The reader
 * verifies each block before it returns any of the block's bytes. */
struct journal_snapshot_reader;
int journal_snapshot_open(struct journal *j, uint64_t index, uint64_t term,
                          struct journal_snapshot_reader **out, struct buf *meta, uint64_t *bytes,
                          struct error *e);
/* Reads the next `len` bytes of a snapshot's data. `*got` is less than `len` only at the end. */
int journal_snapshot_read(struct journal_snapshot_reader *r, void *out, size_t len, size_t *got,
                          struct error *e);
void journal_snapshot_close(struct journal_snapshot_reader *r); /* `r` may be NULL. */

/* Callback that provides the next part of a snapshot's payload. It sets *len to 0 at the end. */
typedef int (*journal_import_next)(void *arg, const uint8_t **data, size_t *len, struct error *e);

/* Writes and syncs a complete snapshot file, in order to restore a backup. This function blocks.
 * Call it after journal_open() and before any other operation on the journal. When the node next
 * starts, its log continues with the entry that follows `index`. */
int journal_import_snapshot(struct journal *j, uint64_t index, uint64_t term, struct span meta,
                            journal_import_next next, void *arg, struct error *e);

#endif
