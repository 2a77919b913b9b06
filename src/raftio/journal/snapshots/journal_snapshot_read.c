/* Reads snapshot files, and builds and parses their names. */
#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"
#include "raftio/journal/journal_impl.h"
#include "raftio/journal/snapshots/block_reader.h"

bool snapshot_parse_name(const char *name, uint64_t *index, uint64_t *term)
{
    /* %n sets `end` to the number of characters read. A valid name consists of "snapshot-" (9
     * characters), 16 hex digits, "-" and 16 more hex digits. */
    int end = 0;
    return sscanf(name, "snapshot-%16" SCNx64 "-%16" SCNx64 "%n", index, term, &end) == 2 &&
           end == 9 + 16 + 1 + 16 && name[end] == 0;
}

char *snapshot_path(const char *dir, uint64_t index, uint64_t term)
{
    char name[JOURNAL_NAME_BYTES];
    (void)snprintf(name, sizeof name, "snapshot-%016" PRIx64 "-%016" PRIx64, index, term);
    return journal_path(dir, name);
}

struct journal_snapshot_reader {
    struct block_reader blocks;
};

void journal_snapshot_close(struct journal_snapshot_reader *r)
{
    if (r != NULL) {
        block_reader_close(&r->blocks);
        mem_free(r);
    }
}

static int fail_damaged(const char *path, uint64_t at, const char *what, struct error *e)
{
    return journal_corrupt(e, path, at, "%s", what);
}

/* Validates a snapshot file's header and trailer against the expected index and term, and reads its
 * metadata into `meta`. */
static int read_header(struct block_reader *r, uint64_t index, uint64_t term, struct buf *meta,
                       struct error *e)
{
    uint8_t head[SNAPSHOT_HEADER_BYTES];
    int rc = block_reader_raw(r, 0, head, sizeof head, e);
    if (rc != 0) {
        return rc;
    }
    enum format_status status = snapshot_header_decode(head, sizeof head, &r->header);
    if (status != FORMAT_OK || r->header.index != index || r->header.term != term) {
        return journal_corrupt(
            e, r->path, 0,
            status == FORMAT_VERSION
                ? "the snapshot's format version is not supported by this version of usher"
                : "the snapshot's header is damaged");
    }
    rc = block_reader_begin(r, sizeof head + r->header.meta_len, e);
    if (rc != 0) {
        return rc;
    }
    buf_clear(meta);
    if (!buf_reserve(meta, r->header.meta_len)) {
        return error_set(e, ERR_NOMEM, "out of memory while reading %s", r->path);
    }
    rc = block_reader_raw(r, sizeof head, meta->data, r->header.meta_len, e);
    if (rc != 0) {
        return rc;
    }
    meta->len = r->header.meta_len;
    if (!snapshot_meta_ok(head, meta->data, meta->len)) {
        return journal_corrupt(e, r->path, sizeof head, "the snapshot's configuration is damaged");
    }
    return 0;
}

int snapshot_open(struct env *env, const char *dir, uint64_t index, uint64_t term,
                  struct journal_snapshot_reader **out, struct buf *meta, uint64_t *bytes,
                  struct error *e)
{
    struct journal_snapshot_reader *r = mem_alloc(sizeof *r);
    if (r == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory while reading a snapshot");
    }
    r->blocks = (struct block_reader){ .env = env,
                                       .path = snapshot_path(dir, index, term),
                                       .damaged = fail_damaged };
    int rc = block_reader_open(&r->blocks, NULL, e);
    rc = rc != 0 ? rc : read_header(&r->blocks, index, term, meta, e);
    if (rc != 0) {
        journal_snapshot_close(r);
        return rc;
    }
    *out = r;
    *bytes = r->blocks.trailer.bytes;
    return 0;
}

int journal_snapshot_open(struct journal *j, uint64_t index, uint64_t term,
                          struct journal_snapshot_reader **out, struct buf *meta, uint64_t *bytes,
                          struct error *e)
{
    return snapshot_open(j->env, j->dir, index, term, out, meta, bytes, e);
}

int snapshot_check(struct env *env, const char *dir, uint64_t index, uint64_t term, struct error *e)
{
    struct journal_snapshot_reader *r = NULL;
    struct buf meta = BUF_INIT;
    uint64_t bytes;
    int rc = snapshot_open(env, dir, index, term, &r, &meta, &bytes, e);
    if (rc == 0) {
        journal_snapshot_close(r);
    }
    buf_free(&meta);
    return rc;
}

int journal_snapshot_read(struct journal_snapshot_reader *r, void *out, size_t len, size_t *got,
                          struct error *e)
{
    return block_reader_read(&r->blocks, out, len, got, e);
}
