/* The event loop callbacks that drive the service. Their argument is the struct service. */
#ifndef USHER_SERVICE_TURN_H
#define USHER_SERVICE_TURN_H

/* Processes pending requests at the end of an event loop iteration. */
void service_turn(void *service);
/* Checks deadlines and resends forwarded requests. Runs periodically while any request is
 * pending. */
void service_tick(void *service);

#endif
