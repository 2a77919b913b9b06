/* The parts of `usher bench`: the latency histogram, the load generator and per-stage timing. */
#ifndef USHER_CONSOLE_BENCH_LOAD_H
#define USHER_CONSOLE_BENCH_LOAD_H

#include <stdbool.h>

#include "base/error.h"
#include "console/programs/bench/histogram.h"

#define BENCH_SEATS_PER_EVENT 20000
#define BENCH_SEATS_PER_ROW   100
#define BENCH_VERB_WORDS      3

enum bench_mode { BENCH_BOOK, BENCH_HOLD, BENCH_HOT, BENCH_SEATS };

struct bench_connection;

/* A load run. The caller zeroes it and sets the fields up to `progress`. */
struct bench_load {
    enum bench_mode mode;
    /* Arguments before the event name; unused ones are empty. */
    struct span verb[BENCH_VERB_WORDS];
    const char *user, *password; /* Credentials, or NULL for none. */
    const char *run;             /* Run ID of up to 32 bytes, used in event names (bench-RUN-1). */
    size_t clients;
    size_t batch;               /* Requests per BATCH, or 1 to send them individually. */
    size_t pipeline;            /* Requests or batches in flight on each connection. */
    uint64_t requests, seconds; /* Limits of the run, which stops at the first one reached. */
    bool progress;              /* Whether to update a progress line on stderr every second. */

    uint64_t sent, refused, failed;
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
void bench_load_free(struct bench_load *b);

uint64_t bench_now_ns(void);

#endif
