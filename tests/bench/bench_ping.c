/* Sends PING to a local node with the clients of `usher bench`, and prints the rate and latency as
 * JSON. No command can be faster than this empty round trip.
 *
 *     bench_ping ADDRESS CLIENTS PIPELINE BATCH SECONDS */
#include <stdio.h>
#include <stdlib.h>

#include "console/programs/bench/bench_load.h"

int main(int argc, char **argv)
{
    if (argc != 6) {
        (void)fputs("usage: bench_ping ADDRESS CLIENTS PIPELINE BATCH SECONDS\n", stderr);
        return 2;
    }
    struct bench_load load = {
        .mode = BENCH_VERB,
        .verb = { span_of("PING") },
        .run = "",
        .clients = strtoul(argv[2], NULL, 10),
        .pipeline = strtoul(argv[3], NULL, 10),
        .batch = strtoul(argv[4], NULL, 10),
        .requests = UINT64_MAX,
        .seconds = strtoul(argv[5], NULL, 10),
    };
    struct error e;
    error_clear(&e);
    bool ran = bench_load_connect(&load, argv[1], &e) == 0 && bench_load_run(&load, &e) == 0;
    bench_load_free(&load);
    if (!ran || load.failed > 0) {
        (void)fprintf(stderr, "bench_ping: %s\n", ran ? load.first_failure : e.message);
        return 1;
    }
    (void)printf("{\"mode\":\"ping\",\"clients\":%zu,\"batch\":%zu,\"requests\":%llu,"
                 "\"per_second\":%.0f,\"p50_us\":%.1f,\"p99_us\":%.1f}\n",
                 load.clients, load.batch, (unsigned long long)load.latency.count,
                 (double)load.latency.count * 1e9 / (double)(load.end_ns - load.begin_ns),
                 histogram_us(&load.latency, 0.5), histogram_us(&load.latency, 0.99));
    return 0;
}
