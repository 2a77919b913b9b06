/* A latency histogram with 32 buckets for each of 64 powers of two, as in Gil Tene's HdrHistogram.
 * Every value is accurate to 3%. It takes about 16 KiB and never allocates. */
#ifndef USHER_CONSOLE_HISTOGRAM_H
#define USHER_CONSOLE_HISTOGRAM_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/buf.h"

#define HISTOGRAM_STEPS 32

struct histogram {
    uint64_t count; /* Total number of samples. */
    uint64_t buckets[64 * HISTOGRAM_STEPS];
};

void histogram_add(struct histogram *h, uint64_t ns);
/* Returns the latency in microseconds at the quantile `quantile` (0 to 1), or 0 if there are no
 * samples. */
double histogram_us(const struct histogram *h, double quantile);
/* Prints one line for each power of two that has samples: its upper bound in microseconds, its
 * count and a bar. */
void histogram_print(const struct histogram *h, FILE *out);
/* Appends a JSON list with one [upper bound in microseconds, count] pair for each power of two that
 * has samples. */
void histogram_json(const struct histogram *h, struct buf *out);

#endif
