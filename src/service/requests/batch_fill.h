/* Deciding the requests that wait, into the log entry that is open. */
#ifndef USHER_SERVICE_BATCH_FILL_H
#define USHER_SERVICE_BATCH_FILL_H

#include "service/requests/answer_group.h"

/* The batch that is open. It owns nothing that it points to. */
struct batch {
    uint64_t index, time_ms, stop_ns;
    struct policy_answer *answer; /* of the request that is decided */
    struct buf *entry;
    struct answer_group *decided;
    struct answer_group *malformed; /* answered in any case */
    uint32_t transactions, requests;
};

/* Takes requests from the service's queue until it is empty, the entry is full or stop_ns has come.
 * Each write ends in one of the two groups; reads go to the service's reads. */
void batch_fill(struct service *s, struct batch *b);

#endif
