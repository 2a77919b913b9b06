/* Those who follow what happens on this node: service_watch() and the feeds of scripts. */
#ifndef USHER_SERVICE_SEAT_WATCH_H
#define USHER_SERVICE_SEAT_WATCH_H

#include "service/service_impl.h"
#include "service/watching/change_history.h"

struct event_state;

struct watching *watching_new(void); /* NULL: out of memory */
void watching_free(struct watching *w);

struct change_history *watch_history(const struct service *s);
/* Every change with an index above `from`, up to `reached`, is in the history. False: the node is
 * starting or stopping. */
bool watch_range(const struct service *s, uint64_t *from, uint64_t *reached);
struct event_state **watch_states(struct service *s); /* event_state.c: the newest first */

/* A paused watch of an event is told nothing, and costs a commit nothing. While watchers are told,
 * each may pause only itself. */
void watch_pause(struct watch *w, bool paused);

/* Tells the seat changes of the entry that has just committed; inside cluster_events.committed. */
void watch_tell(struct service *s, uint64_t index);
/* The state was replaced: changes were not seen. */
void watch_lose(struct service *s);

/* For scripts (request_sink.feed). NULL: out of memory, or the event's id is too long. */
struct watch *feed_open(struct service *s, int kind, struct span event, uint64_t after, feed_cb cb,
                        void *arg);
void feed_tell_commit(struct service *s, uint64_t index);
bool feed_has_requests(const struct service *s); /* somebody follows FEED_REQUESTS */
void feed_tell_request(struct service *s, struct span json);

#endif
