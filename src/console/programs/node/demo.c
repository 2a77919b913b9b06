/* Implements `usher demo`. It starts each node of a profile as a child process, sets up a sample
 * theater and a cinema, and opens a console on the first node.
 *
 * The nodes stop when the console closes or the demo is killed. They get SIGTERM, and SIGKILL after
 * a deadline. Their logs go to files in data/demo. Their data is kept, so the next demo has the
 * same bookings.
 *
 * If a port is in use, all ports are shifted by DEMO_PORT_STEP. A node's directory is named after
 * its address, so each set of ports has its own persistent cluster. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/address.h"
#include "base/assert.h"
#include "base/embed.h"
#include "base/mem.h"
#include "console/client/client.h"
#include "console/console.h"
#include "console/programs/node/node_programs.h"
#include "console/programs/program.h"
#include "console/terminal/render.h"
#include "script/config.h"
#include "script/script.h"

#define DEMO_NODES_MAX 9
#define DEMO_PORT_STEP 10
#define DEMO_PORT_SETS 20
#define DEMO_START_MS  30000
#define DEMO_STOP_MS   8000
#define DEMO_PROGRAM   "/proc/self/exe"

struct demo {
    const char *file, *profile, *user;
    char *password;
    struct config config;
    unsigned shift; /* The offset added to the profile's ports. */
    /* A Unix socket that serves as a lock, or -1. While it is open, no other demo chooses the same
     * ports. */
    int claim;
    pid_t pids[DEMO_NODES_MAX];
    char logs[DEMO_NODES_MAX][512];
};

/* ---- Ports ---- */

/* Reserves the set of ports in d->config, so that two demos that start together do not choose the
 * same set. It binds an abstract Unix socket, which the kernel releases when the process exits.
 * Returns false if another demo has the set. */
static bool claim_ports(struct demo *d)
{
    struct sockaddr_un name = { .sun_family = AF_UNIX };
    int n =
        snprintf(name.sun_path + 1, sizeof name.sun_path - 1, "usher-demo-%s", d->config.nodes[0]);
    /* The name of an abstract socket is a NUL byte followed by text. Limit the length of the text,
     * so that the name always fits in sun_path. */
    enum { TEXT_BYTES_MAX = 90 };
    size_t text_len = n < TEXT_BYTES_MAX ? (size_t)n : (size_t)TEXT_BYTES_MAX;
    socklen_t len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + text_len);
    d->claim = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    /* Binding this socket reserves the ports for this demo. EADDRINUSE means that another demo has
     * already reserved them. Any other failure is ignored. */
    if (d->claim < 0 || bind(d->claim, (struct sockaddr *)&name, len) == 0 || errno != EADDRINUSE) {
        return true;
    }
    (void)close(d->claim);
    d->claim = -1;
    return false;
}

/* Returns true if another program listens on one of the configured addresses, and copies that
 * address to `out`. The function tests each node's main address. If HTTP is configured, it also
 * tests each node's HTTP address. The HTTP port of node i is the configured port plus i. */
static bool find_address_in_use(const struct config *c, char *out, size_t cap)
{
    char host[256] = "", port_text[ADDRESS_PORT_BYTES];
    unsigned http_port =
        c->web.listen != NULL ? address_split(c->web.listen, host, sizeof host, port_text) : 0;
    for (unsigned i = 0; i < c->nodes_count; i++) {
        (void)snprintf(out, cap, "%s", c->nodes[i]);
        if (client_is_listening(out)) {
            return true;
        }
        bool is_ipv6 = strchr(host, ':') != NULL;
        (void)snprintf(out, cap, "%s%s%s:%u", is_ipv6 ? "[" : "", host, is_ipv6 ? "]" : "",
                       http_port + i);
        if (http_port != 0 && client_is_listening(out)) {
            return true;
        }
    }
    return false;
}

static bool is_on_loopback(const char *address)
{
    return strncmp(address, "localhost:", 10) == 0 || strncmp(address, "127.", 4) == 0 ||
           strncmp(address, "[::1]:", 6) == 0;
}

/* Finds and reserves free ports for the demo. While any of the profile's ports is in use, it raises
 * all of them by DEMO_PORT_STEP, trying up to DEMO_PORT_SETS sets. Ports are raised only if the
 * profile's first node is on a loopback address. Returns ERR_CONFLICT if no set is free. */
static int choose_ports(struct demo *d, struct error *e)
{
    char first_in_use[300] = "", in_use[300];
    for (unsigned i = 0; i < DEMO_PORT_SETS; i++) {
        /* The ports are usable if no other demo has reserved them and nothing listens on them. */
        if (claim_ports(d)) {
            if (!find_address_in_use(&d->config, in_use, sizeof in_use)) {
                return 0;
            }
            if (first_in_use[0] == 0) {
                memcpy(first_in_use, in_use, sizeof first_in_use);
            }
            (void)close(d->claim);
            d->claim = -1;
        }
        if (!is_on_loopback(d->config.nodes[0])) {
            break;
        }
        struct config shifted;
        d->shift += DEMO_PORT_STEP;
        if (config_load_changed(d->config.file, d->profile,
                                (struct config_changes){ .port_shift = d->shift }, &shifted,
                                e) != 0) {
            return e->code;
        }
        config_free(&d->config);
        d->config = shifted;
        d->profile = d->config.profile;
    }
    /* Report the first address that another program uses. If all conflicts were with other demos,
     * `first_in_use` is empty, so report the first node's address. */
    error_set(e, ERR_CONFLICT, "%s is in use by another program",
              first_in_use[0] != 0 ? first_in_use : d->config.nodes[0]);
    error_hint(
        e, "stop that program, or choose a profile with free ports: usher demo --config PROFILE");
    return ERR_CONFLICT;
}

/* ---- Nodes ---- */

/* Executes `usher node --id ID` in a forked child, with its output redirected to the node's log
 * file. */
_Noreturn static void exec_node(const struct demo *d, size_t id)
{
    char number[24], shift[16];
    (void)snprintf(number, sizeof number, "%zu", id);
    (void)snprintf(shift, sizeof shift, "%u", d->shift);
    (void)prctl(PR_SET_PDEATHSIG, SIGTERM); /* Stop the node if the demo is killed. */
    (void)setpgid(0, 0);                    /* Ctrl-C in the console must not reach the nodes. */
    int null = open("/dev/null", O_RDONLY);
    int log = open(d->logs[id], O_WRONLY | O_CREAT | O_APPEND, 0644);
    if (null >= 0 && log >= 0) {
        (void)dup2(null, STDIN_FILENO);
        (void)dup2(log, STDOUT_FILENO);
        (void)dup2(log, STDERR_FILENO);
    }
    const char *args[] = { "usher",        "node",     "--id",         number,
                           "--no-console", "--config", d->profile,     "--shift-ports",
                           shift,          "--file",   d->config.file, NULL };
    (void)setenv(DEMO_NODE_VARIABLE, "1", 1);
    /* The cast through uintptr_t drops `const` without a compiler warning. */
    (void)execv(DEMO_PROGRAM, (char *const *)(uintptr_t)args);
    (void)fprintf(stderr, "usher demo: cannot start a node process: %s\n", strerror(errno));
    _exit(127); /* Shells use this status for a command that they cannot find. */
}

/* Creates a directory if necessary, and checks that it is writable. */
static int make_folder(const char *path, struct error *e)
{
    if ((mkdir(path, 0755) == 0 || errno == EEXIST) && access(path, W_OK | X_OK) == 0) {
        return 0;
    }
    error_set(e, ERR_IO, "cannot write to the directory ./%s: %s", path, strerror(errno));
    error_hint(
        e, "run the demo in a directory that you can write to, because it stores its data there");
    return ERR_IO;
}

static int start_nodes(struct demo *d, struct error *e)
{
    int code = make_folder("data", e);
    code = code != 0 ? code : make_folder("data/demo", e);
    for (size_t i = 0; code == 0 && i < d->config.nodes_count; i++) {
        (void)snprintf(d->logs[i], sizeof d->logs[i], "data/demo/%s.log", d->config.nodes[i]);
        pid_t pid = fork();
        if (pid < 0) {
            return error_set(e, ERR_IO, "cannot start node %zu: %s", i, strerror(errno));
        }
        if (pid == 0) {
            exec_node(d, i);
        }
        d->pids[i] = pid;
    }
    return code;
}

/* Sends SIGTERM to the demo's nodes and waits for them, using SIGKILL after DEMO_STOP_MS. */
static void stop_nodes(struct demo *d)
{
    uint64_t deadline = client_now_ms() + DEMO_STOP_MS;
    for (size_t i = 0; i < DEMO_NODES_MAX; i++) {
        if (d->pids[i] > 0) {
            (void)kill(d->pids[i], SIGTERM);
        }
    }
    for (size_t i = 0; i < DEMO_NODES_MAX; i++) {
        while (d->pids[i] > 0 && waitpid(d->pids[i], NULL, WNOHANG) == 0) {
            if (client_now_ms() > deadline) {
                (void)kill(d->pids[i], SIGKILL);
            }
            (void)poll(NULL, 0, 20);
        }
        d->pids[i] = 0;
    }
}

/* Copies the last line of a node's log, which usually explains why the node exited. If the log is
 * empty or unreadable, `out` gets the text "see PATH" instead. */
static void read_last_line(const char *path, char *out, size_t cap)
{
    char line[1024];
    FILE *in = fopen(path, "re");
    (void)snprintf(out, cap, "see %s", path);
    while (in != NULL && fgets(line, sizeof line, in) != NULL) {
        (void)snprintf(out, cap, "%.*s", (int)strcspn(line, "\n"), line);
    }
    if (in != NULL) {
        (void)fclose(in);
    }
}

/* Returns an error if any node has exited. The message contains the last line of that node's
 * log. */
static int check_alive(struct demo *d, struct error *e)
{
    for (size_t i = 0; i < d->config.nodes_count; i++) {
        int status;
        if (waitpid(d->pids[i], &status, WNOHANG) == d->pids[i]) {
            char why[320];
            d->pids[i] = 0;
            read_last_line(d->logs[i], why, sizeof why);
            return error_set(e, ERR_IO, "node %zu exited: %s", i, why);
        }
    }
    return 0;
}

/* Connects to `address`, or to any node if it is NULL, and tries a linearizable read. On success,
 * the caller closes *out. */
static int probe_node(const struct demo *d, const char *address, struct client **out,
                      struct error *e)
{
    const char *const single_node[] = { address, NULL };
    const struct client_options co = { .addresses = address != NULL
                                                        ? single_node
                                                        : (const char *const *)d->config.nodes,
                                       .user = d->user,
                                       .password = d->password,
                                       .timeout_ms = 2000 };
    const struct span probe[] = { span_of("events"), span_of("--linearizable") };
    struct buf json = BUF_INIT;
    int code = client_open(&co, out, e);
    if (code == 0) {
        code = client_call(*out, 2, probe, &json, e);
        if (code != 0) {
            client_close(*out);
            *out = NULL;
        }
    }
    buf_free(&json);
    return code;
}

/* Waits until every node serves reads, then returns a client for the whole cluster in *out. Fails
 * if a node exits, if the user is denied access, or after DEMO_START_MS. */
static int wait_ready(struct demo *d, struct client **out, struct error *e)
{
    uint64_t deadline = client_now_ms() + DEMO_START_MS;
    for (size_t i = 0; i <= d->config.nodes_count;) {
        /* Retry node i until it responds. After the last node, `address` is NULL, and probe_node()
         * connects to the whole cluster. Only that last client stays open. */
        const char *address = d->config.nodes[i];
        int code = check_alive(d, e);
        if (code != 0) {
            return code;
        }
        error_clear(e);
        code = probe_node(d, address, out, e);
        if (code == 0 && address != NULL) {
            client_close(*out);
            *out = NULL;
        }
        i += code == 0; /* Move on to the next node only after a success. */
        if (code == ERR_DENIED || code == ERR_NOPERM) {
            return code;
        }
        if (code != 0 && client_now_ms() > deadline) {
            error_prefix(e, "node %zu is not ready after %d s", i, DEMO_START_MS / 1000);
            error_hint(e, "see %s for the reason",
                       i < d->config.nodes_count ? d->logs[i] : "data/demo");
            return code;
        }
        (void)poll(NULL, 0, code != 0 ? 50 : 0);
    }
    return 0;
}

static void print_output(void *arg, struct span kind, struct span text, struct span columns)
{
    (void)arg, (void)kind, (void)columns;
    (void)fprintf(stderr, "%.*s", SPAN_ARG(text));
}

/* Writes the date of the first show, followed by the local UTC offset, as in "2030-05-01+02:00".
 * The date is today, or tomorrow if it is 20:00 or later. */
static void format_show_date(char out[32])
{
    enum { LAST_HOUR = 20 };
    char offset[8] = "+0000";
    time_t now = time(NULL);
    struct tm tm = { 0 };
    if (localtime_r(&now, &tm) != NULL && tm.tm_hour >= LAST_HOUR) {
        now += (time_t)24 * 3600;
        (void)localtime_r(&now, &tm);
    }
    (void)strftime(offset, sizeof offset, "%z", &tm);
    /* `out` has 32 bytes: up to 16 for the date and 16 for the UTC offset. */
    (void)strftime(out, 16, "%Y-%m-%d", &tm);
    /* Append the offset, changing its form from +HHMM to +HH:MM. */
    (void)snprintf(out + strlen(out), 16, "%.3s:%.2s", offset, offset + 3);
}

static struct span built_in_file(const char *name)
{
    const struct embed_file *file = embed_find(name);
    ASSERT(file != NULL);
    return span_make(file->text, file->len);
}

/* Runs the built-in script `name` on the cluster, with `count` arguments. */
static int run_script(struct client *client, const char *name, struct span *args, size_t count,
                      struct error *e)
{
    struct buf traceback = BUF_INIT;
    const struct client_hooks hooks = { .output = print_output, .wake_fd = -1 };
    const struct client_script script = {
        .name = span_of(name), .text = built_in_file(name), .args = args, .args_count = count
    };
    int status = client_run(client, &script, &hooks, e, &traceback);
    buf_free(&traceback);
    if (status == 0) {
        return 0;
    }
    return e->code != 0 ? e->code : ERR_INTERNAL;
}

/* Imports the sample cinema, whose events have the IDs 1 to 4. */
static int import_cinema(struct client *client, struct error *e)
{
    char show_date[32] = "";
    format_show_date(show_date);
    struct span args[] = { built_in_file("scripts/cinema.json"), span_of(show_date) };
    return run_script(client, "scripts/import-cinema", args, 2, e);
}

/* Returns the name of this machine's time zone, which may point into `link`. The result is not
 * validated, and is "UTC" if neither TZ nor /etc/localtime names a zone. */
static const char *local_zone(char link[PATH_MAX])
{
    static const char folder[] = "zoneinfo/";
    const char *variable = getenv("TZ");
    if (variable != NULL && variable[0] != 0) {
        return variable + (variable[0] == ':'); /* Skip the optional leading colon. */
    }
    ssize_t len = readlink("/etc/localtime", link, PATH_MAX - 1);
    link[len > 0 ? len : 0] = 0;
    const char *found = strstr(link, folder);
    return found != NULL ? found + sizeof folder - 1 : "UTC";
}

/* Sets up the sample theatre. A failure is printed but does not stop the demo, because the user may
 * need the console to fix the cause, such as their own policy or data. */
static void set_up_theatre(struct client *client)
{
    char link[PATH_MAX];
    struct error e;
    struct span args[] = { span_of(local_zone(link)), built_in_file("demo/tempest.png"),
                           built_in_file("demo/magic-flute.png"),
                           built_in_file("demo/midsummer.png") };
    error_clear(&e);
    if (run_script(client, "demo/theatre", args, sizeof args / sizeof args[0], &e) != 0) {
        error_prefix(&e, "the sample theatre is incomplete");
        render_error(&e, SPAN_EMPTY);
    }
}

static void print_greeting(const struct demo *d)
{
    static const char *const numbers[] = { "No",   "One", "Two",   "Three", "Four",
                                           "Five", "Six", "Seven", "Eight", "Nine" };
    size_t n = d->config.nodes_count;
    (void)fprintf(stderr, "%s node%s running on ", numbers[n], n == 1 ? " is" : "s are");
    for (size_t i = 0; i < n; i++) {
        (void)fprintf(stderr, "%s%s", i > 0 ? ", " : "", d->config.nodes[i]);
    }
    (void)fprintf(stderr, ". Logs are in data/demo, and data is in %s/%s.\n",
                  d->config.data != NULL ? d->config.data : "data", d->config.profile);
    if (d->shift > 0) {
        (void)fprintf(
            stderr,
            "The profile's ports are in use. To connect from another terminal, run: export "
            "USHER_ADDR=%s\n",
            d->config.nodes[0]);
    }
    if (d->config.web.listen != NULL) {
        (void)fprintf(stderr,
                      "The shop is at http://%s, and the box office is at /staff.\n"
                      "Payments are pretended, the code WELCOME gives a discount, and mails appear "
                      "at /x/mail/box.\n",
                      d->config.web.listen);
    }
    (void)fprintf(stderr,
                  "Try: programme   seats 1 --full   hold 1 ann C1 C2   confirm ORDER   nodes   "
                  "help\n"
                  "The nodes stop when you leave this console. Their data is kept.\n");
}

/* Loads the profile and the user's password. Without --file or --config, the configuration in
 * /etc/usher is ignored, because it belongs to this machine's real nodes. */
static int load_profile(struct demo *d, struct error *e)
{
    const char *file = d->file;
    if (file == NULL && d->profile == NULL) {
        file = access("config.lua", F_OK) == 0 ? "config.lua" : CONFIG_BUILT_IN;
    }
    int code = config_load(file, d->profile, &d->config, e);
    d->profile = d->config.profile;
    if (code == 0 && d->config.nodes_count > DEMO_NODES_MAX) {
        code = error_set(e, ERR_BADARG,
                         "profile %s in %s has %zu nodes, but the demo starts at most %d",
                         d->profile, d->config.file, d->config.nodes_count, DEMO_NODES_MAX);
    }
    if (code == 0 && d->config.users_count > 0 && d->user == NULL) {
        code =
            error_set(e, ERR_BADARG, "profile %s has users; log in with --user NAME", d->profile);
    }
    return code != 0 ? code : password_get(d->user, &d->password, e);
}

static int run_demo(struct demo *d)
{
    struct error e;
    struct client *client = NULL;
    error_clear(&e);
    int code = load_profile(d, &e);
    code = code != 0 ? code : choose_ports(d, &e);
    code = code != 0 ? code : start_nodes(d, &e);
    code = code != 0 ? code : wait_ready(d, &client, &e);
    code = code != 0 ? code : import_cinema(client, &e);
    if (code == 0) {
        set_up_theatre(client);
    }
    if (client != NULL) {
        client_close(client);
    }
    int status = EXIT_FAILED;
    if (code == 0) {
        const struct console_options co = { .addresses = (const char *const *)d->config.nodes,
                                            .profile = d->config.profile,
                                            .file = d->config.file,
                                            .user = d->user,
                                            .password = d->password };
        print_greeting(d);
        status = console_main(&co);
    } else {
        render_error(&e, SPAN_EMPTY);
    }
    stop_nodes(d);
    password_free(d->password);
    config_free(&d->config);
    if (d->claim >= 0) { /* Close the socket that reserves this demo's ports. */
        (void)close(d->claim);
    }
    return status;
}

int demo_main(int argc, char **argv)
{
    struct program_options o = { .word = "demo" };
    const struct option_def defs[] = { { "--config", &o.profile, NULL },
                                       { "--file", &o.file, NULL },
                                       { "--user", &o.user, NULL },
                                       { NULL, NULL, NULL } };
    int status = options_parse(&o, argc, argv, defs) != 0 ? EXIT_USAGE : EXIT_DONE;
    if (status == EXIT_DONE && o.argc > 0) {
        status = usage_error("demo", "demo does not accept the argument ", o.argv[0]);
    }
    if (status == EXIT_DONE) {
        struct demo d = { .file = o.file, .profile = o.profile, .user = o.user, .claim = -1 };
        status = run_demo(&d);
    }
    mem_free(o.argv);
    return status;
}
