/* Requests that this node sends to the leader. */
#ifndef USHER_SERVICE_FORWARD_H
#define USHER_SERVICE_FORWARD_H

#include "service/requests/pending.h"

/* First byte of a frame, and what follows a number in FRAME_ANSWERS. */
enum { FRAME_REQUESTS = 1, FRAME_ANSWERS = 2 };
enum { ANSWERED, REFUSED, BACK };

/* No request has this number. An ANSWERED record with it holds the facts of the next record. */
#define FACTS_NUMBER 0

#define FORWARD_ROLES_MAX 64 /* of one user */

struct forwarding *forwarding_new(struct env *env); /* NULL: out of memory */
void forwarding_free(struct forwarding *f);

/* Puts it into the next frame and keeps it until the leader has answered. */
void forward_send(struct pending *p);
void forward_flush(struct service *s); /* sends that frame */
/* The leader changed: all go back into s->queue. */
void forward_take_back(struct service *s);
/* Sends again what has waited for too long. */
void forward_resend(struct service *s, uint64_t now);
/* What follows FRAME_ANSWERS. False: it makes no sense. */
bool forward_take_answers(struct service *s, const uint8_t *data, size_t len);

#endif
