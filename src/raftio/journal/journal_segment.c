/* Implements the log writer, which appends records to preallocated segments.
 *
 * A segment is a zero-filled file that is created in the background. Records are collected in a
 * buffer (the range) and written with one write and one fsync. When a record does not fit, the
 * current segment gets a SEAL record and is synced, and the next segment starts with a header that
 * holds the next log index. Sealing costs one extra fsync per segment, but it gives recovery a
 * simple rule: if a segment is not empty, the previous segment must be complete.
 *
 * The field `durable` of every record holds the log position at which the record's write began.
 * Everything before that position had already been synced, so damage there cannot be a torn write.
 * Recovery reports such damage as corruption (journal_replay.c).
 *
 * Only whole blocks are written. The writer keeps the log's last, partly filled block in memory,
 * and writes that block again with the new records added. The kernel does not cache these files, so
 * for a partial write it would read the rest of the block from disk and write it back. A single bad
 * read would then damage the log permanently. We assume that a rewritten sector holds either its
 * old or its new content after a power loss. The existing records are the same in both.
 *
 * Invariants
 *   1 Only zeros follow the last record, and acknowledged bytes never change.
 *   2 A segment is written to only after the previous one has been sealed and synced.
 *   3 The writer is not used again after an error. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "raftio/journal/journal_impl.h"

/* The write buffer is freed after a batch that has grown it beyond this size. */
#define RANGE_KEEP_BYTES ((size_t)4 * 1024 * 1024)

char *journal_path(const char *dir, const char *name)
{
    size_t len = strlen(dir) + strlen(name) + 2; /* Includes the slash and the NUL. */
    char *path = mem_alloc(len);
    if (path != NULL) {
        (void)snprintf(path, len, "%s/%s", dir, name);
    }
    return path;
}

char *journal_segment_path(const char *dir, uint64_t number)
{
    char name[JOURNAL_NAME_BYTES];
    (void)snprintf(name, sizeof name, "log-%016" PRIx64, number);
    return journal_path(dir, name);
}

int segment_create(struct env *env, const char *dir, uint64_t number, uint64_t bytes,
                   struct env_file **out, struct error *e)
{
    const struct env_ops *ops = env->ops;
    char *path = journal_segment_path(dir, number);
    if (path == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory while creating a log segment");
    }
    struct env_file *f = NULL;
    int rc = ops->file_open(env, path,
                            ENV_READ | ENV_WRITE | ENV_CREATE | ENV_TRUNCATE | ENV_DIRECT, &f, e);
    if (rc != 0) {
        goto done;
    }
    rc = ops->file_allocate(f, bytes, e);
    if (rc == 0) {
        rc = ops->file_sync(f, e);
    }
    if (rc == 0) {
        rc = ops->sync_dir(env, dir, e);
    }
    if (rc != 0) {
        ops->file_close(f);
        (void)ops->remove(env, path, NULL); /* Try to free the space of the incomplete file. */
        goto done;
    }
    *out = f;
done:
    mem_free(path);
    return rc;
}

uint64_t log_space_left(uint64_t capacity, uint64_t offset)
{
    uint64_t used = (offset == 0 ? SEGMENT_HEADER_BYTES : offset) + record_bytes(0);
    return capacity > used ? capacity - used : 0;
}

bool log_add_segment(struct log_writer *w, uint64_t number, uint64_t first_index)
{
    if (w->segments_count == w->segments_cap) {
        size_t cap = w->segments_cap * 2 + 8;
        struct segment *grown = mem_realloc(w->segments, cap * sizeof *grown);
        if (grown == NULL) {
            return false;
        }
        w->segments = grown;
        w->segments_cap = cap;
    }
    w->segments[w->segments_count++] = (struct segment){ number, first_index };
    return true;
}

static int no_memory(struct error *e)
{
    return error_set(e, ERR_NOMEM, "out of memory while writing the log");
}

/* ---- Writing ---- */

static uint64_t range_begin(const struct log_writer *w) { return round_down_to_block(w->range_at); }

/* Returns the end offset in the file for writing the buffered records. A write is padded to the
 * next block boundary, but the padding must not extend the file. A segment file from an older
 * version can end in the middle of a block. */
static uint64_t range_end(const struct log_writer *w)
{
    uint64_t end = round_up_to_block(w->offset);
    if (end <= w->capacity) {
        return end;
    }
    /* Return the file size (`capacity`), or the end of the records if that is larger. Only the
     * segment's final record can extend the file. */
    return w->offset > w->capacity ? w->offset : w->capacity;
}

int log_open_range(struct log_writer *w, const uint8_t *segment, struct error *e)
{
    /* The number of used bytes in the log's last block. */
    size_t before = (size_t)(w->offset - round_down_to_block(w->offset));
    /* A write also includes the used part of the log's last block, a segment header and padding.
     * Allocate two extra blocks for these. */
    w->direct = mem_alloc_aligned(ENV_BLOCK_BYTES, (size_t)round_up_to_block(LOG_DIRECT_BYTES) +
                                                       2 * ENV_BLOCK_BYTES);
    if (before > 0) {
        buf_put(&w->range, segment + (w->offset - before), before);
    }
    return w->direct == NULL || w->range.failed ? no_memory(e) : 0;
}

bool log_is_direct(const struct log_writer *w, uint64_t bytes)
{
    /* The last condition checks that the write still ends inside the file after a segment header
     * has been added and the write has been padded to whole blocks. */
    return bytes > 0 && bytes <= LOG_DIRECT_BYTES &&
           bytes <= log_space_left(w->capacity, w->offset) &&
           round_up_to_block(w->offset + SEGMENT_HEADER_BYTES + bytes) <= w->capacity;
}

int log_prepare(struct log_writer *w, struct env_write *out, struct error *e)
{
    if (w->range.failed) {
        return no_memory(e);
    }
    size_t used = w->range.len, len = (size_t)(range_end(w) - range_begin(w));
    /* The buffer w->range holds at most one batch of records, a segment header, and the bytes that
     * were already on disk in the first block to be written. */
    ASSERT(used <= LOG_DIRECT_BYTES + SEGMENT_HEADER_BYTES + ENV_BLOCK_BYTES);
    memcpy(w->direct, w->range.data, used);
    memset(w->direct + used, 0, len - used);
    *out =
        (struct env_write){ .file = w->file, .at = range_begin(w), .data = w->direct, .len = len };
    return 0;
}

void log_written(struct log_writer *w)
{
    uint8_t last[ENV_BLOCK_BYTES];
    size_t keep = (size_t)(w->offset - round_down_to_block(w->offset));
    if (keep > 0) {
        memcpy(last, w->range.data + w->range.len - keep, keep);
    }
    if (w->range.cap > RANGE_KEEP_BYTES) { /* Release a write buffer that has grown very large. */
        buf_free(&w->range);
    }
    buf_clear(&w->range);
    buf_put(&w->range, last, keep);
    w->range_at = w->offset;
    w->durable = position_make(w->number, w->offset);
}

int log_flush(struct log_writer *w, struct error *e)
{
    static const uint8_t zeros[ENV_BLOCK_BYTES];
    if (w->offset == w->range_at) {
        return 0;
    }
    /* w->range is the write buffer. range_begin() and range_end() are the block-aligned file
     * offsets at which the write starts and ends. */
    size_t used = w->range.len, len = (size_t)(range_end(w) - range_begin(w));
    buf_put(&w->range, zeros, len - used);
    if (w->range.failed) {
        return no_memory(e);
    }
    const struct env_ops *ops = w->env->ops;
    int rc = ops->file_write(w->file, range_begin(w), w->range.data, len, e);
    if (rc == 0) {
        rc = ops->file_sync(w->file, e);
    }
    if (rc == 0) {
        w->range.len = used; /* Remove the padding again. */
        log_written(w);
    }
    return rc;
}

/* ---- Appending records ---- */

/* Buffers record r in the current segment. The caller has checked that it fits. */
static void buffer_record(struct log_writer *w, const struct log_record *r)
{
    struct log_record placed = *r;
    /* Each record stores the position up to which the log has been synced. That position is
     * w->range_at, where the buffered records begin. */
    placed.durable = position_make(w->number, w->range_at);
    record_encode(&w->range, w->node_id, position_make(w->number, w->offset), &placed);
    w->offset += record_bytes(r->len);
}

/* Buffers the header of the current segment, which is still empty, and adds the segment to
 * w->segments. */
static int begin_segment(struct log_writer *w, struct error *e)
{
    uint8_t header[SEGMENT_HEADER_BYTES];
    segment_header_encode(header, w->node_id, &(struct segment_header){ w->number, w->next_index });
    buf_put(&w->range, header, sizeof header);
    w->offset = sizeof header;
    if (!log_add_segment(w, w->number, w->next_index)) {
        return no_memory(e);
    }
    return 0;
}

/* Ends the current log segment with a seal record, syncs it, and switches to the preallocated next
 * segment. */
static int switch_to_spare(struct log_writer *w, struct error *e)
{
    ASSERT(w->spare != NULL);
    buffer_record(w, &(struct log_record){ .kind = RECORD_SEAL, .index = w->next_index });
    int rc = log_flush(w, e);
    if (rc != 0) {
        return rc;
    }
    w->env->ops->file_close(w->file);
    w->file = w->spare;
    w->capacity = w->spare_capacity;
    w->spare = NULL;
    w->number++;
    w->offset = 0;
    w->range_at = 0;
    buf_clear(&w->range);
    return 0;
}

int log_new_segment(struct log_writer *w, struct error *e)
{
    /* If nothing has been written to the current segment yet, there is no need to switch. */
    int rc = w->offset > 0 ? switch_to_spare(w, e) : 0;
    return rc != 0 ? rc : begin_segment(w, e);
}

int log_put(struct log_writer *w, const struct log_record *r, struct error *e)
{
    int rc = 0;
    if (record_bytes(r->len) > log_space_left(w->capacity, w->offset)) {
        rc = switch_to_spare(w, e);
        ASSERT(rc != 0 || record_bytes(r->len) <= log_space_left(w->capacity, w->offset));
    }
    if (rc == 0 && w->offset == 0) {
        rc = begin_segment(w, e);
    }
    if (rc != 0) {
        return rc;
    }
    buffer_record(w, r);
    switch (r->kind) {
    case RECORD_ENTRY: w->next_index = r->index + 1; break;
    case RECORD_TRUNCATE: w->next_index = r->index; break;
    case RECORD_RESTART:
        w->next_index = r->index + 1;
        /* A restart record discards the whole log, so all earlier segments are obsolete.
         * Setting this segment's first index to 0 lets journal_remove_old_segments() delete
         * them. */
        w->segments[w->segments_count - 1].first_index = 0;
        break;
    default: break;
    }
    return 0;
}

void log_close(struct log_writer *w)
{
    if (w->file != NULL) {
        w->env->ops->file_close(w->file);
    }
    if (w->spare != NULL) {
        w->env->ops->file_close(w->spare);
    }
    buf_free(&w->range);
    mem_free(w->direct);
    mem_free(w->segments);
    *w = (struct log_writer){ 0 };
}
