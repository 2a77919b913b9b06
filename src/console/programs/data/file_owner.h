/* Keeps a command that root runs from leaving files that the service's user cannot read. */
#ifndef USHER_CONSOLE_FILE_OWNER_H
#define USHER_CONSOLE_FILE_OWNER_H

#include "base/error.h"

/* If the process runs as root, new files belong from now on to the owner of `dir`, or of its
 * nearest parent that exists. The process keeps root's rights. Call it before any thread starts. */
int file_owner_adopt(const char *dir, struct error *e);

#endif
