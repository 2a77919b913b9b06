/* Removes erased personal data from the backlog files. */
#ifndef USHER_BASE_BACKLOG_PURGE_H
#define USHER_BASE_BACKLOG_PURGE_H

#include "base/backlog/backlog.h"

struct backlog_purge;

/* Creates the state for removing erased personal data from the backlog `b`. Returns NULL if memory
 * runs out. */
struct backlog_purge *backlog_purge_new(struct backlog *b);
/* Frees `p`, which may be NULL. Its background job must not be running. */
void backlog_purge_free(struct backlog_purge *p);
/* Overwrites the personal data in a message of the log entry `index`, without changing its length.
 * Returns whether it has changed the body. */
typedef bool backlog_redact_cb(const void *arg, uint64_t index, char *body, size_t len);
/* Does one short step of removing erased personal data from the backlog files. `index` is the log
 * entry that requested the purge. Call it repeatedly until it returns true. After an error, it logs
 * a warning and starts again later. */
bool backlog_purge_step(struct backlog_purge *p, uint64_t index, backlog_redact_cb *redact,
                        const void *arg);

#endif
