/* Encodes and decodes backlog records, and reads files at startup. See backlog_files.h. */
#include "base/backlog/backlog_files.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"

/* ---- Records --------------------------------------------------------------------------------- */

/* Starts a record of the given kind, leaving space for its length and checksum. Returns its offset,
 * for end_record(). */
static size_t begin_record(struct buf *b, int record)
{
    size_t at = b->len;
    buf_put_u32(b, 0);
    buf_put_u64(b, 0);
    buf_put_u8(b, (uint8_t)record);
    return at;
}

/* Fills in the length and checksum of the record that starts at offset `at`. */
static void end_record(struct buf *b, size_t at)
{
    if (!b->failed) {
        size_t len = b->len - at - RECORD_HEAD_BYTES;
        uint64_t hash = hash64(b->data + at + RECORD_HEAD_BYTES, len);
        buf_set_u32(b, at, (uint32_t)len);
        /* The 64-bit hash follows the 4-byte length, low half first. */
        buf_set_u32(b, at + 4, (uint32_t)hash);
        buf_set_u32(b, at + 8, (uint32_t)(hash >> 32));
    }
}

void record_rehash(char *record, size_t len)
{
    /* Wrap the record in a buffer, without copying it, so that end_record() can be used. */
    struct buf view = { (uint8_t *)record, len, len, false };
    end_record(&view, 0);
}

void record_put_head(struct buf *b, const struct backlog_file *f)
{
    size_t at = begin_record(b, RECORD_HEAD);
    buf_put_varint(b, f->from);
    buf_put_varint(b, f->unknown);
    for (int i = 0; i < BACKLOG_KINDS; i++) {
        buf_put_varint(b, f->totals[i]);
    }
    end_record(b, at);
}

void record_put_message(struct buf *b, const struct backlog_message *m)
{
    size_t at = begin_record(b, m->leader != 0 ? RECORD_LEADERS_MESSAGE : RECORD_MESSAGE);
    if (m->leader != 0) {
        buf_put_u64(b, m->leader);
    }
    buf_put_varint(b, m->index);
    buf_put_varint(b, m->number);
    buf_put_varint(b, m->event);
    buf_put_u8(b, m->kind);
    buf_put(b, m->body.data, m->body.len);
    end_record(b, at);
}

void record_put_reach(struct buf *b, uint64_t index)
{
    size_t at = begin_record(b, RECORD_REACH);
    buf_put_varint(b, index);
    end_record(b, at);
}

void record_put_preface(struct buf *b, uint64_t index, const struct backlog_message *m)
{
    size_t at = begin_record(b, RECORD_REACH);
    buf_put_varint(b, index);
    buf_put_varint(b, m->time_ms);
    for (size_t i = 0; i < m->topics_count; i++) {
        buf_put_u32(b, m->topics[i]);
    }
    end_record(b, at);
}

/* Decodes the payload of a backlog record. Returns false if it is malformed. */
static bool read_fields(struct reader *r, struct backlog_entry *out)
{
    out->record = reader_u8(r);
    if (out->record == RECORD_HEAD) {
        /* This is a header record. The messages that follow belong to log entries after `from`. If
         * `unknown` is less than `from`, the messages between these two log indexes were lost. */
        out->from = reader_varint(r);
        out->unknown = reader_varint(r);
        for (int i = 0; i < BACKLOG_KINDS; i++) {
            /* A file from an older version has totals for fewer message kinds. */
            out->totals[i] = reader_left(r) > 0 ? reader_varint(r) : 0;
        }
        return !r->failed;
    }
    if (out->record == RECORD_LEADERS_MESSAGE) {
        out->record = RECORD_MESSAGE;
        out->message.leader = reader_u64(r);
    }
    out->message.index = reader_varint(r);
    if (out->record == RECORD_MESSAGE) {
        out->message.number = (uint32_t)reader_varint(r);
        out->message.event = (uint32_t)reader_varint(r);
        out->message.kind = reader_u8(r);
        out->message.body = span_make((const char *)r->p, reader_left(r));
    } else if (reader_left(r) > 0) {
        out->message.time_ms = reader_varint(r);
        while (reader_left(r) >= sizeof *out->topics &&
               out->message.topics_count < BACKLOG_TOPICS_MAX) {
            out->topics[out->message.topics_count++] = reader_u32(r);
        }
    }
    return !r->failed && (out->record == RECORD_REACH ||
                          (out->record == RECORD_MESSAGE && out->message.kind < BACKLOG_KINDS));
}

size_t record_read(struct span bytes, struct backlog_entry *out)
{
    struct reader r;
    memset(out, 0, sizeof *out);
    reader_init(&r, bytes.data, bytes.len);
    uint32_t len = reader_u32(&r);
    uint64_t hash = reader_u64(&r);
    if (r.failed || len > reader_left(&r)) {
        /* The record is incomplete. If it claims to exceed the maximum size, it is damaged. */
        size_t needed = RECORD_HEAD_BYTES + (size_t)(r.failed ? 0 : len);
        out->wanted = needed <= BACKLOG_RECORD_BYTES_MAX ? needed : 0;
        return 0;
    }
    r.end = r.p + len; /* Limit the reader to this record. */
    if (len == 0 || hash64(r.p, len) != hash || !read_fields(&r, out)) {
        out->record = 0; /* 0 is not a record kind, so it marks the failure. */
        return 0;
    }
    return RECORD_HEAD_BYTES + (size_t)len;
}

/* ---- Files ----------------------------------------------------------------------------------- */

void backlog_path(const char *dir, uint64_t id, char out[BACKLOG_PATH_BYTES])
{
    (void)snprintf(out, BACKLOG_PATH_BYTES, "%s/%012" PRIu64, dir, id);
}

/* Reads the HEAD record at the start of a backlog file into `f`, and sets `len` to its size. */
static int read_head(struct span bytes, struct backlog_file *f, const char *path, size_t *len,
                     struct error *e)
{
    struct backlog_entry head;
    *len = record_read(bytes, &head);
    if (head.record != RECORD_HEAD) {
        return error_set(e, ERR_CORRUPT, "%s is not a valid backlog file", path);
    }
    f->from = head.from;
    f->unknown = head.unknown;
    memcpy(f->totals, head.totals, sizeof f->totals);
    return 0;
}

/* Scans a backlog file's records from offset `at`. Stores the last log index that the file covers
 * in *reached, the message counts by kind in `totals`, and the length of the file's valid part in
 * f->bytes. */
static void read_rest(struct span bytes, size_t at, struct backlog_file *f, uint64_t *reached,
                      uint64_t totals[BACKLOG_KINDS])
{
    struct backlog_entry entry;
    *reached = f->from;
    memcpy(totals, f->totals, sizeof f->totals);
    for (size_t len; (len = record_read(span_make(bytes.data + at, bytes.len - at), &entry)) > 0;
         at += len) {
        if (entry.record == RECORD_REACH && entry.message.index > *reached) {
            *reached = entry.message.index;
        } else if (entry.record == RECORD_MESSAGE) {
            totals[entry.message.kind]++;
        }
    }
    f->bytes = at;
}

int backlog_file_cut(struct env *env, struct env_file *f, uint64_t bytes, struct error *e)
{
    int code = env->ops->file_truncate(f, bytes, e);
    return code != 0 ? code : env->ops->file_sync(f, e);
}

int backlog_file_read(struct env *env, const char *dir, struct backlog_file *f, bool whole,
                      uint64_t *reached, uint64_t totals[BACKLOG_KINDS], struct error *e)
{
    const struct env_ops *ops = env->ops;
    char path[BACKLOG_PATH_BYTES];
    struct env_file *file = NULL;
    size_t got = 0, head_len = 0;
    backlog_path(dir, f->id, path);
    int code = ops->file_open(env, path, ENV_READ | ENV_WRITE, &file, e);
    if (code != 0) {
        return code;
    }
    code = ops->file_size(file, &f->bytes, e);
    size_t len = whole ? (size_t)f->bytes : RECORD_START_BYTES;
    char *bytes = mem_alloc(len);
    if (code == 0 && bytes == NULL) {
        code = error_set(e, ERR_NOMEM, "out of memory");
    }
    if (code == 0) {
        code = ops->file_read(file, 0, bytes, len, &got, e);
    }
    if (code == 0) {
        code = read_head(span_make(bytes, got), f, path, &head_len, e);
    }
    if (code == 0 && whole) {
        read_rest(span_make(bytes, got), head_len, f, reached, totals);
        code = f->bytes < got ? backlog_file_cut(env, file, f->bytes, e) : 0;
    }
    mem_free(bytes);
    ops->file_close(file);
    return code;
}
