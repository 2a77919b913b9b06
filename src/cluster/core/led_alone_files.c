#include "cluster/core/led_alone_files.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>

#include "base/whole_file.h"

#define FILE_BYTES_MAX ((size_t)64 * 1024)

int address_file_read(struct env *env, const char *dir, const char *name, struct buf *out,
                      struct error *e)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    return read_whole_file(env, path, FILE_BYTES_MAX, out, e);
}

struct span address_file_next(struct span *rest)
{
    size_t start = 0;
    while (start < rest->len && !isgraph((unsigned char)rest->data[start])) {
        start++;
    }
    size_t end = start;
    while (end < rest->len && isgraph((unsigned char)rest->data[end])) {
        end++;
    }
    if (end == start) {
        return SPAN_EMPTY;
    }
    const struct span address = span_make(rest->data + start, end - start);
    *rest = span_make(rest->data + end, rest->len - end);
    return address;
}

int led_alone_forget(struct env *env, const char *dir, struct error *e)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" LED_ALONE_FILE, dir);
    const int rc = env->ops->remove(env, path, e);
    return rc == ERR_NOTFOUND ? 0 : rc;
}
