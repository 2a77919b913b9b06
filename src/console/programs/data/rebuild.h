/* Rebuilds a node from the other nodes. */
#ifndef USHER_CONSOLE_REBUILD_H
#define USHER_CONSOLE_REBUILD_H

#include "base/error.h"

struct rebuild_options {
    const char *dir, *address;
    const char *const *nodes; /* NULL-terminated addresses of the profile. */
    const char *user;         /* User name or NULL. The password is in $USHER_PASSWORD. */
    const char *program;      /* The argv[0] for child processes. */
};

/* Moves the data directory aside before the node starts, and prints its new name. A missing or
 * unused directory is left alone. Returns ERR_CONFLICT if the directory is in use or the profile
 * has no other node. */
int rebuild_prepare(const struct rebuild_options *o, struct error *e);
/* Starts a background thread that requests the other nodes to replace this address's old member
 * with the new node. Call it once the node is listening. The result is printed on stderr. */
void rebuild_join(const struct rebuild_options *o);

#endif
