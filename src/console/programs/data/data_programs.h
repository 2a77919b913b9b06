/* The C parts of `usher check` and `usher restore`. */
#ifndef USHER_CONSOLE_DATA_PROGRAMS_H
#define USHER_CONSOLE_DATA_PROGRAMS_H

#include "base/buf.h"
#include "base/error.h"
#include "cluster/recovery/archive_restore.h"

struct restore_options {
    const char *dir, *address;
    const char *file;        /* The backup, or NULL to use one from the archive. */
    const char *until;       /* The value of --until, or NULL to restore only `file`. */
    const char *archive;     /* The archive's directory. It is required if `until` is set. */
    const char *const *keys; /* NULL-terminated decryption keys, from the setting `backup_key`. */
    const char *cluster;     /* The value of --cluster, or NULL. */
    const char *find;        /* The words of --find, or NULL to restore. `until` is then set. */
    bool closed, dry_run;
    bool is_temporary; /* The archive is deleted afterwards, so nothing can be carried over. */
};
/* Parses o->until and o->cluster into the zeroed `until`. Returns 0 or ERR_BADARG. */
int restore_parse_point(const struct restore_options *o, struct restore_point *until,
                        struct error *e);
/* Creates a data directory at o->dir from a backup, and appends a summary to `json`. A node that
 * starts with that directory is the first member of a new cluster. With o->find, it appends the
 * matching commands instead. After an error, nothing has changed. */
int restore_run(const struct restore_options *o, struct restore_point until,
                struct restore_result *result, struct buf *json, struct error *e);

#endif
