/* The format in which the leader records rejected requests for rehearsals. It covers those without
 * a request ID, which are not in the log.
 *
 * A record consists of a u32 length of the rest, a u64 checksum (XXH3 of what follows), the varints
 * index, position and time in ms, a u64 digest, a u8 error code, and the length-prefixed user and
 * argv (as in entry_tx).
 *
 * The request saw the state before transaction `position` of log entry `index`. The digest verifies
 * that a rebuilt state is the same. */
#ifndef USHER_POLICY_RECORDED_REFUSALS_H
#define USHER_POLICY_RECORDED_REFUSALS_H

#include "base/buf.h"

struct refusal {
    uint64_t index, time_ms, digest;
    uint32_t position;
    int code;
    struct span user, argv;
};

void refusal_put(struct buf *out, const struct refusal *r);
/* Reads the next record. Returns false at the end of the data or at a truncated or damaged record,
 * after which the caller must stop reading. */
bool refusal_next(struct reader *r, struct refusal *out);

#endif
