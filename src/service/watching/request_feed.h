/* Reports incoming requests to scripts (request_feed.c). */
#ifndef USHER_SERVICE_REQUEST_FEED_H
#define USHER_SERVICE_REQUEST_FEED_H

#include "service/service.h"

/* Sends the request to the subscribers of FEED_REQUESTS. */
void request_feed_tell(struct service *s, const struct request *r);

#endif
