/* A backlog: messages that were derived from log entries and wait for their readers, in files of
 * the node's data directory. Webhooks have one, and so have the scripts' `commit` handlers.
 *
 * A message can be built only while its entry is applied, so every node writes the messages of each
 * entry at that moment. Readers then go at their own pace. If the backlog exceeds
 * BACKLOG_BYTES_MAX, the oldest messages are dropped, and readers are told of the gap.
 *
 * The event loop never waits for the disk: worker jobs do the writing and the reading
 * (backlog_read.h). After a crash, replaying the log restores the messages that the files lack. Log
 * entries that a snapshot has replaced cannot be replayed. If the files lack their messages, the
 * backlog records those messages as lost. */
#ifndef USHER_BASE_BACKLOG_H
#define USHER_BASE_BACKLOG_H

#include "base/buf.h"
#include "base/env.h"
#include "base/limits.h"

/* The number of kinds that the files count. */
#define BACKLOG_KINDS 13

struct backlog_message {
    uint64_t index;   /* The index of the log entry that caused the message. */
    uint64_t time_ms; /* The time of the log entry, or 0 if the file does not record it. */
    uint64_t leader;  /* The number of the leader that wrote the entry (store/history.h), or 0. */
    uint32_t number;  /* The message's position among those of its log entry, from 0. */
    /* The store's number of the only event that the message is about, or 0. Versions up to 0.7.0
     * write and read this instead of `topics`. */
    uint32_t event;
    /* What the message is about, in at most BACKLOG_TOPICS_MAX numbers. Their meaning is up to the
     * backlog's owner. */
    const uint32_t *topics;
    size_t topics_count;
    uint8_t kind; /* Less than BACKLOG_KINDS. */
    /* For the notice of a gap, the first of the lost log entries, which end at `index`. Otherwise
     * 0. It is not stored. */
    uint64_t gap_first;
    struct span body;
};

struct backlog;

/* Opens or creates the backlog in the folder `name` of `dir`. This call blocks. `applied` is the
 * index of the newest log entry in the node's state. The callback `grown` is called whenever there
 * are new messages to read. */
int backlog_open(struct env *env, const char *dir, const char *name, uint64_t applied,
                 void (*grown)(void *arg), void *arg, struct backlog **out, struct error *e);
/* Frees the backlog. None of its background jobs may be running. */
void backlog_free(struct backlog *b);

/* To add a log entry's messages, call backlog_put() for each of them and then
 * backlog_finish_entry(). Skip the log entry if backlog_needs_entry() returns false, because the
 * files already have its messages. */
bool backlog_needs_entry(const struct backlog *b, uint64_t index);
void backlog_put(struct backlog *b, const struct backlog_message *m);
void backlog_finish_entry(struct backlog *b, uint64_t index);
/* Advances the backlog to log entry `index`. The messages of any skipped log entries are recorded
 * as lost. Does nothing if the backlog has already reached `index`. */
void backlog_skip(struct backlog *b, uint64_t index);
/* Discards all messages, which belong to another history, and continues after log entry `index`.
 * Every reader must cancel its read and start with a new cursor. */
void backlog_restart(struct backlog *b, uint64_t index);
/* Removes the files that hold only messages up to log entry `index`. All receivers must have
 * accepted those messages. The newest file is always kept. */
void backlog_drop(struct backlog *b, uint64_t index);
/* Records the index of the newest processed log entry in the backlog file, and syncs the file. Call
 * it once a second. */
void backlog_tick(struct backlog *b);

#endif
