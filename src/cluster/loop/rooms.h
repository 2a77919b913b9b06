/* ---- Opening and closing all submodules (submodules.c) --------------------------------------- */
#ifndef USHER_CLUSTER_ROOMS_H
#define USHER_CLUSTER_ROOMS_H

#include "cluster/core/state.h"

/* Allocates the private state of every submodule. c->env must be set. The caller must call
 * submodules_close() even if this returns ERR_NOMEM. */
int rooms_open(struct cluster *c);
void rooms_close(struct cluster *c);

#endif
