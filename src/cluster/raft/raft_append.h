/* ---- Writing entries to this node's disk (raft_append.c) ------------------------------------- */
#ifndef USHER_CLUSTER_RAFT_APPEND_H
#define USHER_CLUSTER_RAFT_APPEND_H

#include "cluster/core/state.h"

/* Appends entries that libraft has accepted to the in-memory log and the journal. They replace any
 * existing entries from `index` onward. */
void persist_entries(struct cluster *c, uint64_t index, const struct raft_entry *entries, size_t n);

/* Returns the age of the oldest pending append, or 0 if none is pending. */
uint64_t appends_age_ms(const struct cluster *c);
/* Returns the first index of the oldest pending append, or 0 if none is pending. */
uint64_t appends_oldest(const struct cluster *c);
/* Returns the total size of all pending appends. */
uint64_t appends_bytes(const struct cluster *c);
/* Ensures that no pending append is reported to libraft, because its log has been discarded. */
void appends_forget(struct cluster *c);

#endif
