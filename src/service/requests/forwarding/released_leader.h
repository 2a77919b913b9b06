/* Compatibility with a leader before version 0.3.0, which sends no facts with its responses. This
 * is the only code that recovers facts from a response's JSON or message. It runs only during an
 * upgrade. */
#ifndef USHER_SERVICE_RELEASED_LEADER_H
#define USHER_SERVICE_RELEASED_LEADER_H

#include "base/buf.h"

/* Appends to `facts` what a current leader would have sent with this successful response. */
void released_leader_result(struct buf *facts, struct span json);
/* Does the same for an error. `code` is an enum error_code. */
void released_leader_error(struct buf *facts, int code, struct span message, struct span hint,
                           struct span fields);

#endif
