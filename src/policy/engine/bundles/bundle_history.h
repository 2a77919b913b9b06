/* Records the name of each retained policy version and, for a rollback, the version that it
 * restored.
 *
 * The store keeps only a version's files and author. These extra details live in the cluster record
 * "policy-history" (docs/internals/storage-formats.md), so data written by older releases still
 * opens and simply lacks them. */
#ifndef USHER_POLICY_BUNDLE_HISTORY_H
#define USHER_POLICY_BUNDLE_HISTORY_H

#include "store/store.h"

#define HISTORY_RECORD "policy-history"

struct history_entry {
    uint32_t version;
    int64_t restored; /* The version that a rollback restored, or -1 for a normal deployment. */
    struct span name; /* The name that the policy declares. */
};

/* Looks up a version. Returns false if it has no entry. out->name points into the store. */
bool history_find(const struct store *s, uint32_t version, struct history_entry *out);

/* Writes to `out` the history record with `add` appended and the versions that are no longer
 * retained removed. A name that is too long or not UTF-8 is stored as empty. Sets out->failed if
 * memory runs out. */
void history_with(const struct store *s, const struct history_entry *add, struct buf *out);

#endif
