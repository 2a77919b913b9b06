/* A map reader gets the committed state of an event's seats in the compact format (seat_map.h):
 * first the whole state, and then the changes since its previous update. All readers of an event
 * share one seat map. Updates are not queued, so a slow reader uses no extra memory. */
#ifndef USHER_SERVICE_MAP_READER_H
#define USHER_SERVICE_MAP_READER_H

#include "service/watching/event_reader.h"

struct map_reader;
struct shared_maps;

enum map_result {
    MAP_UPDATED,
    /* There is no update. The reader's callback runs when the event's seats next change. */
    MAP_UNCHANGED,
    MAP_BEHIND,  /* This node is starting, or has not reached the requested log index. */
    MAP_MISSING, /* This node has no such event, or it is a draft that the user may not see. */
    MAP_NO_MEMORY
};

/* Opens a reader of an event's seat map. Returns NULL if memory runs out or the event ID is too
 * long. The callback `cb` is optional. It runs during a commit, and must not call any
 * map_reader_*() function. */
struct map_reader *map_reader_open(struct service *s, struct span event,
                                   const struct policy_user *user, event_reader_cb cb, void *arg);
/* Gets the reader's next update, which reflects at least the log index `min_index`.
 *
 * A reader's first update is current, but later updates may lag by a few milliseconds. The caller
 * should therefore call this function again after each update. The caller should also call it once
 * per second, because a change to the event's settings does not run the reader's callback.
 *
 * out->json is a JSON object without its closing brace. It is valid until the next call on any
 * reader. out->index is set even if the result is MAP_MISSING.
 *
 * Do not call this function during a commit, or between store_rewind() and store_replay(). */
enum map_result map_reader_next(struct map_reader *r, uint64_t min_index, struct event_update *out);
void map_reader_close(struct map_reader *r);

/* Returns the newest log index that this node has sent to any client. A response that reflects that
 * index contains every write that a client has made through this node. */
uint64_t map_reader_responded_index(const struct service *s);

/* Frees the cached seat maps, without cancelling their subscriptions to seat changes. All readers
 * must be closed first. `all` may be NULL. */
void shared_maps_free(struct shared_maps *all);

#endif
