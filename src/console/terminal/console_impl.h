/* The console's state, shared by console.c, which runs statements, and the line editor. */
#ifndef USHER_CONSOLE_CONSOLE_IMPL_H
#define USHER_CONSOLE_CONSOLE_IMPL_H

#include "console/client/client.h"
#include "console/console.h"
#include "console/terminal/render.h"

struct console {
    const struct console_options *o;
    struct client *client;
    struct render *render;
    struct client_hooks hooks;
    struct buf statement; /* The lines of an unfinished statement. */
    struct span running;  /* The statement that the node is running. */
    unsigned sessions;    /* The value of client_sessions() after the last statement. */
    bool failed;          /* True if any statement has failed. */
    bool leave;
    bool exited; /* True if a statement called exit(n), with n in `exit_status`. */
    int exit_status;
};

/* Appends a line to the current statement and runs it. If the statement is incomplete, it stays in
 * c->statement until more lines arrive. */
void console_feed(struct console *c, struct span line);
bool console_is_blank(struct span line);

/* Reads and runs typed lines until the user exits or the node stops. */
void terminal_run(struct console *c);

#endif
