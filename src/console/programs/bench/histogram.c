/* Implements the latency histogram of `usher bench`. */
#include "console/programs/bench/bench_load.h"

/* Returns the histogram bucket for a duration. The range between two consecutive powers of two is
 * divided into HISTOGRAM_STEPS buckets. */
static size_t bucket_of(uint64_t ns)
{
    if (ns < HISTOGRAM_STEPS) {
        return (size_t)ns;
    }
    /* The buckets form rows of HISTOGRAM_STEPS (32). The position of the highest set bit selects
     * the row: bit 5 (32 to 63 ns) gives row 1, bit 6 gives row 2, and so on. The 5 bits below the
     * highest one select the bucket within the row. */
    unsigned top_bit = 63u - (unsigned)__builtin_clzll(ns);
    return (size_t)(top_bit - 4) * HISTOGRAM_STEPS +
           (size_t)((ns >> (top_bit - 5)) & (HISTOGRAM_STEPS - 1));
}

/* Returns the lower bound of a bucket, in microseconds. */
static double bucket_us(size_t bucket)
{
    /* Each row has HISTOGRAM_STEPS buckets. In rows 0 and 1, each bucket is 1 ns wide. The width
     * then doubles with each row. */
    uint64_t row = bucket / HISTOGRAM_STEPS, step = bucket % HISTOGRAM_STEPS;
    uint64_t ns = row == 0 ? step : (HISTOGRAM_STEPS + step) << (row - 1);
    return (double)ns / 1000.0;
}

void histogram_add(struct histogram *h, uint64_t ns)
{
    h->buckets[bucket_of(ns)]++;
    h->count++;
}

double histogram_us(const struct histogram *h, double quantile)
{
    /* `rank` is the position of the wanted sample among the sorted samples, counted from 0. */
    uint64_t rank = (uint64_t)((double)h->count * quantile), seen = 0;
    if (rank == h->count && rank > 0) {
        rank--; /* The quantile 1 is the last sample. */
    }
    for (size_t i = 0; i < sizeof h->buckets / sizeof h->buckets[0]; i++) {
        seen += h->buckets[i];
        if (seen > rank) {
            return bucket_us(i);
        }
    }
    return 0;
}

uint64_t histogram_row(const struct histogram *h, size_t row)
{
    uint64_t n = 0;
    for (size_t i = 0; i < HISTOGRAM_STEPS; i++) {
        n += h->buckets[row * HISTOGRAM_STEPS + i];
    }
    return n;
}
