/* Lists how a cluster's newest archived state differs from its state at a restore point.
 * lua/features/backups/node/plan.lua decides what becomes of the items. */
#ifndef USHER_CLUSTER_LATER_CHANGES_H
#define USHER_CLUSTER_LATER_CHANGES_H

#include "cluster/recovery/archive_restore.h"

struct later_source {
    const char *archive;
    const char
        *file; /* A backup to start from if the archive has none that is old enough, or NULL. */
    const char *folders; /* For archive_keep_folders(), or NULL to read all. */
    const char *const *keys;
    /* An order's item also has both values of the key that consists of this text and the order's
     * ID, even if they are equal. It may be NULL. */
    const char *order_prefix;
    uint64_t cluster_id, index;
};

/* Appends the differences to `out`, as one JSON object per line. The first line describes the
 * archive's end, and has the member `incomplete` if later entries are damaged or missing. The call
 * blocks, needs memory for both states, and may run on a worker thread. */
int later_changes_read(struct env *env, const struct later_source *from, struct buf *out,
                       struct error *e);

#endif
