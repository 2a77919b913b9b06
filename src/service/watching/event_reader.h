/* An event reader follows one event from a given log index. It neither misses nor repeats a change,
 * even if the client moves to another node or the node restarts.
 *
 * The caller pulls updates when it can send them. A slow reader gets the latest state instead of a
 * long backlog. The JSON is encoded once for all readers. */
#ifndef USHER_SERVICE_EVENT_READER_H
#define USHER_SERVICE_EVENT_READER_H

#include "service/service.h"

struct event_reader;

enum event_update_kind {
    UPDATE_NONE,   /* There is no update. The reader's callback runs when one arrives. */
    UPDATE_LATER,  /* The full state is still loading, or loading it failed temporarily. */
    UPDATE_CHANGE, /* The changes of one log entry. */
    /* The event's full state, as the `seats` command returns it. The state includes all changes up
     * to the log index of this update. */
    UPDATE_STATE,
    UPDATE_REMOVED, /* The event was removed. This is its last change. */
    UPDATE_FAILED   /* The state cannot be read, and retrying would not help. */
};

/* One update. It is valid until the next call on the same reader, and only in the current event
 * loop iteration. */
struct event_update {
    uint64_t index;
    struct span json;
    const struct error *error; /* Set for UPDATE_FAILED. */
};

/* The `after` value for a client that has seen nothing yet. Such a client receives the event's full
 * state first. */
#define EVENT_READER_NEW UINT64_MAX

/* A callback that signals that an update may be available. It may run during a commit, and is
 * allowed to close the reader. Further changes are not signaled until event_reader_next() has been
 * called. */
typedef void (*event_reader_cb)(void *arg);

/* Opens a reader for an event. Returns NULL if memory runs out or the event ID is too long. Call
 * event_reader_next() before waiting for `cb`.
 *
 * `after` is the newest log index that the client has seen, or EVENT_READER_NEW. If `user` may not
 * run the `seats` command, reading the event's full state fails with NOPERM. `cb` is called when an
 * update may be available. */
struct event_reader *event_reader_open(struct service *s, struct span event, uint64_t after,
                                       const struct policy_user *user, event_reader_cb cb,
                                       void *arg);
/* Gets the next update. Call it until it returns UPDATE_NONE or UPDATE_LATER. Also call it once per
 * second, so that transient failures are retried. */
enum event_update_kind event_reader_next(struct event_reader *r, struct event_update *out);
/* Stops watching the event, releases the cached event states and frees the reader. */
void event_reader_close(struct event_reader *r);

#endif
