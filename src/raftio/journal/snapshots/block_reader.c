/* Reads the blocks of snapshots and backups. See block_reader.h. */
#include "raftio/journal/snapshots/block_reader.h"

#include <string.h>

#include "base/mem.h"

int block_reader_open(struct block_reader *r, const struct span *contents, struct error *e)
{
    r->block = mem_alloc(SNAPSHOT_BLOCK_MAX);
    if (r->path == NULL || r->block == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    if (contents != NULL) {
        r->memory = *contents;
        r->size = contents->len;
        return 0;
    }
    int rc = r->env->ops->file_open(r->env, r->path, ENV_READ, &r->file, e);
    r->file = rc == 0 ? r->file : NULL;
    return rc != 0 ? rc : r->env->ops->file_size(r->file, &r->size, e);
}

static void close_file(struct block_reader *r)
{
    if (r->file != NULL) {
        r->env->ops->file_close(r->file);
        r->file = NULL;
    }
}

void block_reader_close(struct block_reader *r)
{
    close_file(r);
    mem_free(r->path);
    mem_free(r->block);
}

int block_reader_raw(struct block_reader *r, uint64_t at, void *out, size_t len, struct error *e)
{
    size_t got = 0;
    int rc = 0;
    if (len > 0 && r->file != NULL) {
        rc = r->env->ops->file_read(r->file, at, out, len, &got, e);
    } else if (len > 0 && at < r->size) {
        got = len < r->size - at ? len : r->size - at;
        memcpy(out, r->memory.data + at, got);
    }
    return rc == 0 && got != len ? r->damaged(r->path, at + got, "the file is truncated", e) : rc;
}

int block_reader_begin(struct block_reader *r, uint64_t at, struct error *e)
{
    uint8_t tail[SNAPSHOT_TRAILER_BYTES];
    if (r->size < at + sizeof tail) {
        return r->damaged(r->path, r->size, "the file is truncated", e);
    }
    uint64_t end = r->size - sizeof tail;
    int rc = block_reader_raw(r, end, tail, sizeof tail, e);
    r->at = at;
    /* The payload plus one header per block must exactly fill the space before the trailer. Each
     * number is first compared with `end`, so that the sum cannot overflow. */
    if (rc == 0 &&
        (snapshot_trailer_decode(tail, sizeof tail, &r->header, &r->trailer) != FORMAT_OK ||
         r->trailer.bytes > end || r->trailer.blocks > end ||
         r->trailer.bytes + r->trailer.blocks * SNAPSHOT_BLOCK_HEADER != end - at)) {
        rc = r->damaged(r->path, end,
                        "the trailer is missing or damaged (was the file copied completely?)", e);
    }
    return rc;
}

static int next_block(struct block_reader *r, struct error *e)
{
    uint8_t head[SNAPSHOT_BLOCK_HEADER];
    int rc = block_reader_raw(r, r->at, head, sizeof head, e);
    if (rc != 0) {
        return rc;
    }
    size_t len = snapshot_block_len(head);
    uint64_t left = r->trailer.bytes - r->seen.bytes;
    bool is_last = r->seen.blocks + 1 >= r->trailer.blocks;
    if (len == 0 || len > left || is_last != (len == left)) {
        return r->damaged(r->path, r->at, "a block's header is damaged", e);
    }
    rc = block_reader_raw(r, r->at + sizeof head, r->block, len, e);
    if (rc != 0) {
        return rc;
    }
    if (!snapshot_block_ok(head, &r->header, r->seen.blocks, r->block, len)) {
        return r->damaged(r->path, r->at, "a block is damaged", e);
    }
    r->at += sizeof head + len;
    r->seen.blocks++;
    r->seen.bytes += len;
    r->block_len = len;
    r->block_used = 0;
    return 0;
}

int block_reader_read(struct block_reader *r, void *out, size_t len, size_t *got, struct error *e)
{
    size_t done = 0;
    *got = 0;
    while (done < len) {
        if (r->block_used == r->block_len) {
            if (r->at == r->size - SNAPSHOT_TRAILER_BYTES) {
                close_file(r);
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
    *got = done;
    return 0;
}
