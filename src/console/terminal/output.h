/* ---- output.c: errors on standard output ---- */
#ifndef USHER_CONSOLE_OUTPUT_H
#define USHER_CONSOLE_OUTPUT_H

#include <stdio.h>

/* Opens /dev/null on any standard descriptor that is closed, so that no socket gets its number.
 * Writes to a closed standard output still fail. Call it at startup. */
void output_open(void);
/* Makes later output errors non-fatal, for processes such as a node that must keep running. */
void output_optional(void);
/* Flushes `out`. A failure exits the process, unless output_optional() was called. */
void output_flush(FILE *out);
/* Flushes standard output before the process exits, and returns `status` if that succeeds. */
int output_finish(int status);

#endif
