#include "base/whole_file.h"

int read_whole_file(struct env *env, const char *path, size_t bytes_max, struct buf *out,
                    struct error *e)
{
    struct env_file *file = NULL;
    uint64_t size = 0;
    int rc = env->ops->file_open(env, path, ENV_READ, &file, e);
    if (rc != 0) {
        return rc;
    }
    rc = env->ops->file_size(file, &size, e);
    size = size < bytes_max ? size : bytes_max;
    /* With the extra byte, out->data is not NULL even for an empty file. */
    if (rc == 0 && !buf_reserve(out, size + 1)) {
        rc = error_set(e, ERR_NOMEM, "out of memory");
    }
    rc = rc != 0 ? rc : env->ops->file_read(file, 0, out->data, size, &out->len, e);
    env->ops->file_close(file);
    return rc;
}

int replace_whole_file(struct env *env, const char *dir, const char *name, struct span contents,
                       struct error *e)
{
    struct buf path = BUF_INIT, part = BUF_INIT;
    struct env_file *file = NULL;
    buf_printf(&path, "%s/%s%c", dir, name, 0);
    buf_printf(&part, "%s/%s.part%c", dir, name, 0);
    int rc = path.failed || part.failed
                 ? error_set(e, ERR_NOMEM, "out of memory while writing the %s file", name)
                 : env->ops->file_open(env, (const char *)part.data,
                                       ENV_WRITE | ENV_CREATE | ENV_TRUNCATE, &file, e);
    if (rc == 0) {
        rc = env->ops->file_write(file, 0, contents.data, contents.len, e);
        rc = rc != 0 ? rc : env->ops->file_sync(file, e);
        env->ops->file_close(file);
    }
    rc = rc != 0 ? rc : env->ops->rename(env, (const char *)part.data, (const char *)path.data, e);
    buf_free(&path);
    buf_free(&part);
    return rc != 0 ? rc : env->ops->sync_dir(env, dir, e);
}
