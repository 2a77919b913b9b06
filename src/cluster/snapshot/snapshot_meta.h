/* ---- Snapshot metadata: the configuration as of the snapshot's index (snapshot_meta.c) ------- */
#ifndef USHER_CLUSTER_SNAPSHOT_META_H
#define USHER_CLUSTER_SNAPSHOT_META_H

#include "base/buf.h"
#include "base/error.h"

/* Appends snapshot metadata to `b`. `conf` is the encoded configuration of the entry at
 * conf_index. */
void snapshot_meta_put(struct buf *b, uint64_t conf_index, const void *conf, size_t len);
/* Decodes snapshot metadata, and points *conf into `meta`. Returns ERR_CORRUPT if it is
 * malformed. */
int snapshot_meta_get(struct span meta, uint64_t *conf_index, struct span *conf, struct error *e);

#endif
