/* Rebuilds the state of a past moment from a log archive. This works offline, blocks, and does not
 * change the archive. The folders of several nodes are combined, so one fills the gaps of
 * another. */
#ifndef USHER_CLUSTER_ARCHIVE_RESTORE_H
#define USHER_CLUSTER_ARCHIVE_RESTORE_H

#include "cluster/recovery/restore.h"

/* The last entry to include is the newest one with at most this index and at most this time. A
 * limit that does not apply is UINT64_MAX. */
struct restore_point {
    uint64_t index, time_ms;
};

struct archive;

/* Lists the files in `dir` and in its direct subfolders. `keys` must outlive the archive. */
int archive_open(struct env *env, const char *dir, const char *const *keys, struct archive **out,
                 struct error *e);
void archive_free(struct archive *a); /* `a` may be NULL. */

/* Loads the state at `until`. It starts from the backup `file` or, if that is NULL, from a base in
 * the archive. result->head then describes that state. It fails if the archive lacks an entry up to
 * that point. The caller must free *store, even after an error. */
int archive_load(struct archive *a, const char *file, struct restore_point until,
                 struct restore_result *result, struct store **store, struct error *e);
/* Loads the newest state that the archive has of the cluster that `file` or archive_load() has
 * restored as `restored`. If it fails, *store is NULL or the newest state that it could reach. */
int archive_load_newest(struct archive *a, const char *file, const struct backup_head *restored,
                        struct restore_result *result, struct store **store, struct error *e);

#endif
