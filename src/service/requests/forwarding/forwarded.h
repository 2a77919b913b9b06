/* Receives the requests that other nodes forward to this node as their leader (forwarded.c). */
#ifndef USHER_SERVICE_FORWARDED_H
#define USHER_SERVICE_FORWARDED_H

#include "service/requests/pending.h"

/* Processes the body of a FRAME_REQUESTS frame from the node at `address`. Returns false if it is
 * malformed. */
bool forwarded_take(struct service *s, const char *address, const uint8_t *data, size_t len);
void forwarded_flush(struct service *s); /* Sends the responses of this iteration. */
void forwarded_free(struct service *s);

#endif
