/* Reads and writes the journal's small files: the two vote files, the mark file (which records how
 * far the log has been synced) and the file with the node's identity.
 *
 * The term and vote are written and synced to one vote file, then to the other, and only then
 * acknowledged. If one file is torn by a power loss or corrupted later, the other still holds the
 * last acknowledged vote, and opening repairs the damaged file. Elections are rare, so the cost of
 * the second fsync does not matter.
 *
 * The mark file has two slots in different sectors, which are written alternately. The mark is only
 * a lower bound on the durable part of the log, so the older slot is good enough if the newer one
 * is torn.
 *
 * The identity file is replaced atomically: write a .part file, sync it, rename it and sync the
 * directory.
 *
 * Invariants
 *   1 An acknowledged vote is in both files.
 *   2 The mark never exceeds the position that had been synced before the mark was written. */
#include <inttypes.h>
#include <stdio.h>

#define LOG_MODULE "journal"
#include "base/log.h"
#include "base/mem.h"
#include "base/whole_file.h"
#include "raftio/journal/journal_impl.h"

/* The hint that is added to errors about damaged files. A node that ran without the damaged data
 * could forget a vote that it has cast or a log entry that it has acknowledged. */
#define REBUILD                                                                                    \
    "the node cannot run safely with damaged files: rebuild it from the others: "                  \
    "usher node --id N --rebuild; if a majority is damaged, use `usher restore`"

int journal_corrupt(struct error *e, const char *path, uint64_t offset, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    error_vset(e, ERR_CORRUPT, fmt, args);
    va_end(args);
    error_prefix(e, "%s at offset %" PRIu64, path, offset);
    error_hint(e, "%s", REBUILD);
    return ERR_CORRUPT;
}

void journal_hint_disk(struct error *e)
{
    error_hint(
        e, "repair or replace the disk and start the node again, or rebuild it from the others: "
           "usher node --id N --rebuild");
}

static const char *const vote_names[2] = { "vote-0", "vote-1" };

/* Opens the file `name` in the data directory. A missing file counts as corruption, unless `flags`
 * includes ENV_CREATE. */
static int open_named(struct env *env, const char *dir, const char *name, int flags,
                      struct env_file **out, struct error *e)
{
    char *path = journal_path(dir, name);
    if (path == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory while opening %s", name);
    }
    int rc = env->ops->file_open(env, path, flags, out, e);
    if (rc == ERR_NOTFOUND && (flags & ENV_CREATE) == 0) {
        rc = journal_corrupt(e, path, 0, "the file is missing");
    }
    mem_free(path);
    return rc;
}

/* Opens the two vote files and the `mark` file, which records how far the log has been synced. */
static int open_slot_files(struct slots *s, const char *dir, int flags, struct error *e)
{
    int rc = 0;
    for (int i = 0; i < 2 && rc == 0; i++) {
        rc = open_named(s->env, dir, vote_names[i], flags, &s->vote[i], e);
    }
    return rc != 0 ? rc : open_named(s->env, dir, "mark", flags, &s->mark, e);
}

/* Writes one record at offset `at` of a file, and syncs the file. The record holds either the Raft
 * term and vote, or the position up to which the log has been synced. */
static int write_slot(struct slots *s, struct env_file *f, uint64_t at, enum slot_kind kind,
                      const struct file_slot *slot, struct error *e)
{
    uint8_t bytes[SLOT_BYTES];
    slot_encode(bytes, kind, s->node_id, slot);
    int rc = s->env->ops->file_write(f, at, bytes, sizeof bytes, e);
    return rc != 0 ? rc : s->env->ops->file_sync(f, e);
}

int slots_write_vote(struct slots *s, uint64_t term, uint64_t vote, struct error *e)
{
    /* In a vote record, `a` holds the term and `b` holds the ID of the node voted for. */
    struct file_slot next = { .sequence = s->current_vote.sequence + 1, .a = term, .b = vote };
    int rc = write_slot(s, s->vote[0], 0, SLOT_VOTE, &next, e);
    if (rc == 0) {
        rc = write_slot(s, s->vote[1], 0, SLOT_VOTE, &next, e);
    }
    if (rc == 0) {
        s->current_vote = next;
    }
    return rc;
}

int slots_write_mark(struct slots *s, uint64_t position, uint64_t commit, struct error *e)
{
    struct file_slot next = { .sequence = s->current_mark.sequence + 1,
                              .a = position,
                              .b = commit };
    uint64_t at = (next.sequence & 1) * MARK_SLOT_STRIDE;
    int rc = write_slot(s, s->mark, at, SLOT_MARK, &next, e);
    if (rc == 0) {
        s->current_mark = next;
    }
    return rc;
}

int slots_create(struct slots *s, const char *dir, struct error *e)
{
    int rc = open_slot_files(s, dir, ENV_READ | ENV_WRITE | ENV_CREATE | ENV_TRUNCATE, e);
    if (rc == 0) {
        rc = slots_write_vote(s, /*term=*/0, /*vote=*/0, e);
    }
    if (rc == 0) {
        rc = slots_write_mark(s, 0, 0, e);
    }
    /* The file `mark` holds two records, which are written alternately. Write the second one too,
     * so that the file has its final size. */
    return rc != 0 ? rc : slots_write_mark(s, 0, 0, e);
}

/* Reads and decodes the record at offset `at` of a vote file or of the `mark` file, which stores
 * how far the log is synced. The return value reports only I/O errors. *status says whether the
 * content is valid. */
static int read_slot(struct slots *s, struct env_file *f, uint64_t at, enum slot_kind kind,
                     struct file_slot *out, enum format_status *status, struct error *e)
{
    uint8_t bytes[SLOT_BYTES];
    size_t got;
    int rc = s->env->ops->file_read(f, at, bytes, sizeof bytes, &got, e);
    if (rc == 0) {
        *status = slot_decode(bytes, got, kind, s->node_id, out);
    }
    return rc;
}

/* Checks the `status` of a record that was read from the file `name`. Returns ERR_CORRUPT if the
 * record belongs to another node or has an unknown version. An incomplete write cannot cause these
 * two problems, so they are errors even if the record's other copy is valid. */
static int reject_foreign_slot(const char *dir, const char *name, uint64_t at,
                               enum format_status status, struct error *e)
{
    if (status != FORMAT_FOREIGN && status != FORMAT_VERSION) {
        return 0;
    }
    char path[ERROR_MESSAGE_BYTES];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    return journal_corrupt(e, path, at,
                           status == FORMAT_FOREIGN
                               ? "it belongs to another node"
                               : "its format version is not supported by this version of usher");
}

/* Reads both vote files and keeps the newest valid vote. Records which file, if any, needs
 * repair. */
static int read_vote(struct slots *s, const char *dir, struct error *e)
{
    struct file_slot slot[2];
    enum format_status status[2];
    for (int i = 0; i < 2; i++) {
        int rc = read_slot(s, s->vote[i], 0, SLOT_VOTE, &slot[i], &status[i], e);
        if (rc == 0) {
            rc = reject_foreign_slot(dir, vote_names[i], 0, status[i], e);
        }
        if (rc != 0) {
            return rc;
        }
    }
    if (status[0] != FORMAT_OK && status[1] != FORMAT_OK) {
        char path[ERROR_MESSAGE_BYTES];
        (void)snprintf(path, sizeof path, "%s/vote-0", dir);
        return journal_corrupt(e, path, 0, "this file and its copy vote-1 are both damaged");
    }
    /* Choose the valid file, or the one with the higher sequence number if both are valid. */
    int best = status[0] == FORMAT_OK ? 0 : 1;
    if (status[0] == FORMAT_OK && status[1] == FORMAT_OK) {
        best = slot[1].sequence > slot[0].sequence ? 1 : 0;
    }
    s->current_vote = slot[best];
    int other = !best;
    /* `vote_bad` is the index of the damaged file, or -1. */
    s->vote_bad = status[other] == FORMAT_OK ? -1 : other;
    /* `vote_stale` is the index of the file to repair, or -1. That file is damaged or outdated. */
    s->vote_stale =
        status[other] == FORMAT_OK && slot[other].sequence == slot[best].sequence ? -1 : other;
    return 0;
}

static int repair_vote(struct slots *s, const char *dir, struct error *e)
{
    int stale = s->vote_stale; /* Which of the two vote files to repair: 0, 1, or -1 for none. */
    if (stale < 0) {
        return 0;
    }
    if (s->vote_bad >= 0) { /* Warn only if the file is damaged, and not merely outdated. */
        /* vote_names[!stale] is the other file. */
        log_warn("%s/%s was damaged; repaired from %s", dir, vote_names[stale], vote_names[!stale]);
    }
    s->vote_bad = s->vote_stale = -1;
    return write_slot(s, s->vote[stale], 0, SLOT_VOTE, &s->current_vote, e);
}

/* Loads the position up to which the log has been synced (the durable mark). The file has two
 * copies, and the newest valid one is used. Returns ERR_CORRUPT if both are damaged. */
static int read_mark(struct slots *s, const char *dir, struct error *e)
{
    bool found = false;
    for (int i = 0; i < 2; i++) {
        struct file_slot slot;
        enum format_status status;
        uint64_t at = (uint64_t)i * MARK_SLOT_STRIDE;
        int rc = read_slot(s, s->mark, at, SLOT_MARK, &slot, &status, e);
        if (rc == 0) {
            rc = reject_foreign_slot(dir, "mark", at, status, e);
        }
        if (rc != 0) {
            return rc;
        }
        if (status == FORMAT_OK && (!found || slot.sequence > s->current_mark.sequence)) {
            s->current_mark = slot;
            found = true;
        }
    }
    if (!found) {
        char path[ERROR_MESSAGE_BYTES];
        (void)snprintf(path, sizeof path, "%s/mark", dir);
        return journal_corrupt(e, path, 0, "both slots of the durable mark are damaged");
    }
    return 0;
}

int slots_read(struct slots *s, const char *dir, struct error *e)
{
    int rc = open_slot_files(s, dir, ENV_READ, e);
    if (rc == 0) {
        rc = read_vote(s, dir, e);
    }
    return rc != 0 ? rc : read_mark(s, dir, e);
}

int slots_open(struct slots *s, const char *dir, struct error *e)
{
    int rc = open_slot_files(s, dir, ENV_READ | ENV_WRITE, e);
    if (rc == 0) {
        rc = read_vote(s, dir, e);
    }
    if (rc == 0) {
        rc = read_mark(s, dir, e);
    }
    return rc != 0 ? rc : repair_vote(s, dir, e);
}

/* Closes *f if it is open, and sets it to NULL. */
static void close_file(struct slots *s, struct env_file **f)
{
    if (*f != NULL) {
        s->env->ops->file_close(*f);
        *f = NULL;
    }
}

void slots_close(struct slots *s)
{
    close_file(s, &s->vote[0]);
    close_file(s, &s->vote[1]);
    close_file(s, &s->mark);
}

/* ---- Identity ---- */

int identity_write(struct env *env, const char *dir, const struct journal_identity *id,
                   struct error *e)
{
    uint8_t bytes[IDENTITY_BYTES];
    identity_encode(bytes, id);
    return replace_whole_file(env, dir, "identity", span_make((char *)bytes, sizeof bytes), e);
}

int journal_read_file(struct env *env, const char *path, uint8_t **data, size_t *len,
                      struct error *e)
{
    const struct env_ops *ops = env->ops;
    struct env_file *f;
    int rc = ops->file_open(env, path, ENV_READ, &f, e);
    if (rc != 0) {
        return rc;
    }
    uint64_t size = 0;
    uint8_t *bytes = NULL;
    rc = ops->file_size(f, &size, e);
    if (rc == 0) {
        bytes = size < SIZE_MAX ? mem_alloc((size_t)size) : NULL;
        rc = bytes == NULL
                 ? error_set(e, ERR_NOMEM, "out of memory while reading %s (%" PRIu64 " bytes)",
                             path, size)
                 : ops->file_read(f, 0, bytes, (size_t)size, len, e);
    }
    ops->file_close(f);
    if (rc != 0) {
        mem_free(bytes);
        return rc;
    }
    *data = bytes;
    return 0;
}

int identity_read(struct env *env, const char *dir, struct journal_identity *out, struct error *e)
{
    char *path = journal_path(dir, "identity");
    uint8_t *data = NULL;
    size_t len = 0;
    int rc = path == NULL ? error_set(e, ERR_NOMEM, "out of memory while reading the identity file")
                          : journal_read_file(env, path, &data, &len, e);
    if (rc == 0) {
        switch (len == IDENTITY_BYTES ? identity_decode(data, len, out) : FORMAT_BAD) {
        case FORMAT_OK: break;
        case FORMAT_VERSION: /* The format version is stored at offset 8. */
            rc = journal_corrupt(e, path, 8,
                                 "its format version is not supported by this version of usher");
            break;
        default: rc = journal_corrupt(e, path, 0, "the identity is damaged"); break;
        }
    }
    mem_free(data);
    mem_free(path);
    return rc;
}
