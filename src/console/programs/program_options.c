/* Parses command-line options (--NAME VALUE, --NAME=VALUE, -X VALUE and flags), and prints usage
 * texts and usage errors. */
#include <string.h>

#include "base/mem.h"
#include "console/programs/program.h"

/* Returns true if `word` is the option `name`. For the form --NAME=VALUE, *value points to the
 * value; otherwise it is NULL. */
static bool is_option(const char *word, const char *name, const char **value)
{
    size_t n = strlen(name);
    if (strncmp(word, name, n) != 0) {
        return false;
    }
    bool joined = word[n] == '=' && name[1] == '-';
    *value = joined ? word + n + 1 : NULL;
    return joined || word[n] == 0;
}

/* Returns the definition of the option `word`, or NULL if it is not in `defs`. */
static const struct option_def *find_option(const struct option_def *defs, const char *word,
                                            const char **value)
{
    for (const struct option_def *d = defs; d->name != NULL; d++) {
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
    o->commands = mem_must_realloc(o->commands, (o->commands_count + 2) * sizeof *o->commands);
    o->commands[o->commands_count++] = value; /* Only -c has no `value`, and it may be repeated. */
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
    int n = 0;
    for (int taken = 1; taken > 0; n += taken) {
        taken = 0;
        for (const char *const *name = names; *name != NULL && 1 + n < argc; name++) {
            const char *value;
            if (is_option(argv[1 + n], *name, &value)) {
                taken = value != NULL ? 1 : 2;
            }
        }
    }
    if (1 + n >= argc) {
        return n == 0 ? 0 : -1;
    }
    char *word = argv[1 + n];
    memmove(argv + 2, argv + 1, (size_t)n * sizeof *argv);
    argv[1] = word;
    return n;
}
