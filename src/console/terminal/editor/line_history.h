/* ---- line_history.c: the history file ---- */
#ifndef USHER_CONSOLE_LINE_HISTORY_H
#define USHER_CONSOLE_LINE_HISTORY_H

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"

#define HISTORY_LINES 2000

/* Writes the path of the history file. It is $XDG_STATE_HOME/usher/history, whose directories are
 * created, or else ~/.usher_history. Returns false if there is no usable location. */
bool history_path(char *path, size_t cap);
/* Calls `cb` with each of the newest HISTORY_LINES statements, oldest first, as a NUL-terminated
 * string. If the file has twice that many, it is truncated to those statements. */
void history_load(const char *path, void (*cb)(void *arg, const char *statement), void *arg);
/* Appends one statement, which may have several lines. Only the file's owner can read it. */
void history_append(const char *path, struct span statement);

#endif
