/* Reads and replaces files that fit into memory. */
#ifndef USHER_BASE_WHOLE_FILE_H
#define USHER_BASE_WHOLE_FILE_H

#include "base/buf.h"
#include "base/env.h"

/* Reads a file into the empty buffer `out`. Of a longer file, only the first `bytes_max` bytes are
 * read, which is not an error. The call blocks. */
int read_whole_file(struct env *env, const char *path, size_t bytes_max, struct buf *out,
                    struct error *e);
/* Atomically and durably gives the file `name` in `dir` these contents, by way of NAME.part. The
 * call blocks. Returns 0, ERR_NOMEM or a file error. */
int replace_whole_file(struct env *env, const char *dir, const char *name, struct span contents,
                       struct error *e);

#endif
