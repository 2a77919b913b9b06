/* An event loop and a `struct env` (the interface to the operating system), for subcommands that
 * read and write the files of stopped nodes. */
#ifndef USHER_CONSOLE_OFFLINE_H
#define USHER_CONSOLE_OFFLINE_H

#include <uv.h>

#include "base/env.h"

struct offline {
    uv_loop_t loop;
    struct env *env;
    bool done; /* True once offline_done() has been called. */
};

/* Creates the event loop and the I/O environment for a subcommand that works on files without a
 * running node. */
int offline_open(struct offline *o, struct error *e);
void offline_run(struct offline *o); /* Runs the loop until offline_done(o) is called. */
void offline_done(void *arg);
void offline_close(struct offline *o);

#endif
