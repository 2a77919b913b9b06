/* The leader's background work, such as expiring holds (housekeeping.c). */
#ifndef USHER_SERVICE_HOUSEKEEPING_H
#define USHER_SERVICE_HOUSEKEEPING_H

#include "service/service_impl.h"

struct housekeeping *housekeeping_new(struct service *s); /* Returns NULL if memory runs out. */
void housekeeping_free(struct housekeeping *h);

/* Sets the timer for the next action that is due, or stops it if this node is not the leader. */
void housekeeping_schedule(struct service *s);
void housekeeping_stop(struct service *s);
/* Returns whether a batch must be opened even if no request is queued. */
bool housekeeping_is_due(const struct service *s);
/* Runs the actions that are due. Call it in an open batch, before any request. Returns the number
 * of transactions added to `entry`. */
uint32_t housekeeping_run(struct service *s, struct buf *entry, uint64_t index, uint64_t time_ms);

#endif
