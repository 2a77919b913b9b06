/* Removes erased personal data from the backlog files, without losing a message. */
#ifndef USHER_NET_BACKLOG_PURGE_H
#define USHER_NET_BACKLOG_PURGE_H

#include "net/webhooks/backlog.h"

struct backlog_purge;

/* Creates the state for removing erased personal data from the backlog `b`. Returns NULL if memory
 * runs out. */
struct backlog_purge *backlog_purge_new(struct backlog *b);
/* Frees `p`, which may be NULL. Its background job must not be running. */
void backlog_purge_free(struct backlog_purge *p);
/* Does one short step of removing erased personal data from the backlog files. `index` is the log
 * entry that requested the purge. Call it repeatedly until it returns true. After an error, it logs
 * a warning and starts again later. */
bool backlog_purge_step(struct backlog_purge *p, const struct store *s, uint64_t index);

#endif
