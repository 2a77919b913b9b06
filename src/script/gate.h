/* The gate keeps a copy of a cluster from acting for its original. It holds back jobs, webhooks,
 * mails, and the HTTP requests of scripts and plugins. The built-in commands' own requests pass,
 * because they read the off-site store. lua/features/backups/node/standing.lua sets the gate. */
#ifndef USHER_SCRIPT_GATE_H
#define USHER_SCRIPT_GATE_H

#include <stdbool.h>

struct scripts;

enum gate {
    GATE_OPEN,
    GATE_NO_JOBS, /* Jobs and webhooks wait. */
    GATE_WAITING, /* Requests and mails wait too. */
    GATE_SHUT,    /* Requests and mails fail. */
};

/* Returns whether prompts and pages must say that this node is a copy. `s` may be NULL. */
bool scripts_is_copy(const struct scripts *s);

#endif
