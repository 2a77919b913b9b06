/* Imports a snapshot into a data directory: writes and syncs a .part file, renames that file, and
 * syncs the directory. If a step fails, the .part file is deleted and the step's error is
 * returned. */
#include "raftio/journal/journal.h"

#include <string.h>

#include "base/mem.h"
#include "raftio/journal/journal_impl.h"

struct import {
    struct env *env;
    struct env_file *file;
    uint64_t at;
    struct snapshot_header header;
    struct snapshot_trailer written;
    struct buf out;
};

static int write_out(struct import *import, struct error *e)
{
    int rc = import->out.failed
                 ? error_set(e, ERR_NOMEM, "out of memory")
                 : import->env->ops->file_write(import->file, import->at, import->out.data,
                                                import->out.len, e);
    import->at += import->out.len;
    buf_clear(&import->out);
    return rc;
}

static int put_blocks(struct import *import, const uint8_t *data, size_t len, struct error *e)
{
    int rc = 0;
    for (size_t at = 0; at < len && rc == 0;) {
        size_t part = len - at < SNAPSHOT_BLOCK_MAX ? len - at : SNAPSHOT_BLOCK_MAX;
        uint8_t block_header[SNAPSHOT_BLOCK_HEADER];
        snapshot_block_encode(block_header, &import->header, import->written.blocks, data + at,
                              part);
        buf_put(&import->out, block_header, sizeof block_header);
        buf_put(&import->out, data + at, part);
        rc = write_out(import, e);
        import->written.blocks++;
        import->written.bytes += part;
        at += part;
    }
    return rc;
}

/* Writes and syncs a whole snapshot file. It gets the data by calling `next` repeatedly, until a
 * call provides no bytes. */
static int write_all(struct import *import, struct span meta, journal_import_next next, void *arg,
                     struct error *e)
{
    const uint8_t *data = NULL;
    size_t len = 1; /* Nonzero, so that the loop below starts. */
    snapshot_header_encode(&import->out, &import->header, meta.data);
    int rc = write_out(import, e);
    while (rc == 0 && len > 0) {
        rc = next(arg, &data, &len, e);
        if (rc == 0) {
            rc = put_blocks(import, data, len, e);
        }
    }
    if (rc == 0) {
        uint8_t trailer[SNAPSHOT_TRAILER_BYTES];
        snapshot_trailer_encode(trailer, &import->header, &import->written);
        buf_put(&import->out, trailer, sizeof trailer);
        rc = write_out(import, e);
    }
    return rc != 0 ? rc : import->env->ops->file_sync(import->file, e);
}

int journal_import_snapshot(struct journal *j, uint64_t index, uint64_t term, struct span meta,
                            journal_import_next next, void *arg, struct error *e)
{
    const struct env_ops *ops = j->env->ops;
    struct import import = {
        .env = j->env, .header = { .index = index, .term = term, .meta_len = (uint32_t)meta.len }
    };
    char *path = snapshot_path(j->dir, index, term), *part = journal_path(j->dir, "import.part");
    int rc = path == NULL || part == NULL ? error_set(e, ERR_NOMEM, "out of memory") : 0;
    if (rc == 0) {
        rc = ops->file_open(j->env, part, ENV_WRITE | ENV_CREATE | ENV_TRUNCATE, &import.file, e);
    }
    if (rc == 0) {
        rc = write_all(&import, meta, next, arg, e);
        ops->file_close(import.file);
        if (rc == 0) {
            rc = ops->rename(j->env, part, path, e);
        }
        if (rc == 0) {
            rc = ops->sync_dir(j->env, j->dir, e);
        }
        if (rc != 0) {
            (void)ops->remove(j->env, part, NULL);
        }
    }
    buf_free(&import.out);
    mem_free(path);
    mem_free(part);
    return rc;
}
