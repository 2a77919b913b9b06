/* ---- Transport callbacks (dispatch.c) -------------------------------------------------------- */
#ifndef USHER_CLUSTER_DISPATCH_H
#define USHER_CLUSTER_DISPATCH_H

#include "cluster/core/state.h"

int dispatch_open(struct cluster *c, struct error *e);

#endif
