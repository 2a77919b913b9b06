/* Exports the result of `doctor --sales` as the metric usher_sales_blocked. */
#ifndef USHER_NODE_SALES_METRIC_H
#define USHER_NODE_SALES_METRIC_H

#include "service/service.h"

struct sales_metric;

/* Returns NULL if out of memory. The other functions accept NULL. */
struct sales_metric *sales_metric_new(struct env *env, struct service *service);
/* Appends the latest result in the Prometheus text format. There is none at the first call, because
 * the check runs in the background, and only while this function is called regularly. */
void sales_metric_write(struct sales_metric *m, struct buf *out);
/* Ends the checks. Call it before the scripts halt. */
void sales_metric_stop(struct sales_metric *m);
void sales_metric_free(struct sales_metric *m);

#endif
