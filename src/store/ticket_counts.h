/* Counts an event's places by ticket type. */
#ifndef USHER_STORE_TICKET_COUNTS_H
#define USHER_STORE_TICKET_COUNTS_H

#include "store/store.h"

/* Counts the places of a ticket type in all live orders for an event, in O(1). */
struct customer_use store_tickets(const struct store *s, const struct event *ev, struct span type);

#endif
