/* Parses command-line options (--NAME VALUE, --NAME=VALUE, -X VALUE and flags), and prints usage
 * texts and usage errors. */
#include "console/programs/program.h"

#include <string.h>

#include "base/mem.h"
#include "console/programs/venue/venue_programs.h"
#include "console/terminal/render.h"

/* ---- Options ---- */

/* Returns true if `word` is the option `name`. For the form --NAME=VALUE, *value points to the
 * value; otherwise it is NULL. */
static bool is_option(const char *word, const char *name, const char **value)
{
    size_t n = strlen(name);
    if (strncmp(word, name, n) != 0) {
        return false;
    }
    /* Only a long option (--NAME) can have its value attached. */
    bool joined = word[n] == '=' && name[1] == '-';
    *value = joined ? word + n + 1 : NULL;
    return joined || word[n] == 0;
}

/* Returns the definition of the option `word`, or NULL if it is not in `defs`. For `--name=value`,
 * *value receives the text after the equals sign. */
static const struct option_def *find_option(const struct option_def *defs, const char *word,
                                            const char **value)
{
    for (const struct option_def *d = defs; d->name != NULL; d++) {
        /* A flag takes no value, so `--flag=x` does not match it. */
        if (is_option(word, d->name, value) && (d->flag == NULL || *value == NULL)) {
            return d;
        }
    }
    return NULL;
}

static void put_value(struct program_options *o, const struct option_def *def, const char *value)
{
    if (def->value != NULL) {
        *def->value = value;
        return;
    }
    /* The option is -c, the only one that may be repeated. Make room for its value and for the
     * terminating NULL. */
    o->commands = mem_must_realloc(o->commands, (o->commands_count + 2) * sizeof *o->commands);
    o->commands[o->commands_count++] = value;
    o->commands[o->commands_count] = NULL;
}

int options_parse(struct program_options *o, int argc, char **argv, const struct option_def *defs)
{
    o->argv = mem_must_alloc(((size_t)argc + 1) * sizeof *o->argv);
    for (int i = 0; i < argc; i++) {
        const char *value = NULL;
        const struct option_def *found = find_option(defs, argv[i], &value);
        if (found == NULL) {
            o->argv[o->argc++] = argv[i];
            if (strcmp(argv[i], "--") == 0) {
                while (++i < argc) {
                    o->argv[o->argc++] = argv[i];
                }
            }
        } else if (found->flag != NULL) {
            *found->flag = true;
        } else if (value == NULL && i + 1 == argc) {
            return usage_error(o->word, argv[i], " needs a value");
        } else {
            put_value(o, found, value != NULL ? value : argv[++i]);
        }
    }
    o->argv[o->argc] = NULL;
    return 0;
}

int options_move_after_command(int argc, char **argv)
{
    static const char *const names[] = {
        "--user", "--at", "--config", "--file", "-w", "--ca", NULL
    };
    int moved = 0;
    int option_len;
    /* Count the words that the leading options occupy. argv[1 + moved] is the next word to examine.
     * An option occupies 1 word as --NAME=VALUE, and 2 words as --NAME VALUE. */
    do {
        option_len = 0;
        for (const char *const *name = names; *name != NULL && 1 + moved < argc; name++) {
            const char *value;
            if (is_option(argv[1 + moved], *name, &value)) {
                option_len = value != NULL ? 1 : 2;
            }
        }
        moved += option_len;
    } while (option_len > 0);
    /* Handle a command line without a command name. An empty command line is valid, but options
     * without a command are an error. */
    if (1 + moved >= argc) {
        return moved == 0 ? 0 : -1;
    }
    char *command = argv[1 + moved];
    memmove(argv + 2, argv + 1, (size_t)moved * sizeof *argv);
    argv[1] = command;
    return moved;
}

size_t options_append(char **argv, size_t count, const char *name, const char *value)
{
    if (value != NULL) {
        /* The casts only remove `const`. */
        argv[count++] = (char *)(uintptr_t)name;
        argv[count++] = (char *)(uintptr_t)value;
    }
    return count;
}

/* ---- Usage texts ---- */

/* The usage of each subcommand, in the order of `usher --help`. A usage error prints only the lines
 * of its subcommand. */
static const struct usage {
    const char *word, *text;
} usages[] = {
    { "node",
      "usher node --id N [--config PROFILE] [--file config.lua] [--data DIR] [--no-console] "
      "[--user NAME] [--found] [--rebuild] [--shift-ports N]\n" },
    { "console", "usher console [ADDR] [-c COMMAND]... [-w table|json|lua|csv]\n" },
    { "run", "usher run [--dry-run] SCRIPT.lua [ARG...] [--at ADDR] [-w FORMAT] [-- ARG...]\n" },
    { "", "usher COMMAND [ARG...] [--at ADDR] [-w FORMAT]   run one command (usher help lists "
          "them)\n" },
    { "demo", "usher demo [--config PROFILE] [--file config.lua]   start a local cluster with a "
              "sample theater and a cinema\n" },
    { "bench", "usher bench [--at ADDR] [--mode MODE] [--clients N]...   measure speed "
               "(usher bench --help)\n" },
    { "config",
      "usher config check|show [PROFILE] [--file config.lua]\n"
      "usher config password         prompt for a password and print its hash for config.lua\n" },
    { "policy",
      "usher policy new|types|test|check|deploy|rehearse PATH, list, rollback, debug   (usher "
      "policy --help)\n" },
    { "plugin",
      "usher plugin new|types|check|test|install FOLDER, list, show, set, rollback...   (usher "
      "plugin --help)\n" },
    { "script", "usher script new|types|test FOLDER   create a script, write its types for "
                "editors, or run its specs\n" },
    { "plan", "usher plan check FILE | import ID FILE [--hall NAME] [--sheet NAME] "
              "[--columns ROLES]   read a seating plan\n" },
    { "verify-draw", "usher verify-draw EVENT|FILE.json [--token TOKEN] [--commitment HASH] "
                     "[--position N]   check a waiting room's draw\n" },
    { "restore", "usher restore FILE [--data DIR] [--id N] [--config PROFILE] [--closed] "
                 "[--dry-run]   create a new "
                 "cluster from a backup\n"
                 "usher restore [FILE] --until INDEX|TIME|end [--archive DIR] [--cluster ID] ...   "
                 "restore to a point in "
                 "time\n"
                 "usher restore --find WORDS [--until INDEX|TIME] [--archive DIR]   list the "
                 "archived commands that match\n" },
    { "recover", "usher recover DATADIR [OTHER-DATADIR...] [--yes]   recover after losing a "
                 "majority of nodes\n" },
    { "check",
      "usher check DATADIR [-w table|json|lua|csv]   verify a stopped node's files (read-only)\n" },
    { "tls", "usher tls ca [PROFILE]   print the certificate of the cluster's own authority\n" },
    { "version", "usher version\n" },
};

static const char usage_end[] =
    "\n"
    "ADDR is an address or a comma-separated list. It defaults to $USHER_ADDR, and then to the\n"
    "nodes of the profile. --config selects a profile other than `default`.\n"
    "--user NAME logs in. The password comes from $USHER_PASSWORD, from the file named by\n"
    "$USHER_PASSWORD_FILE, or from a prompt.\n"
    "rediss://HOST:PORT connects with TLS, and --ca FILE sets the CA certificate to trust.\n"
    "--NAME=VALUE is the same as --NAME VALUE.\n";

void usage_print(FILE *out)
{
    for (size_t i = 0; i < sizeof usages / sizeof usages[0]; i++) {
        (void)fputs(usages[i].text, out);
    }
    (void)fputs(usage_end, out);
}

/* Returns the usage text of the subcommand `word`, or NULL if there is no such subcommand. */
static const char *find_usage(const char *word)
{
    for (size_t i = 0; i < sizeof usages / sizeof usages[0]; i++) {
        if (strcmp(usages[i].word, word) == 0) {
            return usages[i].text;
        }
    }
    return NULL;
}

bool usage_show(const char *word)
{
    const char *usage = find_usage(word);
    /* These three subcommands print their own usage text instead of their entry in `usages`. */
    if (strcmp(word, "bench") == 0) {
        bench_usage(stdout);
    } else if (strcmp(word, "policy") == 0) {
        policy_usage(stdout);
    } else if (strcmp(word, "plugin") == 0) {
        plugin_usage(stdout);
    } else if (usage != NULL) {
        (void)fputs(usage, stdout);
    }
    return usage != NULL;
}

int usage_error(const char *word, const char *text, const char *what)
{
    const char *usage = find_usage(word);
    (void)fprintf(stderr, "usher: %s%s; see usher --help\n%s", text, what,
                  usage != NULL ? usage : "");
    return EXIT_USAGE;
}

int program_fail(const struct error *e)
{
    render_error(e, SPAN_EMPTY);
    return e->code == ERR_BADARG || e->code == ERR_NOTFOUND ? EXIT_USAGE : EXIT_FAILED;
}
