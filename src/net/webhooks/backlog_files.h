/* The files of a backlog, for those who write and read them.
 *
 * A file is a row of records: length (u32), hash64 of what follows (u64), then a byte that says
 * what it is. It begins with a HEAD: what is behind `from` is in this file and the next ones.
 * Messages between `unknown` and `from` are in none. */
#ifndef USHER_NET_BACKLOG_FILES_H
#define USHER_NET_BACKLOG_FILES_H

#include "base/env.h"
#include "base/limits.h"
#include "net/webhooks/change_messages.h"

enum backlog_record {
    RECORD_HEAD = 1, /* from, unknown, how many messages of each kind were before it */
    RECORD_MESSAGE,  /* index, number, event, kind, body */
    RECORD_REACH     /* index: all messages up to it stand before this */
};
#define RECORD_HEAD_BYTES  12  /* length and hash */
#define RECORD_START_BYTES 160 /* a whole HEAD at most */

struct backlog_file {
    uint64_t id, from, unknown, bytes;
    uint64_t totals[MESSAGE_KINDS];
};

/* A record as it was read; its body is a view. */
struct backlog_entry {
    int record; /* 0: the bytes end within it, or it is damaged (then `wanted` is 0) */
    size_t wanted;
    uint64_t from, unknown;
    uint64_t totals[MESSAGE_KINDS];
    struct change_message message; /* index also of REACH */
};

void record_put_head(struct buf *b, const struct backlog_file *f);
void record_put_message(struct buf *b, const struct change_message *m);
/* `time_ms` is the time of the messages that follow the record, or 0. */
void record_put_reach(struct buf *b, uint64_t index, uint64_t time_ms);
/* Reads the record at the beginning of the bytes; returns its length, 0 when it is none. */
size_t record_read(struct span bytes, struct backlog_entry *out);

struct backlog {
    struct env *env;
    char dir[4096];
    void (*grown)(void *arg);
    void *arg;
    struct backlog_file *files; /* oldest first; the last one is written to */
    size_t count;
    uint64_t totals[MESSAGE_KINDS]; /* of all messages that were put */
    uint64_t reached;
    bool damaged;                  /* the newest file: it gets no more */
    struct backlog_writer *writer; /* backlog.c */
};

#define BACKLOG_PATH_BYTES 4400
void backlog_path(const char *dir, uint64_t id, char out[BACKLOG_PATH_BYTES]);
/* Blocking. Reads a file's HEAD; *reached becomes the last entry it covers when `whole`, and
 * f->bytes ends before what is torn. ERR_CORRUPT: it has none. */
int backlog_file_read(struct env *env, const char *dir, struct backlog_file *f, bool whole,
                      uint64_t *reached, uint64_t totals[MESSAGE_KINDS], struct error *e);

/* Synced at once: behind newer records what was cut off could come back after a power loss. */
int backlog_file_cut(struct env *env, struct env_file *f, uint64_t bytes, struct error *e);

#endif
