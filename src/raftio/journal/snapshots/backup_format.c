/* Encodes and reads backup files.
 *
 *   header (512 bytes) | blocks (16-byte header, then payload) | trailer (32 bytes)
 *
 * The blocks and the trailer are the same as in snapshot files. Their checksums are seeded with the
 * last entry's index and term and with the block number. This detects truncation, flipped bits,
 * appended data, and missing, repeated or reordered blocks.
 *
 * A damaged file gives ERR_CORRUPT with the file name, the offset and a hint. A file that is not a
 * backup gives ERR_BADARG.
 *
 * Invariants
 *   1 No byte of a block is returned before the whole block has been verified.
 *   2 The reader reports the end of the data only after it has read every block, and has checked
 *     that the numbers of blocks and bytes match the trailer. */
#include "raftio/journal/snapshots/backup_format.h"

#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "raftio/journal/journal_format.h"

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
    struct env *env;
    struct env_file *file; /* NULL if the backup is in `memory`. */
    struct span memory;
    char *path;
    /* The index and term that seed the checksums of the blocks and the trailer. */
    struct snapshot_header frame;
    struct snapshot_trailer seen, trailer;
    uint64_t at, end; /* Offsets of the next block and of the end of the last block. */
    uint8_t *block;   /* Buffer of SNAPSHOT_BLOCK_MAX bytes. */
    size_t block_len, block_used;
};

void backup_close(struct backup_reader *r)
{
    if (r != NULL) {
        if (r->file != NULL) {
            r->env->ops->file_close(r->file);
        }
        mem_free(r->path);
        mem_free(r->block);
        mem_free(r);
    }
}

/* Stores in `e` that the backup is damaged at byte offset `at`, and returns ERR_CORRUPT. `what`
 * describes the damage. */
static int fail_damaged(const struct backup_reader *r, uint64_t at, const char *what,
                        struct error *e)
{
    error_set(e, ERR_CORRUPT, "%s is not a valid backup: at byte %llu, %s", r->path,
              (unsigned long long)at, what);
    error_hint(e, "use another copy of the file or an older backup; nothing was changed");
    return ERR_CORRUPT;
}

/* Reads up to `len` bytes at offset `at` of the backup, which is in a file or in memory. Stores the
 * number of bytes read in *got. */
static int read_at(struct backup_reader *r, uint64_t at, void *out, size_t len, size_t *got,
                   struct error *e)
{
    if (r->file != NULL) {
        return r->env->ops->file_read(r->file, at, out, len, got, e);
    }
    /* The backup is in memory. As with a file, a read past the end returns fewer bytes. */
    at = at < r->memory.len ? at : r->memory.len;
    *got = len < r->memory.len - at ? len : r->memory.len - at;
    memcpy(out, r->memory.data + at, *got);
    return 0;
}

/* Reads `len` bytes at offset `at`. A short read means that the backup is truncated. */
static int read_exact(struct backup_reader *r, uint64_t at, void *out, size_t len, struct error *e)
{
    size_t got = 0;
    int rc = read_at(r, at, out, len, &got, e);
    return rc == 0 && got != len ? fail_damaged(r, at + got, "the file is truncated", e) : rc;
}

/* Validates the header and trailer of a backup file of `size` bytes, decodes the header into
 * `head`, and positions the reader at the first block. */
static int read_header_and_trailer(struct backup_reader *r, uint64_t size, struct backup_head *head,
                                   struct error *e)
{
    uint8_t bytes[BACKUP_HEADER_BYTES] = { 0 };
    size_t got = 0;
    int rc = read_at(r, 0, bytes, sizeof bytes, &got, e);
    if (rc != 0) {
        return rc;
    }
    /* The file starts with the 8-byte magic number of a backup, but ends inside the header. */
    if (got < sizeof bytes && got >= 8 && memcmp(bytes, BACKUP_MAGIC, 8) == 0) {
        return fail_damaged(r, got, "the file is truncated", e);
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
    default: return fail_damaged(r, 0, "the header is damaged", e);
    }
    r->frame = snapshot_header_for(head);
    uint8_t tail[SNAPSHOT_TRAILER_BYTES];
    if (size < sizeof bytes + sizeof tail) {
        return fail_damaged(r, size, "the file is truncated", e);
    }
    r->at = sizeof bytes;
    r->end = size - sizeof tail;
    rc = read_exact(r, r->end, tail, sizeof tail, e);
    /* The trailer holds the numbers of payload bytes and blocks. The payload plus one header per
     * block must exactly fill the space between the file's header and its trailer. Each number is
     * first compared with `size`, so that the sum cannot overflow. */
    if (rc == 0 &&
        (snapshot_trailer_decode(tail, sizeof tail, &r->frame, &r->trailer) != FORMAT_OK ||
         r->trailer.bytes > size || r->trailer.blocks > size ||
         r->trailer.bytes + r->trailer.blocks * SNAPSHOT_BLOCK_HEADER != r->end - r->at)) {
        rc = fail_damaged(r, r->end,
                          "the trailer is missing or damaged (was the file copied completely?)", e);
    }
    return rc;
}

int backup_open(struct env *env, const char *path, const struct span *contents,
                struct backup_reader **out, struct backup_head *head, struct error *e)
{
    struct backup_reader *r = mem_zalloc(sizeof *r);
    uint64_t size = 0;
    if (r == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    r->env = env;
    r->path = mem_strndup(path, strlen(path));
    r->block = mem_alloc(SNAPSHOT_BLOCK_MAX);
    int rc = r->path == NULL || r->block == NULL ? error_set(e, ERR_NOMEM, "out of memory") : 0;
    if (rc == 0 && contents != NULL) {
        r->memory = *contents;
        size = contents->len;
    } else if (rc == 0) {
        rc = env->ops->file_open(env, path, ENV_READ, &r->file, e);
        r->file = rc == 0 ? r->file : NULL; /* backup_close() must not close an unopened file. */
        rc = rc != 0 ? rc : env->ops->file_size(r->file, &size, e);
    }
    if (rc == 0) {
        rc = read_header_and_trailer(r, size, head, e);
    }
    if (rc != 0) {
        backup_close(r);
        return rc;
    }
    *out = r;
    return 0;
}

/* Reads the next block into r->block, verifies its checksum, and adds it to the totals in r->seen.
 * The checksum is seeded with the backup's index and term (r->frame) and the block's number. */
static int next_block(struct backup_reader *r, struct error *e)
{
    uint8_t head[SNAPSHOT_BLOCK_HEADER];
    if (r->end - r->at < sizeof head) {
        return fail_damaged(r, r->at, "a block is incomplete", e);
    }
    int rc = read_exact(r, r->at, head, sizeof head, e);
    size_t len = rc == 0 ? snapshot_block_len(head) : 0;
    if (rc == 0 && (len == 0 || len > SNAPSHOT_BLOCK_MAX || len > r->end - r->at - sizeof head)) {
        return fail_damaged(r, r->at, "a block's header is damaged", e);
    }
    if (rc == 0) {
        rc = read_exact(r, r->at + sizeof head, r->block, len, e);
    }
    if (rc == 0 && !snapshot_block_ok(head, &r->frame, r->seen.blocks, r->block, len)) {
        return fail_damaged(r, r->at, "a block is damaged", e);
    }
    if (rc == 0) {
        r->at += sizeof head + len;
        r->seen.blocks++;
        r->seen.bytes += len;
        r->block_len = len;
        r->block_used = 0;
    }
    return rc;
}

int backup_read(struct backup_reader *r, void *out, size_t len, size_t *got, struct error *e)
{
    size_t done = 0;
    *got = 0;
    while (done < len) {
        if (r->block_used == r->block_len) {
            if (r->at == r->end) {
                break;
            }
            int rc = next_block(r, e);
            if (rc != 0) {
                return rc;
            }
        }
        size_t part = r->block_len - r->block_used;
        part = part < len - done ? part : len - done;
        memcpy((uint8_t *)out + done, r->block + r->block_used, part);
        r->block_used += part;
        done += part;
    }
    /* At the end of the file, the blocks that were read must add up to the trailer's totals. */
    if (done == 0 && (r->seen.blocks != r->trailer.blocks || r->seen.bytes != r->trailer.bytes)) {
        return fail_damaged(r, r->end, "the trailer does not match the file's contents", e);
    }
    *got = done;
    return 0;
}
