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
    /* The number of sessions that the client had opened when the last statement ended. If the
     * number has grown since then, the client has reconnected and the user's variables are lost. */
    unsigned sessions;
    bool failed;  /* True if any statement has failed. */
    bool typed;   /* True if a person types the lines in a terminal. */
    bool timing;  /* True if each statement's duration is printed (`timing on`). */
    FILE *output; /* The file that `> FILE` redirects this statement to, or NULL. */
    bool leave;
    bool exited; /* True if a statement called exit(n), with n in `exit_status`. */
    int exit_status;
};

/* Appends a line to the current statement and runs it. If the statement is incomplete, it stays in
 * c->statement until more lines arrive. Handles `> FILE` redirection and timing. */
void console_feed(struct console *c, struct span line);
/* Discards the unfinished statement, and closes its `> FILE` redirection if it has one. */
void console_discard(struct console *c);
bool console_is_blank(struct span line);
/* Runs a Lua statement in the session and stores the last text that it prints in `out` instead of
 * showing it. Returns an error code. */
int console_query(struct console *c, struct span statement, struct buf *out, struct error *e);

/* Reads and runs typed lines until the user exits or the node stops. */
void terminal_run(struct console *c);

#endif
