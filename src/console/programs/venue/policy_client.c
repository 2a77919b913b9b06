/* Implements `usher policy`, except for `test`.
 *
 * A deployment has these steps:
 *   1 Read the files and compile them in a local VM.
 *   2 Run their specs in a child process, because a failing spec may exit the process.
 *   3 Replay recent requests against the new policy (a rehearsal). Ask the user for confirmation
 *     if the policy would reject a request that had succeeded.
 *   4 Query the current policy version N, and send `deploy-policy --expect N`.
 *
 * If a step fails, it prints an error and nothing is deployed. Of two concurrent deployments, the
 * second fails with CONFLICT because the version has changed. The command has a request ID, so a
 * retry after a leader failure does not create a second version. */
#include <errno.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <pwd.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/json.h"
#include "base/json_find.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/text.h"
#include "console/client/client.h"
#include "console/client/client_tls.h"
#include "console/programs/program.h"
#include "console/programs/venue/venue_programs.h"
#include "console/terminal/render.h"
#include "policy/engine/bundles/bundle_files.h"
#include "policy/engine/bundles/charge_warning.h"
#include "policy/engine/bundles/duration_hints.h"
#include "policy/policy.h"

extern char **environ;

#define PROGRAM_PATH "/proc/self/exe"
/* Space for the words that a deploy or rollback command has in addition to the user's arguments. */
#define EXTRA_WORDS  8

static int report_error(const struct error *e)
{
    render_error(e, SPAN_EMPTY);
    return e->code == ERR_BADARG ? EXIT_USAGE : EXIT_FAILED;
}

void policy_usage(FILE *out)
{
    (void)fputs(
        "usage: usher policy new FOLDER | types FOLDER     create a folder, or update its types\n"
        "       usher policy test PATH [--customers N] [--seed N] [BUSTED-OPTION...]\n"
        "       usher policy check PATH                    compile it locally\n"
        "       usher policy list | show [VERSION] [--only FILE] | diff PATH|VERSION [VERSION]\n"
        "       usher policy deploy PATH [--expect N] [--author WHO] [--no-test] [--yes]\n"
        "       usher policy rollback [VERSION] [--expect N] [--author WHO]\n"
        "       usher policy rehearse|profile PATH|VERSION [--last N | --since TIME]\n"
        "       usher policy requests [TEXT...] [--rejected] [--since TIME] [--until TIME] "
        "[--last N]\n"
        "       usher policy debug REQUEST | ORDER | COMMAND... | PATH | --dap\n"
        "PATH is a .lua file, or a folder with policy.lua and its modules.\n",
        out);
}

static int fail_usage(void)
{
    policy_usage(stderr);
    return EXIT_USAGE;
}

/* ---- Local bundles ---- */

/* Returns the number (from 1) of the first line that is not valid UTF-8, or 0 if all lines are
 * valid. */
static size_t find_non_utf8_line(struct span text)
{
    size_t line = 1;
    while (text.len > 0) {
        const char *end = memchr(text.data, '\n', text.len);
        size_t len = end != NULL ? (size_t)(end - text.data) : text.len;
        if (!text_is_utf8(span_make(text.data, len))) {
            return line;
        }
        len += end != NULL;
        text = span_make(text.data + len, text.len - len);
        line++;
    }
    return 0;
}

/* Checks that each of a policy's packed files (`bundle`) is UTF-8 without a byte order mark. Lua
 * accepts any bytes, but the files are sent to the cluster as JSON, which requires UTF-8. */
static int check_text(struct span bundle, struct error *e)
{
    struct reader r;
    struct span name, text;
    reader_init(&r, bundle.data, bundle.len);
    while (policy_bundle_next(&r, &name, &text) == 0) {
        size_t line = find_non_utf8_line(text);
        bool has_bom = text.len >= 3 && memcmp(text.data, "\xef\xbb\xbf", 3) == 0;
        bool invalid = line > 0;
        if (invalid || has_bom) {
            return error_set(
                e, ERR_BADARG, "%.*s:%zu: %s", SPAN_ARG(name), invalid ? line : 1,
                invalid ? "the file is not valid UTF-8; save it as UTF-8"
                        : "the file starts with a byte order mark; save it as UTF-8 without one");
        }
    }
    return 0;
}

/* Compiles and loads a policy's packed files (`bundle`) as a node would, to find errors before the
 * policy is sent. `warning` receives the warning about its charges, unless it is NULL. */
static int compile_bundle(struct span bundle, struct buf *warning, struct error *e)
{
    /* The policy handles no requests here, so any random seed will do. */
    struct policy_options o = { .seed = { 1, 2 } };
    struct registry *r = registry_new();
    struct policy *p = NULL;
    int rc = r == NULL ? error_set(e, ERR_NOMEM, "out of memory") : check_text(bundle, e);
    if (rc == 0) {
        rc = policy_new(&o, r, &p, e);
    }
    if (rc == 0) {
        rc = policy_load(p, /*version=*/1, bundle, e);
    }
    if (rc == 0 && warning != NULL) {
        rc = charge_warning(p, warning, e);
    }
    policy_free(p);
    registry_free(r);
    return rc;
}

/* Reads the files of the policy at `path` into `bundle`. Then compiles and loads the policy
 * locally, to check it for errors. */
static int read_compiled(const char *path, struct buf *bundle, struct error *e)
{
    int rc = policy_files_read(path, bundle, e);
    if (rc == 0) {
        rc = compile_bundle(buf_span(bundle), NULL, e);
        if (rc != 0) {
            error_hint(e, "in %s; nothing was sent", path);
        }
    }
    return rc;
}

/* Prints a warning about a line of the policy as FILE:LINE: TEXT. */
static void print_hint(void *arg, struct span file, size_t line, const char *text)
{
    (void)arg;
    (void)printf("%.*s:%zu: %s\n", SPAN_ARG(file), line, text);
}

/* Prints the size of a valid policy. Also warns about durations in the policy that are probably in
 * the wrong unit, such as milliseconds where seconds are expected. */
static void print_checked(const char *path, const struct buf *bundle)
{
    struct reader r;
    struct span name, text;
    size_t files = 0, bytes = 0;
    reader_init(&r, bundle->data, bundle->len);
    while (policy_bundle_next(&r, &name, &text) == 0) {
        files++;
        bytes += text.len;
    }
    (void)printf("%s is valid: %zu file%s, %zu bytes\n", path, files, files == 1 ? "" : "s", bytes);
    duration_hints(buf_span(bundle), print_hint, NULL);
}

/* Runs `usher policy check`. Returns 0 if the policy is valid, 1 if it is invalid, and 2 if there
 * is no policy to check at `path`. */
static int check_program(const char *path)
{
    struct buf bundle = BUF_INIT;
    struct error e;
    error_clear(&e);
    if (policy_files_read(path, &bundle, &e) != 0) {
        buf_free(&bundle);
        return report_error(&e);
    }
    struct buf warning = BUF_INIT;
    int rc = compile_bundle(buf_span(&bundle), &warning, &e);
    if (rc == 0) {
        print_checked(path, &bundle);
        if (warning.len > 0) {
            (void)printf("%.*s\n", SPAN_ARG(buf_span(&warning)));
        }
    } else {
        error_hint(&e, "in %s", path);
        render_error(&e, SPAN_EMPTY);
    }
    buf_free(&warning);
    buf_free(&bundle);
    return rc == 0 ? EXIT_DONE : EXIT_FAILED;
}

/* Appends a policy's packed files (`bundle`) as a JSON object that maps file names to their
 * text. */
static int put_bundle(const struct buf *bundle, struct buf *out, struct error *e)
{
    struct reader r;
    struct span name, text;
    reader_init(&r, bundle->data, bundle->len);
    buf_put_u8(out, '{');
    while (policy_bundle_next(&r, &name, &text) == 0) {
        json_put_comma(out);
        json_put_string(out, name);
        buf_put_u8(out, ':');
        json_put_string(out, text);
    }
    buf_put_u8(out, '}');
    return out->failed ? error_set(e, ERR_NOMEM, "out of memory") : 0;
}

/* ---- Running specs ---- */

int spawn_self(char **argv, bool to_stderr)
{
    posix_spawn_file_actions_t actions;
    pid_t child;
    int status = 0;
    (void)posix_spawn_file_actions_init(&actions);
    if (to_stderr) { /* Keep standard output free for the response. */
        (void)posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
    }
    int rc = posix_spawn(&child, PROGRAM_PATH, &actions, NULL, argv, environ);
    (void)posix_spawn_file_actions_destroy(&actions);
    if (rc != 0) {
        (void)fprintf(stderr, "usher: cannot start a child process: %s\n", strerror(rc));
        return EXIT_FAILED;
    }
    while (waitpid(child, &status, 0) < 0) {
        if (errno != EINTR) {
            return EXIT_FAILED;
        }
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_FAILED;
}

/* Copies `path` to `out` if it is a directory, and its parent directory if it is a file. `out` has
 * PATH_MAX bytes. Returns false if the path is too long. */
static bool folder_of(const char *path, char *out)
{
    struct stat s;
    int n = snprintf(out, PATH_MAX, "%s", path);
    if (n < 0 || n >= PATH_MAX) {
        return false;
    }
    if (stat(path, &s) == 0 && !S_ISDIR(s.st_mode)) {
        char copy[PATH_MAX];
        memcpy(copy, out, (size_t)n + 1);
        (void)snprintf(out, PATH_MAX, "%s", dirname(copy));
    }
    return true;
}

size_t count_specs(const char *path)
{
    char folder[PATH_MAX], pattern[PATH_MAX + 16];
    glob_t found;
    if (!folder_of(path, folder)) {
        return 0;
    }
    (void)snprintf(pattern, sizeof pattern, "%s/*_spec.lua", folder);
    size_t n = glob(pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    if (n > 0) {
        globfree(&found);
    }
    return n;
}

/* Runs the specs of the policy at `path`, and returns ERR_DENIED if they fail. For a folder or a
 * policy.lua, all specs in the folder run. Any other file NAME.lua is tested only by NAME_spec.lua,
 * because other specs in its folder may belong to other policies. */
static int run_specs(const char *path, struct error *e)
{
    struct stat s;
    char spec[PATH_MAX]; /* The path to pass to `usher policy test`. */
    bool is_folder = stat(path, &s) == 0 && S_ISDIR(s.st_mode);
    const char *slash = strrchr(path, '/');
    bool is_main_file = strcmp(slash != NULL ? slash + 1 : path, "policy.lua") == 0;
    (void)snprintf(spec, sizeof spec, "%s", path);
    if (!is_folder && !is_main_file) {
        size_t len = strlen(path);
        const size_t suffix_len = strlen(".lua");
        bool has_suffix = len > suffix_len && strcmp(path + len - suffix_len, ".lua") == 0;
        len -= has_suffix ? suffix_len : 0;
        (void)snprintf(spec, sizeof spec, "%.*s_spec.lua", (int)len, path);
    }
    bool runs_all_specs = is_folder || is_main_file;
    bool has_specs = runs_all_specs ? count_specs(path) > 0 : stat(spec, &s) == 0;
    if (stat(path, &s) != 0 && errno == ENOENT) {
        return 0; /* No such file, so this is a built-in policy, which Usher's own tests cover. */
    }
    if (!has_specs) {
        (void)fprintf(stderr, "%s has no specs, so it is deployed untested\n", path);
        return 0;
    }
    char program[] = "usher", policy[] = "policy", test[] = "test";
    char *argv[] = { program, policy, test, spec, NULL };
    if (spawn_self(argv, /*to_stderr=*/true) != EXIT_DONE) {
        error_set(e, ERR_DENIED, "the specs of %s failed, so nothing was deployed", path);
        error_hint(e,
                   "fix the policy or its specs, or use --no-test to deploy without running them");
        return ERR_DENIED;
    }
    return 0;
}

/* ---- Arguments and options ---- */

bool is_option_given(int argc, char **argv, const char *option)
{
    size_t len = strlen(option);
    for (int i = 0; i < argc; i++) {
        if (strncmp(argv[i], option, len) == 0 && (argv[i][len] == 0 || argv[i][len] == '=')) {
            return true;
        }
    }
    return false;
}

static bool is_version(const char *word)
{
    int64_t n;
    return word != NULL && text_int64(span_of(word), &n) && n >= 0 && n <= UINT32_MAX;
}

/* Validates the option at argv[*i] for `deploy` or `rollback`. If its value is a separate argument,
 * *i advances to it. */
static int check_option(const char *verb, int argc, char **argv, int *i, struct error *e)
{
    static const char *const options[] = { "--expect",  "--author", "--request", "--dry-run",
                                           "--no-test", "--yes",    NULL };
    const char *word = argv[*i], *equals = strchr(word, '=');
    struct span name = span_make(word, equals != NULL ? (size_t)(equals - word) : strlen(word));
    bool deploy = strcmp(verb, "deploy") == 0;
    bool deploy_only = span_is(name, "--no-test") || span_is(name, "--yes");
    bool is_flag = deploy_only || span_is(name, "--dry-run");
    bool allowed_for_verb = deploy || !deploy_only;
    const char *nearest = text_nearest(name, options);
    /* The option exists if the most similar known option is an exact match. */
    if (!allowed_for_verb || nearest == NULL || !span_is(name, nearest)) {
        bool suggest = allowed_for_verb && nearest != NULL;
        return error_set(e, ERR_BADARG, "policy %s has no option %.*s%s%s%s", verb, SPAN_ARG(name),
                         suggest ? "; did you mean " : "", suggest ? nearest : "",
                         suggest ? "?" : "");
    }
    if (is_flag) {
        return 0;
    }
    const char *value = equals != NULL ? equals + 1 : NULL;
    if (equals == NULL && *i + 1 < argc) {
        value = argv[++*i];
    }
    if (span_is(name, "--expect") && !is_version(value)) {
        return error_set(e, ERR_BADARG, "policy %s: --expect takes a version number", verb);
    }
    return value != NULL && *value != 0
               ? 0
               : error_set(e, ERR_BADARG, "policy %s: %.*s needs a value", verb, SPAN_ARG(name));
}

/* Validates the arguments of `deploy` or `rollback`, so that a mistake is reported before any work
 * is done. For `deploy`, the caller has already removed the policy's path from `argv`. */
static int check_args(const char *verb, int argc, char **argv, struct error *e)
{
    bool deploy = strcmp(verb, "deploy") == 0;
    int versions_seen = 0, rc = 0;
    for (int i = 0; rc == 0 && i < argc; i++) {
        if (strncmp(argv[i], "--", 2) == 0) {
            rc = check_option(verb, argc, argv, &i, e);
        } else if (deploy) {
            rc = error_set(e, ERR_BADARG, "policy deploy takes one path, but also got %s", argv[i]);
        } else if (versions_seen++ > 0) {
            rc = error_set(e, ERR_BADARG, "policy rollback takes at most one version");
        } else if (!is_version(argv[i])) {
            rc =
                error_set(e, ERR_BADARG, "policy rollback takes a version number, not %s", argv[i]);
        }
    }
    if (rc != 0) {
        error_hint(e, "usage: policy %s",
                   deploy ? "deploy PATH [--expect N] [--author WHO] [--no-test] [--yes]"
                          : "rollback [VERSION] [--expect N] [--author WHO]");
    }
    return rc;
}

/* If `e` is a permission error, prefixes it with the subcommand that the user typed. Without the
 * prefix, the message would name only the cluster command that the subcommand sends. */
static void name_verb_in_error(struct error *e, const char *verb)
{
    if (e->code == ERR_NOPERM) {
        error_prefix(e, "`policy %s` is not permitted", verb);
    }
}

/* ---- Rehearsing before a deployment ---- */

#define REHEARSED_REQUESTS "1000"

/* Asks the user whether to deploy a policy even though it would reject requests that succeeded in
 * the past. Returns true for yes. */
static bool confirm_rejections(void)
{
    char answer[16] = "";
    (void)fputs("This policy would reject requests that succeeded before. Continue? [y/N] ",
                stderr);
    (void)fflush(stderr);
    return fgets(answer, sizeof answer, stdin) != NULL && (answer[0] == 'y' || answer[0] == 'Y');
}

/* Replays recent requests against the new policy, prints the result on stderr, and returns whether
 * to deploy the policy. If the policy would reject requests that succeeded before, the user must
 * confirm the deployment. That prompt is skipped if `ask` is false or there is no terminal. If the
 * replay cannot run, the deployment continues. */
static bool deploy_rehearse(struct client *c, struct render *r, struct span bundle_json, bool ask)
{
    const struct span words[] = { span_of("policy"), span_of("rehearse"), bundle_json,
                                  span_of("--last"), span_of(REHEARSED_REQUESTS) };
    struct buf report = BUF_INIT, lines = BUF_INIT, rejected = BUF_INIT;
    struct error e;
    error_clear(&e);
    if (client_call(c, sizeof words / sizeof *words, words, &report, &e) != 0) {
        (void)fprintf(stderr, "the rehearsal was skipped: %s\n", e.message);
    } else {
        const struct span args[] = { buf_span(&report) };
        /* Format the report into `lines`. The call also fills `rejected` if the new policy would
         * reject a request that originally succeeded. */
        (void)call_line_help_with_json(r, "rehearsal", args, 1, &lines, &rejected);
        (void)fprintf(stderr, "%.*s\n", (int)lines.len, (const char *)lines.data);
    }
    bool interactive = ask && isatty(STDIN_FILENO) && isatty(STDERR_FILENO);
    bool proceed = rejected.len == 0 || !interactive || confirm_rejections();
    buf_free(&report);
    buf_free(&lines);
    buf_free(&rejected);
    return proceed;
}

/* ---- Commands ---- */

struct policy_session {
    struct client *client;
    struct render *render;
};

static int session_open(struct policy_session *s, const struct console_options *o, struct error *e)
{
    const struct client_options co = { .addresses = o->addresses,
                                       .user = o->user,
                                       .password = o->password };
    int rc = render_new(o->format, stdout, &s->render, e);
    return rc != 0 ? rc : client_open(&co, &s->client, e);
}

static void session_close(struct policy_session *s)
{
    if (s->client != NULL) {
        client_close(s->client);
    }
    if (s->render != NULL) {
        render_free(s->render);
    }
}

static int call_and_print(struct policy_session *s, const struct span *words, size_t count,
                          struct error *e)
{
    struct buf json = BUF_INIT;
    int rc = client_call(s->client, count, words, &json, e);
    if (rc == 0) {
        render_print(s->render, buf_span(&json), SPAN_EMPTY);
    }
    buf_free(&json);
    return rc;
}

/* Writes the number of the newest policy version to `out`, or "0" if there is none. The newest
 * version is the first entry in the response of the `policies` command. */
static int newest_version(struct policy_session *s, char out[24], struct error *e)
{
    struct buf json = BUF_INIT;
    struct span words[] = { span_of("policies") };
    int rc = client_call(s->client, 1, words, &json, e);
    struct json_scan list;
    struct span newest;
    json_scan_init(&list, buf_span(&json));
    bool any = rc == 0 && json_next(&list) == JSON_LIST && json_next_element(&list, &newest);
    (void)snprintf(out, 24, "%lld", any ? (long long)json_find_int(newest, "version", 0) : 0);
    json_scan_free(&list);
    buf_free(&json);
    return rc;
}

const char *author_name(void)
{
    const struct passwd *p = getpwuid(geteuid());
    return p != NULL && text_is_id(span_of(p->pw_name)) ? p->pw_name : "somebody";
}

/* Sends a `deploy-policy` or `rollback-policy` command and prints the response. These commands are
 * used because they are safe to retry with a request ID, which the node's `policy deploy` is not.
 * The caller puts the start of the command in the first `count` entries of `words`. This function
 * appends the user's arguments, and defaults for --expect and --author. `words` must therefore have
 * at least count + argc + 4 entries. */
static int send_change(struct policy_session *s, struct span *words, size_t count, int argc,
                       char **argv, struct error *e)
{
    char version[24];
    int rc = 0;
    for (int i = 0; i < argc; i++) {
        /* These two options are handled locally, so they are not sent. */
        if (strcmp(argv[i], "--no-test") != 0 && strcmp(argv[i], "--yes") != 0) {
            words[count++] = span_of(argv[i]);
        }
    }
    if (!is_option_given(argc, argv, "--expect")) {
        rc = newest_version(s, version, e);
        words[count++] = span_of("--expect");
        words[count++] = span_of(version);
    }
    if (!is_option_given(argc, argv, "--author")) {
        words[count++] = span_of("--author");
        words[count++] = span_of(author_name());
    }
    return rc != 0 ? rc : call_and_print(s, words, count, e);
}

/* Implements `usher policy deploy`: compiles the policy, runs its specs, replays recent requests
 * against it, and then deploys it. Returns the exit status. */
static int deploy_program(const struct console_options *o, const char *path, int argc, char **argv)
{
    struct policy_session s = { NULL, NULL };
    struct buf bundle = BUF_INIT, json = BUF_INIT;
    struct error e;
    error_clear(&e);
    int rc = check_args("deploy", argc, argv, &e);
    if (rc == 0) {
        rc = read_compiled(path, &bundle, &e);
    }
    if (rc == 0 && !is_option_given(argc, argv, "--no-test")) {
        rc = run_specs(path, &e);
    }
    if (rc == 0) {
        rc = put_bundle(&bundle, &json, &e);
    }
    if (rc == 0) {
        rc = session_open(&s, o, &e);
    }
    if (rc == 0) {
        struct span *words = mem_must_alloc(((size_t)argc + EXTRA_WORDS) * sizeof *words);
        words[0] = span_of("deploy-policy");
        words[1] = buf_span(&json);
        /* --no-test skips the replay of recent requests. With --yes, the replay runs, but the user
         * is not asked for confirmation. */
        if (is_option_given(argc, argv, "--no-test") ||
            deploy_rehearse(s.client, s.render, words[1], !is_option_given(argc, argv, "--yes"))) {
            rc = send_change(&s, words, 2, argc, argv, &e);
        } else {
            rc = error_set(&e, ERR_DENIED, "nothing was deployed");
        }
        name_verb_in_error(&e, "deploy");
        mem_free(words);
    }
    session_close(&s);
    buf_free(&bundle);
    buf_free(&json);
    return rc == 0 ? EXIT_DONE : report_error(&e);
}

static int rollback_program(const struct console_options *o, int argc, char **argv)
{
    struct policy_session s = { NULL, NULL };
    struct error e;
    error_clear(&e);
    int rc = check_args("rollback", argc, argv, &e);
    if (rc == 0) {
        rc = session_open(&s, o, &e);
    }
    if (rc == 0) {
        struct span *words = mem_must_alloc(((size_t)argc + EXTRA_WORDS) * sizeof *words);
        words[0] = span_of("rollback-policy");
        rc = send_change(&s, words, 1, argc, argv, &e);
        name_verb_in_error(&e, "rollback");
        mem_free(words);
    }
    session_close(&s);
    return rc == 0 ? EXIT_DONE : report_error(&e);
}

/* Runs `policy diff`, `rehearse` or `profile` on the node. The policy's files are read from `path`
 * and sent as the first argument. */
static int run_with_bundle(const struct console_options *o, const char *verb, const char *path,
                           int argc, char **argv)
{
    struct buf bundle = BUF_INIT, json = BUF_INIT;
    struct error e;
    error_clear(&e);
    int rc = read_compiled(path, &bundle, &e);
    if (rc == 0) {
        rc = put_bundle(&bundle, &json, &e);
    }
    buf_put_u8(&json, 0);
    int status = EXIT_FAILED;
    if (rc == 0 && !json.failed) {
        /* Build the arguments `policy VERB JSON ARG...`, followed by NULL. The casts remove
         * const. */
        char **words = mem_must_alloc(((size_t)argc + 4) * sizeof *words);
        size_t n = 0;
        words[n++] = (char *)(uintptr_t) "policy";
        words[n++] = (char *)(uintptr_t)verb;
        words[n++] = (char *)json.data;
        for (int i = 0; i < argc; i++) {
            words[n++] = argv[i];
        }
        words[n] = NULL;
        status = oneshot_main(o, (int)n, words);
        mem_free(words);
    } else {
        status = report_error(&e);
    }
    buf_free(&bundle);
    buf_free(&json);
    return status;
}

/* Returns true if the argument is a path, which means that it is not a version number, a JSON
 * bundle or an option. */
static bool is_path(const char *word)
{
    int64_t number;
    return !text_int64(span_of(word), &number) && word[0] != '{' && word[0] != '-';
}

/* Returns true for `debug` and `requests`. These verbs download past client requests from the
 * cluster, and process them locally. */
static bool is_debugger_verb(const char *verb)
{
    return strcmp(verb, "debug") == 0 || strcmp(verb, "requests") == 0;
}

bool policy_is_local(int argc, char **argv)
{
    return argc == 0 || strcmp(argv[0], "test") == 0 || strcmp(argv[0], "check") == 0;
}

int policy_main(const struct console_options *o, int argc, char **argv)
{
    const char *verb = argc > 0 ? argv[0] : "";
    bool has_path = argc > 1 && is_path(argv[1]);
    if (strcmp(verb, "test") == 0) {
        return policy_test_main(argc - 1, argv + 1);
    }
    if (strcmp(verb, "check") == 0) {
        return argc == 2 ? check_program(argv[1]) : fail_usage();
    }
    if (o == NULL) {
        return fail_usage();
    }
    if (is_debugger_verb(verb)) {
        return policy_debug_main(o, argc, argv);
    }
    /* An argument that starts with "{" is the policy itself as JSON, and not a path. */
    if (strcmp(verb, "deploy") == 0 && argc > 1 && argv[1][0] != '{') {
        return argv[1][0] == '-' ? fail_usage() : deploy_program(o, argv[1], argc - 2, argv + 2);
    }
    if (strcmp(verb, "rollback") == 0) {
        return rollback_program(o, argc - 1, argv + 1);
    }
    if (has_path && (strcmp(verb, "diff") == 0 || strcmp(verb, "rehearse") == 0 ||
                     strcmp(verb, "profile") == 0)) {
        return run_with_bundle(o, verb, argv[1], argc - 2, argv + 2);
    }
    char **words = mem_must_alloc(((size_t)argc + 2) * sizeof *words);
    words[0] = (char *)(uintptr_t) "policy";
    memcpy(words + 1, argv, (size_t)argc * sizeof *words);
    words[argc + 1] = NULL;
    int status = oneshot_main(o, argc + 1, words);
    mem_free(words);
    return status;
}

/* ---- Console lines ---- */

/* Splits the line in place at whitespace, and returns the number of arguments. There is no quoting,
 * so paths with spaces work only from the shell. */
static size_t split_words(char *line, char **words, size_t max_words)
{
    size_t n = 0;
    char *save = NULL;
    for (char *w = strtok_r(line, " \t\r\n", &save); w != NULL && n < max_words;
         w = strtok_r(NULL, " \t\r\n", &save)) {
        words[n++] = w;
    }
    return n;
}

/* Returns true if a console line is a `policy` or `plugin` command that the client must run,
 * because it reads local files. */
static bool is_policy_line(size_t n, char **words)
{
    /* The `policy` verbs whose first argument may be a path. */
    static const char *const path_verbs[] = { "deploy",   "test",    "check", "diff",
                                              "rehearse", "profile", NULL };
    if (n >= 3 && folder_is_command(words[0], words[1])) {
        return true; /* A command such as `policy new FOLDER` always works on a local folder. */
    }
    if (n >= 3 && strcmp(words[0], "plugin") == 0) {
        /* The argument is a path unless it starts like JSON, an option or a quoted string. */
        bool installs = strcmp(words[1], "install") == 0 && strchr("{-\"'", words[2][0]) == NULL;
        return installs || plugin_is_local((int)n - 1, words + 1);
    }
    if (n >= 2 && strcmp(words[0], "policy") == 0 && is_debugger_verb(words[1])) {
        return true;
    }
    if (n < 3 || strcmp(words[0], "policy") != 0) {
        return false;
    }
    for (const char *const *verb = path_verbs; *verb != NULL; verb++) {
        if (strcmp(words[1], *verb) == 0) {
            /* An argument that starts with a quote does not count as a path. */
            return is_path(words[2]) && words[2][0] != '"' && words[2][0] != '\'';
        }
    }
    return false;
}

bool policy_line(const struct console_options *o, struct span line, int *status)
{
    char text[4096], addresses[4096];
    /* Each word needs at least two bytes of `text`, so there is room for every word. */
    enum { MAX_LINE_WORDS = sizeof text / 2, MAX_OPTIONS = 6 };
    /* The child's arguments: the program name, the words of the line, a name and a value for each
     * connection option, and NULL. */
    char *words[1 + MAX_LINE_WORDS + 2 * MAX_OPTIONS + 1] = { NULL };
    static char program[] = "usher";
    if (line.len >= sizeof text) {
        return false;
    }
    memcpy(text, line.data, line.len);
    text[line.len] = 0;
    words[0] = program;
    size_t n = split_words(text, words + 1, MAX_LINE_WORDS);
    if (!is_policy_line(n, words + 1)) {
        return false;
    }
    n++;
    size_t len = 0;
    for (const char *const *a = o->addresses; *a != NULL && len < sizeof addresses; a++) {
        /* Pass the `rediss://` scheme on to the child process if TLS is in use. Without it, the
         * child would use TLS only if the node required it. */
        bool tls;
        const char *address = client_tls_address(*a, &tls);
        len += (size_t)snprintf(addresses + len, sizeof addresses - len, "%s%s%s",
                                len > 0 ? "," : "", tls ? "rediss://" : "", tls ? address : *a);
    }
    /* Pass the console's connection options to the child, unless the verb (words[2]) is `test` or
     * `check`. `script test`, which folder_is_command() detects, gets them too. */
    if (!policy_is_local(1, words + 2) || folder_is_command(words[1], words[2])) {
        n = options_append(words, n, "--at", addresses);
        n = options_append(words, n, "-w", o->format);
        n = options_append(words, n, "--user", o->user);
        n = options_append(words, n, "--ca", o->authority);
        n = options_append(words, n, "--file", o->file);
        (void)options_append(words, n, "--config", o->profile);
    }
    (void)fflush(stdout);
    *status = spawn_self(words, /*to_stderr=*/false);
    return true;
}
