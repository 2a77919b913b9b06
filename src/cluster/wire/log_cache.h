/* The in-memory copy of the Raft log. It holds every entry that compaction has not removed,
 * without gaps.
 *
 * libraft keeps only the terms of entries, so their contents are stored here. Payloads are
 * reference-counted, which lets the cache, a pending disk write and the caller share one without
 * copying. Use it only on the event loop thread. */
#ifndef USHER_CLUSTER_LOG_CACHE_H
#define USHER_CLUSTER_LOG_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"

/* A reference-counted block of memory that holds the bytes of one or more entries. */
struct log_payload {
    unsigned refs;
    bool of_raft; /* If true, `base` is freed with raft_free(), otherwise with mem_free(). */
    void *base;
};

/* Takes ownership of a block from raft_malloc(), and returns it as a payload with one reference.
 * Aborts the process if memory runs out, because the log cannot skip an entry. */
struct log_payload *payload_of_raft(void *base);
/* Takes over the memory of `b`, and returns it as a payload with one reference. `b` is left empty.
 * Aborts the process if memory runs out. */
struct log_payload *payload_of_buf(struct buf *b);
struct log_payload *payload_ref(struct log_payload *p);
void payload_unref(struct log_payload *p); /* Releases one reference. `p` may be NULL. */

struct log_entry {
    uint64_t term;
    const void *data;
    size_t len;
    struct log_payload *payload;
    uint8_t type; /* An enum raft_entry_type. */
};

struct log_cache {
    struct log_entry *slots; /* A ring buffer of `cap` entries. */
    size_t cap, front, count;
    uint64_t first; /* Index of the oldest entry. The newest is first + count - 1. */
    uint64_t bytes; /* Total length of all entries in the cache. */
    uint64_t snapshot_index, snapshot_term;
};

void log_cache_init(struct log_cache *l); /* Initializes an empty log whose next index is 1. */
void log_cache_free(struct log_cache *l);
/* Discards all entries in favor of a snapshot at `index`. The next entry gets index + 1. */
void log_cache_restart(struct log_cache *l, uint64_t index, uint64_t term);
/* Sets the index of the next entry of an empty log. This is needed at startup, when the entries on
 * disk may begin before the snapshot's index. */
void log_cache_begin(struct log_cache *l, uint64_t first);
/* Returns the last index, or 0 if there is neither an entry nor a snapshot. */
uint64_t log_cache_last(const struct log_cache *l);
/* Appends an entry and takes over the reference in e->payload. */
void log_cache_append(struct log_cache *l, const struct log_entry *e);
/* Returns the entry at `index`, or NULL if it is not in memory. The pointer is valid until the
 * cache changes. */
const struct log_entry *log_cache_get(const struct log_cache *l, uint64_t index);
/* Returns the term of the entry at `index`, or 0 if it is unknown. The term of the snapshot's last
 * entry stays known after that entry has been removed. */
uint64_t log_cache_term(const struct log_cache *l, uint64_t index);
/* Removes the entry at `index` and all later ones. */
void log_cache_truncate(struct log_cache *l, uint64_t index);
/* Records that a snapshot covers the log up to `index`, and removes the entries up to and including
 * `drop_to`. */
void log_cache_snapshot(struct log_cache *l, uint64_t index, uint64_t term, uint64_t drop_to);

#endif
