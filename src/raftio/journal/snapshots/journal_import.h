/* Imports a complete snapshot into the data directory of a stopped node, to restore a backup. */
#ifndef USHER_RAFTIO_JOURNAL_IMPORT_H
#define USHER_RAFTIO_JOURNAL_IMPORT_H

#include "raftio/journal/journal.h"

/* Callback that provides the next part of a snapshot's payload. It sets *len to 0 at the end. */
typedef int (*journal_import_next)(void *arg, const uint8_t **data, size_t *len, struct error *e);

/* Writes a complete snapshot file durably, to restore a backup. This call blocks, and must come
 * directly after journal_open(). When the node next starts, its log continues after the
 * snapshot. */
int journal_import_snapshot(struct journal *j, uint64_t index, uint64_t term, struct span meta,
                            journal_import_next next, void *arg, struct error *e);

#endif
