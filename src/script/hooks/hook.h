/* Builds hook payloads as JSON, for both Lua handlers and the C API. */
#ifndef USHER_SCRIPT_HOOK_H
#define USHER_SCRIPT_HOOK_H

#include "base/buf.h"
#include "store/store.h"

/* Appends the payload of on("commit") to `out` as one JSON object, or nothing if the entry cannot
 * be decoded. Call it only from cluster_events.committed, with a non-empty entry. */
void hook_commit_json(struct store *store, uint64_t index, uint64_t term, struct span entry,
                      struct buf *out);

#endif
