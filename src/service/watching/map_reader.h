/* A map reader gets the committed state of an event's seats in the compact format (seat_map.h):
 * first the whole state, and then the changes since its previous update. All readers of an event
 * share one seat map. Nothing is queued for a reader, so it may ask as rarely as it likes. */
#ifndef USHER_SERVICE_MAP_READER_H
#define USHER_SERVICE_MAP_READER_H

#include "service/watching/event_reader.h"

struct map_reader;
struct shared_maps;

enum map_result {
    MAP_UPDATED,
    MAP_UNCHANGED, /* The reader's callback runs when the event's seats next change. */
    MAP_BEHIND,    /* This node is starting, or has not reached the requested log index. */
    MAP_MISSING,   /* This node has no such event, or it is a draft that the user may not see. */
    MAP_NO_MEMORY
};

/* Opens a reader. `cb` may be NULL. Otherwise it runs during a commit, and must not call any of
 * these functions. Returns NULL if memory runs out or the event ID is too long. */
struct map_reader *map_reader_open(struct service *s, struct span event,
                                   const struct policy_user *user, event_reader_cb cb, void *arg);
/* Gets the next update, which reflects at least the log index `min_index`. A reader's first update
 * is up to date, and later ones may lag by a few milliseconds, so ask again after each update. Also
 * ask once per second, because changes to the event's settings do not run the callback.
 *
 * out->json lacks its closing brace, and is valid until the next call on any reader. out->index is
 * also set for MAP_MISSING. Do not call this during a commit or while the store is rewound. */
enum map_result map_reader_next(struct map_reader *r, uint64_t min_index, struct event_update *out);
void map_reader_close(struct map_reader *r);

/* Returns the newest log index that this node has sent to any client. A response that reflects that
 * index contains every write that a client has made through this node. */
uint64_t map_reader_responded_index(const struct service *s);

/* Frees the cached seat maps, without closing their watches. All readers must be closed first.
 * `all` may be NULL. */
void shared_maps_free(struct shared_maps *all);

#endif
