/* Implements the latency histogram of `usher bench`. */
#include "console/programs/bench/bench_load.h"

#include "base/json.h"

#define BAR_CHARS 50

/* Returns the histogram bucket for a duration. The range between two consecutive powers of two is
 * divided into HISTOGRAM_STEPS buckets. */
static size_t bucket_of(uint64_t ns)
{
    if (ns < HISTOGRAM_STEPS) {
        return (size_t)ns;
    }
    /* The highest set bit selects the power of two, and the 5 bits below it select the bucket
     * within that power. `ns` is at least 32 here, so those 5 bits exist. */
    unsigned top = 63u - (unsigned)__builtin_clzll(ns);
    return (size_t)(top - 4) * HISTOGRAM_STEPS +
           (size_t)((ns >> (top - 5)) & (HISTOGRAM_STEPS - 1));
}

/* Returns the lower bound of a bucket, in microseconds. */
static double bucket_us(size_t bucket)
{
    /* The buckets form rows of HISTOGRAM_STEPS. In rows 0 and 1, each bucket is 1 ns wide. The
     * width then doubles with each row. */
    uint64_t power = bucket / HISTOGRAM_STEPS, step = bucket % HISTOGRAM_STEPS;
    uint64_t ns = power == 0 ? step : (HISTOGRAM_STEPS + step) << (power - 1);
    return (double)ns / 1000.0;
}

/* Records one duration, given in nanoseconds. */
void histogram_add(struct histogram *h, uint64_t ns)
{
    h->buckets[bucket_of(ns)]++;
    h->count++;
}

/* Returns the latency in microseconds at a quantile from 0 to 1, or 0 if there are no samples. */
double histogram_us(const struct histogram *h, double quantile)
{
    uint64_t want = (uint64_t)((double)h->count * quantile), seen = 0;
    for (size_t i = 0; i < sizeof h->buckets / sizeof h->buckets[0]; i++) {
        seen += h->buckets[i];
        if (seen > want) {
            return bucket_us(i);
        }
    }
    return 0;
}

/* Returns the number of samples in row `power` of the histogram. A row consists of HISTOGRAM_STEPS
 * consecutive buckets. */
static uint64_t power_count(const struct histogram *h, size_t power)
{
    uint64_t n = 0;
    for (size_t i = 0; i < HISTOGRAM_STEPS; i++) {
        n += h->buckets[power * HISTOGRAM_STEPS + i];
    }
    return n;
}

/* Prints one line for each non-empty row of buckets, with the row's upper bound, its number of
 * samples, and a bar that is scaled to the largest row. */
void histogram_print(const struct histogram *h, FILE *out)
{
    uint64_t largest = 1;
    for (size_t row = 0; row < 63; row++) {
        largest = power_count(h, row) > largest ? power_count(h, row) : largest;
    }
    for (size_t row = 0; row < 63; row++) {
        uint64_t n = power_count(h, row);
        if (n > 0) {
            int bar = 1 + (int)(n * (BAR_CHARS - 1) / largest);
            (void)fprintf(out, "under %10.0f us  %10llu  %.*s\n",
                          bucket_us((row + 1) * HISTOGRAM_STEPS), (unsigned long long)n, bar,
                          "##################################################");
        }
    }
}

/* Appends a JSON list with a pair [upper bound in microseconds, number of samples] for each
 * non-empty row of buckets. */
void histogram_json(const struct histogram *h, struct buf *out)
{
    buf_put_u8(out, '[');
    for (size_t row = 0; row < 63; row++) {
        uint64_t n = power_count(h, row);
        if (n > 0) {
            json_put_comma(out);
            buf_printf(out, "[%.0f,%llu]", bucket_us((row + 1) * HISTOGRAM_STEPS),
                       (unsigned long long)n);
        }
    }
    buf_put_u8(out, ']');
}
