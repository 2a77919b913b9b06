/* Finds the secrets in a request. The commands `monitor` and `log`, and test runs of a policy, show
 * them as ***. */
#ifndef USHER_COMMAND_SECRET_H
#define USHER_COMMAND_SECRET_H

#include "base/buf.h"

/* Returns whether `word`, an argument of `command` that follows the argument `previous`, holds a
 * secret. If so, sets *shown to the number of leading bytes that are safe to show, such as the
 * length of "--code=". */
bool command_hides(struct span command, struct span previous, struct span word, size_t *shown);

#endif
