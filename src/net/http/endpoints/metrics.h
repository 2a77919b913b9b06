/* Counts the outcomes and durations of requests for Prometheus. It listens to the service, so it
 * covers every interface: RESP, HTTP, the console and scripts. */
#ifndef USHER_NET_HTTP_METRICS_H
#define USHER_NET_HTTP_METRICS_H

#include "service/service.h"

struct metrics;

/* Creates empty metrics. Returns NULL if out of memory. */
struct metrics *metrics_new(void);
/* Frees the metrics. Call it only after the service has closed. */
void metrics_free(struct metrics *m);
/* Subscribes the metrics to the service's notifications. */
void metrics_listen(struct metrics *m, struct service *s);
/* Registers a callback that appends further metrics, replacing any earlier callback. The names of
 * those metrics must be unique. */
void metrics_add(struct metrics *m, void (*write)(void *arg, struct buf *out), void *arg);
/* Appends all metrics in the Prometheus text format. */
void metrics_write(const struct metrics *m, struct buf *out);

#endif
