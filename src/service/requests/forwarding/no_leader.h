/* Explains why no leader can serve a request (no_leader.c). */
#ifndef USHER_SERVICE_NO_LEADER_H
#define USHER_SERVICE_NO_LEADER_H

#include "service/service_impl.h"

/* Returns whether this node is outside any cluster (bootstrapping, quarantined or removed), in
 * which case waiting for a leader cannot help. */
bool is_outside_cluster(const struct service *s);
/* Sets `e` to the reason why requests cannot be served now, with a hint on what to do. */
void error_no_leader(struct service *s, struct error *e);

#endif
