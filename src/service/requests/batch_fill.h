/* Evaluates queued requests into the open log entry (batch_fill.c). */
#ifndef USHER_SERVICE_BATCH_FILL_H
#define USHER_SERVICE_BATCH_FILL_H

#include "service/requests/answer_group.h"

/* The batch being filled. It owns none of the objects that it points to. */
struct batch {
    uint64_t index, time_ms, stop_ns;
    struct policy_answer *answer; /* Response to the request being evaluated. */
    struct buf *entry;
    struct answer_group *decided;
    struct answer_group *malformed; /* Rejections that are sent without waiting for a commit. */
    uint32_t transactions, requests;
};

/* Evaluates requests from s->queue until the queue is empty, the entry is full or b->stop_ns is
 * reached. Each write is added to one of the batch's two groups. Reads are moved to s->reads. */
void batch_fill(struct service *s, struct batch *b);

#endif
