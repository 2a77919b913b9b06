/* Helpers of the subcommands that run and configure nodes: password input and systemd
 * integration. */
#ifndef USHER_CONSOLE_PASSWORD_H
#define USHER_CONSOLE_PASSWORD_H

#include "base/error.h"

/* Gets the password for `user` from $USHER_PASSWORD, from the first line of the file named by
 * $USHER_PASSWORD_FILE, or from a prompt, in that order. Free *out with password_free(). If `user`
 * is NULL, it sets *out to NULL and returns 0. */
int password_get(const char *user, char **out, struct error *e);
void password_free(char *password);
/* Runs `usher config password`, which reads a password and prints its hash for config.lua. It
 * prompts twice on a terminal, and otherwise reads one line of standard input. Returns the exit
 * status. */
int password_main(void);

#endif
