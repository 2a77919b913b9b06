/* Exports the metrics that commands compute: usher_sales_blocked, and those of plugins and rules.
 */
#ifndef USHER_NODE_POLLED_METRICS_H
#define USHER_NODE_POLLED_METRICS_H

#include "service/service.h"

struct polled_metrics;

/* Returns NULL if out of memory. The other functions accept NULL. */
struct polled_metrics *polled_metrics_new(struct env *env, struct service *service);
/* Appends the latest result in the Prometheus text format. There is none at the first call, because
 * the commands run in the background, and only while this function is called regularly. */
void polled_metrics_write(struct polled_metrics *m, struct buf *out);
/* Ends the commands. Call it before the scripts halt. */
void polled_metrics_stop(struct polled_metrics *m);
void polled_metrics_free(struct polled_metrics *m);

#endif
