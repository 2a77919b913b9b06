/* Implements the console protocol, which runs Lua statements and scripts over a connection (see
 * docs/reference/resp.md).
 *
 *   USHER.SESSION                 starts a session with its own globals and returns +OK
 *   USHER.LINE text [id [again]]  runs one console line; a command uses `id` as its request ID
 *   USHER.RUN name text arg...    runs a whole script
 *   USHER.COMPLETE text           lists the completions for the end of a line
 *   USHER.KILL                    stops the running statement; has no response of its own
 *   USHER.PROMPT                  returns the node information shown in the prompt
 *   USHER.CALL arg...             runs a command that may stream progress output
 *   USHER.AGAIN arg...            like CALL, for a command resent after a lost connection
 *
 * LINE, RUN and COMPLETE respond with a sequence of arrays that ends with ["done", ...]. A
 * connection runs one statement at a time, and responses to later requests wait for it. A script is
 * paused while its console is not reading, and is killed with its session if the console
 * disconnects.
 *
 * A statement's request moves through the states WAITING, RUNNING and DONE. */
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/text.h"
#include "net/resp/verbs.h"

static size_t stream_bytes(const struct resp_conn *c)
{
    return resp_conn_unsent(c) + (c->running != NULL ? c->running->answer.len : 0);
}

static void on_output(void *arg, const char *kind, struct span text, struct span columns)
{
    struct resp_conn *c = arg;
    ASSERT(c->running != NULL);
    struct buf *b = answer_out(c->running);
    bool value = strcmp(kind, "value") == 0;
    put_array(b, value ? 3 : 2);
    put_text(b, kind);
    put_bulk(b, text);
    if (value) {
        put_bulk(b, columns);
    }
    if (!c->task_paused && stream_bytes(c) > STREAM_BYTES_SOFT) {
        c->task_paused = true;
        if (c->task != NULL) {
            scripts_pause(c->task, true);
        }
    }
    resp_conn_touch(c);
}

/* Sets the last seen log index of the connection and of its session to the newer of the two, so
 * that each reads the other's writes. */
static void share_seen(struct resp_conn *c)
{
    uint64_t *seen = scripts_session_seen(c->session);
    uint64_t newest = *seen > c->seen_index ? *seen : c->seen_index;
    *seen = c->seen_index = newest;
}

static void on_done(void *arg, int status, const struct error *e, struct span traceback)
{
    struct resp_conn *c = arg;
    struct resp_request *x = c->running;
    char line[ERROR_MESSAGE_BYTES + ERROR_HINT_BYTES + 64] = "";
    ASSERT(x != NULL);
    struct buf *b = answer_out(x);
    if (e != NULL && e->code != 0) {
        (void)error_format(e, line, sizeof line);
    }
    put_array(b, 4);
    put_text(b, "done");
    put_int(b, status);
    put_text(b, line);
    put_bulk(b, traceback);
    c->running = NULL;
    c->task = NULL;
    c->task_paused = false;
    share_seen(c);
    answer_done(x);
    if (!c->starting) {
        console_pump(c);
    }
}

static const struct task_events events = { .output = on_output, .done = on_done };

static void start(struct resp_conn *c, struct resp_request *x)
{
    struct task *t;
    c->running = x;
    c->starting = true;
    x->state = REQUEST_RUNNING;
    share_seen(c);
    if (text_ieq(x->argv[0], span_of("USHER.LINE"))) {
        t = scripts_statement(c->session, x->argv[1], x->argc > 2 ? x->argv[2] : span_of(""),
                              x->argc > 3, &events, c);
    } else if (text_ieq(x->argv[0], span_of("USHER.COMPLETE"))) {
        t = scripts_complete(c->session, x->argv[1], &events, c);
    } else {
        t = scripts_run(c->session, x->argv[1], x->argv[2], x->argv + 3, x->argc - 3, &events, c);
    }
    if (t == NULL) {
        struct error e;
        (void)error_set(&e, ERR_BUSY, "too many scripts are at work on this node");
        error_hint(&e, "try again in a moment; `ps` lists them, `kill ID` ends one");
        on_done(c, 1, &e, span_of(""));
    }
    c->starting = false;
    if (c->running == x) { /* The statement may have finished already. */
        c->task = t;
        if (c->task_paused) {
            scripts_pause(t, true);
        }
    }
}

void console_pump(struct resp_conn *c)
{
    if (c->task != NULL && c->task_paused && stream_bytes(c) <= STREAM_BYTES_SOFT / 2) {
        c->task_paused = false;
        scripts_pause(c->task, false);
    }
    /* Without a session, no statement can be waiting. */
    struct resp_request *x = c->session != NULL ? c->head : NULL;
    while (c->running == NULL && !c->starting && !c->closing && x != NULL) {
        if (x->state == REQUEST_WAITING) {
            start(c, x);
            /* The statement may have finished and been freed, so start again from the head. */
            x = c->head;
        } else {
            x = x->next;
        }
    }
}

static bool has_scripts(struct resp_conn *c, struct resp_request *x)
{
    if (c->server->o.scripts == NULL) {
        verb_fail(x, ERR_NOTREADY, "ask another node", "this node runs no scripts");
    }
    return c->server->o.scripts != NULL;
}

void console_session(struct resp_conn *c, struct resp_request *x)
{
    struct error e;
    if (!has_scripts(c, x)) {
        return;
    }
    if (c->session == NULL) {
        c->session = scripts_session_new(c->server->o.scripts, &c->user, &e);
    }
    if (c->session != NULL) {
        verb_ok(x);
    } else {
        verb_error(x, &e);
    }
}

void console_statement(struct resp_conn *c, struct resp_request *x)
{
    if (c->session == NULL) {
        verb_fail(x, ERR_BADARG, "send USHER.SESSION first", "no console session");
        return;
    }
    x->state = REQUEST_WAITING;
    console_pump(c);
}

void console_kill(struct resp_conn *c, struct resp_request *x)
{
    if (c->task != NULL) {
        scripts_kill(c->task, "interrupted");
    }
    /* KILL sends no response, because it could only arrive after the statement's own. */
    answer_done(x);
}

void console_prompt(struct resp_conn *c, struct resp_request *x)
{
    struct buf json = BUF_INIT;
    if (!has_scripts(c, x)) {
        return;
    }
    scripts_prompt(c->server->o.scripts, &json);
    put_bulk(answer_out(x), span_make((const char *)json.data, json.len));
    buf_free(&json);
    answer_done(x);
}

/* ---- Commands with progress output ---- */

static void on_frame(struct request *r, const char *kind, struct span text)
{
    struct resp_request *x = r->arg;
    struct buf *b = answer_out(x);
    put_array(b, 2);
    put_text(b, kind);
    put_bulk(b, text);
    resp_conn_touch(x->conn);
}

static bool has_room(struct request *r)
{
    const struct resp_request *x = r->arg;
    return stream_bytes(x->conn) + x->answer.len <= STREAM_BYTES_SOFT;
}

/* Runs a command. A node command streams its output as arrays before its response, except inside
 * EXEC or BATCH, where each part must have exactly one response. */
void console_call(struct resp_conn *c, struct resp_request *x)
{
    const struct command_def *def =
        registry_find(service_registry(c->server->o.service), x->argv[1]);
    bool node = def != NULL && def->kind == COMMAND_NODE;
    if (node && text_ieq(x->argv[0], span_of("USHER.AGAIN"))) {
        verb_fail(x, ERR_UNKNOWN, "look before you run it again",
                  "the connection broke while `%s` ran: it may have happened", def->name);
        return;
    }
    verb_prepare(c, x, 1);
    if (node && !x->part) {
        /* This frame tells the client that it is a node command, whose response is final. */
        on_frame(&x->request, "node", span_of(""));
        x->request.output = on_frame;
        x->request.room = has_room;
    }
    service_submit(c->server->o.service, &x->request);
}

bool console_streams(const struct resp_conn *c)
{
    for (const struct resp_request *x = c->head; x != NULL; x = x->next) {
        if (x->state == REQUEST_RUNNING || x->state == REQUEST_WAITING ||
            (x->state == REQUEST_SERVICE && x->request.output != NULL)) {
            return true;
        }
    }
    return false;
}

/* Frees the session when the connection closes or is reset. After a reset, unfinished statements
 * fail with ERR_CANCELED. */
void console_free(struct resp_conn *c)
{
    if (c->session == NULL) {
        return;
    }
    scripts_session_free(c->session);
    c->session = NULL;
    c->task = NULL;
    c->task_paused = false;
    if (c->running != NULL && !c->closing) {
        struct resp_request *x = c->running;
        c->running = NULL;
        verb_fail(x, ERR_CANCELED, "", "the session has ended");
    }
    c->running = NULL;
    for (struct resp_request *x = c->head; x != NULL && !c->closing;) {
        if (x->state == REQUEST_WAITING) {
            verb_fail(x, ERR_CANCELED, "", "the session has ended");
            /* This request and later ones may have been freed, so start again from the head. */
            x = c->head;
        } else {
            x = x->next;
        }
    }
}
