/* Entry points of the client subcommands, such as single commands, scripts, the console and the
 * demo.
 *
 * Each receives the arguments that remain after the common options were parsed. Each returns an
 * exit status: 0 for success, 1 if the request was rejected or failed, and 2 for a usage error. */
#ifndef USHER_CONSOLE_H
#define USHER_CONSOLE_H

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#define EXIT_DONE   0
#define EXIT_FAILED 1
#define EXIT_USAGE  2

struct console_options {
    const char *const *addresses; /* NULL-terminated list of node addresses. */
    const char *profile;          /* Profile name, shown in the prompt, or NULL. */
    const char *user, *password;  /* Credentials, or NULL for none. */
    const char *format;           /* Output format from -w, or NULL for a table. */
    /* The configuration file from --file and the CA certificate file from --ca. Each may be NULL.
     * Child processes receive both paths and the profile name, so that they trust the same CA as
     * this process. */
    const char *file, *authority;
    /* The lines that were given with -c, as an array that ends with a NULL pointer. If `commands`
     * itself is NULL, the console reads its lines from standard input. */
    const char *const *commands;
    const volatile sig_atomic_t *stop; /* Optional flag that becomes nonzero when the node stops. */
    bool in_node; /* True in the console of `usher node`, where Ctrl-D closes only the console. */
};

/* Runs `usher COMMAND ARG...`, which sends one command and prints its response. Returns the exit
 * status. */
int oneshot_main(const struct console_options *o, int argc, char **argv);
/* Runs `usher run [--dry-run] SCRIPT ARG...`. If SCRIPT is `-`, it is read from standard input.
 * Returns the script's exit status. */
int run_main(const struct console_options *o, bool dry_run, int argc, char **argv);
struct buf;
struct client;
struct client_hooks;
struct error;
/* Runs the console line `run SCRIPT ARG...` on the console's connection. Returns the script's exit
 * status, or -1 with `e` set. */
int run_script_in_console(struct client *client, const struct client_hooks *hooks, int argc,
                          char **argv, struct error *e, struct buf *traceback);
/* Runs `usher console`. It is interactive on a terminal, and otherwise runs each line of standard
 * input. Statements given with -c replace that input. Returns the exit status. */
int console_main(const struct console_options *o);
/* Runs `usher demo`, which starts a profile's nodes as child processes, imports a sample theater
 * and a cinema, and opens a console. */
int demo_main(int argc, char **argv);
/* Runs `usher check DATADIR`, which verifies a stopped node's files. Returns 0 if they are intact,
 * and 1 if they are damaged or in use. */
int check_main(const char *format, int argc, char **argv);
/* Runs `usher bench`, the load generator. */
int bench_main(const struct console_options *o, int argc, char **argv);
void bench_usage(FILE *out);

#endif
