/* ---- Rejecting data and peers of an incompatible feature level (feature.c) ------------------- */
#ifndef USHER_CLUSTER_FEATURE_CHECK_H
#define USHER_CLUSTER_FEATURE_CHECK_H

#include "cluster/core/feature.h"
#include "cluster/core/state.h"

/* Returns the highest feature level that this binary supports. */
uint32_t feature_own(const struct cluster *c);
uint32_t feature_of_store(const struct store *s);

/* These two functions return ERR_CONFLICT, with a hint to upgrade, if the data needs a newer
 * binary. */
int feature_check_store(const struct cluster *c, const struct store *s, struct error *e);
int feature_check_entry(const struct cluster *c, uint64_t index, const void *data, size_t len,
                        struct error *e);
/* Returns ERR_CONFLICT if the peer's binary is too old for the cluster's feature level. */
int feature_admit(const struct cluster *c, const struct transport_peer *peer, struct error *e);

#endif
