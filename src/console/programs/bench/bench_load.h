/* The C parts of `usher bench`: the latency histogram and the load generator. */
#ifndef USHER_CONSOLE_BENCH_LOAD_H
#define USHER_CONSOLE_BENCH_LOAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/buf.h"
#include "base/error.h"
#include "console/client/client.h"

/* A latency histogram with 32 buckets for each of 64 powers of two, as in Gil Tene's HdrHistogram.
 * Every value is accurate to 3%. It takes about 16 KiB and never allocates. */

#define HISTOGRAM_STEPS 32
#define HISTOGRAM_ROWS  64

struct histogram {
    uint64_t count; /* Total number of samples. */
    uint64_t buckets[HISTOGRAM_ROWS * HISTOGRAM_STEPS];
};

void histogram_add(struct histogram *h, uint64_t ns);
/* Returns the latency in microseconds at the given quantile (0 to 1), or 0 if there are no
 * samples. */
double histogram_us(const struct histogram *h, double quantile);
/* Returns the number of samples below 2^(row + 5) ns that are not in an earlier row. */
uint64_t histogram_row(const struct histogram *h, size_t row);

/* ---- The load generator (bench_load.c) ---- */

#define BENCH_SEATS_PER_EVENT 20000
#define BENCH_SEATS_PER_ROW   100
#define BENCH_VERB_WORDS      3

/* BENCH_VERB sends the verb without further arguments. */
enum bench_mode { BENCH_BOOK, BENCH_HOLD, BENCH_HOT, BENCH_SEATS, BENCH_VERB };

struct bench_connection;

/* The settings and results of one benchmark run. The caller zeroes the struct, and then sets the
 * fields from `mode` to `progress`. */
struct bench_load {
    enum bench_mode mode;
    /* The first words of each request: the command name and any fixed arguments. The event name is
     * appended after them. Unused elements are empty. */
    struct span verb[BENCH_VERB_WORDS];
    const char *user, *password; /* Credentials, or NULL for none. */
    const char *run;             /* Run ID of up to 32 bytes, used in event names (bench-RUN-1). */
    size_t clients;
    size_t batch;               /* Requests per BATCH, or 1 to send them individually. */
    size_t pipeline;            /* Requests or batches in flight on each connection. */
    uint64_t requests, seconds; /* Limits of the run, which stops at the first one reached. */
    bool progress;              /* Whether to update a progress line on stderr every second. */

    uint64_t sent, rejected, failed;
    char first_failure[200];
    struct histogram latency; /* Has one sample for each response. */
    uint64_t begin_ns, end_ns;
    int poll_fd;
    struct bench_connection *connections;
};

/* Connects all clients to one address. The caller must call bench_load_free() even on error. */
int bench_load_connect(struct bench_load *b, const char *address, struct error *e);
/* Sends requests until a limit is reached, then waits for all responses. Returns ERR_IO if a
 * connection is closed, or if responses are still missing 10 s after the time limit. */
int bench_load_run(struct bench_load *b, struct error *e);
/* Closes and frees the load generator's connections, but does not free `b` itself. */
void bench_load_free(struct bench_load *b);

uint64_t bench_now_ns(void);

#endif
