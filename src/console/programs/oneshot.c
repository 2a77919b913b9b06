/* Runs a single command or a script from the shell. It expands @FILE arguments, sends the request
 * and prints the response. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/embed.h"
#include "base/json.h"
#include "base/json_find.h"
#include "base/limits.h"
#include "base/mem.h"
#include "console/client/client.h"
#include "console/console.h"
#include "console/programs/data/data_programs.h"
#include "console/programs/program.h"
#include "console/terminal/render.h"
#include "console/terminal/terminal_io.h"
#include "console/terminal/time_notes.h"
#include "policy/engine/bundles/bundle_files.h"
#include "script/script.h"

struct arguments {
    struct buf *texts;
    struct span *spans;
    /* `count` is the number of command-line arguments. `given` is the number of arguments to send
     * to the node, which is one less if --yes was removed. */
    size_t count, given;
};

static void arguments_free(struct arguments *a)
{
    for (size_t i = 0; i < a->count; i++) {
        buf_free(&a->texts[i]);
    }
    mem_free(a->texts);
    mem_free(a->spans);
}

/* Copies `argv` into `a`, replacing each @FILE argument with the file's text. */
static int arguments_read(struct arguments *a, int argc, char **argv, enum text_legacy legacy,
                          struct error *e)
{
    a->count = a->given = 0;
    a->texts = mem_must_alloc((size_t)argc * sizeof *a->texts);
    a->spans = mem_must_alloc((size_t)argc * sizeof *a->spans);
    for (int i = 0; i < argc; i++) {
        struct buf *text = &a->texts[a->count];
        buf_init(text);
        a->count++; /* Counted now, so that arguments_free() frees it even after an error. */
        int code = client_argument(argv[i], legacy, text, e);
        if (code != 0) {
            return code;
        }
        a->given++; /* The number of arguments to send. */
        a->spans[i] = span_make(text->data != NULL ? (const char *)text->data : "", text->len);
    }
    return 0;
}

static int exit_status_of(int code)
{
    if (code == 0) {
        return EXIT_DONE;
    }
    return code == ERR_BADARG ? EXIT_USAGE : EXIT_FAILED;
}

static int report_error(const struct error *e)
{
    render_error(e, SPAN_EMPTY);
    return exit_status_of(e->code);
}

static struct client_options client_options(const struct console_options *o)
{
    return (struct client_options){ .addresses = o->addresses,
                                    .user = o->user,
                                    .password = o->password };
}

static void print_output(void *arg, struct span kind, struct span text, struct span columns)
{
    render_frame(arg, kind, text, columns);
}

/* Called when the user presses Ctrl-C a second time and the script is still running. */
static void print_still_waiting(void *arg, unsigned n)
{
    (void)arg, (void)n;
    (void)fputs("still waiting for the node to stop the script; press Ctrl-C again to quit\n",
                stderr);
}

/* ---- Fetching all pages of a list ---- */

static bool begins_with(struct span s, const char *prefix)
{
    size_t len = strlen(prefix);
    return s.len >= len && memcmp(s.data, prefix, len) == 0;
}

static bool has_limit(size_t argc, const struct span *argv)
{
    for (size_t i = 1; i < argc && !span_is(argv[i], "--"); i++) {
        if (span_is(argv[i], "--limit") || begins_with(argv[i], "--limit=")) {
            return true;
        }
    }
    return false;
}

/* Finds the element that marks a list response as incomplete, such as
 * `{"more":true,"next":"orders --after X"}`. Returns it as a span into `json`, or an empty span if
 * the list is complete. `json` has all pages so far and ends with the newest, `page`. Only that
 * page is parsed, so that the total cost stays linear. */
static struct span find_marker(const struct buf *json, struct span page)
{
    struct span last = json_last_element(page), value;
    if (json->failed || !json_find(last, "more", &value) || !span_is(value, "true") ||
        !json_find(last, "next", &value)) {
        return SPAN_EMPTY;
    }
    /* `last` points into `page`, but the result must point into `json`. `json` ends with the same
     * bytes as `page`, so the element has the same distance from the end in both. */
    size_t from_end = (size_t)(page.data + page.len - last.data);
    return span_make((const char *)json->data + json->len - from_end, last.len);
}

/* Writes the arguments that request the next page to `out`, and returns their count. The result is
 * the command name, the option --after with the value `after`, and then the original arguments
 * without any previous --after option. */
static size_t next_page_args(size_t argc, const struct span *argv, struct span after,
                             struct span *out)
{
    size_t count = 0;
    bool in_options = true;
    out[count++] = argv[0];
    out[count++] = span_of("--after");
    out[count++] = after;
    for (size_t i = 1; i < argc; i++) {
        in_options = in_options && !span_is(argv[i], "--");
        if (in_options && span_is(argv[i], "--after")) {
            i++;
        } else if (!in_options || !begins_with(argv[i], "--after=")) {
            out[count++] = argv[i];
        }
    }
    return count;
}

/* Splits a line such as `log 101..200` at spaces. Stores up to `cap` arguments in `out`, and
 * returns their number. */
static size_t split_args(struct span line, struct span *out, size_t cap)
{
    size_t count = 0;
    while (line.len > 0 && count < cap) {
        const char *end = memchr(line.data, ' ', line.len);
        size_t len = end != NULL ? (size_t)(end - line.data) : line.len;
        out[count++] = span_make(line.data, len);
        len += end != NULL;
        line = span_make(line.data + len, line.len - len);
    }
    return count;
}

/* Fetches the remaining pages of a truncated list and appends them to `json`. It does nothing if
 * the response is not a truncated list, or if the user gave --limit. */
static int list_add_pages(struct render *render, struct client *client,
                          const struct client_hooks *hooks, size_t argc, const struct span *argv,
                          struct buf *json, struct error *e)
{
    struct buf after = BUF_INIT, line = BUF_INIT, page = BUF_INIT;
    const size_t words_cap = argc + 3; /* Leaves room for --after and its value. */
    struct span *words = mem_must_alloc(words_cap * sizeof *words);
    struct span marker = find_marker(json, buf_span(json));
    int code = 0;
    /* The last element of a truncated list is a marker that says how to get the next page. The Lua
     * function list_rest() in line_help.lua extracts the command line for that page into `line`. If
     * that line has the option --after, its value (a cursor) is stored in `after`. */
    while (code == 0 && !has_limit(argc, argv) && marker.len > 0 &&
           call_line_help_with_json(render, "list_rest", &marker, 1, &line, &after)) {
        /* To get the next page, repeat the original command with the cursor `after`. If there is no
         * cursor, run the command line in `line` instead. */
        size_t count = after.len > 0 ? next_page_args(argc, argv, buf_span(&after), words)
                                     : split_args(buf_span(&line), words, words_cap);
        buf_clear(&page);
        code = client_stream(client, count, words, hooks, &page, e);
        bool got_list = code == 0 && page.len >= 2 && page.data[0] == '[';
        if (got_list) {
            /* Join the two JSON lists. Cut `json` off before its last element, {"more":true,...}.
             * Then append `page` without its opening bracket. */
            json->len = (size_t)(marker.data - (char *)json->data);
            /* If the new page is "[]", no element follows, so remove the trailing comma. */
            if (page.len == 2 && json->data[json->len - 1] == ',') {
                json->len--;
            }
            buf_put(json, page.data + 1, page.len - 1);
        }
        /* Find the next marker. Only the new page, now at the end of `json`, is searched. */
        marker = got_list ? find_marker(json, buf_span(&page)) : SPAN_EMPTY;
    }
    mem_free(words);
    buf_free(&after);
    buf_free(&line);
    buf_free(&page);
    return code;
}

/* ---- Single commands ---- */

/* Runs a membership change with --dry-run and prints its effect on the quorum, so that the user
 * sees it before confirming. */
static int show_dry_run(struct render *render, struct client *client,
                        const struct client_hooks *hooks, const struct arguments *args,
                        struct error *e)
{
    struct buf json = BUF_INIT;
    struct span *words = mem_must_alloc((args->given + 1) * sizeof *words);
    memcpy(words, args->spans, args->given * sizeof *words);
    words[args->given] = span_of("--dry-run");
    int code = client_stream(client, args->given + 1, words, hooks, &json, e);
    if (code == 0) {
        render_print(render, buf_span(&json), SPAN_EMPTY);
    }
    mem_free(words);
    buf_free(&json);
    return code;
}

/* Appends the first `count` arguments as a JSON list, for line_help.lua. */
static void put_args_json(const struct arguments *args, size_t count, struct buf *out)
{
    buf_put_u8(out, '[');
    for (size_t i = 0; i < count; i++) {
        json_put_comma(out);
        json_put_string(out, args->spans[i]);
    }
    buf_put_u8(out, ']');
}

/* Runs the command on the node and fetches all pages of its response. If Ctrl-C interrupts a change
 * of the cluster's membership, `e` is set to a message that tells the user what happens to the
 * unfinished change. */
static int run_command(struct render *render, struct client *client, struct client_hooks hooks,
                       const struct arguments *args, struct buf *json, struct error *e)
{
    struct buf words = BUF_INIT, explanation = BUF_INIT;
    put_args_json(args, args->given, &words);
    struct span list = buf_span(&words);
    /* The Lua function interrupted_words() returns the message to print after Ctrl-C, but only for
     * a membership change. For other commands, Ctrl-C is not caught and ends the process. */
    bool handles_ctrl_c =
        call_line_help_with_json(render, "interrupted_words", &list, 1, &explanation, NULL) &&
        interrupt_catch(/*guard=*/false);
    if (handles_ctrl_c) {
        hooks.close_on_interrupt = true;
        hooks.interrupts = interrupt_counter();
        hooks.wake_fd = interrupt_fd();
    }
    int code = client_stream(client, args->given, args->spans, &hooks, json, e);
    code = code == 0 ? list_add_pages(render, client, &hooks, args->given, args->spans, json, e)
                     : code;
    if (handles_ctrl_c && code != 0 && interrupt_count() > 0) {
        (void)error_set(e, ERR_CANCELED, "%.*s", (int)explanation.len,
                        (const char *)explanation.data);
    }
    if (handles_ctrl_c) {
        interrupt_release();
    }
    time_notes_print(render, client, list, code);
    buf_free(&words);
    buf_free(&explanation);
    return code;
}

static bool prompt_yes_no(const struct buf *question)
{
    char answer[16] = "";
    (void)printf("%.*s", (int)question->len, (char *)question->data);
    (void)fflush(stdout);
    return fgets(answer, sizeof answer, stdin) != NULL && (answer[0] == 'y' || answer[0] == 'Y');
}

/* Asks the user to confirm a dangerous command, if standard input and output are terminals. Returns
 * 0 if the command should run. The option --yes skips the prompt, and is removed from `args`. */
static int confirm_command(struct render *render, struct client *client,
                           const struct client_hooks *hooks, struct arguments *args,
                           struct error *e)
{
    struct buf words = BUF_INIT, question = BUF_INIT, yes_position = BUF_INIT, mode_text = BUF_INIT;
    int code = 0;
    put_args_json(args, args->count, &words);
    struct span text = buf_span(&words);
    /* The Lua function confirm_words() returns the question to ask. If the arguments include --yes,
     * there is no question, and `yes_position` receives the position of --yes. */
    bool needs_confirmation =
        call_line_help_with_json(render, "confirm_words", &text, 1, &question, &yes_position);
    /* The Lua function before_words() says how to confirm the command: "none" (do not prompt),
     * "show" (show a dry run, then prompt) or an empty string (just prompt). */
    (void)call_line_help_with_json(render, "before_words", &text, 1, &mode_text, NULL);
    struct span mode = buf_span(&mode_text);
    buf_put_u8(&yes_position, 0);
    /* The 1-based position of --yes in the arguments, or 0 if it is absent. */
    size_t yes_index = yes_position.len > 1 ? (size_t)atoi((char *)yes_position.data) : 0;
    if (yes_index > 1 && yes_index <= args->count) {
        /* Remove --yes, which always comes after the command's name at position 1. args->given is
         * the number of arguments to send. */
        memmove(args->spans + yes_index - 1, args->spans + yes_index,
                (args->count - yes_index) * sizeof *args->spans);
        args->given--;
    } else if (needs_confirmation && !span_is(mode, "none") && isatty(STDIN_FILENO) == 1 &&
               isatty(STDOUT_FILENO) == 1) {
        code = span_is(mode, "show") ? show_dry_run(render, client, hooks, args, e) : 0;
        if (code == 0 && !prompt_yes_no(&question)) {
            code = error_set(e, ERR_CANCELED, "canceled; nothing was done");
        }
    }
    buf_free(&words);
    buf_free(&question);
    buf_free(&yes_position);
    buf_free(&mode_text);
    return code;
}

/* Runs `backup FILE` in the client, so that the file is written on this machine instead of on the
 * node. */
static int take_backup(struct client *client, const struct arguments *args, struct buf *json,
                       struct error *e)
{
    struct buf note = BUF_INIT;
    bool handler_installed = interrupt_catch(/*guard=*/false);
    int code = backup_download(client, args->given, args->spans,
                               handler_installed ? interrupt_counter() : NULL, json, &note, e);
    if (handler_installed) {
        interrupt_release();
    }
    if (note.len > 0) {
        (void)fprintf(stderr, "%.*s\n", (int)note.len, (char *)note.data);
    }
    buf_free(&note);
    return code;
}

/* Prints the response, using the pager if it is long. Ctrl-C is caught so that the pager can
 * restore the terminal. */
static void show_response(struct render *render, const struct buf *json)
{
    bool handler_installed = interrupt_catch(/*guard=*/false);
    if (handler_installed) {
        interrupt_clear();
    }
    render_paged(render, handler_installed && isatty(STDIN_FILENO) == 1);
    render_print(render, buf_span(json), SPAN_EMPTY);
    if (handler_installed) {
        interrupt_release();
    }
}

/* Returns true if the response `json` reports a problem. That can happen for two commands:
 * `doctor`, if one of its health checks has the status "error", and `purge`, if a node has not
 * finished purging. The caller then exits with status 1, which monitoring tools can detect. */
static bool found_errors(const char *command, const struct buf *json)
{
    struct span complete;
    if (strcmp(command, "doctor") != 0) {
        return strcmp(command, "purge") == 0 && json_find(buf_span(json), "complete", &complete) &&
               span_is(complete, "false");
    }
    /* The command is `doctor`, whose response is a list of health checks. */
    struct json_scan checks;
    struct span check;
    char status[16];
    bool found = false;
    json_scan_init(&checks, buf_span(json));
    if (json_next(&checks) == JSON_LIST) {
        while (!found && json_next_element(&checks, &check)) {
            found = json_find_string(check, "status", status, sizeof status) &&
                    strcmp(status, "error") == 0;
        }
    }
    json_scan_free(&checks);
    return found;
}

int oneshot_main(const struct console_options *o, int argc, char **argv)
{
    struct error e;
    error_clear(&e);
    struct render *render;
    if (render_new(o->format, stdout, &render, &e) != 0) {
        return report_error(&e);
    }
    /* Treat `usher hold --help` as `usher help hold`. */
    char help_word[] = "help", *help[] = { help_word, argv[0] };
    if (argc == 2 && (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0)) {
        argv = help;
    }
    struct arguments args = { 0 };
    struct client *client = NULL;
    struct client_options co = client_options(o);
    const struct client_hooks hooks = { .output = print_output, .arg = render, .wake_fd = -1 };
    struct buf json = BUF_INIT;
    int code = arguments_read(&args, argc, argv, TEXT_REFUSE_LEGACY, &e);
    code = code == 0 ? client_open(&co, &client, &e) : code;
    code = code == 0 ? confirm_command(render, client, &hooks, &args, &e) : code;
    if (code == 0) {
        code = backup_is_local(args.given, args.spans)
                   ? take_backup(client, &args, &json, &e)
                   : run_command(render, client, hooks, &args, &json, &e);
    }
    if (code == 0) {
        render_command(render, span_of(argv[0]));
        show_response(render, &json);
    } else if (strcmp(argv[0], "help") == 0 && argc <= 2 &&
               (code == ERR_UNREACHABLE || code == ERR_NOTFOUND)) {
        /* `help` failed because no node is reachable or the node does not know the topic. Try the
         * help that is built into this program. */
        struct error offline_error;
        code = offline_help(argc == 2 ? argv[1] : NULL, &offline_error) == 0 ? 0 : code;
        /* Choose the error to print if the built-in help has failed too. Prefer the error of a node
         * that responded, because only a node knows the commands that the policy defines. */
        e = e.code == ERR_UNREACHABLE ? offline_error : e;
    }
    if (client != NULL) {
        client_close(client);
    }
    int exit_status = code == 0 && found_errors(argv[0], &json) ? EXIT_FAILED : EXIT_DONE;
    buf_free(&json);
    arguments_free(&args);
    render_free(render);
    return code == 0 ? exit_status : report_error(&e);
}

/* ---- Scripts ---- */

/* Reads a script from a file, or from standard input for "-". If the file does not exist, a
 * built-in script with that path is used. */
static int read_script(const char *path, struct buf *out, struct error *e)
{
    FILE *in = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    const struct embed_file *built_in =
        in == NULL && errno == ENOENT ? embed_find_path(path) : NULL;
    if (built_in != NULL) {
        buf_put(out, built_in->text, built_in->len);
        return 0;
    }
    int code = text_read(in, path, TEXT_KEEP_LEGACY, out, e);
    if (code != 0) {
        error_prefix(e, "the script");
    }
    return code;
}

/* Reads a script's arguments, and converts Windows line endings in @FILE texts to "\n". A file in
 * a legacy code page causes only a warning, because some scripts can handle such files. */
static int script_arguments(struct arguments *a, int argc, char **argv, struct error *e)
{
    int code = arguments_read(a, argc, argv, TEXT_KEEP_LEGACY, e);
    for (int i = 0; i < argc && code == 0; i++) {
        struct error note;
        if (!client_names_file(argv[i])) {
            continue;
        }
        text_unix_lines(&a->texts[i]);
        a->spans[i].len = a->texts[i].len;
        /* The file was read above without rejecting legacy code pages. Decode it again with that
         * check enabled, and print any error as a warning. */
        if (text_decode(&a->texts[i], argv[i] + 1, TEXT_REFUSE_LEGACY, &note) != 0) {
            (void)fprintf(stderr, "warning: %s; %s\n", note.message, note.hint);
        }
    }
    return code;
}

/* Sends `script` to the node, runs it there and returns its exit status. argv[0] is the script's
 * path, or "-" for standard input. Local Lua modules that the script loads are sent too, unless the
 * script came from standard input. Returns EXIT_USAGE if those modules cannot be read, and -1 if
 * the connection is lost. */
static int send_script(struct client *client, struct client_script script, char **argv,
                       const struct client_hooks *hooks, struct error *e, struct buf *traceback)
{
    struct buf modules = BUF_INIT;
    int status = EXIT_USAGE;
    for (size_t i = 0; i < script.args_count && !script.dry_run; i++) {
        if (span_is(script.args[i], "--dry-run")) {
            (void)fputs("warning: --dry-run after the script's name is passed to the script, and "
                        "its commands are real; for a dry run, use `usher run --dry-run SCRIPT`\n",
                        stderr);
        }
    }
    bool from_stdin = strcmp(argv[0], "-") == 0;
    if (from_stdin || script_modules_read(argv[0], script.text, &modules, e) == 0) {
        script.name = span_of(from_stdin ? "stdin" : argv[0]);
        script.modules = buf_span(&modules);
        status = client_run(client, &script, hooks, e, traceback);
    }
    buf_free(&modules);
    return status;
}

int run_script_in_console(struct client *client, const struct client_hooks *hooks, int argc,
                          char **argv, struct error *e, struct buf *traceback)
{
    struct buf script = BUF_INIT;
    struct arguments args = { 0 };
    int status = EXIT_FAILED;
    if (read_script(argv[0], &script, e) == 0 &&
        script_arguments(&args, argc - 1, argv + 1, e) == 0) {
        const struct client_script sent = { .text = buf_span(&script),
                                            .args = args.spans,
                                            .args_count = args.count };
        status = send_script(client, sent, argv, hooks, e, traceback);
    }
    buf_free(&script);
    arguments_free(&args);
    return status;
}

/* Installs the handler for Ctrl-C. Returns 0, or ERR_INTERNAL if the pipe that the handler needs
 * cannot be created. */
static int catch_ctrl_c(struct error *e)
{
    return interrupt_catch(/*guard=*/false)
               ? 0
               : error_set(e, ERR_INTERNAL, "cannot create a pipe: %s", strerror(errno));
}

int run_main(const struct console_options *o, bool dry_run, int argc, char **argv)
{
    struct error e;
    error_clear(&e);
    struct buf script = BUF_INIT, traceback = BUF_INIT;
    struct arguments args = { 0 };
    struct client *client = NULL;
    struct render *render = NULL;
    struct client_options co = client_options(o);
    int status = EXIT_FAILED;
    if (read_script(argv[0], &script, &e) == 0 &&
        script_arguments(&args, argc - 1, argv + 1, &e) == 0 &&
        render_new(o->format, stdout, &render, &e) == 0 && client_open(&co, &client, &e) == 0 &&
        catch_ctrl_c(&e) == 0) {
        const struct client_hooks hooks = { .output = print_output,
                                            .still_waiting = print_still_waiting,
                                            .arg = render,
                                            .interrupts = interrupt_counter(),
                                            .wake_fd = interrupt_fd() };
        const struct client_script sent = { .text = buf_span(&script),
                                            .args = args.spans,
                                            .args_count = args.count,
                                            .dry_run = dry_run };
        status = send_script(client, sent, argv, &hooks, &e, &traceback);
        if (dry_run) {
            (void)fputs("dry run: nothing was changed\n", stderr);
        }
        interrupt_release();
    } else {
        status = exit_status_of(e.code);
    }
    if (e.code != 0) {
        render_error(&e, buf_span(&traceback));
    }
    if (client != NULL) {
        client_close(client);
    }
    if (render != NULL) {
        render_free(render);
    }
    buf_free(&script);
    buf_free(&traceback);
    arguments_free(&args);
    return status < 0 ? EXIT_FAILED : status; /* A status of -1 means a lost connection. */
}
