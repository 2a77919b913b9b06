/* Evaluates reads against the committed state (read_window.c). */
#ifndef USHER_SERVICE_READ_WINDOW_H
#define USHER_SERVICE_READ_WINDOW_H

#include "service/requests/pending.h"

struct read_windows *read_windows_new(void); /* Returns NULL if memory runs out. */
void read_windows_free(struct read_windows *w);

/* Evaluates the reads in s->reads until the time budget is used up. */
void read_window_run(struct service *s);
/* Rejects a read because this node did not reach the required log index in time. */
void refuse_late_index(struct pending *p);

#endif
