/* Option parsing, usage texts and exit statuses that all subcommands share. main.c chooses the
 * subcommand, which then parses its remaining arguments. */
#ifndef USHER_CONSOLE_PROGRAM_H
#define USHER_CONSOLE_PROGRAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "base/buf.h"
#include "base/error.h"
#include "console/console.h"

/* The parsed options. Arguments that are not options of the subcommand remain in `argv`, in
 * order. */
struct program_options {
    const char *word; /* The name of the subcommand. */
    const char *at, *profile, *file, *data, *format, *user, *id, *shift;
    const char *authority; /* The CA certificate file from --ca. */
    const char **commands; /* NULL-terminated values of -c. The caller frees the array. */
    size_t commands_count;
    const char *until, *archive, *cluster, *find;
    bool no_console, found, rebuild, yes, dry_run, closed;
    int argc;
    char **argv; /* NULL-terminated remaining arguments. The caller frees the array. */
};

/* Defines one option of a subcommand. If `value` and `flag` are both NULL, the option may be
 * repeated, and its values are collected in program_options.commands. Only -c does that. */
struct option_def {
    const char *name;   /* The option's name, or NULL at the end of a list. */
    const char **value; /* Where to store the value, or NULL for a flag. */
    bool *flag;
};

/* Parses the options in `defs` into `o`. All other arguments, and everything from `--` on, are
 * copied to o->argv. Returns 0, or prints an error and returns EXIT_USAGE. */
int options_parse(struct program_options *o, int argc, char **argv, const struct option_def *defs);
/* Moves client options that precede the command name, as in `usher --user ann seats 1`, to just
 * after it. Returns the number of arguments moved, or -1 if no command follows them. */
int options_move_after_command(int argc, char **argv);

/* Appends an option and its value to the `count` arguments of a child process, unless `value` is
 * NULL. Returns the new count. */
size_t options_append(char **argv, size_t count, const char *name, const char *value);

void usage_print(FILE *out);
/* Prints the usage of the subcommand `word`. Returns false if there is no such subcommand. In that
 * case, `word` may still name a command of the cluster. */
bool usage_show(const char *word);
/* Prints an error message that consists of the strings `text` and `what`, and then the usage of the
 * subcommand `word`. Returns EXIT_USAGE. */
int usage_error(const char *word, const char *text, const char *what);
/* Prints the error and returns the matching exit status. */
int program_fail(const struct error *e);

/* Runs `usher node` and returns the exit status. */
int node_program(const struct program_options *o);
/* Runs `usher restore` and returns the exit status. */
int restore_program(const struct program_options *o);
/* Runs `usher config` and returns the exit status. */
int config_program(const struct program_options *o);
/* Runs `usher tls ca` and returns the exit status. */
int tls_program(const struct program_options *o);

/* ---- Help without a node (offline_help.c) ---- */

/* Appends the definitions of the built-in commands as a JSON array. */
int offline_commands(struct buf *json, struct error *e);
/* Prints `usher help TOPIC`, or the overview if `topic` is NULL. Returns ERR_NOTFOUND with a hint
 * for an unknown topic. */
int offline_help(const char *topic, struct error *e);
/* Prints the manual page, for `usher --man`. */
int offline_manual(struct error *e);
/* Prints the completions for `usher --complete LINE`, one per line, each followed by a tab and a
 * description. `answer` is a node's response to `complete LINE`, or empty if no node responded. */
int offline_complete(const char *line, struct span answer, struct error *e);

#endif
