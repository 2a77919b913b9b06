/* The interactive console. libedit does the line editing. This file contains the main loop, the
 * history, and tab completion, which queries the node.
 *
 * While the user types, the console also watches the connection and Ctrl-C. The prompt is updated
 * when the node's role changes. After a lost connection, the prompt shows `not connected>`, and the
 * console reconnects, to another address if necessary. Text typed while a statement runs is not
 * echoed. The console reads that text after the statement ends. A hint with the command's remaining
 * arguments is shown if it fits. It appears at the right edge, because libedit supports a prompt
 * there but no hints next to the cursor. */
#include <errno.h>
#include <langinfo.h>
#include <locale.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "console/terminal/editor/terminal_state.h"
#include "console/terminal/terminal_io.h"

/* The character that marks the start and end of a color code in a prompt, so that libedit does not
 * count the code toward the prompt's width. */
#define PROMPT_ESCAPE '\1'

/* ---- Tab completion ---- */

/* Writes the text that tab completion works on to `out`. That text ends with the current line up to
 * the cursor. If the console is prompting for a missing argument, the command typed so far comes
 * first. In a multi-line statement, the earlier lines come first. */
static void put_typed_text(struct terminal *t, struct buf *out)
{
    const LineInfo *li = el_line(t->el);
    buf_clear(out);
    if (t->question != NULL) {
        buf_put_str(out, t->prefix);
        buf_put_u8(out, ' ');
    } else if (t->c->statement.len > 0) {
        buf_put(out, t->c->statement.data, t->c->statement.len);
        buf_put_u8(out, '\n');
    }
    buf_put(out, li->buffer, (size_t)(li->cursor - li->buffer));
}

/* Handles the Tab key: asks the node how the typed text can continue, and then inserts the
 * continuation or lists the candidates. Returns a CC_ code that tells libedit what to redraw. */
static unsigned char on_tab(EditLine *el, int key)
{
    struct terminal *t = terminal_of(el);
    struct buf typed = BUF_INIT;
    struct error e;
    char width[16];
    (void)key;
    put_typed_text(t, &typed);
    unsigned char result = CC_ERROR;
    if (client_complete(t->c->client, buf_span(&typed), &t->answer, &e) == 0) {
        (void)snprintf(width, sizeof width, "%d", t->size.ws_col);
        struct span args[] = { buf_span(&t->answer), buf_span(&typed), span_of(width) };
        /* Turn the node's response into text to insert (t->insert) or a list to print (t->show). */
        (void)call_line_help_with_json(t->c->render, "tab", args, 3, &t->insert, &t->show);
        terminal_nul_terminate(&t->insert);
        if (t->insert.len > 0 && el_insertstr(el, (char *)t->insert.data) == 0) {
            result = CC_REFRESH;
        } else if (t->show.len > 0) {
            (void)printf("\n%.*s\n", (int)t->show.len, (char *)t->show.data);
            (void)fflush(stdout);
            result = CC_REDISPLAY;
        }
    }
    buf_free(&typed);
    return result;
}

/* ---- Lines ---- */

/* Sets the terminal mode for running statements: input is queued without echo, and Ctrl-C raises
 * SIGINT. */
static void disable_echo(void)
{
    struct termios mode;
    if (tcgetattr(STDIN_FILENO, &mode) == 0) {
        mode.c_lflag &= (tcflag_t) ~(ICANON | ECHO);
        mode.c_lflag |= ISIG;
        /* A read waits for at least one byte, without a timeout. */
        mode.c_cc[VMIN] = 1;
        mode.c_cc[VTIME] = 0;
        (void)tcsetattr(STDIN_FILENO, TCSADRAIN, &mode);
    }
}

enum read_result terminal_read_line(struct terminal *t, struct span *out)
{
    int count = 0;
    if (terminal_next_pasted(t, out)) {
        return READ_LINE;
    }
    interrupt_clear();
    terminal_bracketed_paste(true);
    const char *line = el_gets(t->el, &count);
    terminal_bracketed_paste(false);
    /* Ctrl-C can interrupt a write of the prompt, which sets the error flag of stdout. Clear the
     * flag, or the next command would report that its output could not be written. */
    clearerr(stdout);
    disable_echo();
    /* A multi-line paste ends el_gets() without a line. Return the paste's first line. */
    if (line == NULL && terminal_next_pasted(t, out)) {
        return READ_LINE;
    }
    if (line == NULL && (interrupt_count() > 0 || terminal_node_stopping(t))) {
        interrupt_clear();
        (void)printf("^C\n");
        return terminal_node_stopping(t) ? READ_END : READ_CANCELED;
    }
    if (line == NULL || count <= 0) {
        (void)printf("\n");
        return READ_END;
    }
    size_t len = (size_t)count;
    while (len > 0 && (line[len - 1] == '\n' || line[len - 1] == '\r')) {
        len--;
    }
    *out = span_make(line, len);
    return READ_LINE;
}

/* ---- History ---- */

static void add_to_history(void *arg, const char *statement)
{
    struct terminal *t = arg;
    HistEvent event;
    (void)history(t->history_list, &event, H_ENTER, statement);
}

/* Adds a statement to the editor's history and to the history file, as far as line_help.lua allows.
 * A statement that starts with a space is never remembered. */
static void remember_statement(struct terminal *t, struct buf *statement)
{
    struct span text = buf_span(statement);
    if (text.len == 0 || text.data[0] == ' ') {
        return;
    }
    struct buf where = BUF_INIT, masked = BUF_INIT;
    /* keep() in line_help.lua returns nil if the statement must not be remembered. Otherwise
     * `where` is "session" (in memory only) or "file" (in the history file too). `masked` is the
     * text for the history file, with sensitive arguments hidden. */
    if (call_line_help(t->c->render, "keep", &text, 1, &where, &masked)) {
        terminal_nul_terminate(statement);
        add_to_history(t, (const char *)statement->data);
        if (t->path[0] != 0 && span_is(buf_span(&where), "file")) {
            history_append(t->path, buf_span(&masked));
        }
    }
    buf_free(&where);
    buf_free(&masked);
}

/* Runs the line if it is `history [N]`. Returns false for any other line. */
static bool run_history_line(struct terminal *t, struct span line)
{
    struct buf verb = BUF_INIT, count = BUF_INIT;
    HistEvent event;
    /* The Lua function `own` in line_help.lua parses the console's built-in commands. It returns
     * the command's name (`verb`) and its argument (`count`). */
    bool is_history = call_line_help(t->c->render, "own", &line, 1, &verb, &count) &&
                      span_is(buf_span(&verb), "history");
    if (is_history) {
        terminal_nul_terminate(&count);
        int left = count.len > 0 ? atoi((char *)count.data) : HISTORY_LINES;
        /* In libedit, H_FIRST is the newest line and H_NEXT moves to an older one. Go back to the
         * oldest requested line, and then print from there to the newest. */
        int rc = history(t->history_list, &event, H_FIRST);
        for (; rc >= 0 && left > 1; left--) {
            rc = history(t->history_list, &event, H_NEXT);
        }
        if (rc < 0) { /* There are fewer lines than requested, so start at the oldest. */
            rc = history(t->history_list, &event, H_LAST);
        }
        while (rc >= 0) {
            (void)printf("%s\n", event.str);
            rc = history(t->history_list, &event, H_PREV);
        }
    }
    buf_free(&verb);
    buf_free(&count);
    return is_history;
}

/* ---- The loop ---- */

/* Prints a warning if the statement only declared a Lua `local`, which later statements cannot use.
 * The Lua function `forgotten` in line_help.lua checks the statement and returns the warning. */
static void warn_if_only_local(struct terminal *t, const struct buf *statement)
{
    struct span text = buf_span(statement);
    if (call_line_help(t->c->render, "forgotten", &text, 1, &t->show, NULL)) {
        (void)fprintf(stderr, "%.*s\n", (int)t->show.len, (char *)t->show.data);
    }
}

/* Runs a typed line after prompting for missing arguments and confirmation, and adds the finished
 * statement to the history. */
static void handle_line(struct terminal *t, struct span line)
{
    struct console *c = t->c;
    struct buf text = BUF_INIT, whole_statement = BUF_INIT;
    buf_put(&text, line.data, line.len);
    bool is_first_line = c->statement.len == 0;
    buf_put(&whole_statement, c->statement.data, c->statement.len);
    if (!is_first_line) {
        buf_put_u8(&whole_statement, '\n');
    }
    bool proceed = true;
    if (is_first_line && !console_is_blank(line)) {
        proceed = !run_history_line(t, line) && terminal_complete_arguments(t, &text) &&
                  terminal_confirm(t, &text);
    }
    buf_put(&whole_statement, text.data, text.len);
    if (proceed) {
        console_feed(c, buf_span(&text));
        /* The statement may have changed the prompt. Resetting this time makes the next
         * terminal_refresh() request the prompt data immediately. */
        t->prompt_requested_ms = 0;
    }
    bool needs_more_lines = c->statement.len != 0;
    if (!needs_more_lines && !console_is_blank(buf_span(&whole_statement))) {
        warn_if_only_local(t, &whole_statement);
        buf_clear(&t->previous);
        buf_put(&t->previous, whole_statement.data, whole_statement.len);
        remember_statement(t, &whole_statement);
    }
    buf_free(&text);
    buf_free(&whole_statement);
}

/* Returns whether the session has a Lua variable named `edit`. If so, a line that says `edit`
 * refers to that variable and does not open the editor. */
static bool has_edit_variable(struct terminal *t)
{
    struct buf text = BUF_INIT;
    struct error e;
    bool has = console_query(t->c, span_of("do print(edit ~= nil) end"), &text, &e) == 0 &&
               span_is(buf_span(&text), "true\n");
    buf_free(&text);
    return has;
}

/* Runs the text that was saved in the external editor. Lua code runs as one statement, and any
 * other text runs line by line, like a paste. */
static void run_edited(struct terminal *t, struct span text)
{
    struct buf chunk = BUF_INIT;
    /* chunk() in line_help.lua returns the text if all of it is valid Lua code. */
    if (call_line_help(t->c->render, "chunk", &text, 1, &chunk, NULL)) {
        (void)printf("%.*s\n", (int)chunk.len, (char *)chunk.data);
        (void)fflush(stdout);
        handle_line(t, buf_span(&chunk));
    } else {
        /* Queue the text as pasted input, and make sure that it ends with a newline. */
        buf_clear(&t->pasted);
        t->pasted_at = 0;
        buf_put(&t->pasted, text.data, text.len);
        buf_put_str(&t->pasted, text.len > 0 && text.data[text.len - 1] == '\n' ? "" : "\n");
    }
    buf_free(&chunk);
}

/* Runs the line if it is `edit [FILE]`. Returns false for any other line. */
static bool run_edit_line(struct terminal *t, struct span line)
{
    struct buf verb = BUF_INIT, file = BUF_INIT, text = BUF_INIT;
    /* own() in line_help.lua splits the line into a verb and its argument. The word `edit` is not a
     * command if the line continues a Lua statement, or if a Lua variable is named `edit`. */
    bool is_edit = t->c->statement.len == 0 &&
                   call_line_help(t->c->render, "own", &line, 1, &verb, &file) &&
                   span_is(buf_span(&verb), "edit") && !has_edit_variable(t);
    if (is_edit) {
        terminal_edit(t, buf_span(&file), &text);
        disable_echo();
    }
    if (!console_is_blank(buf_span(&text))) {
        run_edited(t, buf_span(&text));
    }
    buf_free(&verb);
    buf_free(&file);
    buf_free(&text);
    return is_edit;
}

static void open_editor(struct terminal *t)
{
    HistEvent event;
    /* Usher's text is always UTF-8, so edit lines in a UTF-8 locale even if the user's differs. */
    (void)setlocale(LC_CTYPE, "");
    if (strcmp(nl_langinfo(CODESET), "UTF-8") != 0) {
        (void)setlocale(LC_CTYPE, "C.UTF-8");
    }
    t->el = el_init("usher", stdin, stdout, stderr);
    t->history_list = history_init();
    (void)history(t->history_list, &event, H_SETSIZE, HISTORY_LINES);
    (void)history(t->history_list, &event, H_SETUNIQUE, 1);
    if (history_path(t->path, sizeof t->path)) {
        history_load(t->path, add_to_history, t);
    } else {
        t->path[0] = 0;
    }
    (void)el_set(t->el, EL_CLIENTDATA, t);
    (void)el_set(t->el, EL_PROMPT, terminal_prompt);
    (void)el_set(t->el, EL_RPROMPT_ESC, terminal_right_prompt, PROMPT_ESCAPE);
    (void)el_set(t->el, EL_EDITOR, "emacs");
    (void)el_set(t->el, EL_SIGNAL, 0); /* The console installs its own signal handlers. */
    (void)el_set(t->el, EL_HIST, history, t->history_list);
    (void)el_set(t->el, EL_GETCFN, terminal_read_key);
    /* Use el_wset() and not el_set(), which leaks its wide-character copies of the strings. */
    (void)el_wset(t->el, EL_ADDFN, L"usher-complete", L"Completes from the node", on_tab);
    (void)el_set(t->el, EL_BIND, "^I", "usher-complete", NULL);
    (void)el_set(t->el, EL_BIND, "^R", "em-inc-search-prev", NULL);
    terminal_bind_keys(t);
    (void)terminal_update_size(t);
}

static void print_greeting(const struct console *c)
{
    (void)printf("usher %s, connected to %s.\n"
                 "Type `help` for commands, Tab to complete, Ctrl-D to exit%s.\n",
                 USHER_VERSION, client_address(c->client),
                 c->o->in_node ? " (node keeps running)" : "");
}

static void close_editor(struct terminal *t)
{
    history_end(t->history_list);
    el_end(t->el);
    struct buf *all[] = { &t->prompt,          &t->more,   &t->hint,  &t->shown_hint,
                          &t->answer,          &t->insert, &t->show,  &t->line,
                          &t->commands_prompt, &t->pasted, &t->chunk, &t->previous };
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        buf_free(all[i]);
    }
}

/* Waits up to a second (20 times 50 ms) for the node to send its name and role, so that the first
 * prompt can show them. Returns whether the prompt changed. */
static bool wait_for_prompt(struct terminal *t)
{
    for (int i = 0; i < 20 && t->connected && client_prompt(t->c->client).len == 0; i++) {
        struct pollfd p = { client_fd(t->c->client), POLLIN, 0 };
        (void)poll(&p, 1, 50);
        t->connected = client_poll(t->c->client, false);
    }
    return terminal_update_prompt(t);
}

void terminal_run(struct console *c)
{
    struct terminal t = { .c = c };
    t.has_shell_mode = tcgetattr(STDIN_FILENO, &t.shell_mode) == 0;
    struct error e;
    /* If a node runs in this process, its log lines appear on the same terminal as the prompt. */
    log_share_terminal(c->o->in_node);
    open_editor(&t);
    terminal_watch_resume();
    render_paged(c->render, true);
    print_greeting(c);
    t.connected = client_reconnect(c->client, &e);
    if (!t.connected) {
        render_error(&e, SPAN_EMPTY);
    } else {
        terminal_load_commands(&t);
        (void)client_poll(c->client, /*ask=*/true);
        (void)wait_for_prompt(&t);
    }
    while (!c->leave && !terminal_node_stopping(&t)) {
        struct span line;
        enum read_result r = terminal_read_line(&t, &line);
        if (r == READ_END && c->statement.len == 0) {
            break;
        }
        if (r != READ_LINE) {
            console_discard(c);
        } else if (!run_edit_line(&t, line)) {
            handle_line(&t, line);
        }
    }
    close_editor(&t);
    log_share_terminal(false);
    if (t.has_shell_mode) {
        (void)tcsetattr(STDIN_FILENO, TCSADRAIN, &t.shell_mode);
    }
}
