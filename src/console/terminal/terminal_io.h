/* Terminal and standard I/O handling for client subcommands: Ctrl-C and write errors. */
#ifndef USHER_CONSOLE_TERMINAL_IO_H
#define USHER_CONSOLE_TERMINAL_IO_H

#include <signal.h>
#include <stdbool.h>
#include <stdio.h>

#include "base/buf.h"
#include "base/error.h"

/* ---- interrupt.c: Ctrl-C ---- */

/* Catches and counts SIGINT until interrupt_release(). Calls must not be nested. If `guard` is
 * true, Ctrl-Z and Ctrl-\ are ignored, so that they cannot suspend or kill a node in the same
 * process. Returns false if it cannot create the pipe that interrupt_fd() returns. */
bool interrupt_catch(bool guard);
/* Makes SIGTERM count like Ctrl-C until the process ends. Call it after interrupt_catch(). */
void interrupt_on_termination(void);
/* Restores the signal handlers that were in place before this module installed its own. */
void interrupt_release(void);
void interrupt_clear(void); /* Resets the count to 0. */
/* Returns the number of interrupts since interrupt_clear() was last called. */
unsigned interrupt_count(void);
/* Returns a descriptor that becomes readable on Ctrl-C. It stays readable until the caller reads
 * from it or calls interrupt_clear(). */
int interrupt_fd(void);

/* ---- output.c: errors ---- */

/* Prints "CODE message; hint" on stderr. On a terminal, the error replaces the current line and is
 * wrapped to the terminal's width. */
void output_error(const struct error *e);
/* Opens /dev/null on any standard descriptor that is closed, so that no socket gets its number.
 * Writes to a closed standard output still fail. Call it at startup. */
void output_open(void);
/* Makes later output errors non-fatal, for processes such as a node that must keep running. */
void output_optional(void);
/* Flushes `out`. If this or an earlier write has failed, exits the process, unless
 * output_optional() was called. */
void output_flush(FILE *out);
/* Flushes standard output before the process exits, and returns `status`. A failed flush is handled
 * as in output_flush(). */
int output_finish(int status);

#endif
