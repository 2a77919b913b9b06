/* Rebuilds the state at a past moment from a log archive. The functions work without a running
 * cluster, do blocking I/O, and do not change the archive. They combine the folders of several
 * nodes, so an entry that is missing from one folder can come from another. */
#ifndef USHER_CLUSTER_ARCHIVE_RESTORE_H
#define USHER_CLUSTER_ARCHIVE_RESTORE_H

#include "cluster/recovery/archive_files.h"
#include "cluster/recovery/restore.h"

/* The point to restore to. A log entry is restored if its index is at most `index` and its time is
 * at most `time_ms`. An unused limit is UINT64_MAX. */
struct restore_point {
    uint64_t index, time_ms;
    uint64_t cluster_id; /* 0 for the cluster with the newest backup before the point. */
};

struct archive;

/* Opens a backup archive, which consists of the files in `dir` and in its direct subfolders. `keys`
 * lists the decryption keys, and must stay valid until archive_free(). */
int archive_open(struct env *env, const char *dir, const char *const *keys, struct archive **out,
                 struct error *e);
void archive_free(struct archive *a); /* `a` may be NULL. */
/* Returns the files, which `a` owns. Those of one folder are adjacent. */
const struct archive_list *archive_files(const struct archive *a);
/* Forgets the files of a cluster, except those in the folders `names`, which are results of
 * archive_folder_name() with slashes between them. */
void archive_keep_folders(struct archive *a, uint64_t cluster_id, const char *names);

struct archived_cluster {
    uint64_t id;
    uint64_t first_index, first_ms; /* Of the cluster's oldest file. */
};
/* Advances *cluster to the archive's next cluster in the order of IDs, or returns false at the end.
 * Zero it to get the first. */
bool archive_next_cluster(const struct archive *a, struct archived_cluster *cluster);

struct archive_walk {
    uint64_t cluster_id;
    uint64_t first;      /* Earlier entries are left out. */
    bool repeats_copies; /* Whether an entry is passed once for each file that has it. */
    archive_entry_cb cb;
    void *arg;
    const char *folder; /* The `folder` of the only files to read, or NULL for all. */
};
/* Calls walk->cb for the archived entries of a cluster, oldest first, and skips gaps. Continues
 * after an unreadable file, and returns the first such error. */
int archive_walk(const struct archive *a, const struct archive_walk *walk, struct error *e);

/* Returns true if more than one cluster has the point `until`, and the one that archive_load()
 * would choose was not restored or recovered after the others. */
bool archive_is_ambiguous(const struct archive *a, struct restore_point until);
/* Returns the cluster of the backup from which a restore to `until` would start, or 0 if there is
 * no such backup. */
uint64_t archive_first_base(const struct archive *a, struct restore_point until,
                            bool *needs_other_key);

/* Loads a backup into *store, and applies the archived log entries up to the restore point `until`.
 * The backup is `file`, or one from the archive if `file` is NULL. result->head describes the
 * resulting state. Fails if a required entry is missing from the archive. The caller must free
 * *store, even after an error. */
int archive_load(struct archive *a, const char *file, struct restore_point until,
                 struct restore_result *result, struct store **store, struct error *e);
/* Like archive_load(), but loads the newest archived state of the cluster. Call it after
 * archive_load(). Pass that call's result->head as `restored`, which identifies the cluster, and
 * pass the same `file`, which may be NULL. After an error, *store is NULL or holds the newest state
 * that could be reached. */
int archive_load_newest(struct archive *a, const char *file, const struct backup_head *restored,
                        struct restore_result *result, struct store **store, struct error *e);

#endif
