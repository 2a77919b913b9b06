/* Internals of the simulated disk, shared by env_sim_disk.c (directories and durability) and
 * env_sim_file.c (file operations and faults). */
#ifndef USHER_TESTS_SIM_ENV_SIM_DISK_H
#define USHER_TESTS_SIM_ENV_SIM_DISK_H

#include <stddef.h>
#include <stdint.h>

#include "env_sim_internal.h"

/* The sparse contents of a simulated file, stored in 4 KiB pages. Missing pages read as zeros, so
 * preallocated segments use no memory. */

#define PAGE_BYTES 4096u

struct bytes {
    uint8_t **pages;
    size_t pages_count;
    uint64_t size;
};

void bytes_free(struct bytes *b);
void bytes_resize(struct bytes *b, uint64_t size);
void bytes_copy(struct bytes *to, const struct bytes *from);
/* Writes `len` bytes at offset `at`, growing the contents if needed. If `data` is NULL, it writes
 * zeros. */
void bytes_write(struct bytes *b, uint64_t at, const uint8_t *data, uint64_t len);
size_t bytes_read(const struct bytes *b, uint64_t at, uint8_t *out, size_t len);

struct pending {
    bool resize; /* This change resizes the file to `at` bytes instead of writing. */
    uint64_t at, len;
    uint8_t *data; /* The bytes to write, or NULL for zeros. */
    struct pending *next;
};

struct inode {
    struct bytes cache, durable;
    struct pending *pending, **tail;
    struct env_file *locked_by;
    /* `failed` means that a sync has failed, so the cache may differ from the durable contents. */
    bool dir, failed;
    /* Start offsets of the newest synced data write and of the newest data write. The journal can
     * detect damage before proof_at. */
    uint64_t proof_at, write_at;
    struct inode *next;
};

struct name {
    char *path;
    struct inode *cache, *durable;
};

/* An unsynced change of one directory entry, or of two for a rename. */
struct change {
    struct name *names[2];
    struct inode *inodes[2];
    struct change *next;
};

struct disk {
    struct name **names;
    size_t names_count;
    struct inode *inodes;
    struct change *changes, **tail;
    uint64_t capacity;
    uint64_t used; /* Total size of the cached contents of all files. */
};

struct env_file {
    struct node *node;
    struct inode *inode; /* NULL after the process has crashed. */
    int flags;
    char *path;
    struct env_file *prev, *next;
};

/* Returns an allocated copy of `path` without trailing slashes. */
char *path_clean(const char *path);
size_t path_parent_len(const char *path);
bool path_parent_is(const char *path, const char *dir);
/* Returns the directory entry for `path`, creating it if needed. Takes ownership of `path`. */
struct name *name_get(struct disk *d, char *path);
bool dir_exists(struct disk *d, const char *path, size_t len);
struct inode *inode_new(struct disk *d, bool dir);
/* Points entry `a` at inode `ai`, and entry `b` at `bi` unless `b` is NULL. The change is visible
 * immediately but is not durable yet. */
void change_add(struct disk *d, struct name *a, struct inode *ai, struct name *b, struct inode *bi);
void change_apply(const struct change *c); /* Makes a directory change durable. */
/* Frees the files that no directory entry, pending change or open handle of `nodes` refers to. */
void disk_collect(struct disk *d, const struct node *nodes);
/* Writes to a file, or resizes it to `at` bytes. The change is visible immediately and stays
 * pending until a sync. If `data` is NULL, it writes zeros. */
void inode_change(struct disk *d, struct inode *i, bool resize, uint64_t at, const void *data,
                  uint64_t len);
void inode_sync(struct inode *i);
/* Randomly keeps, cuts or drops each pending write, as happens after a failed sync or a power
 * loss. */
void inode_tear(struct inode *i, struct sim *sim);
uint64_t disk_used_bytes(const struct disk *d);
enum sim_file file_kind(const char *path);
uint64_t rot_limit(const struct inode *i, enum sim_file kind);
void flip_both(struct inode *i, uint64_t byte, unsigned bit);

#endif
