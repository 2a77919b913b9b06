/* ---- pager.c: long output ---- */
#ifndef USHER_CONSOLE_PAGER_H
#define USHER_CONSOLE_PAGER_H

#include <stdbool.h>
#include <stdio.h>

#include "base/buf.h"

/* Prints `text` and a newline, pausing after each screen. Space shows the next page, Enter shows
 * the next line, and q or Ctrl-C quits. The caller must have called interrupt_catch(), so that
 * SIGINT cannot leave the terminal in raw mode. Returns false without printing if the text fits or
 * standard input is not a terminal. */
bool pager_show(FILE *out, struct span text, bool color);

#endif
