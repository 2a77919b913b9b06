/* Computes how long to wait before retrying a failed webhook delivery or a failed job. */
#ifndef USHER_BASE_BACKOFF_H
#define USHER_BASE_BACKOFF_H

#include <stdint.h>

#include "base/limits.h"

/* Returns the retry delay after `failures` consecutive failures: 1 s, 2 s, 4 s and so on, up to 10
 * minutes. The random number `random` changes the delay by up to 25% in either direction, so that
 * retries do not all happen at once. */
static inline uint64_t backoff_ms(uint32_t failures, uint32_t random)
{
    uint64_t ms = BACKOFF_MIN_MS;
    for (uint32_t i = 1; i < failures && ms < BACKOFF_MAX_MS; i++) {
        ms *= 2;
    }
    ms = ms < BACKOFF_MAX_MS ? ms : BACKOFF_MAX_MS;
    return ms * 3 / 4 + random % (ms / 2 + 1);
}

#endif
