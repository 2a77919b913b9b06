/* Inspects a data directory by running the steps of journal_open.c on read-only files.
 *
 * The struct journal used here is never started. It only holds the state that those steps share. If
 * the lock file exists, it is locked so that no node can start meanwhile. A copy of a data
 * directory may have no lock file, and then none is created.
 *
 * Invariants
 *   1 No file is written, created or deleted.
 *   2 A read error counts as damage, just like wrong content.
 *   3 Damage to one kind of file does not hide damage to another. The exception is the identity
 *     file: it holds the node ID, without which the votes and the log cannot be verified. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "raftio/journal/journal_impl.h"

void journal_inspection_damaged(struct journal_inspection *inspection, const struct error *e)
{
    if (inspection->damage_count < INSPECT_DAMAGE_MAX) {
        inspection->damage[inspection->damage_count++] = *e;
    }
}

bool journal_inspection_is_damage(int rc) { return rc == ERR_CORRUPT || rc == ERR_IO; }

/* If `rc` means that a file is damaged, adds the error in `e` to the inspection's list of damage,
 * clears `e` and returns 0. Otherwise returns `rc`. */
static int note_damage(struct journal_inspection *inspection, int rc, struct error *e)
{
    if (journal_inspection_is_damage(rc)) {
        if (rc == ERR_IO) {
            journal_hint_disk(e);
        }
        journal_inspection_damaged(inspection, e);
        error_clear(e);
        return 0;
    }
    return rc;
}

bool inspect_add_snapshot(struct opening *o, uint64_t index, uint64_t term)
{
    struct journal_inspection *inspection = o->inspection;
    struct inspected_snapshot *grown =
        mem_realloc(inspection->snapshots, (inspection->snapshots_count + 1) * sizeof *grown);
    if (grown == NULL) {
        return false;
    }
    inspection->snapshots = grown;
    inspection->snapshots[inspection->snapshots_count++] =
        (struct inspected_snapshot){ .index = index, .term = term };
    return true;
}

void inspect_add_other(struct opening *o, const char *name)
{
    /* The fixed file names that Usher uses in a data directory (see
     * docs/internals/storage-formats.md). */
    static const char *const ours[] = {
        "identity",    "vote-0",       "vote-1",    "mark",     "lock",    "backups",   "files",
        "hooks",       "refused",      "refused.1", "webhooks", "purged",  "addresses", "crashes",
        "last-backup", "last-offsite", "machine",   "copy",     "commits", "standing",  "moved"
    };
    for (size_t i = 0; i < sizeof ours / sizeof ours[0]; i++) {
        if (strcmp(name, ours[i]) == 0) {
            return;
        }
    }
    /* Each name in the list keeps its terminating NUL, which separates it from the next. */
    buf_put(&o->inspection->others, name, strlen(name) + 1);
}

static int compare_snapshots(const void *a, const void *b)
{
    const struct inspected_snapshot *x = a, *y = b;
    return x->index != y->index ? (x->index > y->index) - (x->index < y->index)
                                : (x->term > y->term) - (x->term < y->term);
}

/* Reads a whole snapshot file in order to verify the checksum of every block. Sets s->bytes to the
 * number of payload bytes read. Sets s->whole to true if there was no error. Damage is recorded in
 * `inspection` rather than returned. */
static int read_snapshot(struct journal_inspection *inspection, struct inspected_snapshot *s,
                         struct error *e)
{
    struct journal_snapshot_reader *r = NULL;
    struct buf meta = BUF_INIT;
    uint8_t *piece = mem_alloc(SNAPSHOT_BLOCK_MAX);
    int rc = piece == NULL ? error_set(e, ERR_NOMEM, "out of memory while reading a snapshot")
                           : journal_inspect_snapshot(inspection, s, &r, &meta, e);
    /* Size of the last piece read, or 0 at the end of the file. It starts at 1 so that the loop is
     * entered. */
    size_t got = 1;
    while (rc == 0 && got > 0) {
        rc = journal_snapshot_read(r, piece, SNAPSHOT_BLOCK_MAX, &got, e);
        s->bytes += rc == 0 ? got : 0;
    }
    s->whole = rc == 0;
    journal_snapshot_close(r);
    buf_free(&meta);
    mem_free(piece);
    return note_damage(inspection, rc, e);
}

int journal_inspect_snapshot(struct journal_inspection *inspection,
                             const struct inspected_snapshot *s,
                             struct journal_snapshot_reader **out, struct buf *meta,
                             struct error *e)
{
    uint64_t bytes;
    return snapshot_open(inspection->env, inspection->j->dir, s->index, s->term, out, meta, &bytes,
                         e);
}

/* Reads the log segments and stores their entries in `inspection`. If the log is damaged, adds the
 * error to the inspection's list of damage. */
static int read_log(struct opening *o, struct journal_inspection *inspection)
{
    bool log_obsolete = false; /* True if the snapshot replaces the whole log. */
    int rc = load_segments(o);
    inspection->has_log = rc == 0;
    if (rc == 0) {
        rc = opening_check_snapshot(o, &log_obsolete);
    }
    inspection->segments = o->count - o->begin;
    inspection->found.first_index = o->replay.first_index;
    inspection->found.entries = o->replay.entries;
    inspection->found.entries_count = log_obsolete ? 0 : o->replay.entries_count;
    if (log_obsolete) {
        inspection->found.first_index = inspection->found.snapshot_index + 1;
    }
    for (size_t i = 0; i < inspection->found.entries_count; i++) {
        inspection->log_bytes += o->replay.sizes[i];
    }
    o->replay.entries = NULL; /* The inspection now owns the array. */
    return note_damage(inspection, rc, o->e);
}

/* Locks a data directory and checks its identity, votes, log and snapshots, without changing
 * them. */
static int inspect_files(struct opening *o, struct journal_inspection *inspection)
{
    struct journal *j = o->j;
    int rc = opening_lock(o, ENV_READ);
    if (rc == ERR_NOTFOUND) { /* Without a lock file, no node is running here. */
        error_clear(o->e);
        rc = 0;
    }
    if (rc == 0) {
        rc = opening_list(o);
    }
    if (rc == ERR_CONFLICT) { /* A running node holds the lock. */
        error_hint(o->e, "stop the node first, or query it with `usher health` or `usher status`");
    }
    if (rc != 0) {
        return rc;
    }
    if (!o->has_identity && o->count == 0 && inspection->snapshots_count == 0) {
        error_set(o->e, ERR_NOTFOUND, "%s is not the data directory of a node", j->dir);
        error_hint(o->e, "specify the directory that contains the file `identity`, by default "
                         "data/PROFILE/ADDRESS");
        return ERR_NOTFOUND;
    }
    if (inspection->snapshots_count > 1) {
        qsort(inspection->snapshots, inspection->snapshots_count, sizeof *inspection->snapshots,
              compare_snapshots);
    }
    inspection->unfinished = o->parts_count;
    rc = identity_read(j->env, j->dir, &j->identity, o->e);
    if (rc == ERR_NOTFOUND) {
        rc = journal_corrupt(o->e, j->dir, 0,
                             "the file \"identity\" is missing, but the directory contains data");
    }
    inspection->has_identity = rc == 0;
    inspection->found.identity = j->identity;
    /* note_damage() records a damaged file and returns 0, so that the inspection continues. */
    rc = note_damage(inspection, rc, o->e);
    j->slots.node_id = j->identity.node_id;
    if (rc == 0 && inspection->has_identity) {
        rc = slots_read(&j->slots, j->dir, o->e);
        inspection->has_votes = rc == 0;
        inspection->vote_bad = rc == 0 ? j->slots.vote_bad : -1; /* A file's index, or -1. */
        /* `current_vote` and `current_mark` are generic records of two numbers, `a` and `b`. */
        inspection->found.term = j->slots.current_vote.a;
        inspection->found.vote = j->slots.current_vote.b;
        uint64_t synced_position = j->slots.current_mark.a;
        inspection->mark_segment = position_segment(synced_position);
        inspection->mark_offset = position_offset(synced_position);
        rc = note_damage(inspection, rc, o->e);
        if (rc == 0) {
            rc = read_log(o, inspection);
        }
    }
    for (size_t i = 0; i < inspection->snapshots_count && rc == 0; i++) {
        rc = read_snapshot(inspection, &inspection->snapshots[i], o->e);
    }
    return rc;
}

int journal_inspect(struct env *env, const char *dir, struct journal_inspection *out,
                    struct error *e)
{
    /* `vote_bad` is the index of a damaged vote file, or -1 for none. */
    *out = (struct journal_inspection){ .env = env, .vote_bad = -1 };
    struct error ignored_error = { 0 };
    e = e != NULL ? e : &ignored_error;
    out->j = mem_zalloc(sizeof *out->j);
    char *dir_copy = mem_strndup(dir, strlen(dir));
    if (out->j == NULL || dir_copy == NULL) {
        mem_free(dir_copy);
        return error_set(e, ERR_NOMEM, "out of memory while reading %s", dir);
    }
    out->j->env = out->j->slots.env = out->j->log.env = env;
    out->j->dir = dir_copy;
    struct opening o = { .j = out->j, .rec = &out->found, .e = e, .inspection = out };
    int rc = inspect_files(&o, out);
    mem_free(o.numbers);
    mem_free(o.parts);
    mem_free(o.replay.entries);
    mem_free(o.replay.sizes);
    return rc;
}

const char *journal_inspection_dir(const struct journal_inspection *inspection)
{
    return inspection->j->dir;
}

int journal_inspection_set_address(struct journal_inspection *inspection, const char *address,
                                   struct error *e)
{
    struct journal_identity *id = &inspection->found.identity;
    (void)snprintf(id->address, sizeof id->address, "%s", address);
    return journal_set_identity(inspection->j, id, e);
}

void journal_inspection_free(struct journal_inspection *inspection)
{
    if (inspection->j != NULL) {
        /* If `dir` is NULL, the journal was allocated but never set up. */
        if (inspection->j->dir != NULL) {
            journal_destroy(inspection->j);
        } else {
            mem_free(inspection->j);
        }
    }
    mem_free(inspection->found.entries);
    mem_free(inspection->snapshots);
    buf_free(&inspection->others);
    *inspection = (struct journal_inspection){ 0 };
}
