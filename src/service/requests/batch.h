/* Turns the leader's queued requests into log entries (batch.c). */
#ifndef USHER_SERVICE_BATCH_H
#define USHER_SERVICE_BATCH_H

#include "service/service_impl.h"

struct batches *batches_new(void); /* Returns NULL if memory runs out. */
void batches_free(struct batches *b);

/* Evaluates the requests in s->queue until the time budget is used up or the cluster accepts no
 * more entries. */
void batch_run(struct service *s);
/* Releases the responses of the entry at `index`, which this node proposed and which has
 * committed. */
void batch_committed(struct service *s, uint64_t index);
/* Handles a loss of leadership: this node will not commit the entries from index `first` onward. */
void batch_undone(struct service *s, uint64_t first);

#endif
