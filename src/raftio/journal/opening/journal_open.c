/* Opens a data directory at startup, with blocking calls. It locks and lists the directory, and
 * reads the identity file, the vote files, the file `mark` (how far the log has been synced) and
 * the log segments. It then checks the newest snapshot and prepares the log writer.
 *
 * A directory without an identity file is treated as new if it holds no real data, because a first
 * start may have been interrupted. The identity is written last, so if it exists, all other files
 * must exist too.
 *
 * The snapshot's last entry may be past the end of the log, or have a different term than the log's
 * entry at the same index. This happens if the node stopped after it installed a leader's snapshot,
 * but before it recorded that the old log is discarded (RECORD_RESTART). Opening then discards the
 * log, and starts a new one at the index that follows the snapshot.
 *
 * Invariants
 *   1 The log is not modified until everything has been read and verified. Only a damaged or
 *     outdated vote file is repaired earlier.
 *   2 Everything returned to the caller is durable. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define LOG_MODULE "journal"
#include "base/log.h"
#include "base/mem.h"
#include "raftio/journal/journal_impl.h"

#ifndef USHER_SEGMENT_MIB
#define USHER_SEGMENT_MIB 64
#endif
#define SEGMENT_BYTES_DEFAULT ((uint64_t)USHER_SEGMENT_MIB * 1024 * 1024)
#define SEGMENT_BYTES_MIN     ((uint64_t)4096)
#define RESERVE_BYTES_DEFAULT ((uint64_t)16 * 1024 * 1024)

/* ---- Listing and locking the directory ---- */

bool segment_parse_name(const char *name, uint64_t *number)
{
    /* %n stores the number of characters read in `end`. A valid name has 4 ("log-") + 16. */
    int end = 0;
    return sscanf(name, "log-%16" SCNx64 "%n", number, &end) == 1 && end == 4 + 16 &&
           name[end] == 0;
}

/* Remembers the number of a log segment that was found in the data directory. Sets o->no_memory if
 * memory runs out. */
static void add_segment_number(struct opening *o, uint64_t number)
{
    if (o->count == o->cap) {
        size_t cap = o->cap * 2 + 32;
        uint64_t *grown = mem_realloc(o->numbers, cap * sizeof *grown);
        if (grown == NULL) {
            o->no_memory = true;
            return;
        }
        o->numbers = grown;
        o->cap = cap;
    }
    o->numbers[o->count++] = number;
}

/* Remembers an unfinished temporary file that was found in the data directory. */
static void add_part_file(struct opening *o, const char *name)
{
    char(*grown)[JOURNAL_NAME_BYTES] =
        mem_realloc(o->parts, (o->parts_count + 1) * sizeof *o->parts);
    if (grown == NULL) {
        o->no_memory = true;
        return;
    }
    o->parts = grown;
    (void)snprintf(o->parts[o->parts_count++], JOURNAL_NAME_BYTES, "%s", name);
}

/* Classifies one entry of the data directory by its name, and records it in the `struct opening`
 * that `arg` points to. The entry can be the identity file, a log segment, a snapshot or an
 * unfinished .part file. If journal_inspect() is examining the directory, snapshots and unknown
 * files are also added to its report (o->inspection). */
static void classify_file(void *arg, const char *name)
{
    struct opening *o = arg;
    uint64_t number, term; /* `number` is a segment's number or a snapshot's log index. */
    size_t len = strlen(name), suffix_len = sizeof ".part" - 1;
    if (strcmp(name, "identity") == 0) {
        o->has_identity = true;
    } else if (segment_parse_name(name, &number)) {
        add_segment_number(o, number);
    } else if (snapshot_parse_name(name, &number, &term)) {
        struct journal_recovery *r = o->rec;
        if (o->inspection != NULL && !inspect_add_snapshot(o, number, term)) {
            o->no_memory = true;
        }
        if (r->snapshots_count < JOURNAL_SNAPSHOTS_LISTED) {
            r->snapshots[r->snapshots_count++] = (struct snapshot_id){ number, term };
        }
        if (number > r->snapshot_index ||
            (number == r->snapshot_index && term > r->snapshot_term)) {
            r->snapshot_index = number;
            r->snapshot_term = term;
        }
    } else if (len > suffix_len && len < JOURNAL_NAME_BYTES &&
               strcmp(name + len - suffix_len, ".part") == 0) {
        add_part_file(o, name);
    } else if (o->inspection != NULL) {
        inspect_add_other(o, name);
    }
}

static int compare_numbers(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

int opening_list(struct opening *o)
{
    struct journal *j = o->j;
    int rc = j->env->ops->list_dir(j->env, j->dir, classify_file, o, o->e);
    if (rc == 0 && o->no_memory) {
        rc = error_set(o->e, ERR_NOMEM, "out of memory while listing %s", j->dir);
    }
    if (rc == 0 && o->count > 0) {
        qsort(o->numbers, o->count, sizeof *o->numbers, compare_numbers);
    }
    return rc;
}

int opening_lock(struct opening *o, int flags)
{
    struct journal *j = o->j;
    char *path = journal_path(j->dir, "lock");
    if (path == NULL) {
        return error_set(o->e, ERR_NOMEM, "out of memory while opening %s", j->dir);
    }
    int rc = j->env->ops->file_open(j->env, path, flags, &j->lock, o->e);
    mem_free(path);
    if (rc != 0) {
        j->lock = NULL;
        return rc;
    }
    rc = j->env->ops->file_lock(j->lock, o->e);
    if (rc == ERR_CONFLICT) {
        error_set(o->e, rc, "the data directory %s is in use by a running node", j->dir);
        error_hint(o->e, "stop that node, or give this one its own --data directory");
    }
    return rc;
}

/* ---- Creating a new directory ---- */

/* Checks that a directory without an identity file holds no snapshot, log record or vote. Returns
 * ERR_CORRUPT if it does. */
static int check_no_data(struct opening *o)
{
    struct journal *j = o->j;
    bool has_data = o->rec->snapshot_index != 0;
    char name[JOURNAL_NAME_BYTES];
    int rc = 0;
    /* Check each of the o->count log segments, and then the two vote files. */
    for (size_t i = 0; i < o->count + 2 && rc == 0 && !has_data; i++) {
        bool is_segment = i < o->count;
        if (is_segment) {
            (void)snprintf(name, sizeof name, "log-%016" PRIx64, o->numbers[i]);
        } else {
            (void)snprintf(name, sizeof name, "vote-%zu", i - o->count);
        }
        char *path = journal_path(j->dir, name);
        uint8_t *data = NULL;
        size_t len = 0;
        rc = path == NULL ? error_set(o->e, ERR_NOMEM, "out of memory while opening %s", j->dir)
                          : journal_read_file(j->env, path, &data, &len, o->e);
        struct file_slot s = { 0 };
        if (rc == 0 && is_segment) {
            has_data = !bytes_are_zero(data, len);
        } else if (rc == 0) {
            /* The node ID is unknown, so pass 0. A valid file then gives FORMAT_FOREIGN, which
             * means that it has another node ID. */
            enum format_status status = slot_decode(data, len, SLOT_VOTE, 0, &s);
            /* A vote file counts as data if its format version is unknown (FORMAT_VERSION), or if
             * its Raft term (s.a) is above 0. */
            has_data = status == FORMAT_VERSION ||
                       ((status == FORMAT_OK || status == FORMAT_FOREIGN) && s.a > 0);
        }
        rc = rc == ERR_NOTFOUND ? 0 : rc;
        mem_free(data);
        mem_free(path);
    }
    if (rc == 0 && has_data) {
        rc = journal_corrupt(o->e, j->dir, 0,
                             "the file \"identity\" is missing, but the directory contains data");
    }
    return rc;
}

/* Initializes a new data directory. The identity file is written last. */
static int create_files(struct opening *o)
{
    struct journal *j = o->j;
    int rc = check_no_data(o);
    if (rc != 0) {
        return rc;
    }
    while (j->identity.node_id == 0) {
        j->env->ops->random(j->env, &j->identity.node_id, sizeof j->identity.node_id);
    }
    /* Delete the empty segments that an interrupted first start has left behind. */
    for (size_t i = 0; i < o->count; i++) {
        char *path = journal_segment_path(j->dir, o->numbers[i]);
        if (path != NULL) {
            (void)j->env->ops->remove(j->env, path, NULL);
        }
        mem_free(path);
    }
    o->count = 0;
    j->slots.node_id = j->identity.node_id;
    rc = slots_create(&j->slots, j->dir, o->e);
    if (rc == 0) {
        rc = segment_create(j->env, j->dir, 1, j->options.segment_bytes, &j->log.file, o->e);
    }
    if (rc == 0) {
        rc = identity_write(j->env, j->dir, &j->identity, o->e);
    }
    if (rc != 0) {
        return rc;
    }
    o->rec->fresh = true;
    o->number = 1;
    o->replay.first_index = o->replay.next_index = 1;
    j->log.capacity = j->options.segment_bytes;
    return 0;
}

/* ---- Matching the log with the snapshot ---- */

static int match_snapshot(struct opening *o, bool *restart)
{
    const struct journal_recovery *rec = o->rec;
    const struct replay *r = &o->replay;
    *restart = false;
    if (r->first_index > rec->snapshot_index + 1) {
        return journal_corrupt(o->e, o->j->dir, 0,
                               "the log begins at entry %" PRIu64 " but the newest snapshot ends "
                               "at entry %" PRIu64,
                               r->first_index, rec->snapshot_index);
    }
    if (rec->snapshot_index == 0) {
        return 0;
    }
    int rc = snapshot_check(o->j->env, o->j->dir, rec->snapshot_index, rec->snapshot_term, o->e);
    if (rc != 0) {
        return rc;
    }
    if (rec->snapshot_index >= r->next_index) {
        *restart = true; /* The log ends before the snapshot's last entry. */
    } else if (rec->snapshot_index >= r->first_index) {
        /* The log has an entry at the snapshot's last index. Discard the log if that entry's term
         * differs from the snapshot's term. */
        uint64_t term = r->entries[rec->snapshot_index - r->first_index].term;
        *restart = term != rec->snapshot_term;
    }
    return 0;
}

int opening_check_snapshot(struct opening *o, bool *restart)
{
    int rc = match_snapshot(o, restart);
    /* The mark's position stands still while the log is busy, but its commit index advances. */
    const uint64_t commit = o->j->slots.current_mark.b;
    const uint64_t last = *restart ? o->rec->snapshot_index : o->replay.next_index - 1;
    if (rc == 0 && last < commit) {
        return journal_corrupt(o->e, o->j->dir, 0,
                               "the log ends at entry %" PRIu64 ", but it was stored and committed "
                               "up to entry %" PRIu64,
                               last, commit);
    }
    return rc;
}

/* Durably discards all log entries, so that the log continues after the snapshot. */
static int restart_log(struct opening *o)
{
    struct journal *j = o->j;
    struct log_writer *w = &j->log;
    int rc = 0;
    /* The entries are discarded by appending a RECORD_RESTART record. If that record does not fit
     * in the current segment, first create the next segment (w->spare). */
    if (w->spare == NULL && record_bytes(0) > log_space_left(w->capacity, w->offset)) {
        rc = segment_create(j->env, j->dir, w->number + 1, j->options.segment_bytes, &w->spare,
                            o->e);
        w->spare_capacity = j->options.segment_bytes;
    }
    uint64_t index = o->rec->snapshot_index;
    if (rc == 0) {
        rc = log_put(w, &(struct log_record){ .kind = RECORD_RESTART, .index = index }, o->e);
    }
    if (rc == 0) {
        rc = log_flush(w, o->e);
    }
    if (rc == 0) {
        o->replay.first_index = o->replay.next_index = index + 1;
        o->replay.entries_count = 0;
        j->compact_index = index;
    }
    return rc;
}

/* Lets the owner refuse the stored state. With `restart`, the snapshot replaces the whole log. */
static int ask_owner(const struct opening *o, bool restart)
{
    const struct journal_options *options = &o->j->options;
    const struct replay *r = &o->replay;
    size_t covered = (size_t)(o->rec->snapshot_index + 1 - r->first_index);
    size_t count = restart ? 0 : r->entries_count - covered;
    return options->accept(options->arg, o->j, o->rec, count > 0 ? &r->entries[covered] : NULL,
                           count, o->e);
}

/* Locks the data directory, creates or loads its files, and starts the journal. */
static int open_files(struct opening *o)
{
    struct journal *j = o->j;
    int rc = j->env->ops->make_dir(j->env, j->dir, o->e);
    if (rc == 0) {
        rc = opening_lock(o, ENV_READ | ENV_WRITE | ENV_CREATE);
    }
    if (rc == 0) {
        rc = opening_list(o);
    }
    if (rc != 0) {
        return rc;
    }
    bool restart = false; /* True if the log must be discarded and continue after the snapshot. */
    if (!o->has_identity) {
        rc = create_files(o);
    } else {
        rc = identity_read(j->env, j->dir, &j->identity, o->e);
        j->slots.node_id = j->identity.node_id;
        if (rc == 0) {
            rc = slots_open(&j->slots, j->dir, o->e);
        }
        if (rc == 0) {
            rc = load_segments(o);
        }
        if (rc == 0) {
            rc = opening_check_snapshot(o, &restart);
        }
        if (rc == 0 && j->options.accept != NULL) {
            rc = ask_owner(o, restart);
        }
    }
    if (rc == 0) {
        rc = load_writer(o);
    }
    if (rc == 0 && restart) {
        rc = restart_log(o);
    }
    return rc != 0 ? rc : journal_start(j, o->e);
}

/* Hands the loaded identity, vote and entries to the caller, and initializes the journal's state
 * from them. */
static void fill_recovery(struct opening *o)
{
    struct journal *j = o->j;
    struct journal_recovery *rec = o->rec;
    rec->identity = j->identity;
    /* In a vote file's record, `a` is the term and `b` is the node voted for. */
    rec->term = j->term = j->slots.current_vote.a;
    rec->vote = j->vote = j->slots.current_vote.b;
    j->commit = j->slots.current_mark.b;
    rec->first_index = o->replay.first_index;
    rec->entries = o->replay.entries;
    rec->entries_count = o->replay.entries_count;
    rec->skipped = o->replay.skipped;
    o->replay.entries = NULL; /* The caller now owns the array. */
    j->next_index = o->replay.next_index;
    for (size_t i = 0; i < rec->entries_count; i++) {
        journal_track_entry_size(j, rec->first_index + i, o->replay.sizes[i]);
    }
    if (rec->cut_bytes > 0) {
        log_warn("%s: dropped an incomplete write of %" PRIu64
                 " bytes from the end of the log (never acknowledged)",
                 j->dir, rec->cut_bytes);
    }
}

int journal_open(struct env *env, const char *dir, const struct journal_options *options,
                 struct journal **out, struct journal_recovery *rec, struct error *e)
{
    *rec = (struct journal_recovery){ 0 };
    struct journal *j = mem_zalloc(sizeof *j);
    char *copy = mem_strndup(dir, strlen(dir));
    if (j == NULL || copy == NULL) {
        mem_free(j);
        mem_free(copy);
        return error_set(e, ERR_NOMEM, "out of memory while opening %s", dir);
    }
    j->env = j->slots.env = j->log.env = env;
    j->dir = copy;
    j->options = *options;
    uint64_t segment_bytes = options->segment_bytes;
    segment_bytes = segment_bytes == 0 ? SEGMENT_BYTES_DEFAULT : segment_bytes;
    segment_bytes = segment_bytes < SEGMENT_BYTES_MIN ? SEGMENT_BYTES_MIN : segment_bytes;
    j->options.segment_bytes = segment_bytes;
    if (options->reserve_bytes == 0) {
        j->options.reserve_bytes = RESERVE_BYTES_DEFAULT;
    }
    struct error local = { 0 };
    struct opening o = { .j = j, .rec = rec, .e = e != NULL ? e : &local };
    int rc = open_files(&o);
    /* An existing data directory could not be loaded. Tell the operator how to recover. */
    if (rc == ERR_IO && o.has_identity) {
        journal_hint_disk(o.e);
    }
    if (rc == 0) {
        fill_recovery(&o);
        *out = j;
    } else {
        journal_destroy(j);
        *rec = (struct journal_recovery){ 0 };
    }
    mem_free(o.numbers);
    mem_free(o.parts);
    mem_free(o.replay.entries);
    mem_free(o.replay.sizes);
    return rc;
}

void journal_release_before(struct journal *j, const struct journal_entry *entry)
{
    const size_t step = (size_t)1024 * 1024; /* A multiple of every page size. */
    for (size_t k = 0; k < j->recovery_count && entry->len > 0; k++) {
        struct recovered_segment *s = &j->recovered[k];
        uintptr_t offset = (uintptr_t)entry->data - (uintptr_t)s->data;
        if (s->data != NULL && offset < s->size) {
            size_t from = s->released + (-(uintptr_t)(s->data + s->released) & (step - 1));
            if (offset >= from + step) {
                s->released = offset - (offset - from) % step;
                (void)madvise(s->data + from, s->released - from, MADV_DONTNEED);
            }
            return;
        }
        mem_free(s->data);
        s->data = NULL;
    }
}

void journal_release_recovery(struct journal *j, struct journal_recovery *rec)
{
    for (size_t i = 0; i < j->recovery_count; i++) {
        mem_free(j->recovered[i].data);
    }
    mem_free(j->recovered);
    j->recovered = NULL;
    j->recovery_count = 0;
    mem_free(rec->entries);
    rec->entries = NULL;
    rec->entries_count = 0;
}
