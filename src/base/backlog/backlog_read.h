/* Reads a backlog. Each reader keeps its position
 * in a cursor. */
#ifndef USHER_BASE_BACKLOG_READ_H
#define USHER_BASE_BACKLOG_READ_H

#include "base/backlog/backlog.h"

struct backlog_cursor {
    uint64_t index; /* A Raft log index. The messages of all earlier log entries have been read. */
    /* One log entry can produce several messages. This is the position of the next unread one among
     * the messages of the log entry `index`, or UINT32_MAX if all of them have been read. */
    uint32_t number;
    uint64_t file, at; /* The ID of the current file, and the offset of the next record in it. */
    /* The timestamp to assign to the messages that are read next. It comes from the most recently
     * read progress record (RECORD_REACH). */
    uint64_t time_ms;
    uint32_t topics[BACKLOG_TOPICS_MAX]; /* Those of the next message, from the same record. */
    size_t topics_count;
    /* Normally 0. If the next record did not fit into the last chunk that was read, this is the
     * record's size, so that the next read can cover it. */
    size_t wanted;
    /* `begun` is true once `file` and `at` are set. `jumped` is true if the reader may have skipped
     * records because a file was missing or damaged. The next header record resets `jumped`. */
    bool begun, jumped;
    uint64_t totals[BACKLOG_KINDS]; /* The number of messages before the cursor, by kind. */
};
/* Positions the cursor after the last message of the log entry `index`. */
void backlog_cursor_init(struct backlog_cursor *p, uint64_t index);
/* Returns the index of the newest log entry whose messages have all been read. */
uint64_t backlog_cursor_index(const struct backlog_cursor *p);
/* Returns the log index after which the oldest file begins, or 0 if there is none. A reader that
 * still needs earlier messages will come to a gap. */
uint64_t backlog_start_index(const struct backlog *b);
/* Counts the messages after the cursor. The bit mask `kinds` selects the message kinds to count. */
uint64_t backlog_count(const struct backlog *b, const struct backlog_cursor *p, unsigned kinds);

struct backlog_handlers {
    /* Called for each message, in order. If `missed` is true, the call reports a gap instead: the
     * messages of the log entries m->gap_first to m->index are lost. Only those members are set in
     * that case, and the cursor has not advanced yet. */
    void (*message)(void *arg, const struct backlog_message *m, bool missed);
    void (*done)(void *arg); /* Called once, after the cursor has advanced. */
};

/* Starts reading about BACKLOG_READ_BYTES on a background thread, and later passes the messages to
 * the handlers in `on`. The cursor must stay valid until `done` is called. Returns a handle for
 * backlog_cancel_read(), or NULL if there is nothing to read now or memory runs out. */
struct backlog_reading *backlog_read(struct backlog *b, struct backlog_cursor *cursor,
                                     const struct backlog_handlers *on, void *arg);
/* Cancels the callbacks of a read, so that its cursor can be freed. `r` may be NULL. */
void backlog_cancel_read(struct backlog_reading *r);

#endif
