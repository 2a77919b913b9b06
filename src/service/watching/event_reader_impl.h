/* The part of the event reader that event_state.c calls. */
#ifndef USHER_SERVICE_EVENT_READER_IMPL_H
#define USHER_SERVICE_EVENT_READER_IMPL_H

#include "service/watching/event_reader.h"

/* Removes the reader from its state's list of waiting readers and calls its callback. */
void event_reader_wake(struct event_reader *r);

#endif
