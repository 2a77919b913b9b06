/* Splits a console command line into arguments (command_words.c). */
#ifndef USHER_SCRIPT_COMMAND_WORDS_H
#define USHER_SCRIPT_COMMAND_WORDS_H

#include "base/buf.h"
#include "base/error.h"

/* Splits a command line as a shell would: whitespace separates, '...' and "..." quote, and \
 * escapes. An argument that starts with { or [ is JSON and extends to the matching bracket. Appends
 * the NUL-terminated arguments to `out` and returns their number, or -1 with `e` set. */
int words_split(struct span line, struct buf *out, struct error *e);

#endif
