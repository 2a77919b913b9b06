/* Writes files for scripts on a background thread (output_files.c). */
#ifndef USHER_SCRIPT_OUTPUT_FILES_H
#define USHER_SCRIPT_OUTPUT_FILES_H

#include <lua.h>

#include "script/script_impl.h"

/* Creates a write queue for files under `dir`. A file is rotated before it would exceed
 * `rotate_bytes`. Returns NULL if memory runs out. */
struct file_queue *file_queue_new(struct scripts *s, const char *dir, uint64_t rotate_bytes);
void file_queue_set_limit(struct file_queue *q, uint64_t rotate_bytes);
void file_queue_free(struct file_queue *q); /* The queue must be idle. */
bool file_queue_idle(const struct file_queue *q);
/* Queues an atomic replacement of a file. A relative name is in the data directory. */
void file_queue_replace(struct file_queue *q, const char *name, struct span text);
/* Implements node.replace_file(name, text) for built-in commands. A failure is only logged. */
int node_replace_file(lua_State *L);
/* Reads a small file of the data directory into the empty buffer `out`, which stays empty after any
 * failure. It blocks, so call it only at startup. */
void file_queue_read(const struct file_queue *q, const char *name, struct buf *out);
/* Reads a number that was saved in a file of the data directory. Returns false if the file is
 * missing or does not contain a valid number. It blocks, so call it only at startup. The number is
 * the non-negative integer on the file's first line. */
bool file_queue_read_number(const struct file_queue *q, const char *name, uint64_t *out);
/* Implements node.saved_number(name), which returns that number or nothing. It blocks too. */
int node_saved_number(lua_State *L);
/* Implements node.saved_text(name), which returns the first 16 KiB of such a file, or "". It
 * blocks. */
int node_saved_text(lua_State *L);
/* Implements append(name, text), which appends text to an output file. The calling task waits for
 * the write. */
int host_append(lua_State *L);

#endif
