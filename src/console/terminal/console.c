/* The console. It sends lines from a terminal (terminal.c), from -c or from a pipe to the node one
 * at a time, and prints the output as it arrives.
 *
 * The node decides whether a line is a command or Lua, and keeps the session's variables. For an
 * incomplete statement it returns status 2 without an error, and the console resends the statement
 * with the next line appended. The console handles a few lines itself, such as `exit`, `set
 * output`, `history` and `?`. The function own() in line_help.lua recognizes those lines.
 *
 * The first Ctrl-C cancels the running statement on the node. The second prints what the console is
 * waiting for, and the third closes the connection. None of this affects the node's other work. */
#include "console/console.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/mem.h"
#include "console/programs/data/data_programs.h"
#include "console/programs/program.h"
#include "console/programs/venue/venue_programs.h"
#include "console/terminal/console_impl.h"
#include "console/terminal/terminal_io.h"
#include "console/terminal/time_notes.h"

/* The status with which the node reports an incomplete statement. It is unrelated to the exit
 * status EXIT_USAGE, which has the same value. */
#define STATUS_INCOMPLETE 2

/* Moves the terminal's cursor to the start of the line, and erases the line. */
#define ERASE_LINE "\r\33[K"

/* Prints one message of a statement's output. A message of the kind "exit" is not printed. Instead,
 * the console exits, with the message's text as its exit status. */
static void print_output(void *arg, struct span kind, struct span text, struct span columns)
{
    struct console *c = arg;
    if (span_is(kind, "exit")) {
        c->leave = c->exited = true;
        c->exit_status = (int)strtol(text.data, NULL, 10);
        return;
    }
    render_frame(c->render, kind, text, columns);
}

static void explain_waiting(void *arg, unsigned n)
{
    const struct console *c = arg;
    /* Quote the statement's first line, cut to 60 bytes. */
    const char *end = memchr(c->running.data, '\n', c->running.len);
    size_t len = end != NULL ? (size_t)(end - c->running.data) : c->running.len;
    (void)n;
    (void)fprintf(stderr,
                  ERASE_LINE
                  "waiting for %s to stop `%.*s`: it has not responded yet. Press Ctrl-C "
                  "again to disconnect.\n",
                  client_address(c->client), (int)(len < 60 ? len : 60), c->running.data);
}

static struct span trim_blanks(struct span s)
{
    while (s.len > 0 && strchr(" \t\r\n", s.data[s.len - 1]) != NULL) {
        s.len--;
    }
    while (s.len > 0 && strchr(" \t\r\n", s.data[0]) != NULL) {
        s.data++;
        s.len--;
    }
    return s;
}

bool console_is_blank(struct span line) { return trim_blanks(line).len == 0; }

static struct span statement_text(const struct console *c) { return buf_span(&c->statement); }

/* Switches to the output format `name`, which the caller has already validated. */
static void set_format(struct console *c, const struct buf *name)
{
    char text[16] = "";
    struct error e;
    (void)snprintf(text, sizeof text, "%.*s", (int)name->len, (const char *)name->data);
    (void)render_format(c->render, text, &e);
    if (render_on_terminal(c->render)) {
        (void)printf("the output format is now %s\n", text);
    }
}

static void report_result(struct console *c, int status, const struct error *e,
                          const struct buf *traceback);

static bool load_commands(struct console *c, struct error *e);

/* Runs a script file. `words` has the script's path and its arguments, one per line. */
static void run_file(struct console *c, struct buf *words)
{
    struct error e;
    struct buf traceback = BUF_INIT;
    char **argv = mem_must_alloc((words->len + 1) * sizeof *argv);
    int argc = 0;
    error_clear(&e);
    buf_put_u8(words, 0);
    for (char *rest = (char *)words->data; rest != NULL;) {
        argv[argc++] = strsep(&rest, "\n");
    }
    interrupt_clear();
    render_begin(c->render);
    c->running = span_of(argv[0]);
    int status = run_script_in_console(c->client, &c->hooks, argc, argv, &e, &traceback);
    report_result(c, status, &e, &traceback);
    c->running = SPAN_EMPTY;
    buf_free(&traceback);
    mem_free(argv);
}

/* Runs a line that the console handles itself, such as `exit` or `set output`. Returns false if the
 * line must be sent to the node instead. Some lines are rewritten for the node: `?` becomes `help`,
 * for example. The new text is then stored in the buffer `argument`, and *line points to that
 * text. */
static bool run_console_line(struct console *c, struct span *line, struct buf *argument)
{
    struct buf what = BUF_INIT;
    struct error ignored;
    bool done = false;
    if (memmem(line->data, line->len, "timing o", strlen("timing o")) != NULL) {
        /* The line may be `timing on` or `timing off`. Load the command definitions, to see whether
         * a user-defined command named `timing` overrides the console's own. */
        (void)load_commands(c, &ignored);
    }
    /* If the console handles this line itself, the Lua function own() in line_help.lua returns the
     * name of an action and the action's argument. */
    if (call_line_help(c->render, "own", line, 1, &what, argument)) {
        struct span verb = buf_span(&what);
        if (span_is(verb, "exit")) {
            c->leave = done = true;
        } else if (span_is(verb, "format")) {
            set_format(c, argument);
            done = true;
        } else if (span_is(verb, "formats")) { /* The user typed an invalid `set output` line. */
            (void)fputs("BADARG the output format is missing or unknown; use set output table, "
                        "json, lua or csv\n",
                        stderr);
            c->failed = done = true;
        } else if (span_is(verb, "run") && argument->len > 0) {
            run_file(c, argument);
            done = true;
        } else if (span_is(verb, "timing")) {
            c->timing = span_is(buf_span(argument), "on");
            done = true;
        } else if (span_is(verb, "line")) {
            *line = buf_span(argument); /* The node gets this text instead of the typed line. */
        }
    }
    buf_free(&what);
    return done;
}

/* Prints that the running statement was interrupted. If `why` is not NULL, it replaces the default
 * message. */
static void report_interrupt(struct console *c, const char *why)
{
    struct buf text = BUF_INIT;
    /* The message is `why` if that is not NULL. Otherwise line_help.lua can supply a message for
     * this statement. The default is "interrupted". */
    if (why != NULL || !call_line_help(c->render, "interrupted", &c->running, 1, &text, NULL)) {
        buf_put_str(&text, why != NULL ? why : "interrupted");
    }
    (void)fprintf(stderr, ERASE_LINE "%.*s\n", (int)text.len, (const char *)text.data);
    buf_free(&text);
}

static void report_result(struct console *c, int status, const struct error *e,
                          const struct buf *traceback)
{
    c->failed = c->failed || status != 0;
    if (e->code == 0) {
        return;
    }
    /* After Ctrl-C, report the interruption instead of the error, unless the connection failed.
     * ERR_CANCELED with a status of -1 means that the client gave up waiting for the node. In that
     * case, e->message replaces the default message about the interruption. */
    if (interrupt_count() > 0 && e->code != ERR_IO && e->code != ERR_UNREACHABLE) {
        report_interrupt(c, e->code == ERR_CANCELED && status == -1 ? e->message : NULL);
        return;
    }
    render_error(e, buf_span(traceback));
}

/* Runs the statement if it is `backup FILE`, which writes the file on this machine. Returns false
 * for any other statement. */
static bool run_backup(struct console *c, int *status, struct error *e)
{
    struct buf json = BUF_INIT, note = BUF_INIT;
    int code = 0;
    error_clear(e);
    bool is_backup =
        backup_line(c->client, c->running, c->hooks.interrupts, &json, &note, &code, e);
    if (is_backup && code == 0) {
        render_print(c->render, buf_span(&json), SPAN_EMPTY);
        (void)fflush(stdout);
        (void)fprintf(stderr, "%.*s\n", (int)note.len, (char *)note.data);
    }
    *status = code != 0 ? EXIT_FAILED : EXIT_DONE;
    buf_free(&json);
    buf_free(&note);
    return is_backup;
}

/* For a line such as `help bench`, prints the help for that subcommand of `usher`, which the node
 * does not know. Returns whether it printed anything. */
static bool show_program_help(struct console *c)
{
    struct buf topic = BUF_INIT;
    struct error e;
    bool has_topic = call_line_help(c->render, "topic", &c->running, 1, &topic, NULL);
    buf_put_u8(&topic, 0);
    bool shown = has_topic && offline_help((char *)topic.data, &e) == 0;
    buf_free(&topic);
    return shown;
}

/* For a line such as `help show`, prints the help for that Lua name. Returns false if there is no
 * such help. */
static bool show_lua_help(struct console *c)
{
    struct buf text = BUF_INIT;
    bool found = call_line_help(c->render, "lua_help", &c->running, 1, &text, NULL);
    if (found) {
        buf_put_u8(&text, '\n');
        render_frame(c->render, span_of("out"), buf_span(&text), SPAN_EMPTY);
    }
    buf_free(&text);
    return found;
}

/* Fetches the command definitions from the node, and stores them in the Lua module that analyzes
 * typed lines (line_help.lua). Returns false if the node does not send them. */
static bool load_commands(struct console *c, struct error *e)
{
    struct buf json = BUF_INIT;
    bool loaded = client_definitions(c->client, span_of("commands"), &json, e) == 0;
    if (loaded) {
        struct span text = buf_span(&json);
        (void)call_line_help_with_json(c->render, "define", &text, 1, NULL, NULL);
    }
    buf_free(&json);
    return loaded;
}

/* Adds a hint to `e` if the failed statement starts with a word such as `bench`, which works only
 * as a subcommand of `usher` in the shell. The Lua function misplaced() in line_help.lua supplies
 * the hint. */
static void hint_to_use_shell(struct console *c, struct error *e)
{
    struct buf hint = BUF_INIT;
    struct error ignored;
    error_clear(&ignored);
    /* misplaced() is called twice. The first call only checks whether there might be a hint. If so,
     * load_commands() fetches the cluster's commands. The second call then returns the hint, unless
     * the statement's first word is one of those commands. */
    if ((e->code == ERR_BADARG || e->code == ERR_NOTFOUND) &&
        call_line_help(c->render, "misplaced", &c->running, 1, NULL, NULL) &&
        load_commands(c, &ignored) &&
        call_line_help(c->render, "misplaced", &c->running, 1, &hint, NULL)) {
        error_hint(e, "%.*s", SPAN_ARG(buf_span(&hint)));
    }
    buf_free(&hint);
}

static void print_time_notes(struct console *c, int code)
{
    struct buf words = BUF_INIT;
    if (call_line_help(c->render, "words_json", &c->running, 1, &words, NULL)) {
        time_notes_print(c->render, c->client, buf_span(&words), code);
    }
    buf_free(&words);
}

/* Runs the buffered statement, locally or on the node. An incomplete statement stays buffered until
 * the next line arrives. */
static void run_statement(struct console *c)
{
    struct error e;
    struct buf traceback = BUF_INIT;
    interrupt_clear();
    render_begin(c->render);
    c->running = statement_text(c);
    render_command(c->render, c->running);
    int status = 0;
    bool incomplete = false;
    error_clear(&e);
    /* policy_line() and run_backup() run the statements that need files on this machine, and return
     * false for all others. Those others are sent to the node. */
    if (!policy_line(c->o, c->running, &status) && !run_backup(c, &status, &e)) {
        status = client_line(c->client, c->running, &c->hooks, &e, &traceback);
        incomplete = status == STATUS_INCOMPLETE && e.code == 0;
        if (status >= 0 && !incomplete) {
            print_time_notes(c, e.code);
        }
        hint_to_use_shell(c, &e);
        /* If the node does not know a help topic, try the local help texts. */
        if (e.code == ERR_NOTFOUND && (show_program_help(c) || show_lua_help(c))) {
            status = 0;
            error_clear(&e);
        }
    }
    /* Warn if the client has reconnected since the previous statement. A reconnect increases the
     * session count beyond 1. */
    if (client_sessions(c->client) > 1 && client_sessions(c->client) != c->sessions) {
        (void)fprintf(stderr, "connected to %s in a new session; your variables were lost\n",
                      client_address(c->client));
    }
    c->sessions = client_sessions(c->client);
    if (!incomplete || c->exited) {
        report_result(c, status, &e, &traceback);
        buf_clear(&c->statement);
    }
    c->running = SPAN_EMPTY;
    buf_free(&traceback);
}

/* Appends the text as one double-quoted argument, escaping quotes and backslashes. */
static void put_quoted(struct span text, struct buf *out)
{
    buf_put_u8(out, '"');
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == '"' || text.data[i] == '\\') {
            buf_put_u8(out, '\\');
        }
        buf_put_u8(out, (uint8_t)text.data[i]);
    }
    buf_put_u8(out, '"');
}

/* Expands one `@FILE` argument of a console line. Appends to `out` the part of `line` from offset
 * *at up to the argument, followed by the file's text in quotes. Then advances *at past the
 * argument.
 *
 * `word` is the argument's text. `location` is the string "START END KIND". START is the 1-based
 * position of the argument's first byte, and END is the position after its last byte. KIND is "id"
 * if the command expects an ID there. An ID may itself start with "@", so such an argument is
 * copied unchanged if the file cannot be read. */
static int put_file(struct span line, struct buf *word, struct buf *location, size_t *at,
                    struct buf *out, struct error *e)
{
    struct buf text = BUF_INIT;
    char *rest = NULL;
    buf_put_u8(word, 0);
    buf_put_u8(location, 0);
    size_t from = strtoul((char *)location->data, &rest, 10) - 1;
    size_t end = strtoul(rest, &rest, 10) - 1;
    int code = client_argument((char *)word->data, TEXT_REFUSE_LEGACY, &text, e);
    buf_put(out, line.data + *at, from - *at);
    if (code == 0) {
        put_quoted(buf_span(&text), out);
    } else if (strcmp(rest, " id") == 0) {
        buf_put(out, line.data + from, end - from);
        code = 0;
    }
    *at = end;
    buf_free(&text);
    return code;
}

/* Appends the line to `out`, replacing each `@FILE` argument with the file's text. */
static int put_line_with_files(struct console *c, struct span line, struct buf *out,
                               struct error *e)
{
    struct buf word = BUF_INIT, location = BUF_INIT;
    size_t at = 0;
    int code = 0;
    if (memmem(line.data, line.len, " @", 2) != NULL && load_commands(c, e)) {
        /* The Lua function file() in line_help.lua finds the next `@FILE` argument, and returns the
         * argument and its location. The search starts at `from`, a 1-based position that is
         * written as a decimal string. */
        char from[24] = "1";
        struct span args[] = { line, span_of(from) };
        while (code == 0 && call_line_help(c->render, "file", args, 2, &word, &location)) {
            code = put_file(line, &word, &location, &at, out, e);
            (void)snprintf(from, sizeof from, "%zu", at + 1);
            args[1] = span_of(from);
        }
    }
    buf_put(out, line.data + at, line.len - at);
    buf_free(&word);
    buf_free(&location);
    return code;
}

/* Keeps the most recently printed text of a statement in the buffer `arg`, and ignores other kinds
 * of output. */
static void collect_output(void *arg, struct span kind, struct span text, struct span columns)
{
    (void)columns;
    if (span_is(kind, "out")) {
        buf_clear(arg);
        buf_put(arg, text.data, text.len);
    }
}

static void explain_waiting_query(void *arg, unsigned n)
{
    (void)arg, (void)n;
    (void)fputs(ERASE_LINE "the node has not responded yet. Press Ctrl-C again to disconnect.\n",
                stderr);
}

int console_query(struct console *c, struct span statement, struct buf *out, struct error *e)
{
    struct buf traceback = BUF_INIT;
    struct client_hooks hooks = { .output = collect_output,
                                  .still_waiting = explain_waiting_query,
                                  .arg = out,
                                  .interrupts = c->hooks.interrupts,
                                  .wake_fd = c->hooks.wake_fd };
    interrupt_clear();
    int status = client_line(c->client, statement, &hooks, e, &traceback);
    buf_free(&traceback);
    if (status != 0 && e->code == 0) {
        /* The node reports an incomplete statement as a nonzero status without an error. */
        (void)error_set(e, ERR_BADARG, "the Lua expression is incomplete");
    }
    return e->code;
}

/* Replaces arguments such as `$_.order` with the values that they have in the Lua session. If the
 * line has such arguments, *line then points to the rewritten line in `storage`. */
static int replace_values(struct console *c, struct span *line, struct buf *storage,
                          struct error *e)
{
    struct buf query = BUF_INIT, values = BUF_INIT, problem = BUF_INIT;
    struct span typed = span_of(c->typed ? "typed" : ""); /* Was the line typed at a terminal? */
    struct span query_args[] = { *line, typed };
    int code = 0;
    /* The replacement has three steps. First, values_query() in line_help.lua builds Lua code that
     * prints the values of the `$` arguments as JSON. Next, the node runs that code. Finally,
     * with_values() inserts the printed values into the line. */
    bool has_query = memmem(line->data, line->len, " $", 2) != NULL && load_commands(c, e) &&
                     call_line_help(c->render, "values_query", query_args, 2, &query, NULL);
    if (has_query) {
        code = console_query(c, buf_span(&query), &values, e);
    }
    if (has_query && code == 0) {
        struct span args[] = { buf_span(&values), query_args[0], typed };
        if (call_line_help_with_json(c->render, "with_values", args, 3, storage, &problem)) {
            *line = buf_span(storage);
        } else {
            struct span why = problem.len > 0 ? buf_span(&problem)
                                              : span_of("a $ argument could not be evaluated");
            code = error_set(e, ERR_BADARG, "%.*s", SPAN_ARG(why));
            error_hint(e, "put the argument in quotes to pass it as text");
        }
    }
    buf_free(&query);
    buf_free(&values);
    buf_free(&problem);
    return code;
}

/* Adds a line to the current statement, and runs the statement if it is complete. */
static void run_line(struct console *c, struct span line)
{
    struct buf argument = BUF_INIT, replaced = BUF_INIT;
    struct error e;
    int code = 0;
    if (c->statement.len > 0) {
        buf_put_u8(&c->statement, '\n');
        buf_put(&c->statement, line.data, line.len);
    } else if (console_is_blank(line) || run_console_line(c, &line, &argument)) {
        /* The line is empty, or the console has handled it without the node. */
        buf_free(&argument);
        return;
    } else if ((code = replace_values(c, &line, &replaced, &e)) == 0) {
        /* The line starts a new statement, and its `$` arguments have been replaced. Now expand its
         * `@FILE` arguments. */
        code = put_line_with_files(c, line, &c->statement, &e);
    }
    buf_free(&replaced);
    buf_free(&argument);
    if (code != 0) {
        render_error(&e, SPAN_EMPTY);
        buf_clear(&c->statement);
        c->failed = true;
        return;
    }
    if (c->statement.failed || c->statement.len > REQUEST_BYTES_MAX) {
        (void)fprintf(stderr, "TOOBIG the statement is larger than %d bytes\n", REQUEST_BYTES_MAX);
        buf_clear(&c->statement);
        c->failed = true;
        return;
    }
    run_statement(c);
}

/* If the line has `> FILE`, opens the file and redirects the output to it. The remainder of the
 * line is then stored in `rest`, and *line points there. The file is not truncated yet, so its old
 * contents survive if the statement fails without output. */
static int begin_redirection(struct console *c, struct span *line, struct buf *rest,
                             struct error *e)
{
    struct buf path = BUF_INIT;
    int code = 0;
    /* Load the command definitions. " > " is a redirection if the line runs a command, but is a
     * comparison if the line is Lua code. */
    if (memmem(line->data, line->len, " > ", 3) != NULL) {
        (void)load_commands(c, e);
    }
    if (memchr(line->data, '>', line->len) != NULL &&
        call_line_help(c->render, "redirection", line, 1, &path, rest)) {
        buf_put_u8(&path, 0);
        int fd = open((char *)path.data, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
        c->output = fd >= 0 ? fdopen(fd, "w") : NULL;
        if (c->output != NULL) {
            render_set_output(c->render, c->output);
            *line = buf_span(rest);
        } else {
            code = error_set(e, ERR_IO, "cannot write %s: %s", (char *)path.data, strerror(errno));
            error_hint(e, "nothing was run");
        }
    }
    buf_free(&path);
    return code;
}

/* Closes the file of a `> FILE` redirection, if there is one, and cuts off any old contents beyond
 * the new output. If the statement failed and printed nothing, the file keeps its old contents. */
static void end_redirection(struct console *c, bool failed)
{
    if (c->output == NULL) {
        return;
    }
    /* `size` is the number of bytes written, or -1 if the output is a pipe. ftruncate() fails with
     * EINVAL for a device such as /dev/null, and that failure is ignored. */
    off_t size = ftello(c->output);
    bool must_truncate = size > 0 || (size == 0 && !failed);
    if (must_truncate && ftruncate(fileno(c->output), size) != 0 && errno != EINVAL) {
        (void)fprintf(stderr, "IO cannot truncate the output file: %s\n", strerror(errno));
        c->failed = true;
    }
    (void)fclose(c->output);
    c->output = NULL;
    render_set_output(c->render, stdout);
}

void console_discard(struct console *c)
{
    buf_clear(&c->statement);
    end_redirection(c, /*failed=*/true);
}

static double monotonic_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

void console_feed(struct console *c, struct span line)
{
    struct buf rest = BUF_INIT;
    struct error e;
    bool failed_earlier = c->failed, timed = c->timing && !console_is_blank(line);
    double start_ms = monotonic_ms();
    error_clear(&e);
    /* If this line starts a statement, handle its `> FILE` redirection. Until the end of this
     * function, c->failed refers only to this line. */
    c->failed =
        c->statement.len == 0 && line.len > 0 && begin_redirection(c, &line, &rest, &e) != 0;
    if (c->failed) {
        render_error(&e, SPAN_EMPTY);
    } else {
        run_line(c, line);
    }
    if (c->statement.len == 0) {
        end_redirection(c, c->failed);
        /* Timing must be on both before and after the line, so that `timing on` and `timing off`
         * are not timed themselves. */
        if (timed && c->timing) {
            (void)fprintf(stderr, "time: %.1f ms\n", monotonic_ms() - start_ms);
        }
    }
    c->failed = c->failed || failed_earlier;
    buf_free(&rest);
}

/* Reports an error if the input has ended in the middle of a statement. The message quotes up to
 * 200 bytes of the statement. */
static void finish_input(struct console *c)
{
    if (c->statement.len > 0) {
        (void)fprintf(stderr, "BADARG the input ends inside a statement: %.*s\n",
                      (int)(c->statement.len < 200 ? c->statement.len : 200),
                      (char *)c->statement.data);
        c->failed = true;
    }
}

static void run_commands(struct console *c)
{
    for (const char *const *line = c->o->commands; *line != NULL && !c->failed && !c->leave;
         line++) {
        console_feed(c, span_of(*line));
        finish_input(c);
    }
}

/* Runs the lines of standard input, which is not a terminal. */
static void run_pipe(struct console *c)
{
    char *line = NULL;
    size_t cap = 0;
    ssize_t n;
    while (!c->leave && (n = getline(&line, &cap, stdin)) >= 0) {
        size_t len = (size_t)n;
        while (len > 0 && (line[len - 1] == '\n' || line[len - 1] == '\r')) {
            len--;
        }
        console_feed(c, span_make(line, len));
    }
    free(line);
    finish_input(c);
}

static int open_console(struct console *c, struct error *e)
{
    const struct console_options *o = c->o;
    struct client_options co = { .addresses = o->addresses,
                                 .user = o->user,
                                 .password = o->password };
    int code = render_new(o->format, stdout, &c->render, e);
    if (code == 0 && (code = client_open(&co, &c->client, e)) != 0) {
        render_free(c->render);
    }
    /* If a node runs in this process, also ignore Ctrl-Z and Ctrl-\, which would stop that node. */
    if (code == 0 && !interrupt_catch(/*guard=*/o->in_node)) {
        code = error_set(e, ERR_INTERNAL, "cannot create a pipe: %s", strerror(errno));
        client_close(c->client);
        render_free(c->render);
    }
    return code;
}

int console_main(const struct console_options *o)
{
    struct error e;
    struct console c = { .o = o };
    bool terminal = o->commands == NULL && isatty(STDIN_FILENO) == 1;
    c.typed = terminal;
    int code = open_console(&c, &e);
    if (code != 0) {
        render_error(&e, SPAN_EMPTY);
        return code == ERR_BADARG ? EXIT_USAGE : EXIT_FAILED;
    }
    c.hooks = (struct client_hooks){ .output = print_output,
                                     .still_waiting = explain_waiting,
                                     .arg = &c,
                                     .interrupts = interrupt_counter(),
                                     .wake_fd = interrupt_fd() };
    if (o->commands != NULL) {
        run_commands(&c);
    } else if (terminal) {
        terminal_run(&c);
    } else {
        run_pipe(&c);
    }
    console_discard(&c);
    interrupt_release();
    client_close(c.client);
    render_free(c.render);
    buf_free(&c.statement);
    if (c.exited) {
        return c.exit_status;
    }
    /* In an interactive console, a failed statement does not affect the exit status. */
    return c.failed && !terminal ? EXIT_FAILED : EXIT_DONE;
}
