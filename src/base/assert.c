#include "base/assert.h"

#include <stdio.h>
#include <stdlib.h>

/* Prints the failed assertion and its location to stderr, and aborts the process. */
_Noreturn void assert_failed(const char *text, const char *file, int line)
{
    (void)fprintf(stderr, "usher: bug: assertion failed: %s (%s:%d)\n", text, file, line);
    abort();
}
