/* The format in which the leader records rejected requests, so that they can be replayed to test a
 * new policy. A rejected request that has a request ID is already in the log. Its record has an
 * empty `argv`, which every version skips, and only adds the rule.
 *
 * A record has these fields:
 *   u32      length of the rest of the record
 *   u64      checksum (XXH3) of the fields below
 *   varint   index
 *   varint   position
 *   varint   time in milliseconds
 *   u64      digest
 *   u8       error code
 *   bytes    user and argv, each with a length prefix (as in entry_tx)
 *   bytes    the rule that rejected it, which versions before 0.9.0 neither write nor read
 *
 * The request saw the state before transaction `position` of log entry `index`. The digest verifies
 * that a rebuilt state is the same. */
#ifndef USHER_POLICY_REJECTION_RECORD_H
#define USHER_POLICY_REJECTION_RECORD_H

#include "base/buf.h"

struct rejection_record {
    uint64_t index, time_ms, digest;
    uint32_t position;
    int code;
    struct span user, argv, rule;
};

/* Appends the record of a rejected request, preceded by its length and checksum. */
void rejection_record_put(struct buf *out, const struct rejection_record *r);
/* Reads the next record. Returns false at the end of the data or at a truncated or damaged record,
 * after which the caller must stop reading. */
bool rejection_record_next(struct reader *r, struct rejection_record *out);

#endif
