#include "base/embed.h"

#include <stdlib.h>
#include <string.h>

static int compare_name(const void *name, const void *file)
{
    return strcmp(name, ((const struct embed_file *)file)->name);
}

const struct embed_file *embed_find(const char *name)
{
    return bsearch(name, embed_files, embed_files_count, sizeof *embed_files, compare_name);
}

/* Advances *path past an optional "./" and then past an optional "lua/". Returns the length of the
 * remaining path, not counting trailing slashes. */
static size_t strip_lua_folder(const char **path)
{
    const char *at = strncmp(*path, "./", 2) == 0 ? *path + 2 : *path;
    *path = strncmp(at, "lua/", 4) == 0 ? at + 4 : at;
    size_t len = strlen(*path);
    while (len > 0 && (*path)[len - 1] == '/') {
        len--;
    }
    return len;
}

const struct embed_file *embed_find_path(const char *path)
{
    size_t len = strip_lua_folder(&path);
    if (len > 4 && strncmp(path + len - 4, ".lua", 4) == 0) {
        len -= 4; /* The names of built-in files have no extension. */
    }
    for (const struct embed_file *f = embed_files; f->name != NULL; f++) {
        size_t part = strlen(f->part);
        size_t skip =
            len > part && strncmp(path, f->part, part) == 0 && path[part] == '/' ? part + 1 : 0;
        if (strlen(f->name) == len - skip && strncmp(f->name, path + skip, len - skip) == 0) {
            return f;
        }
    }
    return NULL;
}

const char *embed_feature_file(const char *name, const char *folder)
{
    static const char features[] = "features/";
    if (strncmp(name, features, strlen(features)) != 0) {
        return NULL;
    }
    const char *slash = strchr(name + strlen(features), '/');
    if (slash == NULL || strncmp(slash + 1, folder, strlen(folder)) != 0) {
        return NULL;
    }
    const char *file = slash + 1 + strlen(folder);
    return strchr(file, '/') == NULL ? file : NULL;
}
