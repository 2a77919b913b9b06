/* Removes erased personal data from the backlog files, without losing a message. */
#ifndef USHER_NET_BACKLOG_PURGE_H
#define USHER_NET_BACKLOG_PURGE_H

#include "net/webhooks/backlog.h"

struct backlog_purge;

/* Returns NULL if memory runs out. */
struct backlog_purge *backlog_purge_new(struct backlog *b);
/* Frees `p`, which may be NULL. Its background job must not be running. */
void backlog_purge_free(struct backlog_purge *p);
/* Advances the purge at log index `index` by one short step. Call it repeatedly until it returns
 * true. After an error, it logs a warning and starts again later. */
bool backlog_purge_step(struct backlog_purge *p, const struct store *s, uint64_t index);

#endif
