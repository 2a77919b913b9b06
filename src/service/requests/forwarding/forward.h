/* Forwards requests from this node to the leader (forward.c). */
#ifndef USHER_SERVICE_FORWARD_H
#define USHER_SERVICE_FORWARD_H

#include "service/requests/pending.h"

/* The first enum is the first byte of a frame. The second is the outcome that follows each request
 * number in FRAME_ANSWERS. */
enum { FRAME_REQUESTS = 1, FRAME_ANSWERS = 2 };
enum { ANSWERED, REFUSED, BACK };

/* No request has this number. An ANSWERED record with it holds the facts of the next record. */
#define FACTS_NUMBER 0

#define FORWARD_ROLES_MAX 64 /* Maximum number of roles sent for one user. */

struct forwarding *forwarding_new(struct env *env); /* Returns NULL if memory runs out. */
void forwarding_free(struct forwarding *f);

/* Adds the request to the next frame and keeps it until the leader responds. */
void forward_send(struct pending *p);
void forward_flush(struct service *s); /* Sends that frame. */
/* Moves all forwarded requests back to s->queue. Called when the leader changes. */
void forward_take_back(struct service *s);
/* Sends requests again if they could not be sent or their response is overdue. */
void forward_resend(struct service *s, uint64_t now);
/* Processes the body of a FRAME_ANSWERS frame. Returns false if it is malformed. */
bool forward_take_answers(struct service *s, const uint8_t *data, size_t len);

#endif
