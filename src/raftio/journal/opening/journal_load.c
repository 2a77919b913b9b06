/* Loads the log segments when a journal is opened, and prepares the log writer.
 *
 * Segments are numbered. The log is the last run of segments whose numbers have no gap.
 * Segments before a gap were left by a deletion that a power loss interrupted. They are deleted if
 * the snapshot covers their entries. Otherwise a segment is missing, which is reported as damage.
 *
 * Data that can be read is not necessarily on disk. The previous process may have been killed
 * before its fsync, or after a failed one, while the page cache still holds the bytes. The end of
 * the log, beyond the position that is known to be synced, is therefore written and synced again
 * before it is used. An incomplete last write is read twice before it is dropped, to rule out a
 * faulty read.
 *
 * Invariants
 *   1 Reading does not modify any file.
 *   2 All entries returned to the caller are durable. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "raftio/journal/journal_impl.h"

/* Segment files above this size are rejected. Offsets within a segment must fit into 32 bits, and
 * real segments are far smaller than this limit. */
#define SEGMENT_FILE_MAX ((uint64_t)1024 * 1024 * 1024)
#define ZERO_PIECE       ((size_t)1024 * 1024)

/* ---- Reading the segments ---- */

static int fail_missing_segment(struct opening *o, uint64_t number, const char *why)
{
    char *path = journal_segment_path(o->j->dir, number);
    int rc = journal_corrupt(o->e, path != NULL ? path : o->j->dir, 0,
                             "this log segment is missing (%s)", why);
    mem_free(path);
    return rc;
}

/* Reads the file of segment numbers[i] into *data, which the recovered entries will point into. */
static int read_segment(struct opening *o, size_t i, struct replay_segment *s, uint8_t **data)
{
    struct journal *j = o->j;
    char *path = journal_segment_path(j->dir, o->numbers[i]);
    *s = (struct replay_segment){ .number = o->numbers[i] };
    int rc = path == NULL ? error_set(o->e, ERR_NOMEM, "out of memory while reading the log")
                          : journal_read_file(j->env, path, data, &s->size, o->e);
    if (rc == 0 && s->size > SEGMENT_FILE_MAX) {
        rc = journal_corrupt(o->e, path, 0, "the segment is too large");
    }
    s->data = *data;
    mem_free(path);
    return rc;
}

/* Replays one log segment and adds it to the log writer's list. `first` is true for the log's first
 * segment, and `last` is true for its last non-empty one. A segment with a restart record is listed
 * with the first index 0, so that all earlier segments can be deleted. */
static int replay_one(struct opening *o, struct replay_segment *s, bool first, bool last)
{
    char *path = journal_segment_path(o->j->dir, s->number);
    if (path == NULL) {
        return error_set(o->e, ERR_NOMEM, "out of memory while reading the log");
    }
    s->path = path;
    s->last = last;
    int rc = replay_segment(&o->replay, s, o->e);
    if (rc == 0 && s->end == 0) {
        /* The segment's header was only partly written, so the segment counts as empty. That is
         * valid only if an earlier segment holds the log, or if this is segment 1 of a new log. */
        if (first && s->number != 1) {
            rc = journal_corrupt(o->e, path, 0, "the log's first segment is damaged");
        }
    } else if (rc == 0 &&
               !log_add_segment(&o->j->log, s->number, s->restarted ? 0 : s->first_index)) {
        rc = error_set(o->e, ERR_NOMEM, "out of memory while reading the log");
    }
    s->path = NULL;
    mem_free(path);
    return rc;
}

/* Reads a log segment a second time before an incomplete (torn) write is dropped from its end, and
 * fails if the content differs. A single bad read must not lose an acknowledged entry. Does nothing
 * if the segment has no torn write. */
static int confirm_torn_write(struct opening *o, size_t i, const struct replay_segment *s)
{
    struct replay_segment again;
    uint8_t *data = NULL;
    int rc = s->cut_bytes > 0 ? read_segment(o, i, &again, &data) : 0;
    if (rc == 0 && data != NULL &&
        (again.size != s->size || memcmp(again.data, s->data, s->size) != 0)) {
        rc = error_set(o->e, ERR_IO,
                       "%s: log segment %" PRIx64 " returned different data when it was read twice",
                       o->j->dir, s->number);
        error_hint(
            o->e,
            "the disk or the memory is faulty; restart the node, and replace the faulty hardware");
    }
    mem_free(data);
    return rc;
}

/* Determines the segment and offset at which the next log record will be written. `s` is the last
 * non-empty segment, and `last` is its index in o->numbers. Returns ERR_CORRUPT if a later segment
 * should exist but is missing. */
static int find_end(struct opening *o, const struct replay_segment *s, size_t last)
{
    /* The durable mark: the position up to which the log is known to have been synced. */
    uint64_t mark = o->j->slots.current_mark.a;
    o->number = s->number;
    o->offset = s->end;
    o->dirty_tail = s->cut_bytes > 0;
    o->rec->cut_bytes = s->cut_bytes;
    /* The records after the mark may not have been synced, so load_writer() writes them again. */
    o->rewrite_number = s->number;
    o->rewrite_data = s->data;
    o->rewrite_end = s->end;
    o->rewrite_from = position_segment(mark) == s->number ? position_offset(mark) : 0;
    /* A sealed segment is finished, so the log continues at the start of the next one. */
    if (s->sealed) {
        if (last + 1 == o->count) {
            return fail_missing_segment(o, s->number + 1, "the previous segment is sealed");
        }
        o->number++;
        o->offset = 0;
    }
    if (mark > position_make(o->number, o->offset)) {
        return fail_missing_segment(
            o, position_segment(mark),
            "the durable mark shows that it contained acknowledged entries");
    }
    return 0;
}

/* Reads and verifies the log segments at startup, and finds the end of the log. It modifies no
 * file. */
int load_segments(struct opening *o)
{
    struct journal *j = o->j;
    if (o->count == 0) {
        return fail_missing_segment(o, 1, "the directory has no log segments");
    }
    /* The log starts after the last gap in the segment numbers. */
    o->begin = o->count - 1;
    while (o->begin > 0 && o->numbers[o->begin - 1] + 1 == o->numbers[o->begin]) {
        o->begin--;
    }
    size_t n = o->count - o->begin;
    struct replay_segment *s = mem_zalloc(n * sizeof *s);
    j->recovery_data = mem_zalloc(n * sizeof *j->recovery_data);
    if (s == NULL || j->recovery_data == NULL) {
        mem_free(s);
        return error_set(o->e, ERR_NOMEM, "out of memory while reading the log");
    }
    j->recovery_count = n;
    size_t used = 0; /* Number of segments up to and including the last non-empty one. */
    int rc = 0;
    for (size_t i = 0; i < n && rc == 0; i++) {
        rc = read_segment(o, o->begin + i, &s[i], &j->recovery_data[i]);
        if (rc == 0 && !bytes_are_zero(s[i].data, s[i].size)) {
            used = i + 1;
        }
    }
    o->replay.node_id = j->identity.node_id;
    o->replay.mark = j->slots.current_mark.a; /* The position up to which the log was synced. */
    for (size_t i = 0; i < used && rc == 0; i++) {
        rc = replay_one(o, &s[i], /*first=*/i == 0, /*last=*/i + 1 == used);
    }
    if (rc == 0 && used == 0) {
        /* All segments are empty. That is valid only for a new log, which starts at segment 1. */
        if (s[0].number != 1 || j->slots.current_mark.a > position_make(1, 0)) {
            rc = journal_corrupt(o->e, j->dir, 0,
                                 "the log is empty, but it previously contained entries");
        }
        o->number = s[0].number;
    } else if (rc == 0) {
        rc = confirm_torn_write(o, o->begin + used - 1, &s[used - 1]);
        if (rc == 0) {
            rc = find_end(o, &s[used - 1], o->begin + used - 1);
        }
    }
    if (rc == 0 && o->replay.next_index == 0) { /* No segment has a valid header yet. */
        o->replay.first_index = o->replay.next_index = 1;
    }
    mem_free(s);
    return rc;
}

/* ---- Preparing the writer ---- */

/* Writes the bytes [from, to) of a log segment back to its file `f`, taking them from the copy in
 * o->rewrite_data. The write is extended to whole blocks (journal_segment.c explains why): it
 * starts with the existing bytes before `from`, and ends with zeros after `to`. It never goes
 * beyond `size`, the final size of the file. */
static int write_blocks(struct opening *o, struct env_file *f, uint64_t from, uint64_t to,
                        uint64_t size)
{
    const struct env_ops *ops = o->j->env->ops;
    const uint8_t *segment = o->rewrite_data;
    /* The whole blocks end at partial_at. The rest is written as one block, padded with zeros. */
    uint64_t begin = round_down_to_block(from), partial_at = round_down_to_block(to);
    int rc = 0;
    if (begin < partial_at) {
        rc = ops->file_write(f, begin, segment + begin, (size_t)(partial_at - begin), o->e);
    }
    if (rc == 0 && partial_at < to) {
        uint8_t block[ENV_BLOCK_BYTES] = { 0 };
        memcpy(block, segment + partial_at, (size_t)(to - partial_at));
        uint64_t len = size - partial_at < sizeof block ? size - partial_at : sizeof block;
        rc = ops->file_write(f, partial_at, block, (size_t)len, o->e);
    }
    return rc;
}

/* Overwrites the bytes of a file from offset `from` up to `to` with zeros. */
static int zero_range(struct env *env, struct env_file *f, uint64_t from, uint64_t to,
                      struct error *e)
{
    if (from >= to) {
        return 0;
    }
    uint8_t *zeros = mem_zalloc(to - from < ZERO_PIECE ? (size_t)(to - from) : ZERO_PIECE);
    if (zeros == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory while clearing the end of the log");
    }
    int rc = 0;
    while (from < to && rc == 0) {
        size_t len = to - from < ZERO_PIECE ? (size_t)(to - from) : ZERO_PIECE;
        rc = env->ops->file_write(f, from, zeros, len, e);
        from += len;
    }
    mem_free(zeros);
    return rc;
}

/* Opens the log segment with this number for reading and writing, and gets its size. */
static int open_segment(struct opening *o, uint64_t number, struct env_file **out, uint64_t *size)
{
    struct journal *j = o->j;
    char *path = journal_segment_path(j->dir, number);
    int rc = path == NULL ? error_set(o->e, ERR_NOMEM, "out of memory while opening the log")
                          : j->env->ops->file_open(j->env, path, ENV_READ | ENV_WRITE | ENV_DIRECT,
                                                   out, o->e);
    if (rc != 0) {
        *out = NULL;
    } else {
        rc = j->env->ops->file_size(*out, size, o->e);
    }
    mem_free(path);
    return rc;
}

/* Rewrites and syncs the end of the log, from the last position that is known to be synced, because
 * the data after that position may exist only in the page cache. That data may be in the segment
 * before the current one. */
static int rewrite_end(struct opening *o)
{
    struct env *env = o->j->env;
    struct env_file *f = o->j->log.file;
    uint64_t size = o->j->log.capacity;
    int rc = 0;
    if (o->rewrite_from >= o->rewrite_end) {
        return 0;
    }
    if (o->rewrite_number != o->number) {
        rc = open_segment(o, o->rewrite_number, &f, &size);
    }
    if (rc == 0) {
        rc = write_blocks(o, f, o->rewrite_from, o->rewrite_end, size);
        if (rc == 0) {
            rc = env->ops->file_sync(f, o->e);
        }
    }
    if (f != NULL && f != o->j->log.file) {
        env->ops->file_close(f);
    }
    return rc;
}

/* Fills the current segment with zeros from o->offset to its end. */
static int clear_tail(struct opening *o)
{
    struct log_writer *w = &o->j->log;
    /* First rewrite the block that contains the offset, with zeros after the offset. Then fill the
     * remaining blocks. */
    int rc = write_blocks(o, w->file, o->offset, o->offset, w->capacity);
    return rc != 0
               ? rc
               : zero_range(o->j->env, w->file, round_up_to_block(o->offset), w->capacity, o->e);
}

/* Deletes the segments that are not part of the log, and all unfinished *.part files. Errors are
 * ignored, because the next journal_open() tries again. */
static void remove_leftovers(struct opening *o)
{
    struct journal *j = o->j;
    for (size_t i = 0; i < o->parts_count; i++) {
        char *path = journal_path(j->dir, o->parts[i]);
        if (path != NULL) {
            (void)j->env->ops->remove(j->env, path, NULL);
        }
        mem_free(path);
    }
    for (size_t i = 0; i < o->count; i++) {
        /* The segment precedes the log, or comes after the preallocated next segment. */
        if (i < o->begin || o->numbers[i] > o->number + 1) {
            char *path = journal_segment_path(j->dir, o->numbers[i]);
            if (path != NULL) {
                (void)j->env->ops->remove(j->env, path, NULL);
            }
            mem_free(path);
        }
    }
}

/* Prepares the log writer at startup. It syncs the end of the log, zeroes any incomplete write
 * after it, deletes leftover files, and opens the preallocated next segment (the spare) if there is
 * one. */
int load_writer(struct opening *o)
{
    struct journal *j = o->j;
    struct log_writer *w = &j->log;
    if (w->file == NULL) { /* In a newly created directory, the segment is already open. */
        uint64_t size = 0;
        int rc = open_segment(o, o->number, &w->file, &size);
        if (rc != 0) {
            return rc;
        }
        w->capacity = size > j->options.segment_bytes ? size : j->options.segment_bytes;
        rc = rewrite_end(o);
        if (rc == 0 && (o->dirty_tail || size < w->capacity)) {
            rc = clear_tail(o);
        }
        if (rc == 0) {
            rc = j->env->ops->file_sync(w->file, o->e);
        }
        if (rc != 0) {
            return rc;
        }
    }
    remove_leftovers(o);
    w->env = j->env;
    w->dir = j->dir;
    w->node_id = j->identity.node_id;
    ASSERT(o->offset == 0 || o->rewrite_number == o->number);
    w->number = o->number;
    w->offset = w->range_at = o->offset;
    w->next_index = o->replay.next_index;
    w->durable = position_make(o->number, o->offset);
    int opened = log_open_range(w, o->rewrite_data, o->e);
    if (opened != 0) {
        return opened;
    }
    if (o->count > 0 && o->numbers[o->count - 1] > o->number) {
        uint64_t size = 0;
        int rc = open_segment(o, o->number + 1, &w->spare, &size);
        if (rc != 0) {
            return rc;
        }
        w->spare_capacity = size;
        if (size < j->options.segment_bytes) {
            /* The preallocated next segment is too small. It is created again when needed. */
            j->env->ops->file_close(w->spare);
            w->spare = NULL;
        }
    }
    return j->env->ops->sync_dir(j->env, j->dir, o->e);
}
