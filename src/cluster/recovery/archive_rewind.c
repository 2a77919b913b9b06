/* The newest file goes first, so a crash leaves an archive without a gap. */
#include "cluster/recovery/archive_rewind.h"

#include "base/hash.h"
#include "cluster/core/client_changes.h"

struct tail {
    struct log_end end;
    uint64_t last; /* The files so far have every entry from `end` up to this one. */
};

static int check_entry(void *arg, const struct archive_entry *entry, struct error *e)
{
    struct tail *t = arg;
    const uint64_t shared = t->end.write_index != 0 ? t->end.write_index : t->end.index;
    const bool differs =
        entry->index == t->end.write_index &&
        (entry->data.len == 0 || hash64(entry->data.data, entry->data.len) != t->end.write_hash);
    t->last += entry->index == t->last + 1;
    if (differs || (entry->index > shared && has_client_change(entry->data))) {
        return error_set(e, ERR_CONFLICT, "the archive has later changes");
    }
    return 0;
}

/* Checks the files from list->files[base] on. */
static bool has_needless_tail(struct env *env, const char *const *keys, struct log_end end,
                              const struct archive_list *list, size_t base)
{
    struct tail t = { end, end.index };
    struct error e = { 0 };
    uint64_t garbled = 0, last_base = 0;
    for (size_t i = base; i < list->count; i++) {
        const struct archive_file *f = &list->files[i];
        if (f->cluster_id != end.cluster_id) {
            return false;
        }
        if (f->base) {
            last_base = f->index;
        } else if (archive_read_log(env, f, keys, check_entry, &t, &garbled, &e) != 0) {
            return false;
        }
    }
    return garbled == 0 && t.last > end.index && t.last >= last_base;
}

/* Returns the length of a log file without the frames that have an entry after `index`. */
static size_t length_until(struct buf *bytes, const char *const *keys, uint64_t index)
{
    struct frame_file file = { 0 };
    struct span payload;
    struct error e = { 0 };
    const int rc = frame_file_open(&file, FRAME_FILE_LOG, keys, bytes->data, bytes->len, &e);
    size_t length = rc == 0 ? file.at : bytes->len;
    while (rc == 0 && frame_file_next(&file, &payload, &e) &&
           archive_frame_last(payload) <= index) {
        length = file.at;
    }
    frame_file_close(&file);
    return length;
}

static int shorten(struct env *env, const char *path, const char *const *keys, uint64_t index,
                   struct error *e)
{
    struct buf bytes = BUF_INIT;
    struct env_file *file = NULL;
    int rc = read_whole_file(env, path, SIZE_MAX, &bytes, e);
    rc = rc != 0 ? rc : env->ops->file_open(env, path, ENV_WRITE, &file, e);
    if (rc == 0) {
        rc = env->ops->file_truncate(file, length_until(&bytes, keys, index), e);
        rc = rc != 0 ? rc : env->ops->file_sync(file, e);
        env->ops->file_close(file);
    }
    buf_free(&bytes);
    return rc;
}

int archive_rewind(struct env *env, const char *const *keys, struct log_end end,
                   struct archive_list *list, struct error *e)
{
    size_t base = SIZE_MAX;
    for (size_t i = 0; i < list->count; i++) {
        base = list->files[i].base && list->files[i].index <= end.index ? i : base;
    }
    if (!has_needless_tail(env, keys, end, list, base)) {
        return 0;
    }
    int rc = 0;
    for (size_t i = list->count - 1; rc == 0 && i > base; i--) {
        char path[ARCHIVE_PATH_BYTES];
        struct archive_file *f = &list->files[i];
        archive_path(f, path);
        if (f->index <= end.index) {
            rc = shorten(env, path, keys, end.index, e);
            continue;
        }
        rc = env->ops->remove(env, path, e);
        rc = rc != 0 ? rc : env->ops->sync_dir(env, f->folder, e);
        list->count--;
        memmove(f, f + 1, (list->count - i) * sizeof *f);
    }
    return rc;
}
