/* Manages the subscribers on this node: watches from service_watch() and the feeds of scripts. */
#ifndef USHER_SERVICE_SEAT_WATCH_H
#define USHER_SERVICE_SEAT_WATCH_H

#include "service/service_impl.h"
#include "service/watching/change_history.h"

struct event_state;
struct shared_maps;

struct watching *watching_new(void); /* Returns NULL if memory runs out. */
/* Frees all watches, the cached event states and seat maps, and the change history. `w` may be
 * NULL. */
void watching_free(struct watching *w);

struct change_history *watch_history(const struct service *s);
/* Gets the range of log indexes, (from, reached], for which the history has every seat change.
 * Returns false while the node is starting or stopping. */
bool watch_range(const struct service *s, uint64_t *from, uint64_t *reached);
/* Returns a pointer to the head of the list of cached event states. The newest state is first. */
struct event_state **watch_states(struct service *s);
/* Returns the address of the pointer to the cache of seat maps. That pointer is NULL until
 * map_reader.c creates the cache. */
struct shared_maps **watch_maps(struct service *s);

/* Pauses or resumes a watch of an event. A paused watch gets no notifications and adds no cost to a
 * commit. During a notification, a callback may pause only its own watch. */
void watch_pause(struct watch *w, bool paused);
/* Lets a watch be notified of changes to its event even while the event is an unpublished draft.
 * Those notifications have no JSON. */
void watch_include_drafts(struct watch *w);

/* Adds a change to the history and then notifies the watchers, which may read the history. */
void watch_publish(struct service *s, struct event_change *c);
/* Delivers the seat changes of the entry that has just committed, and then announces the events
 * that it removed. Call it from cluster_events.committed. */
void watch_notify_commit(struct service *s, uint64_t index);
/* Called after a snapshot has replaced the state. It resets the change history and calls the
 * watchers with index 0, which tells them that they have missed changes. Paused watches and
 * subscribers to incoming requests are not called. */
void watch_notify_gap(struct service *s);

/* Subscribes a script to seat changes, requests or commits, depending on `kind`. Returns NULL if
 * memory runs out or the event ID is too long. This function is the request_sink.feed callback. If
 * the script subscribes to the changes of all events and `after` is not 0, it first receives the
 * past changes since that log index. */
struct watch *feed_open(struct service *s, int kind, struct span event, uint64_t after, feed_cb cb,
                        void *arg);
/* Extends the change history to the committed log index, and notifies the scripts that follow
 * commits. */
void feed_notify_commit(struct service *s, uint64_t index);
/* Returns whether FEED_REQUESTS has a subscriber. */
bool feed_has_requests(const struct service *s);
void feed_notify_request(struct service *s, struct span json);

#endif
