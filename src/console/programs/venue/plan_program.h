/* `usher plan`: reads a seating plan on this machine, with the same commands that a node uses. */
#ifndef USHER_CONSOLE_PLAN_PROGRAM_H
#define USHER_CONSOLE_PLAN_PROGRAM_H

#include <stdbool.h>

#include "console/console.h"

/* Returns true for `check FILE [OPTION...]` if the file exists. That needs no cluster. */
bool plan_is_local(int argc, char **argv);
/* Runs `check FILE` or `import ID FILE`, and returns the exit status. `o` is NULL if
 * plan_is_local() is true. If the cluster's policy has a command `plan`, that runs instead. */
int plan_main(const struct console_options *o, const char *format, int argc, char **argv);

#endif
