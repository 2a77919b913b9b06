/* Deduplicates writes that a client library retries automatically without a request ID.
 *
 * The setting `users.NAME.resends` enables this for a user, and specifies a period of time. Within
 * that period, a write that is repeated with identical arguments on a new connection, to any node,
 * counts as the same request. The node that receives such a user's write gives it an ID made by
 * resend_id(). The leader decodes that ID and compares the write with the stored results of
 * identical writes. Without the setting, the same means let it refuse a write that sells again. */
#ifndef USHER_SERVICE_REQUESTS_RESEND_H
#define USHER_SERVICE_REQUESTS_RESEND_H

#include "base/buf.h"
#include "store/store.h"

#define RESEND_ID_BYTES 80 /* Includes the terminating NUL. */

/* What the leader does with a retry. The value follows the `~` of the ID, except for the first. A
 * leader that does not know a value takes the ID for an ordinary one. */
enum resend_mode : char {
    RESEND_REPLAY = 0,   /* It responds with the earlier result. */
    RESEND_REFUSE = 'r', /* It refuses the write if that would sell again. */
    RESEND_LOST = 'l',   /* Likewise, but the node knows of the earlier write, so none is stored. */
};

struct resend {
    enum resend_mode mode;
    uint64_t window_ms;
    /* Tells which earlier identical write this write may be repeating: 1 for the most recent, 2 for
     * the second most recent, and so on. 0 means that this write is certainly not a retry. */
    unsigned back;
    uint64_t name;   /* A hash of the name that the client has given its connection. */
    uint64_t unique; /* A value that is unique to this write. */
};

/* Builds a request ID that lets the leader recognize a client's automatic retry. The ID holds the
 * fields of `r`. The leader decodes it with resend_read(). */
void resend_id(const struct resend *r, char out[RESEND_ID_BYTES]);
/* Decodes a request ID into `out`. Returns false if resend_id() did not make the ID. */
bool resend_read(struct span id, struct resend *out);

/* If the write `r` is a retry of an earlier write, returns the ID under which the earlier result is
 * stored. Otherwise returns an empty span. The returned ID points into `out`. `args_digest` is a
 * hash of the command and its arguments. Call this function only on the leader. */
struct span resend_of(const struct store *store, struct span user, const struct resend *r,
                      uint64_t args_digest, uint64_t time_ms, char out[RESEND_ID_BYTES]);
/* Returns the ID under which to store the result of the write `r`, so that a later retry finds the
 * result. The parameters are as for resend_of(). Call this function only on the leader. */
struct span resend_next(const struct store *store, struct span user, const struct resend *r,
                        uint64_t args_digest, uint64_t time_ms, char out[RESEND_ID_BYTES]);

#endif
