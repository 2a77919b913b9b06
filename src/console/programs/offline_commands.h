/* Loads the built-in commands without a node, as a node does when it starts. */
#ifndef USHER_CONSOLE_OFFLINE_COMMANDS_H
#define USHER_CONSOLE_OFFLINE_COMMANDS_H

#include "command/command.h"
#include "console/programs/offline.h"

struct offline_builtins {
    struct offline offline;
    struct registry *registry; /* Has the transaction commands and the node commands. */
    struct policy *policy;     /* Runs the default policy. */
    struct scripts *scripts;
};

/* After an error, there is nothing to close. */
int offline_builtins_open(struct offline_builtins *b, struct error *e);
void offline_builtins_close(struct offline_builtins *b);

#endif
