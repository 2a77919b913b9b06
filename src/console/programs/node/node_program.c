/* Implements the subcommands that act as node N of a profile. `usher node` runs the node, and
 * `usher restore` creates its data directory from a backup. */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "console/client/client_tls.h"
#include "console/programs/data/data_programs.h"
#include "console/programs/data/file_owner.h"
#include "console/programs/node/node_programs.h"
#include "console/programs/program.h"
#include "console/terminal/render.h"
#include "node/heap_pad.h"
#include "node/node.h"
#include "script/config.h"

/* The console in a node's own terminal. It is an ordinary client that runs on its own thread. */
struct console_thread {
    pthread_t thread;
    char address[300], profile[128];
    const char *user; /* User name, or NULL for none. */
    const char *file; /* The value of --file, or NULL. */
    char *password;
    volatile sig_atomic_t stop;
};

static void *run_console(void *arg)
{
    struct console_thread *t = arg;
    const char *addresses[] = { t->address, NULL };
    const struct console_options co = { .addresses = addresses,
                                        .profile = t->profile,
                                        .file = t->file,
                                        .user = t->user,
                                        .password = t->password,
                                        .stop = &t->stop,
                                        .in_node = true };
    (void)console_main(&co);
    password_free(t->password);
    (void)printf("The console is closed; node %s is still running. Press Ctrl-C to stop it.\n",
                 t->address);
    (void)fflush(stdout);
    return NULL;
}

/* Decides whether to open a console in this terminal, and stores the decision in *want. If the
 * profile has users, a console requires --user. This function also stores the console's user,
 * password and configuration file in `t`. Call it before the node starts, so that log lines cannot
 * overwrite the password prompt. */
static int choose_console(const struct program_options *o, const struct config *config,
                          struct console_thread *t, bool *want, struct error *e)
{
    /* In the background, the terminal belongs to the shell. Reading from it would suspend the node
     * (`usher node &`) or steal the shell's input (setsid). */
    bool foreground = tcgetpgrp(STDIN_FILENO) == getpgrp();
    *want = !o->no_console && foreground && isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1;
    if (*want && config->users_count > 0 && o->user == NULL) {
        (void)fputs("no console in this terminal, because the profile has users; add --user NAME "
                    "to get one\n",
                    stderr);
        *want = false;
    }
    t->user = o->user;
    t->file = o->file;
    return *want ? password_get(o->user, &t->password, e) : 0;
}

/* Writes the data directory's path to `out`. The path is the value of --data if that option was
 * given. Otherwise it is ROOT/PROFILE/ADDRESS, where ROOT is the profile's `data` setting or, by
 * default, "data". Returns the result of snprintf(). */
static int format_data_dir(const struct program_options *o, const struct config *config,
                           const char *address, char *out, size_t cap)
{
    if (o->data != NULL) {
        return snprintf(out, cap, "%s", o->data);
    }
    const char *root = config->data != NULL ? config->data : "data";
    return snprintf(out, cap, "%s/%s/%s", root, config->profile, address);
}

static int run_node(const struct program_options *o, const struct config *config, size_t id)
{
    char dir[4096];
    struct error e;
    const char *address = config->nodes[id];
    int n = format_data_dir(o, config, address, dir, sizeof dir);
    if (n < 0 || (size_t)n >= sizeof dir) {
        return usage_error("node", "the data directory's path is too long", "");
    }
    /* A demo whose ports are in use starts another cluster beside its earlier one. */
    bool is_lone_demo = config->nodes_count == 1 && getenv(DEMO_NODE_VARIABLE) != NULL;
    struct node_options options = { .config = config,
                                    .address = address,
                                    .dir = dir,
                                    .found = o->found || is_lone_demo,
                                    .version = USHER_VERSION };
    const struct rebuild_options rebuild = { .dir = dir,
                                             .address = address,
                                             .nodes = (const char *const *)config->nodes,
                                             .user = o->user,
                                             .file = o->file,
                                             .profile = o->profile,
                                             .program = "usher" };
    struct node *node;
    error_clear(&e);
    if (file_owner_adopt(dir, &e) != 0) {
        return program_fail(&e);
    }
    heap_pad_start();
    notify_mark_log();
    /* Static because the detached thread outlives this function. */
    static struct console_thread console;
    bool with_console;
    if ((o->rebuild && rebuild_prepare(&rebuild, &e) != 0) ||
        choose_console(o, config, &console, &with_console, &e) != 0 ||
        (with_console && client_tls_profile(config, /*always=*/true, &e) != 0) ||
        node_start(&options, &node, &e) != 0) {
        if (e.code == ERR_CORRUPT && config->nodes[1] == NULL) {
            error_hint(&e,
                       "the profile has no other node to rebuild it from: put back a copy of its "
                       "files, or restore the last backup: usher restore FILE --id %zu",
                       id);
        }
        render_error(&e, SPAN_EMPTY);
        return EXIT_FAILED;
    }
    notify_serve(node, address);
    if (o->rebuild) {
        rebuild_join(&rebuild);
    }
    (void)snprintf(console.address, sizeof console.address, "%s", address);
    (void)snprintf(console.profile, sizeof console.profile, "%s", config->profile);
    if (with_console && pthread_create(&console.thread, NULL, run_console, &console) == 0) {
        (void)pthread_detach(console.thread);
    }
    int status = node_run(node, &e);
    console.stop = 1;
    if (status != 0) {
        render_error(&e, SPAN_EMPTY);
    }
    return status != 0 ? EXIT_FAILED : EXIT_DONE;
}

/* Loads the profile, with its ports raised by the value of --shift-ports. Sets *id to the value of
 * --id, or to `fallback` without that option. On success, it returns true and the caller frees
 * `config`. Otherwise it prints the error, sets the exit status in *status and returns false. */
static bool find_node(const struct program_options *o, int64_t fallback, struct config *config,
                      size_t *id, int *status)
{
    struct error e;
    int64_t number = fallback, shift = 0;
    if (o->shift != NULL &&
        (!text_int64(span_of(o->shift), &shift) || shift < 0 || shift > 65535)) {
        *status =
            usage_error("node", "--shift-ports takes a number from 0 to 65535, not ", o->shift);
        return false;
    }
    const struct config_changes changes = { .port_shift = (unsigned)shift,
                                            .demo = getenv(DEMO_NODE_VARIABLE) != NULL };
    if (config_load_changed(o->file, o->profile, changes, config, &e) != 0) {
        *status = program_fail(&e);
        return false;
    }
    if ((o->id == NULL || text_int64(span_of(o->id), &number)) && number >= 0 &&
        (uint64_t)number < config->nodes_count) {
        *id = (size_t)number;
        return true;
    }
    error_set(&e, ERR_BADARG, "--id %s: profile %s in %s has %zu nodes", o->id, config->profile,
              config->file, config->nodes_count);
    error_hint(&e, "use a number from 0 to %zu, or add the address to the profile",
               config->nodes_count - 1);
    config_free(config);
    *status = program_fail(&e);
    return false;
}

int node_program(const struct program_options *o)
{
    struct config config;
    size_t id;
    if (o->argc > 0) {
        return usage_error("node", "node does not accept the argument ", o->argv[0]);
    }
    if (o->id == NULL) {
        return usage_error(
            "node", "node needs --id N, the position of its address in the profile, starting at 0",
            "");
    }
    int status;
    if (find_node(o, /*fallback=*/-1, &config, &id, &status)) {
        status = run_node(o, &config, id);
        config_free(&config);
    }
    return status;
}

int restore_program(const struct program_options *o)
{
    struct config config;
    size_t id;
    char dir[4096];
    const char *until = o->until == NULL && o->find != NULL ? "end" : o->until;
    bool unknown_option = o->argc == 1 && o->argv[0][0] == '-';
    bool nothing_to_restore = o->argc == 0 && until == NULL;
    if (o->argc > 1 || unknown_option || nothing_to_restore) {
        return usage_error("restore", "restore takes one FILE, --until, or both", "");
    }
    if ((o->archive != NULL || o->cluster != NULL) && until == NULL) {
        return usage_error("restore", o->archive != NULL ? "--archive" : "--cluster",
                           " needs --until");
    }
    if (o->find != NULL && o->argc > 0) {
        return usage_error("restore", "put the words of --find in quotes; it takes no ",
                           o->argv[0]);
    }
    int status;
    if (!find_node(o, /*fallback=*/0, &config, &id, &status)) {
        return status;
    }
    const char *address = config.nodes[id];
    int dir_len = format_data_dir(o, &config, address, dir, sizeof dir);
    const struct restore_options options = {
        .format = o->format,
        .dir = dir,
        .address = address,
        .file = o->argc == 1 ? o->argv[0] : NULL,
        .until = until,
        .archive = o->archive != NULL ? o->archive : config.archive.dir,
        .keys = (const char *const *)config.backup_keys,
        .cluster = o->cluster,
        .find = o->find,
        .closed = o->closed,
        .dry_run = o->dry_run,
    };
    if (dir_len < 0 || (size_t)dir_len >= sizeof dir) {
        status = usage_error("restore", "the data directory's path is too long", "");
    } else if (until != NULL && options.archive == NULL) {
        status = usage_error("restore", o->find != NULL ? "--find" : "--until",
                             " needs --archive DIR, or `archive` in the profile");
    } else {
        status = restore_main(&options);
    }
    config_free(&config);
    return status;
}
