/* Fails requests that have waited too long (deadlines.c). */
#ifndef USHER_SERVICE_DEADLINES_H
#define USHER_SERVICE_DEADLINES_H

#include "service/service_impl.h"

/* Sends an error to every overdue request. The containers that hold the requests free them
 * later. */
void deadlines_check(struct service *s);

#endif
