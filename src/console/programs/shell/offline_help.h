/* ---- Help without a node (offline_help.c) ---- */
#ifndef USHER_CONSOLE_OFFLINE_HELP_H
#define USHER_CONSOLE_OFFLINE_HELP_H

#include "base/buf.h"
#include "base/error.h"

/* Prints `usher help TOPIC`, or the overview if `topic` is NULL. Returns ERR_NOTFOUND with a hint
 * for an unknown topic. */
int offline_help(const char *topic, struct error *e);
/* Prints the manual page, for `usher --man`. */
int offline_manual(struct error *e);
/* Prints the completions for `usher --complete LINE`, one per line, each followed by a tab and a
 * description. `answer` is a node's response to `complete LINE`, or empty if no node responded. */
int offline_complete(const char *line, struct span answer, struct error *e);

#endif
