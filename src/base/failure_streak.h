/* Tells a fault that affects every buyer from one buyer's bad input. A streak counts once two
 * different buyers have failed without a success in between. It has no minimum rate, so it also
 * works at a venue with a few sales a day. */
#ifndef USHER_BASE_FAILURE_STREAK_H
#define USHER_BASE_FAILURE_STREAK_H

#include <stdbool.h>
#include <stdint.h>

/* A failure continues a streak whose last failure is younger than this. */
#define FAILURE_STREAK_GAP_MS    (24 * 3600 * 1000ULL)
/* A streak is reported for this long after its last failure, because it may never see a success. */
#define FAILURE_STREAK_REPORT_MS (3600 * 1000ULL)

/* Zero the struct to start, and after each success. All times are monotonic. */
struct failure_streak {
    uint64_t buyer, failed_ms; /* A hash of the last buyer who failed, and when. */
    bool started, several;
};

static inline void failure_streak_add(struct failure_streak *s, uint64_t buyer, uint64_t now_ms)
{
    bool continues = s->started && now_ms - s->failed_ms < FAILURE_STREAK_GAP_MS;
    *s = (struct failure_streak){ .buyer = buyer,
                                  .failed_ms = now_ms,
                                  .started = true,
                                  .several = continues && (s->several || buyer != s->buyer) };
}

static inline bool failure_streak_counts(const struct failure_streak *s, uint64_t now_ms)
{
    return s->several && now_ms - s->failed_ms < FAILURE_STREAK_REPORT_MS;
}

#endif
