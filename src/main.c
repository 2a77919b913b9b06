/* The entry point of the `usher` binary. It parses the command line and runs the requested
 * subcommand. */
#include <lua.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "command/command.h"
#include "console/client/client.h"
#include "console/client/client_tls.h"
#include "console/console.h"
#include "console/programs/data/data_programs.h"
#include "console/programs/node/node_programs.h"
#include "console/programs/program.h"
#include "console/programs/venue/venue_programs.h"
#include "console/terminal/terminal_io.h"
#include "script/config.h"
#include "usher_commit.h"

#define COMPLETION_MS 1000 /* How long shell completion waits for a node. */

/* ---- Subcommands that connect to a node ---- */

/* Returns the node addresses that the user gave with --at. If neither --at nor --config is given,
 * returns the value of $USHER_ADDR instead. Returns NULL if this yields no addresses. The caller
 * then uses the nodes in the configuration. */
static const char *explicit_addresses(const struct program_options *o)
{
    const char *text = o->at;
    if (text == NULL && o->profile == NULL) {
        text = getenv("USHER_ADDR");
    }
    return text != NULL && text[0] != 0 ? text : NULL;
}

/* Returns the node addresses to connect to, and configures TLS for them. Sets `e` on failure. */
static char **find_addresses(const struct program_options *o, struct error *e)
{
    const char *text = explicit_addresses(o);
    if (o->authority != NULL && client_tls_trust_file(o->authority, e) != 0) {
        return NULL;
    }
    if (text != NULL) {
        char **list = client_addresses(text);
        if (list[0] == NULL) {
            error_set(e, ERR_BADARG, "`%s` does not contain an address", text);
        }
        /* The configuration is loaded later, and only if a node turns out to use TLS. */
        client_tls_defer_profile(o->file, o->profile);
        return list;
    }
    struct config config;
    if (config_load(o->file, o->profile, &config, e) != 0) {
        return NULL;
    }
    /* If the configuration enables TLS, use TLS even for addresses that have no scheme. */
    if (client_tls_profile(&config, /*always=*/true, e) != 0) {
        config_free(&config);
        return NULL;
    }
    char **list = config.nodes;
    config.nodes = NULL; /* The caller now owns the list. */
    config_free(&config);
    return list;
}

/* Returns whether the selected configuration profile can be loaded. Loading can fail even for a
 * valid profile, because the profile can need a secret that only the nodes' environment has. */
static bool profile_loads(const struct program_options *o)
{
    struct config config;
    struct error ignored;
    if (config_load(o->file, o->profile, &config, &ignored) != 0) {
        return false;
    }
    config_free(&config);
    return true;
}

typedef int (*client_main)(const struct console_options *co, int argc, char **argv);

/* Runs `usher console`. The caller has already consumed the optional address, so any remaining
 * argument is an error. */
static int run_console(const struct console_options *co, int argc, char **argv)
{
    if (argc > 0) {
        return usage_error("console", "console accepts only one ADDR; unexpected argument ",
                           argv[0]);
    }
    return console_main(co);
}

/* Runs `usher run`. The first `--` is not passed to the script. Its only purpose is to keep `usher`
 * from parsing the script's arguments as options. */
static int run_script(const struct console_options *co, int argc, char **argv)
{
    bool dry_run = argc > 0 && strcmp(argv[0], "--dry-run") == 0;
    argc -= dry_run;
    argv += dry_run;
    int dashes_at = 0;
    while (dashes_at < argc && strcmp(argv[dashes_at], "--") != 0) {
        dashes_at++;
    }
    if (dashes_at < argc) {
        /* The terminating NULL is moved too. */
        memmove(argv + dashes_at, argv + dashes_at + 1, (size_t)(argc - dashes_at) * sizeof *argv);
        argc--;
    }
    if (argc == 0) {
        return usage_error("run", "run needs a script", "");
    }
    /* Reject a script name that looks like an option, unless `--` preceded the name (dashes_at is
     * 0). A lone "-" is not an option. */
    if (dashes_at > 0 && argv[0][0] == '-' && argv[0][1] != 0) {
        return usage_error("run", "run has no option ", argv[0]);
    }
    return run_main(co, dry_run, argc, argv);
}

/* Runs a command that needs no cluster, such as `plugin new`. `argv` starts with its name. */
static int run_local(int argc, char **argv)
{
    /* folder_main() handles commands such as `script new`. Every other command that gets here is a
     * subcommand of `plugin`. */
    return folder_is_command(argv[0], argv[1]) ? folder_main(argv[0], argc - 1, argv + 1)
                                               : plugin_main(NULL, argc - 1, argv + 1);
}

/* Sends the command to the cluster if the cluster defines a command with that name. Otherwise runs
 * the built-in command of that name on this machine. */
static int run_in_cluster_or_locally(const struct console_options *co, int argc, char **argv)
{
    return cluster_defines(co, argv[0]) ? oneshot_main(co, argc, argv) : run_local(argc, argv);
}

/* Runs `verify-draw FILE` on this machine. If the cluster has a user-defined command named
 * `verify-draw`, sends the command to the cluster instead. */
static int run_draw(const struct console_options *co, int argc, char **argv)
{
    return cluster_defines(co, argv[0]) ? oneshot_main(co, argc, argv)
                                        : draw_main(co->format, argc - 1, argv + 1);
}

/* Runs `usher plan` against a cluster. It adapts plan_main() to the client_main signature. */
static int run_plan(const struct console_options *co, int argc, char **argv)
{
    return plan_main(co, co->format, argc, argv);
}

/* Looks up the node addresses and the user's password, and then calls the client subcommand `run`
 * with them. Returns the exit status. */
static int client_program(struct program_options *o, client_main run, int argc, char **argv)
{
    struct error e;
    error_clear(&e);
    char **addresses = find_addresses(o, &e);
    if (addresses == NULL || e.code != 0) {
        /* `usher help [TOPIC]` must work even if the configuration is invalid. */
        bool help = run == oneshot_main && argc <= 2 && strcmp(argv[0], "help") == 0;
        return help && offline_help(argc == 2 ? argv[1] : NULL, &e) == 0 ? EXIT_DONE
                                                                         : program_fail(&e);
    }
    char *password;
    if (password_get(o->user, &password, &e) != 0) {
        client_addresses_free(addresses);
        return program_fail(&e);
    }
    const char *profile = o->profile;
    /* Without --config, the configuration profile is named "default". If the user gave node
     * addresses, `profile` stays NULL, so that the console shows the name that the node uses. */
    if (profile == NULL && explicit_addresses(o) == NULL) {
        profile = "default";
    }
    const struct console_options co = {
        .addresses = (const char *const *)addresses,
        .profile = profile,
        .file = o->file,
        .authority = o->authority,
        .user = o->user,
        .password = password,
        .format = o->format,
        .commands = o->commands,
    };
    int status = run(&co, argc, argv);
    client_addresses_free(addresses);
    password_free(password);
    return status;
}

/* ---- Subcommands that work on a stopped node's files ---- */

static int recover_program(struct program_options *o)
{
    for (int i = 0; i < o->argc; i++) {
        if (o->argv[i][0] == '-') {
            return usage_error("recover", "recover has no option ", o->argv[i]);
        }
    }
    struct error e;
    char *password;
    error_clear(&e);
    if (password_get(o->user, &password, &e) != 0) {
        return program_fail(&e);
    }
    const struct recover_options ro = {
        .dirs = (const char *const *)o->argv, .user = o->user, .password = password, .yes = o->yes
    };
    int status = recover_main(&ro);
    password_free(password);
    return status;
}

/* Parses the options of `usher restore` or `usher recover`, and runs that subcommand. `word` is
 * "restore" or "recover". */
static int offline_program(struct program_options *o, const char *word, int argc, char **argv)
{
    const struct option_def defs[] = {
        { "--until", &o->until, NULL },     { "--archive", &o->archive, NULL },
        { "--cluster", &o->cluster, NULL }, { "--find", &o->find, NULL },
        { "--closed", NULL, &o->closed },   { "--dry-run", NULL, &o->dry_run },
        { "--id", &o->id, NULL },           { "--config", &o->profile, NULL },
        { "--file", &o->file, NULL },       { "--data", &o->data, NULL },
        { "--user", &o->user, NULL },       { "-w", &o->format, NULL },
        { "--yes", NULL, &o->yes },         { NULL, NULL, NULL }
    };
    /* `recover` skips the first options in `defs`, up to --dry-run. */
    const size_t restore_only_count = 6;
    bool restore = strcmp(word, "restore") == 0;
    if (options_parse(o, argc, argv, restore ? defs : defs + restore_only_count) != 0) {
        return EXIT_USAGE;
    }
    return restore ? restore_program(o) : recover_program(o);
}

/* ---- Manual page and shell completion ---- */

/* Sends the command `complete LINE` to a node, and stores the response in `json`. Leaves `json`
 * empty if no node responds quickly. */
static void request_completions(const char *line, struct buf *json)
{
    const struct program_options o = { 0 };
    struct error e;
    error_clear(&e);
    char **addresses = find_addresses(&o, &e);
    struct client *client = NULL;
    const struct client_options co = { .addresses = (const char *const *)addresses,
                                       .timeout_ms = COMPLETION_MS };
    const struct span words[] = { span_of("complete"), span_of(line) };
    if (addresses != NULL && e.code == 0 && client_open(&co, &client, &e) == 0) {
        if (client_call(client, 2, words, json, &e) != 0) {
            buf_clear(json);
        }
        client_close(client);
    }
    client_addresses_free(addresses);
}

static int complete_program(const char *line)
{
    struct buf json = BUF_INIT;
    struct error e;
    request_completions(line, &json);
    int code = offline_complete(line, buf_span(&json), &e);
    buf_free(&json);
    return code == 0 ? EXIT_DONE : program_fail(&e);
}

static int manual_program(void)
{
    struct error e;
    return offline_manual(&e) == 0 ? EXIT_DONE : program_fail(&e);
}

/* ---- Choosing the subcommand ---- */

static bool is_address(const char *text) { return strchr(text, ':') != NULL; }

/* Runs the client subcommand `run` with the command name `word` as its first argument, followed by
 * the remaining arguments. Returns the exit status. */
static int command_program(struct program_options *o, client_main run, const char *word)
{
    /* The 2 extra elements are for `word` and the terminating NULL. */
    char **words = mem_must_alloc(((size_t)o->argc + 2) * sizeof *words);
    words[0] = (char *)(uintptr_t)word;
    memcpy(words + 1, o->argv, ((size_t)o->argc + 1) * sizeof *words);
    int status = client_program(o, run, o->argc + 1, words);
    mem_free(words);
    return status;
}

/* Parses the options of the subcommand `word`, runs the subcommand, and returns the exit status. If
 * `word` is not a subcommand of this binary, sends `word` and its arguments to the cluster as a
 * command. */
static int run_program(struct program_options *o, const char *word, int argc, char **argv)
{
    const struct option_def node_defs[] = { { "--id", &o->id, NULL },
                                            { "--config", &o->profile, NULL },
                                            { "--file", &o->file, NULL },
                                            { "--data", &o->data, NULL },
                                            { "--no-console", NULL, &o->no_console },
                                            { "--found", NULL, &o->found },
                                            { "--rebuild", NULL, &o->rebuild },
                                            { "--user", &o->user, NULL },
                                            { "--shift-ports", &o->shift, NULL },
                                            { NULL, NULL, NULL } };
    const struct option_def client_defs[] = {
        { "--at", &o->at, NULL },     { "--config", &o->profile, NULL },
        { "--file", &o->file, NULL }, { "-w", &o->format, NULL },
        { "--user", &o->user, NULL }, { "--ca", &o->authority, NULL },
        { NULL, NULL, NULL }
    };
    /* -c has no destination here, because it may be repeated. Its values are collected in
     * o->commands. */
    const struct option_def console_defs[] = {
        { "--at", &o->at, NULL },        { "--config", &o->profile, NULL },
        { "--file", &o->file, NULL },    { "-w", &o->format, NULL },
        { "--user", &o->user, NULL },    { "-c", NULL, NULL },
        { "--ca", &o->authority, NULL }, { NULL, NULL, NULL }
    };
    if (strcmp(word, "restore") == 0 || strcmp(word, "recover") == 0) {
        return offline_program(o, word, argc, argv);
    }
    if (strcmp(word, "node") == 0) {
        output_optional(); /* A node must keep running even if writing to stdout fails. */
        return options_parse(o, argc, argv, node_defs) != 0 ? EXIT_USAGE : node_program(o);
    }
    const struct option_def *defs = strcmp(word, "console") == 0 ? console_defs : client_defs;
    if (options_parse(o, argc, argv, defs) != 0) {
        return EXIT_USAGE;
    }
    if (strcmp(word, "config") == 0 && o->argc > 0 && o->argv[0][0] != '-') {
        return config_program(o);
    }
    /* Only `tls ca` is built in. The cluster may define its own command named `tls`. */
    if (strcmp(word, "tls") == 0 && o->argc > 0 && strcmp(o->argv[0], "ca") == 0) {
        return tls_program(o);
    }
    if (strcmp(word, "check") == 0) {
        return check_main(o->format, o->argc, o->argv);
    }
    /* The next three `if` blocks handle subcommands that can run without a cluster. A user-defined
     * command of the same name takes precedence, except over `usher policy`. The `plugin` and
     * `verify-draw` blocks look for such a command only if the user has named a cluster. The prefix
     * "usher:" forces the built-in subcommand. `name` is `word` without that prefix. */
    size_t qualifier_len = strlen(COMMAND_QUALIFIER);
    const char *name =
        strncmp(word, COMMAND_QUALIFIER, qualifier_len) == 0 ? word + qualifier_len : word;
    bool is_qualified = name != word;
    bool cluster_given = explicit_addresses(o) != NULL || o->profile != NULL || o->file != NULL;
    if (folder_is_command(name, o->argv[0])) {
        bool always_builtin = is_qualified || strcmp(name, "policy") == 0;
        /* Checking for a user-defined command needs a cluster. Its addresses come from the user or
         * from the default configuration. */
        bool ask_cluster = !always_builtin && (cluster_given || profile_loads(o));
        return ask_cluster ? command_program(o, run_in_cluster_or_locally, word)
                           : folder_main(name, o->argc, o->argv);
    }
    if (strcmp(name, "plugin") == 0 && plugin_is_local(o->argc, o->argv)) {
        return !is_qualified && cluster_given ? command_program(o, run_in_cluster_or_locally, word)
                                              : plugin_main(NULL, o->argc, o->argv);
    }
    if (strcmp(name, "verify-draw") == 0 && draw_is_local(o->argc, o->argv)) {
        return !is_qualified && cluster_given ? command_program(o, run_draw, word)
                                              : draw_main(o->format, o->argc, o->argv);
    }
    if (strcmp(word, "policy") == 0 && policy_is_local(o->argc, o->argv)) {
        return policy_main(NULL, o->argc, o->argv);
    }
    if (strcmp(word, "policy") == 0) {
        return client_program(o, policy_main, o->argc, o->argv);
    }
    if (strcmp(word, "plugin") == 0) {
        return client_program(o, plugin_main, o->argc, o->argv);
    }
    if (strcmp(word, "plan") == 0) {
        return plan_is_local(o->argc, o->argv) ? plan_main(NULL, o->format, o->argc, o->argv)
                                               : client_program(o, run_plan, o->argc, o->argv);
    }
    if (strcmp(word, "console") == 0) {
        /* `usher console ADDR` is short for `usher console --at ADDR`. */
        bool first_is_address = o->at == NULL && o->argc > 0 && is_address(o->argv[0]);
        o->at = first_is_address ? o->argv[0] : o->at;
        return client_program(o, run_console, o->argc - first_is_address,
                              o->argv + first_is_address);
    }
    if (strcmp(word, "bench") == 0) {
        return client_program(o, bench_main, o->argc, o->argv);
    }
    if (strcmp(word, "run") == 0) {
        return client_program(o, run_script, o->argc, o->argv);
    }
    return command_program(o, oneshot_main, word);
}

static bool is_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0;
}

static int choose_program(int argc, char **argv)
{
    if (argc < 2) {
        usage_print(stderr);
        return EXIT_USAGE;
    }
    const char *word = argv[1];
    /* Handle `usher WORD --help`. usage_show() returns false if WORD is not a subcommand. */
    if (argc == 3 && is_help(argv[2]) && usage_show(word)) {
        return EXIT_DONE;
    }
    if (strcmp(word, "version") == 0 || strcmp(word, "--version") == 0) {
        if (argc > 2) {
            return usage_error("version", "version takes no arguments", "");
        }
        /* A build from a source archive has no commit hash. */
        bool has_commit = USHER_COMMIT[0] != 0;
        (void)printf("usher %s%s%s%s with %s\n", USHER_VERSION, has_commit ? " (commit " : "",
                     USHER_COMMIT, has_commit ? ")" : "", LUA_RELEASE);
        return EXIT_DONE;
    }
    if (is_help(word)) {
        usage_print(stdout);
        return EXIT_DONE;
    }
    if (strcmp(word, "--man") == 0 && argc == 2) {
        return manual_program();
    }
    if (strcmp(word, "--complete") == 0 && argc == 3) {
        return complete_program(argv[2]);
    }
    if (strcmp(word, "demo") == 0) {
        /* A failed write to stdout must not keep the demo from stopping its nodes. */
        output_optional();
        return demo_main(argc - 2, argv + 2);
    }
    /* Move any options that precede the command name behind it, so that the name is in argv[1].
     * `moved_count` is the number of moved arguments, or -1 if there is no command name. */
    int moved_count = options_move_after_command(argc, argv);
    word = argv[1];
    if (moved_count < 0) {
        return usage_error("", "expected a command after ", word);
    }
    if (word[0] == '-') {
        return usage_error("", "unknown option ", word);
    }
    struct program_options o = { .word = word };
    int status = run_program(&o, word, argc - 2, argv + 2);
    mem_free(o.argv);
    mem_free(o.commands);
    return status;
}

int main(int argc, char **argv)
{
    /* Writing to a closed connection must fail with EPIPE instead of killing the process. */
    (void)signal(SIGPIPE, SIG_IGN);
    output_open();
    return output_finish(choose_program(argc, argv));
}
