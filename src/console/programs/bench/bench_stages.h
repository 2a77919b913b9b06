/* Per-stage timing for `usher bench --stages`. */
#ifndef USHER_CONSOLE_BENCH_STAGES_H
#define USHER_CONSOLE_BENCH_STAGES_H

#include <stdio.h>

#include "console/client/client.h"

struct bench_stages;

/* Connects to every node and starts its measurement. On error, *out is NULL. */
int bench_stages_begin(struct client *client, const struct client_options *o,
                       struct bench_stages **out, struct error *e);
/* Fetches the measurements from every node. */
int bench_stages_end(struct bench_stages *s, struct error *e);
void bench_stages_print(const struct bench_stages *s, uint64_t requests, FILE *out);
void bench_stages_json(const struct bench_stages *s, uint64_t requests, struct buf *out);
void bench_stages_free(struct bench_stages *s);

#endif
