/* Finds where two archives of one cluster part ways. They do if the cluster was put back from a
 * copy, and has then used the same log indices for other entries. */
#ifndef USHER_CLUSTER_ARCHIVE_COMPARE_H
#define USHER_CLUSTER_ARCHIVE_COMPARE_H

#include "cluster/recovery/archive_restore.h"

/* Each number is a log index, or 0 if there is no such entry. */
struct archive_comparison {
    uint64_t last;      /* The last entry of `theirs`. */
    uint64_t differing; /* The first entry that both have, with different contents. */
    uint64_t common;    /* The last entry before that one which both have. */
    uint64_t changed;   /* The last entry of `theirs` with a client's change. */
    bool is_damaged;    /* Some of `theirs` cannot be read. */
};

/* Compares the log files of a cluster in two archives. What cannot be read counts as absent. The
 * call blocks, and needs 24 bytes for each entry of `ours` from the start of `theirs` on. */
struct archive_comparison archive_compare(const struct archive *ours, const struct archive *theirs,
                                          uint64_t cluster_id);
/* Compares the folders of one archive that have files of point.cluster_id. Appends a JSON array
 * with an object for each: its `name`, and in `earlier` its `differing` and `common` with each
 * folder before it. The call blocks. It begins shortly before the point, and reads older log files
 * only of folders that differ. */
void archive_compare_folders(const struct archive *a, struct restore_point point, struct buf *out);

#endif
