/* Finds the earlier write that an automatic retry repeats (see resend.h).
 *
 * The configuration can give a user a retry window (`resends`). Each successful write of such a
 * user stores a second result in the log, under a derived ID. Time is divided into slices that are
 * as long as the retry window. The derived ID consists of a hash of the arguments, the number of
 * the slice, and the number of earlier identical writes in that slice. Any leader can therefore
 * find the last identical write by looking up IDs, even after a restart.
 *
 * Only the leader does this lookup. The leader's store includes uncommitted changes, so the lookup
 * also finds an earlier write that has not committed yet. The response to the retry then waits
 * until that write commits. */
#include "service/requests/resend.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/limits.h"

#define FORMAT "~%s%" PRIx64 ".%x.%" PRIx64 ".%" PRIx64

void resend_id(const struct resend *r, char out[RESEND_ID_BYTES])
{
    const char mode[] = { r->mode, 0 };
    (void)snprintf(out, RESEND_ID_BYTES, FORMAT, mode, r->window_ms, r->back, r->name, r->unique);
}

bool resend_read(struct span id, struct resend *out)
{
    char text[RESEND_ID_BYTES], reencoded[RESEND_ID_BYTES];
    if (id.len < 2 || id.len >= sizeof text || id.data[0] != '~') {
        return false;
    }
    memcpy(text, id.data, id.len);
    text[id.len] = 0;
    bool has_mode = text[1] == RESEND_REFUSE || text[1] == RESEND_LOST;
    out->mode = has_mode ? (enum resend_mode)text[1] : RESEND_REPLAY;
    if (sscanf(text + 1 + has_mode, "%" SCNx64 ".%x.%" SCNx64 ".%" SCNx64, &out->window_ms,
               &out->back, &out->name, &out->unique) != 4) {
        return false;
    }
    /* sscanf() is lenient, so accept the ID only if encoding its values reproduces it. */
    resend_id(out, reencoded);
    return strcmp(text, reencoded) == 0 && out->window_ms > 0 && out->window_ms <= RESENDS_MS_MAX;
}

/* Formats the ID under which a write's result is stored, so that a retry without a request ID can
 * find it. `slice` is the number of the time interval in which the write ran, and `n` is the number
 * of earlier identical writes in that interval. */
static struct span result_id(const struct resend *r, uint64_t args_digest, uint64_t slice,
                             uint64_t n, char out[RESEND_ID_BYTES])
{
    int len = snprintf(out, RESEND_ID_BYTES, "~%" PRIx64 ".%" PRIx64 ".%" PRIx64,
                       hash_mix(args_digest, r->name), slice, n);
    return span_make(out, (size_t)len);
}

/* Returns true if the store has the result of a write. A client can send the same write several
 * times in one time interval. `slice` identifies the interval, and `n` says which of those writes
 * is meant, counting from 0. */
static bool has_result(const struct store *store, struct span user, const struct resend *r,
                       uint64_t args_digest, uint64_t slice, uint64_t n)
{
    char id[RESEND_ID_BYTES];
    struct result known;
    return store_result(store, user, result_id(r, args_digest, slice, n, id), &known);
}

/* Returns how many writes with these arguments the user made in one time interval. `slice` is the
 * number of that interval. Each write's response is stored under a sequence number: 0, 1, 2 and so
 * on. An exponential search finds the first unused number, which equals the count. */
static uint64_t count_identical(const struct store *store, struct span user, const struct resend *r,
                                uint64_t args_digest, uint64_t slice)
{
    uint64_t low = 0, high = 1;
    /* Double `high` until it exceeds the number of writes. The writes are numbered from 0, so there
     * are at least `high` writes if write `high - 1` has a stored result. */
    while (has_result(store, user, r, args_digest, slice, high - 1)) {
        low = high;
        high *= 2;
    }
    while (low + 1 < high) { /* Binary search: low <= number of writes < high. */
        uint64_t middle = low + (high - low) / 2;
        if (has_result(store, user, r, args_digest, slice, middle - 1)) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return low;
}

struct span resend_of(const struct store *store, struct span user, const struct resend *r,
                      uint64_t args_digest, uint64_t time_ms, char out[RESEND_ID_BYTES])
{
    struct result known;
    /* `back` selects one of the earlier identical writes: 1 is the newest, 2 is the one before it,
     * and so on. `back` is 0 if `r` is not a retry. */
    uint64_t slice = time_ms / r->window_ms, back = r->back;
    /* Time is divided into intervals (slices) that are as long as the retry window, so the earlier
     * write can only be in the current or the previous interval. */
    for (int i = 0; i < 2 && back > 0; i++, slice--) {
        uint64_t n = count_identical(store, user, r, args_digest, slice);
        if (n >= back) {
            struct span id = result_id(r, args_digest, slice, n - back, out);
            bool recent =
                store_result(store, user, id, &known) && known.time_ms + r->window_ms >= time_ms;
            return recent ? id : span_make("", 0);
        }
        back -= n; /* The wanted write is older than the `n` writes in this time interval. */
    }
    return span_make("", 0);
}

struct span resend_next(const struct store *store, struct span user, const struct resend *r,
                        uint64_t args_digest, uint64_t time_ms, char out[RESEND_ID_BYTES])
{
    /* Time is divided into intervals of r->window_ms. `slice` is the current interval's number. */
    uint64_t slice = time_ms / r->window_ms;
    uint64_t earlier_writes = count_identical(store, user, r, args_digest, slice);
    return result_id(r, args_digest, slice, earlier_writes, out);
}
