/* Encodes and reads backup files.
 *
 *   header (512 bytes) | blocks (16-byte header, then payload) | trailer (32 bytes)
 *
 * The blocks and the trailer are the same as in snapshot files.
 *
 * A damaged file gives ERR_CORRUPT with the file name, the offset and a hint. A file that is not a
 * backup gives ERR_BADARG. */
#include "raftio/journal/snapshots/backup_format.h"

#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "raftio/journal/snapshots/block_reader.h"

#define BACKUP_MAGIC "USHRBAK\0"
#define CHECKSUM_AT  (BACKUP_HEADER_BYTES - 8)

/* ---- Header ---- */

void backup_head_encode(uint8_t out[BACKUP_HEADER_BYTES], const struct backup_head *h)
{
    /* The fields always fit in `out`, so the buffer never allocates and cannot fail. */
    struct buf b = { .data = out, .cap = BACKUP_HEADER_BYTES };
    memset(out, 0, BACKUP_HEADER_BYTES);
    buf_put(&b, BACKUP_MAGIC, 8);
    buf_put_u32(&b, BACKUP_VERSION);
    buf_put_u32(&b, h->feature_level);
    buf_put_u64(&b, h->cluster_id);
    buf_put_u64(&b, h->node_id);
    buf_put_u64(&b, h->index);
    buf_put_u64(&b, h->term);
    buf_put_u64(&b, h->time_ms);
    buf_put_u64(&b, h->digest);
    buf_put_u64(&b, h->taken_ms);
    buf_put_u32(&b, h->version);
    buf_put_u32(&b, 0); /* Unused. */
    buf_put(&b, h->address, strnlen(h->address, sizeof h->address - 1));
    uint64_t sum = hash64(out, CHECKSUM_AT);
    for (size_t i = 0; i < 8; i++) {
        out[CHECKSUM_AT + i] = (uint8_t)(sum >> (8 * i));
    }
}

/* Decodes a backup's header. Returns FORMAT_FOREIGN if the bytes are not a backup at all. */
static enum format_status decode_header(const uint8_t *p, size_t len, struct backup_head *out)
{
    struct reader r;
    memset(out, 0, sizeof *out);
    if (len < BACKUP_HEADER_BYTES || memcmp(p, BACKUP_MAGIC, 8) != 0) {
        return FORMAT_FOREIGN;
    }
    reader_init(&r, p + CHECKSUM_AT, 8);
    if (reader_u64(&r) != hash64(p, CHECKSUM_AT)) {
        return FORMAT_BAD;
    }
    reader_init(&r, p + 8, CHECKSUM_AT - 8); /* The fields follow the 8-byte magic number. */
    if (reader_u32(&r) != BACKUP_VERSION) {
        return FORMAT_VERSION;
    }
    out->feature_level = reader_u32(&r);
    out->cluster_id = reader_u64(&r);
    out->node_id = reader_u64(&r);
    out->index = reader_u64(&r);
    out->term = reader_u64(&r);
    out->time_ms = reader_u64(&r);
    out->digest = reader_u64(&r);
    out->taken_ms = reader_u64(&r);
    out->version = reader_u32(&r);
    (void)reader_u32(&r); /* Unused. */
    const uint8_t *address = reader_raw(&r, sizeof out->address);
    memcpy(out->address, address, sizeof out->address - 1);
    /* A backup covers at least one log entry, so neither its index nor its term can be 0. */
    return out->index == 0 || out->term == 0 ? FORMAT_BAD : FORMAT_OK;
}

/* Returns the snapshot header whose index and term seed the checksums of a backup's blocks. */
static struct snapshot_header snapshot_header_for(const struct backup_head *h)
{
    return (struct snapshot_header){ .index = h->index, .term = h->term };
}

void backup_put_blocks(struct buf *out, const struct backup_head *h, struct snapshot_trailer *t,
                       const void *data, size_t len)
{
    const struct snapshot_header header = snapshot_header_for(h);
    for (size_t at = 0; at < len;) {
        size_t part = len - at < SNAPSHOT_BLOCK_MAX ? len - at : SNAPSHOT_BLOCK_MAX;
        uint8_t head[SNAPSHOT_BLOCK_HEADER];
        snapshot_block_encode(head, &header, t->blocks, (const uint8_t *)data + at, part);
        buf_put(out, head, sizeof head);
        buf_put(out, (const uint8_t *)data + at, part);
        t->blocks++;
        t->bytes += part;
        at += part;
    }
}

void backup_put_trailer(struct buf *out, const struct backup_head *h,
                        const struct snapshot_trailer *t)
{
    const struct snapshot_header header = snapshot_header_for(h);
    uint8_t tail[SNAPSHOT_TRAILER_BYTES];
    snapshot_trailer_encode(tail, &header, t);
    buf_put(out, tail, sizeof tail);
}

/* ---- Reading ---- */

struct backup_reader {
    struct block_reader blocks;
};

void backup_close(struct backup_reader *r)
{
    if (r != NULL) {
        block_reader_close(&r->blocks);
        mem_free(r);
    }
}

static int fail_damaged(const char *path, uint64_t at, const char *what, struct error *e)
{
    error_set(e, ERR_CORRUPT, "%s is not a valid backup: at byte %llu, %s", path,
              (unsigned long long)at, what);
    error_hint(e, "use another copy of the file or an older backup; nothing was changed");
    return ERR_CORRUPT;
}

/* Validates the header and trailer, and decodes the header into `head`. */
static int read_header(struct block_reader *r, struct backup_head *head, struct error *e)
{
    uint8_t bytes[BACKUP_HEADER_BYTES] = { 0 };
    size_t got = r->size < sizeof bytes ? r->size : sizeof bytes;
    int rc = block_reader_raw(r, 0, bytes, got, e);
    if (rc != 0) {
        return rc;
    }
    /* The file starts with the 8-byte magic number of a backup, but ends inside the header. */
    if (got < sizeof bytes && got >= 8 && memcmp(bytes, BACKUP_MAGIC, 8) == 0) {
        return fail_damaged(r->path, got, "the file is truncated", e);
    }
    switch (decode_header(bytes, got, head)) {
    case FORMAT_OK: break;
    case FORMAT_VERSION:
        error_set(e, ERR_BADARG,
                  "%s is a backup in a format that this version of usher does not support",
                  r->path);
        error_hint(e, "restore it with the version of usher that wrote it, or a newer one");
        return ERR_BADARG;
    case FORMAT_FOREIGN:
        error_set(e, ERR_BADARG, "%s is not an usher backup", r->path);
        error_hint(e, "specify a file written by `usher backup FILE`");
        return ERR_BADARG;
    default: return fail_damaged(r->path, 0, "the header is damaged", e);
    }
    r->header = snapshot_header_for(head);
    return block_reader_begin(r, sizeof bytes, e);
}

int backup_open(struct env *env, const char *path, const struct span *contents,
                struct backup_reader **out, struct backup_head *head, struct error *e)
{
    struct backup_reader *r = mem_alloc(sizeof *r);
    if (r == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    r->blocks = (struct block_reader){ .env = env,
                                       .path = mem_strndup(path, strlen(path)),
                                       .damaged = fail_damaged };
    int rc = block_reader_open(&r->blocks, contents, e);
    rc = rc != 0 ? rc : read_header(&r->blocks, head, e);
    if (rc != 0) {
        backup_close(r);
        return rc;
    }
    *out = r;
    return 0;
}

int backup_read(struct backup_reader *r, void *out, size_t len, size_t *got, struct error *e)
{
    return block_reader_read(&r->blocks, out, len, got, e);
}
