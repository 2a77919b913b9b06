/* The file format of the backlog, shared by its writer and its readers.
 *
 * A backlog file is a sequence of records. Each record starts with a length (u32), a hash64 of the
 * rest (u64) and a type byte. The first record of a file is a header record (RECORD_HEAD), which
 * contains a log index, `from`. That backlog file and the newer ones together hold all messages of
 * the log entries after `from`. */
#ifndef USHER_BASE_BACKLOG_FILES_H
#define USHER_BASE_BACKLOG_FILES_H

#include "base/backlog/backlog.h"

enum backlog_record {
    /* A header record, which starts a file or shows that messages were lost. It holds:
     * - `from`, a log index. The messages that follow belong to the log entries after `from`.
     * - `unknown`, another log index. If `unknown` < `from`, the messages of the log entries
     *   between these two indexes are lost. Otherwise nothing is lost.
     * - The number of earlier messages of each kind. */
    RECORD_HEAD = 1,
    /* A message: its log index, its position within that log entry, its event, its kind and
     * its body. */
    RECORD_MESSAGE,
    /* A progress record, which holds a log index, and optionally the time of the next messages and
     * the topics of the next one. All messages up to that log index precede this record. */
    RECORD_REACH,
    /* Like RECORD_MESSAGE, but it starts with the number of the entry's leader (u64). Only entries
     * of feature level 9 or higher have one. It is decoded as RECORD_MESSAGE. */
    RECORD_LEADERS_MESSAGE
};
#define RECORD_HEAD_BYTES  12  /* The bytes that a record's length and hash fields occupy. */
#define RECORD_START_BYTES 160 /* An upper bound for the size of a HEAD record. */

struct backlog_file {
    uint64_t id, from, unknown, bytes;
    uint64_t totals[BACKLOG_KINDS];
};

/* A decoded record. The message body points into the input. */
struct backlog_entry {
    /* The kind of record (enum backlog_record), or 0 if decoding failed. */
    int record;
    /* After decoding failed: the record's full size if more bytes must be read, or 0 if the record
     * is damaged. */
    size_t wanted;
    uint64_t from, unknown;
    uint64_t totals[BACKLOG_KINDS];
    /* The decoded message. A record that only marks progress in the log sets just `index`,
     * `time_ms` and `topics_count`. */
    struct backlog_message message;
    uint32_t topics[BACKLOG_TOPICS_MAX];
};

/* Appends the header record of a backlog file. The header has two log indexes, f->from and
 * f->unknown. The file holds the messages of the log entries after f->from. If f->unknown is lower
 * than f->from, the messages between the two indexes were lost. */
void record_put_head(struct buf *b, const struct backlog_file *f);
void record_put_message(struct buf *b, const struct backlog_message *m);
/* Appends a progress (REACH) record, which states that all messages up to the log entry `index`
 * have been written. */
void record_put_reach(struct buf *b, uint64_t index);
/* Like record_put_reach(), but adds the time and the topics of `m`, which must follow. */
void record_put_preface(struct buf *b, uint64_t index, const struct backlog_message *m);
/* Decodes the record at the start of `bytes`. Returns its length, or 0 if it is incomplete or
 * damaged. For an incomplete record, out->wanted is the size to read. */
size_t record_read(struct span bytes, struct backlog_entry *out);

struct backlog {
    struct env *env;
    char dir[4096];
    void (*grown)(void *arg);
    void *arg;
    struct backlog_file *files; /* The files, oldest first. Writes go to the last one. */
    size_t count;
    uint64_t totals[BACKLOG_KINDS]; /* The number of messages ever added, by kind. */
    uint64_t reached;
    /* True if the writer must start a new file, because the newest one is damaged or is being
     * rewritten to remove personal data. */
    bool closed;
    /* True while a purge rewrites files. No backlog file may be deleted during that time, because
     * the purge could then recreate the deleted file. */
    bool purging;
    struct backlog_writer *writer; /* The writer's state, which is private to backlog.c. */
};

/* Makes the writer stop using the files that hold the messages up to log entry `index`, so that the
 * caller can remove personal data from those files. Sets b->purging.
 *
 * Sets *first and *end to the range of those files' IDs, where *end is exclusive. Returns true once
 * the caller can rewrite the files. Until then, call it again without changing *first or *end. */
bool backlog_freeze(struct backlog *b, uint64_t index, uint64_t *first, uint64_t *end);
/* Recalculates the checksum of a record whose `len` bytes were changed in place. */
void record_rehash(char *record, size_t len);

#define BACKLOG_PATH_BYTES 4400
void backlog_path(const char *dir, uint64_t id, char out[BACKLOG_PATH_BYTES]);
/* Reads the header record of the backlog file f->id into `f`. This call blocks. Returns ERR_CORRUPT
 * if the file has no valid header record.
 *
 * If `whole` is true, the function also:
 * - Scans the other records, and removes an incomplete record from the end of the file.
 * - Sets *reached to the last log index that the file covers.
 * - Fills `totals` with the number of messages of each kind. */
int backlog_file_read(struct env *env, const char *dir, struct backlog_file *f, bool whole,
                      uint64_t *reached, uint64_t totals[BACKLOG_KINDS], struct error *e);

/* Truncates a file to the length `bytes`, and syncs it immediately. Without the sync, a power loss
 * could make the removed data reappear at the end of the file, behind newer records. */
int backlog_file_cut(struct env *env, struct env_file *f, uint64_t bytes, struct error *e);

#endif
