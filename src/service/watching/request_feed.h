/* The requests that arrive at this node, for scripts. */
#ifndef USHER_SERVICE_REQUEST_FEED_H
#define USHER_SERVICE_REQUEST_FEED_H

#include "service/service.h"

/* Tells those who follow FEED_REQUESTS. */
void request_feed_tell(struct service *s, const struct request *r);

#endif
