/* Reads a stopped node's data directory without modifying it, for `usher check` and similar tools.
 *
 * The inspection locks and lists the directory. Then it reads the node's identity, the vote files,
 * the file `mark` (which records how far the log is synced), the log segments and every block of
 * every snapshot. It continues after damage where possible, and records each finding as an error
 * with the file, the offset and a hint. */
#ifndef USHER_RAFTIO_JOURNAL_INSPECT_H
#define USHER_RAFTIO_JOURNAL_INSPECT_H

#include "raftio/journal/journal.h"

/* Maximum number of damage reports that an inspection records. The first few are enough for a
 * diagnosis. */
#define INSPECT_DAMAGE_MAX 8

struct inspected_snapshot {
    uint64_t index, term, bytes; /* `bytes` is 0 if the file is unreadable. */
    bool whole;
};

struct journal_inspection {
    /* The identity, vote and log entries, as far as they could be read. The inspection owns the
     * entries. */
    struct journal_recovery found;
    bool has_identity, has_votes, has_log;
    int vote_bad; /* Index of the damaged vote file if only one is damaged, or -1. */
    uint64_t mark_segment, mark_offset;
    size_t segments;
    uint64_t log_bytes;                   /* Total size of the entries' records. */
    struct inspected_snapshot *snapshots; /* Oldest first. */
    size_t snapshots_count;
    size_t unfinished; /* Number of *.part files, which the next start deletes. */
    struct buf others; /* NUL-terminated names of files that Usher does not recognize. */
    struct error damage[INSPECT_DAMAGE_MAX];
    size_t damage_count;
    /* Private fields. */
    struct env *env;
    struct journal *j;
};

/* Inspects the data directory `dir` without changing it. Damage is recorded in out->damage and is
 * not an error. Returns ERR_CONFLICT if a running node has locked the directory, ERR_NOTFOUND if it
 * is not a data directory, ERR_IO if it cannot be listed, ERR_NOPERM or ERR_NOMEM. Always call
 * journal_inspection_free() afterward. */
int journal_inspect(struct env *env, const char *dir, struct journal_inspection *out,
                    struct error *e);
void journal_inspection_free(struct journal_inspection *inspection);
/* The result is valid until the inspection is freed. */
const char *journal_inspection_dir(const struct journal_inspection *inspection);
/* Durably changes the address in the identity file, which the inspection must have found. */
int journal_inspection_set_address(struct journal_inspection *inspection, const char *address,
                                   struct error *e);
/* Returns true if the read error `rc` means that a file is damaged. */
bool journal_inspection_is_damage(int rc);
/* Adds the error `e` to the inspection's list of damage, unless that list is full. Callers use this
 * for their own further checks, such as loading the state. */
void journal_inspection_damaged(struct journal_inspection *inspection, const struct error *e);
/* Opens one of the inspected snapshots for reading, like journal_snapshot_open(). */
int journal_inspect_snapshot(struct journal_inspection *inspection,
                             const struct inspected_snapshot *s,
                             struct journal_snapshot_reader **out, struct buf *meta,
                             struct error *e);

#endif
