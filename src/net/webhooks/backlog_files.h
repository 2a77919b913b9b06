/* The file format of the webhook backlog, shared by its writer and its readers.
 *
 * A file is a sequence of records. Each has a length (u32), a hash64 of the rest (u64) and a type
 * byte. A file starts with a HEAD record, which contains two log indices, `from` and `unknown`.
 * This file and the later files hold all messages of the log entries after `from`. If `unknown` is
 * lower than `from`, the messages of the entries between the two are lost. */
#ifndef USHER_NET_BACKLOG_FILES_H
#define USHER_NET_BACKLOG_FILES_H

#include "base/env.h"
#include "base/limits.h"
#include "net/webhooks/change_messages.h"

enum backlog_record {
    /* A header record, which starts a file or marks a gap of lost messages. It holds two log
     * indices, `from` and `unknown`, and the number of earlier messages of each kind. The messages
     * that follow belong to the log entries after `from`. If `unknown` is lower than `from`, the
     * messages in between are lost. */
    RECORD_HEAD = 1,
    RECORD_MESSAGE, /* Holds a message's index, number, event, kind and body. */
    /* A progress record, which holds a log index and an optional time. All messages up to that log
     * index precede this record. */
    RECORD_REACH
};
#define RECORD_HEAD_BYTES  12  /* The size of a record's length and hash. */
#define RECORD_START_BYTES 160 /* An upper bound for the size of a HEAD record. */

struct backlog_file {
    uint64_t id, from, unknown, bytes;
    uint64_t totals[MESSAGE_KINDS];
};

/* A decoded record. The message body points into the input. */
struct backlog_entry {
    /* `record` is the kind of record (enum backlog_record), or 0 if decoding failed. After a
     * failure, `wanted` is the record's full size if more bytes must be read, or 0 if the record is
     * damaged. */
    int record;
    size_t wanted;
    uint64_t from, unknown;
    uint64_t totals[MESSAGE_KINDS];
    /* The decoded message. For a progress (REACH) record, only `index` and `time_ms` are set. */
    struct change_message message;
};

void record_put_head(struct buf *b, const struct backlog_file *f);
void record_put_message(struct buf *b, const struct change_message *m);
/* Appends a progress (REACH) record for log entry `index`. `time_ms` is the time of the messages
 * that follow the record, or 0. */
void record_put_reach(struct buf *b, uint64_t index, uint64_t time_ms);
/* Decodes the record at the start of `bytes`. Returns its length, or 0 if it is incomplete or
 * damaged. */
size_t record_read(struct span bytes, struct backlog_entry *out);

struct backlog {
    struct env *env;
    char dir[4096];
    void (*grown)(void *arg);
    void *arg;
    struct backlog_file *files; /* The files, oldest first. Writes go to the last one. */
    size_t count;
    uint64_t totals[MESSAGE_KINDS]; /* The number of messages ever added, by kind. */
    uint64_t reached;
    bool closed; /* The newest file must not be extended, because it is damaged or being purged. */
    /* True while a purge rewrites files. No backlog file may be deleted during that time, because
     * the purge could then recreate the deleted file. */
    bool purging;
    struct backlog_writer *writer; /* The writer's state, which is private to backlog.c. */
};

/* Prepares the removal of erased personal data (a purge) by making the writer stop using the files
 * that hold the messages up to log entry `index`. Call it with the same pointers until it returns
 * true. The purge may then rewrite the files with IDs from *first up to, but not including, *end.
 * Sets b->purging. */
bool backlog_freeze(struct backlog *b, uint64_t index, uint64_t *first, uint64_t *end);
/* Recalculates the checksum of a record whose `len` bytes were changed in place. */
void record_rehash(char *record, size_t len);

#define BACKLOG_PATH_BYTES 4400
void backlog_path(const char *dir, uint64_t id, char out[BACKLOG_PATH_BYTES]);
/* Reads the header record of the backlog file f->id into `f`. This call blocks. Returns ERR_CORRUPT
 * if the file has no valid header record.
 *
 * If `whole` is true, it also scans the other records and cuts off an incomplete one at the end of
 * the file. It then stores the last log index that the file covers in *reached, and the message
 * counts by kind in `totals`. */
int backlog_file_read(struct env *env, const char *dir, struct backlog_file *f, bool whole,
                      uint64_t *reached, uint64_t totals[MESSAGE_KINDS], struct error *e);

/* Truncates a file and syncs it immediately. Without the sync, a power loss could make the removed
 * bytes reappear after newer records. */
int backlog_file_cut(struct env *env, struct env_file *f, uint64_t bytes, struct error *e);

#endif
