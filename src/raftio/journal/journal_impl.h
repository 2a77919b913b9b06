/* Private declarations shared by the journal's files.
 *
 *   journal.c                the operation queue, group commit and closing
 *   journal_background.c     preparing the next segment, deleting old ones, the periodic tick
 *   journal_files.c          noticing that a file has been deleted
 *   journal_verify.c         noticing that a file has been damaged
 *   journal_purge.c          deleting the files that hold erased data
 *   journal_segment.c        the log writer, which appends records to segments
 *   journal_open.c           opening a data directory
 *   journal_load.c           loading its segments and finding the end of the log
 *   journal_replay.c         reading one segment, and telling a torn write from corruption
 *   journal_inspect.c        checking a stopped node's directory without changing it
 *   journal_vote.c           the files for the vote, the synced log position and the identity
 *   journal_snapshot.c       writing snapshot files
 *   journal_snapshot_read.c  reading snapshot files
 *   journal_import.c         writing the snapshot of a restored backup
 *   journal_format.c         encoding and decoding */
#ifndef USHER_RAFTIO_JOURNAL_IMPL_H
#define USHER_RAFTIO_JOURNAL_IMPL_H

#include "base/env.h"
#include "base/log.h"
#include "base/queue.h"
#include "raftio/journal/journal.h"
#include "raftio/journal/journal_format.h"
#include "raftio/journal/opening/journal_inspect.h"

/* Buffer size that fits the name of any journal file, without the directory. */
#define JOURNAL_NAME_BYTES 96

/* Returns "dir/name" as a new string that the caller frees, or NULL if out of memory. */
char *journal_path(const char *dir, const char *name);
/* Returns the path of a log segment, which the caller frees, or NULL if memory runs out. */
char *journal_segment_path(const char *dir, uint64_t number);
/* Returns true if `name` is "log-" followed by 16 hexadecimal digits, and stores their value. */
bool segment_parse_name(const char *name, uint64_t *number);
/* Fills e with the message "PATH at offset N: ..." and a hint on how to recover. Returns
 * ERR_CORRUPT. */
int journal_corrupt(struct error *e, const char *path, uint64_t offset, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* Adds to e the hint on how to recover from a disk read error. */
void journal_hint_disk(struct error *e);

/* ---- The log writer (journal_segment.c) ---- */

/* A batch of records up to this size is encoded on the event loop's thread, and is submitted to the
 * kernel without a worker thread. */
#define LOG_DIRECT_BYTES ((size_t)128 * 1024)

/* Rounds a file offset down to a block boundary. round_up_to_block() rounds it up. */
static inline uint64_t round_down_to_block(uint64_t at) { return at - at % ENV_BLOCK_BYTES; }
static inline uint64_t round_up_to_block(uint64_t at)
{
    return round_down_to_block(at + ENV_BLOCK_BYTES - 1);
}

struct segment {
    uint64_t number;
    uint64_t first_index; /* All entries below this index are in earlier segments. */
};

struct log_writer {
    struct env *env;
    const char *dir;
    uint64_t node_id;
    struct env_file *file; /* The current segment. */
    /* Number, write offset and size of the current segment. An offset of 0 means that its header
     * has not been written yet. */
    uint64_t number, offset, capacity;
    struct env_file *spare; /* The next segment (number + 1), already zeroed and synced, or NULL. */
    uint64_t spare_capacity;
    uint64_t next_index; /* Index that the next appended entry must have. */
    /* The log has been synced up to this position (a segment number and an offset). */
    uint64_t durable;
    /* File offset up to which the current segment has been written. The buffered records will be
     * written at this offset. */
    uint64_t range_at;
    /* The buffered records, preceded by the existing bytes of the block that contains range_at. */
    struct buf range;
    uint8_t *direct; /* Block-aligned copy of `range`, for a write that needs no worker thread. */
    /* The segments of the log, oldest first. The last is the current one. */
    struct segment *segments;
    size_t segments_count, segments_cap;
};

/* Returns how many bytes of records fit after `offset` in a segment of the given capacity. The
 * result excludes the space for the record that marks the end of the segment (RECORD_SEAL). If
 * `offset` is 0, space is reserved for the segment header. */
uint64_t log_space_left(uint64_t capacity, uint64_t offset);
/* Buffers a record at the end of the log. If it does not fit, the writer ends the current segment
 * and switches to the preallocated next one (the spare). The caller must ensure that a large enough
 * spare exists. */
int log_put(struct log_writer *w, const struct log_record *r, struct error *e);
/* Ends the current segment with a seal record, and buffers the header of the preallocated next
 * segment (the spare), which must exist. */
int log_new_segment(struct log_writer *w, struct error *e);
/* Writes and syncs the buffered records. */
int log_flush(struct log_writer *w, struct error *e);
/* An alternative to log_flush() in which the caller does the I/O. log_prepare() fills *out with a
 * request to write the buffered records. The caller submits the request, and calls log_written() if
 * it succeeds. The buffered records must be in one segment and must not exceed LOG_DIRECT_BYTES. */
int log_prepare(struct log_writer *w, struct env_write *out, struct error *e);
/* Updates the log writer after its buffered records have reached the disk. The bytes of the last,
 * partial block stay in memory, because the next write rewrites that block. */
void log_written(struct log_writer *w);
/* Returns true if `bytes` bytes of records can be written without a worker thread, by using
 * log_prepare() and log_written(). The batch must be small, and must fit into the current
 * segment. */
bool log_is_direct(const struct log_writer *w, uint64_t bytes);
/* Initializes the write buffer. Only whole disk blocks are written, so the buffer starts with the
 * existing bytes of the block that contains w->offset. They are copied from `segment`, the verified
 * content of the current segment. `segment` is not used if w->offset is 0. */
int log_open_range(struct log_writer *w, const uint8_t *segment, struct error *e);
/* Adds a segment to the writer's list in memory. Returns false if memory runs out. */
bool log_add_segment(struct log_writer *w, uint64_t number, uint64_t first_index);
void log_close(struct log_writer *w);
/* Creates segment `number`, fills it with zeros, and syncs the file and the directory. This call
 * blocks. On success, *out is the open file. */
int segment_create(struct env *env, const char *dir, uint64_t number, uint64_t bytes,
                   struct env_file **out, struct error *e);

/* ---- Reading a segment (journal_replay.c) ---- */

/* The log that has been reconstructed from the records read so far. */
struct replay_segment;

struct replay {
    uint64_t node_id;
    uint64_t mark; /* The position up to which the log is known to have been synced. */
    uint64_t first_index, next_index;
    struct journal_entry *entries; /* The entries [first_index, next_index). */
    size_t *sizes;                 /* Record size of each entry. */
    size_t entries_count, entries_cap;
    /* The entries up to `covered_index` are old. The first `skipped` ones are not needed, and the
     * other old ones take `covered_bytes`. `covered_index` is 0 if all entries are needed. */
    uint64_t covered_index, covered_bytes;
    size_t skipped;
    const struct journal_options *options;
    /* Reads more of a segment's file, so that s->loaded grows or reaches s->size. */
    int (*load_more)(void *arg, struct replay_segment *s);
    void *arg;
};

struct replay_segment {
    uint64_t number;
    const char *path;
    struct env_file *file;
    uint8_t *data;
    size_t size, loaded; /* The size of the file, and how much of it has been read into `data`. */
    bool last; /* This is the last non-empty segment, the only one that can end in a torn write. */
    /* replay_segment() sets the remaining fields. */
    uint64_t first_index; /* The log index at which the segment starts. */
    uint64_t end;         /* Offset after the last valid record. */
    bool sealed;          /* The segment ends with RECORD_SEAL. */
    bool restarted;     /* The segment contains RECORD_RESTART, so earlier segments are obsolete. */
    uint64_t cut_bytes; /* Size of the torn write at the end, or 0. */
};

/* Applies the records of segment s to the log in r. The entries point into s->data. Returns 0,
 * ERR_CORRUPT or ERR_NOMEM. Sets s->end to the offset after the last valid record. */
int replay_segment(struct replay *r, struct replay_segment *s, struct error *e);

/* ---- Opening (journal_open.c, journal_load.c) ---- */

struct opening {
    struct journal *j;
    struct journal_recovery *rec;
    struct error *e;
    /* Receives the results of journal_inspect(). It is NULL when the journal is opened normally. */
    struct journal_inspection *inspection;
    /* The files found in the directory. `numbers` lists the numbers of the log segments, and
     * `parts` lists the names of the unfinished *.part files. */
    uint64_t *numbers;
    size_t count, cap;
    char (*parts)[JOURNAL_NAME_BYTES];
    size_t parts_count;
    bool has_identity, no_memory;
    /* The log, as read from the segments. */
    struct replay replay;
    size_t begin;            /* The log consists of the segments numbers[begin..count). */
    uint64_t number, offset; /* Segment and offset where the next record goes. */
    bool dirty_tail;         /* The bytes after the end of the log must be zeroed. */
    /* The last bytes of the log might not be on disk yet, so they must be written again. They are
     * the range [rewrite_from, rewrite_end) of segment rewrite_number. rewrite_data is that
     * segment's content. */
    uint64_t rewrite_number, rewrite_from, rewrite_end;
    const uint8_t *rewrite_data;
};

/* Lists the data directory. Stores in `o` the segment numbers, the names of the unfinished *.part
 * files, whether the identity file exists, and which snapshot is the newest. The numbers of the log
 * segments (o->numbers) are sorted in ascending order. */
int opening_list(struct opening *o);
/* Verifies the newest snapshot, and returns ERR_CORRUPT if entries are missing between the snapshot
 * and the log, or before the mark's commit index. Sets *restart if the whole log must be discarded,
 * because it ends before the snapshot's last entry or has a different term for that entry. */
int opening_check_snapshot(struct opening *o, bool *restart);
/* Opens the data directory's lock file with `flags` and locks it. Returns ERR_CONFLICT if a running
 * node holds the lock. */
int opening_lock(struct opening *o, int flags);
/* Adds a snapshot file to the results of journal_inspect(), or returns false if out of memory.
 * inspect_add_other() adds the name of an unrecognized file. */
bool inspect_add_snapshot(struct opening *o, uint64_t index, uint64_t term);
void inspect_add_other(struct opening *o, const char *name);
/* Reads all segments and finds the end of the log, without modifying any file. */
int load_segments(struct opening *o);
/* Makes the end of the log durable, zeroes any torn write after it, and prepares the log writer. It
 * also deletes leftover files, and opens the preallocated next segment (the spare) if there is
 * one. */
int load_writer(struct opening *o);

/* ---- The vote, mark and identity files (journal_vote.c) ---- */

struct slots {
    struct env *env;
    uint64_t node_id;
    struct env_file *vote[2], *mark;
    struct file_slot current_vote, current_mark;
    int vote_bad; /* Index of the damaged vote file, or -1. */
    /* Index of the vote file that is damaged or outdated and needs repair, or -1. */
    int vote_stale;
};

/* Creates the two vote files and the file `mark` in a new data directory. The file `mark` records
 * how far the log has been synced. All stored values start at zero. */
int slots_create(struct slots *s, const char *dir, struct error *e);
/* Opens and reads the two vote files and the file `mark`, which records how far the log has been
 * synced. If one vote file is damaged or outdated, it is repaired from the other. */
int slots_open(struct slots *s, const char *dir, struct error *e);
/* Like slots_open(), but opens the files read-only and repairs nothing. */
int slots_read(struct slots *s, const char *dir, struct error *e);
/* Writes and syncs the Raft term and vote to both vote files, one after the other. */
int slots_write_vote(struct slots *s, uint64_t term, uint64_t vote, struct error *e);
/* Records in the `mark` file that the log has been synced up to `position`, and is committed up to
 * the index `commit`. The file's two slots are written alternately. */
int slots_write_mark(struct slots *s, uint64_t position, uint64_t commit, struct error *e);
void slots_close(struct slots *s);

/* Replaces the identity file atomically, by writing, syncing and renaming a temporary file. */
int identity_write(struct env *env, const char *dir, const struct journal_identity *id,
                   struct error *e);
/* Reads the node's identity file. Returns ERR_NOTFOUND if the file does not exist, and ERR_CORRUPT
 * if it is damaged or has an unsupported format version. */
int identity_read(struct env *env, const char *dir, struct journal_identity *out, struct error *e);
/* Reads a whole file into memory. The caller frees *data with mem_free(). */
int journal_read_file(struct env *env, const char *path, uint8_t **data, size_t *len,
                      struct error *e);

/* ---- Snapshots (journal_snapshot.c, journal_snapshot_read.c) ---- */

/* Returns "dir/snapshot-INDEX-TERM" as a new string that the caller frees, or NULL if out of
 * memory. */
char *snapshot_path(const char *dir, uint64_t index, uint64_t term);
/* Parses a file name of the form snapshot-INDEX-TERM. Returns false for any other name. */
bool snapshot_parse_name(const char *name, uint64_t *index, uint64_t *term);
/* Opens a snapshot file and verifies its header, metadata and trailer. Sets *bytes to the payload's
 * length. */
int snapshot_open(struct env *env, const char *dir, uint64_t index, uint64_t term,
                  struct journal_snapshot_reader **out, struct buf *meta, uint64_t *bytes,
                  struct error *e);
/* Verifies a snapshot's header, metadata, trailer and file size, but not its blocks. */
int snapshot_check(struct env *env, const char *dir, uint64_t index, uint64_t term,
                   struct error *e);

/* ---- The journal (journal.c) ---- */

enum op_kind { OP_APPEND, OP_TRUNCATE, OP_RESTART, OP_VOTE, OP_NEW_SEGMENT };

struct op {
    struct op *next;
    enum op_kind kind;
    uint64_t index; /* Log index. Unused for OP_VOTE. */
    uint64_t term, vote;
    size_t bytes; /* Space that the operation takes in the log. */
    journal_cb cb;
    void *arg;
    size_t n;
    struct journal_entry entries[];
};

/* A sample of the log's size at the time when entry `index` was appended. Compacted entries stay on
 * disk until their whole segment can be deleted, so journal_log_bytes() uses the samples to leave
 * them out of the size that it reports. */
struct size_sample {
    /* `bytes` is the value of journal.bytes_total just before entry `index` was added. */
    uint64_t index, bytes;
};

struct background {
    struct env_job job;
    bool running;
    int status;
    struct error error;
};

/* One tick's search for deleted files. The worker thread owns it while the tick runs. */
struct file_search {
    struct snapshot_id snapshot;
    uint64_t first_segment, end_segment;
    bool is_whole; /* The segments are searched too. */
    bool lacks_snapshot;
    char missing[JOURNAL_NAME_BYTES]; /* The name of a missing file, or "". */
};

struct needed_files {
    struct snapshot_id snapshot;
    uint64_t lost_snapshot;
    char missing[JOURNAL_NAME_BYTES]; /* What the last whole search found. */
    unsigned misses;                  /* How many searches in a row have found it, up to 2. */
    struct file_search search;
};

struct finding {
    int status; /* The result of the last step. */
    struct error error;
    uint64_t strikes; /* How many steps in a row have found damage. Only the loop uses it. */
};

/* A pass over the files. While a tick runs, the event loop uses only the strikes and
 * `is_repair_due`. */
struct verification {
    bool is_step; /* This tick takes a step. */
    bool may_rewrite, is_repair_due;
    uint64_t steps, rest_ticks;
    /* Copies from the beginning of the tick. `end_segment` follows the spare, if there is one. */
    struct journal_identity identity;
    uint64_t durable, end_segment;
    struct snapshot_id snapshot; /* Its index is 0 once this pass has finished with it. */
    struct journal_snapshot_reader *reader;
    uint64_t damaged_snapshot;
    uint64_t segment, offset; /* The cursor in the log. */
    enum { PART_RECORDS, PART_AFTER_SEAL, PART_SPARE } part;
    struct finding small, log;
};

struct journal {
    struct env *env;
    char *dir;
    struct journal_options options;
    struct journal_identity identity;
    struct env_file *lock;
    struct slots slots;
    struct log_writer log;

    QUEUE(struct op) waiting;
    struct op *running; /* The operations that the write job is writing. */
    struct background write;
    /* The current write request, if it is submitted to the kernel directly rather than by a worker
     * thread. */
    struct env_write direct;
    /* write_ns is the monotonic time at which the last write job started. write_us is the moving
     * average of a write job's duration, in microseconds. */
    uint64_t write_ns, write_us;
    struct env_defer pump;
    /* The next log index, the term and the vote as they will be after all queued operations. */
    uint64_t next_index, term, vote;

    struct background spare;  /* The job that creates the next segment. */
    uint64_t spare_min_bytes; /* Required capacity of the next segment, or 0 if none is needed. */
    uint64_t spare_number;
    uint64_t spare_bytes; /* Capacity of the segment that is being created. */
    struct env_file *spare_file;
    /* True if the next segment exists. The event loop may read this field while a write job is
     * running, whereas it must not read log.spare then. */
    bool spare_ready;
    int spare_error; /* Transient error of the last attempt to create the next segment, or 0. */
    bool spare_postponed; /* Creating the next segment is postponed until the next tick. */

    struct background removal; /* The job that deletes old segments. */
    uint64_t compact_index;
    uint64_t removal_first, removal_end;

    /* True if journal_new_segment() is waiting for the next segment file to be created. */
    bool spare_wanted;
    uint64_t new_segment;    /* Number of the segment that journal_new_segment() last started. */
    struct background purge; /* The job of journal_purge(). */
    uint64_t purge_snapshot_index;
    journal_cb purge_cb;
    void *purge_arg;

    struct env_timer *timer;
    struct background tick;
    uint64_t tick_free_bytes, free_bytes;
    bool tick_free_known, tick_writes_mark;
    uint64_t tick_mark, tick_commit;
    uint64_t commit; /* From journal_note_commit(). Only the event loop uses it. */
    bool low_space;
    struct needed_files files;
    struct verification verification;

    struct size_sample *samples;
    size_t samples_count, samples_cap;
    uint64_t bytes_total, bytes_base;

    unsigned snapshots; /* Number of snapshot writers that have not been freed yet. */
    uint64_t snapshot_counter;
    /* Log indexes of the snapshots that are kept in addition to the two newest. Unused elements are
     * 0. */
    uint64_t kept_snapshots[JOURNAL_OLDER_SNAPSHOTS];
    struct log_limit snapshot_log;

    int failed; /* The error code passed to the fatal callback, or 0. */
    bool closing, final_tick_started;
    void (*close_cb)(void *arg);
    void *close_arg;

    /* Contents of the segment files, which the recovered entries point into. */
    struct recovered_segment {
        uint8_t *data;
        size_t size, released; /* The first `released` bytes have been given back. */
    } * recovered;
    size_t recovery_count;
};

/* Returns true for errors that are temporary and leave nothing half written: a full disk, or no
 * free file descriptors. Any other error is treated as a broken disk. */
static inline bool journal_error_is_transient(int status)
{
    return status == ERR_NOSPACE || status == ERR_BUSY;
}
/* Marks the journal as failed and calls the fatal callback. Only the first call has an effect. */
void journal_fail(struct journal *j, const struct error *e);
/* Continues closing the journal if journal_close() has been called. Call it whenever a job
 * finishes. It may free the journal. */
void journal_continue_close(struct journal *j);
/* Starts the next write job if operations are queued and no write job is running. If the journal
 * has had a fatal error, the queued operations fail with that error instead. */
void journal_pump(struct journal *j);
/* Fails all queued operations with `status`, without writing them. */
void journal_fail_queued(struct journal *j, int status);
/* Adds `bytes`, the size of the record for entry `index`, to the size of the log. Each time the log
 * has grown by SAMPLE_BYTES, this function also stores a sample: the index and the total bytes
 * before that entry. Compaction uses the samples to estimate how many bytes it has removed. */
void journal_track_entry_size(struct journal *j, uint64_t index, size_t bytes);
/* Completes opening: sets up the queue, measures the free space and starts the tick timer. */
int journal_start(struct journal *j, struct error *e);
/* Closes all files and frees the journal. No job may be running. */
void journal_destroy(struct journal *j);

/* ---- Deleted files (journal_files.c) ---- */

/* The tick calls these in order, journal_files_search() on its worker thread. `is_idle` is true if
 * no write is running or queued. */
void journal_files_begin(struct journal *j, bool is_idle);
void journal_files_search(struct journal *j);
void journal_files_end(struct journal *j);

/* ---- Damaged files (journal_verify.c) ---- */

/* The tick calls each after its counterpart above. */
void journal_verify_begin(struct journal *j, bool is_idle);
void journal_verify_run(struct journal *j);
void journal_verify_end(struct journal *j);
bool journal_has_damage(const struct journal *j);

/* ---- Maintenance (journal_background.c) ---- */

#define JOURNAL_TICK_MS 1000

/* Starts deleting the log segments that contain only entries below compact_index. Does nothing if a
 * write or another deletion is running, or if the journal has failed. */
void journal_remove_old_segments(struct journal *j);
/* Requests the creation of the next log segment, with a size of at least `bytes` and at least the
 * configured segment size. Until the new segment is ready, batch_limit() holds back any records
 * that do not fit in the current segment. In four cases, the function only records the size for a
 * later call: a spare is being created, a failed attempt is waiting for its retry, a log write is
 * running, or the journal has failed. */
void journal_request_spare(struct journal *j, uint64_t bytes);
/* Starts the periodic job that measures the free disk space and records how far the log has been
 * synced. */
void journal_start_tick(struct journal *j);
/* Starts the journal's periodic background work. `arg` is the journal. */
void journal_on_timer(void *arg);
/* Returns true if the disk is nearly full, which means that free_bytes is less than
 * options.reserve_bytes. If the next log segment has not been created yet, the limit is higher by
 * the size of that segment. */
bool journal_space_is_low(const struct journal *j, uint64_t free_bytes);

#endif
