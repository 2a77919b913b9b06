/* The parts of `usher bench`: the latency histogram, the load generator and per-stage timing. */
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

struct histogram {
    uint64_t count; /* Total number of samples. */
    uint64_t buckets[64 * HISTOGRAM_STEPS];
};

void histogram_add(struct histogram *h, uint64_t ns);
/* Returns the latency in microseconds at the given quantile (0 to 1), or 0 if there are no
 * samples. */
double histogram_us(const struct histogram *h, double quantile);
/* Prints one line for each non-empty range of latencies, with the range's upper bound in
 * microseconds, its number of samples and a bar. The upper bounds are 2^k nanoseconds, so each is
 * twice the previous one. */
void histogram_print(const struct histogram *h, FILE *out);
/* Appends a JSON list with one [upper bound in microseconds, count] pair for each non-empty range
 * of latencies. The upper bounds are 2^k nanoseconds, so each is twice the previous one. */
void histogram_json(const struct histogram *h, struct buf *out);

/* ---- The load generator (bench_load.c) ---- */

#define BENCH_SEATS_PER_EVENT 20000
#define BENCH_SEATS_PER_ROW   100
#define BENCH_VERB_WORDS      3

enum bench_mode { BENCH_BOOK, BENCH_HOLD, BENCH_HOT, BENCH_SEATS };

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

/* ---- Per-stage timing for --stages (bench_stages.c) ---- */

struct bench_stages;

/* Connects to every node, and makes each one start measuring how long the stages of request
 * processing take. On error, *out is NULL. */
int bench_stages_begin(struct client *client, const struct client_options *o,
                       struct bench_stages **out, struct error *e);
/* Fetches the measurements from every node. */
int bench_stages_end(struct bench_stages *s, struct error *e);
/* Prints a table with one column per node and one row per measurement, in microseconds. A
 * processing stage shows the CPU time and the elapsed time per request. A wait shows its average
 * duration. The last row is the percentage of time in which each node was idle. */
void bench_stages_print(const struct bench_stages *s, uint64_t requests, FILE *out);
/* Appends a JSON array with one object per node. Each object has the node's idle fraction, its time
 * per request in each processing stage, and the average time that a request waits for evaluation,
 * for the commit and for the disk. */
void bench_stages_json(const struct bench_stages *s, uint64_t requests, struct buf *out);
/* Closes the connections to the measured nodes and frees `s`, which may be NULL. */
void bench_stages_free(struct bench_stages *s);

#endif
