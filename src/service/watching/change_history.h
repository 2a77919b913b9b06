/* The most recent committed seat changes on this node, for connected watchers and for clients that
 * reconnect. A change is converted to JSON once, when the first reader needs it.
 *
 * The history is limited to CHANGES_KEPT_BYTES. After a restart it is rebuilt as the node applies
 * the log entries after its snapshot. */
#ifndef USHER_SERVICE_CHANGE_HISTORY_H
#define USHER_SERVICE_CHANGE_HISTORY_H

#include "base/buf.h"

struct change_history;

/* The changes that one log entry made to one event. Valid until the history is next modified. */
struct change_view {
    uint64_t index;
    struct span json;
    bool removed; /* The event was removed. */
};

struct change_history *history_new(void);    /* Returns NULL if memory runs out. */
void history_free(struct change_history *h); /* `h` may be NULL. */

/* The input of history_put(): the changes that one log entry made to one event. Add them in log
 * order. After adding all changes of a log entry, call history_advance() with that entry's
 * index. */
struct event_change {
    struct span event;
    uint64_t index;
    struct span record; /* The encoded changes (change_record.h). */
    struct span json;   /* `record` as JSON. If empty, the JSON is built when needed. */
    bool removed;       /* The event was removed. */
};
/* Adds a copy of a change to the history, and drops the oldest changes if the history exceeds its
 * size limit. The copy fails if the change is too large or memory runs out. The function then
 * discards all changes up to and including the log index c->index. */
void history_put(struct change_history *h, const struct event_change *c);
/* Records that the history covers the log up to `index`, without adding a change. */
void history_advance(struct change_history *h, uint64_t index);
/* Discards the history up to and including `index`. */
void history_discard_through(struct change_history *h, uint64_t index);
/* Discards the whole history after a snapshot has replaced the state. The history starts again with
 * the next log entry. */
void history_reset(struct change_history *h);

/* Gets the range of log indexes, (from, reached], for which the history has every change. Returns
 * false if no entry has been added since the history was created or reset. */
bool history_range(const struct change_history *h, uint64_t *from, uint64_t *reached);
/* A reader's position, which lets history_next() continue without a search. Initialize it to
 * zero. */
struct history_cursor {
    const struct stored_change *at;
    uint64_t drops;
};
/* Gets the first change to `event` that has a log index greater than `after`. Returns false if
 * there is none. If memory for the JSON runs out, it also returns false, and history_range() then
 * reports an empty range, so that readers reload the full state. `cursor` remembers the position
 * for the next call. */
bool history_next(struct change_history *h, struct span event, uint64_t after,
                  struct history_cursor *cursor, struct change_view *out);
/* Iterates over all changes, to any event, that have a log index greater than `after`. Pass NULL as
 * `k` to start, and then the previous result. Returns NULL at the end or if memory runs out. It
 * scans the whole history, so use it to catch up after a reconnect and not for each new change. */
struct stored_change *history_next_of_all(struct change_history *h, struct stored_change *k,
                                          uint64_t after, struct change_view *out);
/* Returns true if the history contains a change to the event after the log index `after`. */
bool history_has(const struct change_history *h, struct span event, uint64_t after);
/* Returns whether the changes to `event` since log index `after` would be larger than `bytes` when
 * encoded as JSON. The size is an estimate. */
bool history_exceeds(const struct change_history *h, struct span event, uint64_t after,
                     size_t bytes);

#endif
