/* Runs the load of `usher bench` against a local Redis, using a function from
 * redis_functions.lua. Prints the rate and latency as JSON.
 *
 *     bench_redis PORT CLIENTS PIPELINE SECONDS FUNCTION */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "console/programs/bench/bench_load.h"

#define REQUESTS_MAX 3000000

int main(int argc, char **argv)
{
    if (argc != 6) {
        (void)fputs("usage: bench_redis PORT CLIENTS PIPELINE SECONDS FUNCTION\n", stderr);
        return 2;
    }
    char address[64], run[24];
    (void)snprintf(address, sizeof address, "localhost:%s", argv[1]);
    (void)snprintf(run, sizeof run, "%d", (int)getpid());
    struct bench_load load = {
        .mode = BENCH_BOOK,
        .verb = { span_of("FCALL"), span_of(argv[5]), span_of("1") },
        .run = run,
        .clients = strtoul(argv[2], NULL, 10),
        .pipeline = strtoul(argv[3], NULL, 10),
        .batch = 1,
        .requests = REQUESTS_MAX,
        .seconds = strtoul(argv[4], NULL, 10),
    };
    struct error e;
    error_clear(&e);
    bool ran = bench_load_connect(&load, address, &e) == 0 && bench_load_run(&load, &e) == 0;
    bench_load_free(&load);
    if (!ran || load.failed + load.rejected > 0) {
        (void)fprintf(stderr, "bench_redis: not all seats were booked: %s\n",
                      ran ? load.first_failure : e.message);
        return 1;
    }
    (void)printf("{\"mode\":\"redis\",\"clients\":%zu,\"pipeline\":%zu,\"requests\":%llu,"
                 "\"per_second\":%.0f,\"p50_us\":%.1f,\"p99_us\":%.1f}\n",
                 load.clients, load.pipeline, (unsigned long long)load.latency.count,
                 (double)load.latency.count * 1e9 / (double)(load.end_ns - load.begin_ns),
                 histogram_us(&load.latency, 0.5), histogram_us(&load.latency, 0.99));
    return 0;
}
