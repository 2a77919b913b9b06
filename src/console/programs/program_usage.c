/* How each program is used: `usher --help`, and what a mistake is answered with. */
#include <string.h>

#include "console/programs/program.h"
#include "console/programs/venue/policy_program.h"
#include "console/terminal/render.h"

/* In the order of `usher --help`. A mistake in a program's words shows its own lines only. */
static const struct usage {
    const char *word, *text;
} usages[] = {
    { "node",
      "usher node --id N [--config PROFILE] [--file config.lua] [--data DIR] [--no-console] "
      "[--user NAME] [--found] [--rebuild] [--shift-ports N]\n" },
    { "console", "usher console [ADDR] [-c COMMAND]... [-w table|json|lua|csv]\n" },
    { "run", "usher run SCRIPT.lua [ARG...] [--at ADDR] [-w FORMAT] [-- ARG...]\n" },
    { "", "usher COMMAND [ARG...] [--at ADDR] [-w FORMAT]   any command, once: usher help lists "
          "them\n" },
    { "demo",
      "usher demo [--config PROFILE] [--file config.lua]   three nodes on localhost, a cinema, "
      "a console\n" },
    { "bench", "usher bench [--at ADDR] [--mode M] [--clients N]...   load generator: usher bench "
               "--help\n" },
    { "config",
      "usher config check|show [PROFILE] [--file config.lua]\n"
      "usher config password         asks for a password, prints its hash for config.lua\n" },
    { "policy", "usher policy test|check|deploy|diff|rehearse PATH, list, show, rollback   (usher "
                "policy --help)\n" },
    { "plan",
      "usher plan check FILE | import ID FILE [--hall H] [--sheet S] [--columns C]   reads a "
      "seating plan\n" },
    { "restore", "usher restore FILE [--data DIR] [--id N] [--config PROFILE]   a new cluster of a "
                 "backup\n" },
    { "recover",
      "usher recover DATADIR [OTHER-DATADIR...] [--yes]   after the loss of a majority\n" },
    { "check",
      "usher check DATADIR [-w table|json|lua|csv]   reads a stopped node's files, changes "
      "nothing\n" },
    { "version", "usher version\n" },
};

static const char usage_end[] =
    "\n"
    "ADDR is one address or several with commas; without it $USHER_ADDR, else the nodes of the\n"
    "profile (--config, else default). --user NAME takes the password from $USHER_PASSWORD, from "
    "the\n"
    "file $USHER_PASSWORD_FILE, or asks for it. rediss://HOST:PORT is reached with TLS; --ca FILE "
    "names\n"
    "the authority to believe. --NAME=VALUE is the same as --NAME VALUE.\n";

void usage_print(FILE *out)
{
    for (size_t i = 0; i < sizeof usages / sizeof usages[0]; i++) {
        (void)fputs(usages[i].text, out);
    }
    (void)fputs(usage_end, out);
}

/* How the program `word` is used; NULL when the word is a command. */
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
    if (strcmp(word, "bench") == 0) {
        bench_usage(stdout);
    } else if (strcmp(word, "policy") == 0) {
        policy_usage(stdout);
    } else if (usage != NULL) {
        (void)fputs(usage, stdout);
    }
    return usage != NULL;
}

int usage_error(const char *word, const char *text, const char *what)
{
    const char *usage = find_usage(word);
    (void)fprintf(stderr, "usher: %s%s; usher --help shows all there is\n%s", text, what,
                  usage != NULL ? usage : "");
    return EXIT_USAGE;
}

int program_fail(const struct error *e)
{
    render_error(e, SPAN_EMPTY);
    return e->code == ERR_BADARG || e->code == ERR_NOTFOUND ? EXIT_USAGE : EXIT_REFUSED;
}
