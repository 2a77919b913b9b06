/* Lets a node's archive continue after its data has gone back to a snapshot that lacks no client's
 * change. The node will use the later log indices for other entries. */
#ifndef USHER_CLUSTER_ARCHIVE_REWIND_H
#define USHER_CLUSTER_ARCHIVE_REWIND_H

#include "cluster/recovery/archive_files.h"

struct log_end {
    uint64_t cluster_id;
    uint64_t index; /* The log's last entry. */
    /* The last entry with transactions, and the hash64() of its data. Both are 0 without one. */
    uint64_t write_index, write_hash;
};

/* Removes what follows `end` from the folder that `list` describes, and from `list`. It changes
 * nothing unless the folder continues that log, and all later entries can be read and are the
 * nodes' own. The call blocks, and fails only if a file cannot be changed. */
int archive_rewind(struct env *env, const char *const *keys, struct log_end end,
                   struct archive_list *list, struct error *e);

#endif
