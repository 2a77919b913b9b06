/* Rebuilds the state of a past moment from a log archive. This works offline, blocks, and does not
 * change the archive. The folders of several nodes are combined, so one fills the gaps of
 * another. */
#ifndef USHER_CLUSTER_ARCHIVE_RESTORE_H
#define USHER_CLUSTER_ARCHIVE_RESTORE_H

#include "cluster/recovery/restore.h"

/* The point to restore to. A log entry is restored if its index is at most `index` and its time is
 * at most `time_ms`. An unused limit is UINT64_MAX. */
struct restore_point {
    uint64_t index, time_ms;
};

struct archive;

/* Lists the files in `dir` and in its direct subfolders. `keys` must outlive the archive. */
int archive_open(struct env *env, const char *dir, const char *const *keys, struct archive **out,
                 struct error *e);
void archive_free(struct archive *a); /* `a` may be NULL. */

/* Loads the state as of `until` into *store, and describes it in result->head. It starts from the
 * backup `file`, or from a backup in the archive if `file` is NULL. It fails if the archive lacks
 * an entry that it needs. The caller must free *store, even after an error. */
int archive_load(struct archive *a, const char *file, struct restore_point until,
                 struct restore_result *result, struct store **store, struct error *e);
/* Loads the newest state that the archive has for a cluster, after archive_load() has loaded an
 * earlier state. `restored` is the header that archive_load() produced, and `file` is the same
 * backup file as in that call, or NULL. After an error, *store is NULL or holds the newest state
 * that could be reached. */
int archive_load_newest(struct archive *a, const char *file, const struct backup_head *restored,
                        struct restore_result *result, struct store **store, struct error *e);

#endif
