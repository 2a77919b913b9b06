/* Access to the Lua files that are compiled into the binary. src/base/embed.lua generates the
 * tables. A file's name is its path below its root (lua/base/source_tree.lua) without the
 * extension, such as "usher/rules". */
#ifndef USHER_BASE_EMBED_H
#define USHER_BASE_EMBED_H

#include <stdbool.h>
#include <stddef.h>

struct embed_file {
    const char *name; /* For example, "features/orders/commands/book". */
    const char *part; /* "core", or the folder in lua/ that is the file's root. */
    const char *text; /* NUL-terminated. */
    size_t len;
    /* The text's bytecode without the chunk name, which belongs after `name_at` bytes. It has 0
     * bytes if the text is not Lua. */
    const char *code;
    size_t code_len, name_at;
};

/* A key or a prefix of keys that a feature declares (lua/engine/stored_data.lua). */
struct embed_key {
    const char *text;
    bool is_prefix;
};

extern const struct embed_key embed_keys[];   /* The last entry's text is NULL. */
extern const struct embed_file embed_files[]; /* Sorted by name. The last entry's name is NULL. */
extern const size_t embed_files_count;        /* Without that last entry. */

const struct embed_file *embed_find(const char *name); /* Returns NULL if there is no such file. */

/* Finds a built-in Lua file by its path in the source tree, such as "lua/hooks/mirror.lua". The
 * folder of its part may be left out. Returns NULL if there is no such file. */
const struct embed_file *embed_find_path(const char *path);

/* Returns the file's name without its folder if it is directly in `folder` of a feature, or else
 * NULL. With the folder "commands/", "features/orders/commands/book" gives "book". */
const char *embed_feature_file(const char *name, const char *folder);

#endif
