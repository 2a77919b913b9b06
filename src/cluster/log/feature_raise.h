/* ---- Raising the feature level (feature_raise.c) --------------------------------------------- */
#ifndef USHER_CLUSTER_FEATURE_RAISE_H
#define USHER_CLUSTER_FEATURE_RAISE_H

#include "cluster/core/state.h"

void feature_raise_run(struct cluster *c);

#endif
