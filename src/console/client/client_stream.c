/* The streaming half of the client. It runs console lines, scripts and node commands that send
 * output while they run. Between statements, it fetches the data for the console's prompt.
 *
 * Replies arrive in the order of the requests. Three kinds may be pending: a reply to USHER.PROMPT
 * (c->prompts), late output of requests that timed out (c->stale_streams), and the reply that the
 * caller waits for, which is always the last.
 *
 * Invariants:
 *   1 A resent statement always has the `again` flag and its original request ID. If the statement
 *     is a command, the node applies it at most once. If it is Lua code, the node rejects it,
 *     because the code could otherwise run twice.
 *   2 Every wait ends after the third interrupt, whatever the node does.
 *   3 A cluster command that gets no response is resent to another node, marked as `again`. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "console/client/client_impl.h"
#include "script/script.h"

/* The timeout for requests that must not hold up the user for long, such as tab completion. */
#define QUICK_REPLY_MS  1500
#define SESSION_MS      10000
/* A request is resent to another node if the current node sends nothing for this long. This timeout
 * is longer than an election, and longer than any response takes while there is a leader. */
#define SILENCE_MS      10000
/* Retries are reported to the user only after this time, so that a normal election stays
 * unnoticed. */
#define REPORT_RETRY_MS 1000

/* ---- Writing and reading ---- */

/* Disconnects the client, and reports why the connection was lost. Returns ERR_IO. */
static int fail_connection_lost(struct client *c, struct error *e)
{
    const char *why =
        c->redis != NULL && c->redis->errstr[0] != 0 ? c->redis->errstr : "it was closed";
    error_set(e, ERR_IO, "the connection to %s was lost: %s", client_address(c), why);
    client_disconnect(c);
    return ERR_IO;
}

static int send_args(struct client *c, size_t argc, const char **argv, const size_t *lens,
                     struct error *e)
{
    int done = 0;
    (void)redisAppendCommandArgv(c->redis, (int)argc, argv, lens);
    while (done == 0) {
        if (redisBufferWrite(c->redis, &done) != REDIS_OK) {
            return fail_connection_lost(c, e);
        }
    }
    return 0;
}

static int send_command(struct client *c, const char *word, struct error *e)
{
    const size_t len = strlen(word);
    return send_args(c, 1, &word, &len, e);
}

/* Returns element `i` of an array reply as text, or an empty span if there is none. */
static struct span reply_text(const redisReply *r, size_t i)
{
    if (i >= r->elements || r->element[i]->str == NULL) {
        return SPAN_EMPTY;
    }
    return span_make(r->element[i]->str, r->element[i]->len);
}

/* Returns the exit status in element `i` of an array reply, or 1 (failure) if the element is
 * missing or not a number. */
static int reply_exit_status(const redisReply *r, size_t i)
{
    long long v = 1;
    if (i < r->elements) {
        const redisReply *item = r->element[i];
        v = item->type == REDIS_REPLY_INTEGER ? item->integer : 1;
        if (item->str != NULL && sscanf(item->str, "%lld", &v) != 1) {
            v = 1;
        }
    }
    return (int)v;
}

/* Returns true if a reply ends a stream: an error or the "done" message. */
static bool is_last_reply(const redisReply *r)
{
    return r->type == REDIS_REPLY_ERROR || span_is(reply_text(r, 0), "done");
}

/* Consumes a reply that the caller is not waiting for: the reply to USHER.PROMPT, or output of an
 * earlier request that timed out. Returns false for any other reply. */
static bool consume_background_reply(struct client *c, const redisReply *r)
{
    /* c->prompts counts the USHER.PROMPT requests that have no reply yet. Only their replies are
     * plain strings. Streamed output comes as arrays. */
    if (c->prompts > 0 && r->type == REDIS_REPLY_STRING) {
        c->prompts--;
        buf_clear(&c->prompt);
        buf_put(&c->prompt, r->str, r->len);
    } else if (c->stale_streams > 0) {
        /* Discard this reply, because it belongs to a request that timed out. `stale_streams`
         * counts such requests until their last reply arrives. */
        c->stale_streams -= is_last_reply(r) ? 1 : 0;
    } else if (c->prompts > 0) {
        /* The reply is an error for USHER.PROMPT. Count that request as no longer pending. */
        c->prompts--;
    } else {
        return false;
    }
    return true;
}

/* The type of the message with which the node announces that a command runs on that node only, and
 * not through the log. Such a command handles its own timeouts, so the client never retries it
 * after an error response. */
#define NODE_COMMAND "node"

struct wait {
    const struct client_hooks *hooks; /* The caller's hooks, or NULL. */
    unsigned seen;                    /* Number of interrupts already handled. */
    uint64_t deadline_ms;             /* Time when the wait fails, or 0 for never. */
    unsigned silence_ms; /* If nonzero, each read resets the deadline to this many ms from now. */
};

/* Handles new Ctrl-C presses. The first cancels the statement on the node, the second prints a
 * notice, and the third closes the connection. If the hooks set `close_on_interrupt`, the first
 * press closes the connection. Returns false and sets `e` if the connection was closed. */
static bool handle_interrupts(struct client *c, struct wait *w, struct error *e)
{
    unsigned presses =
        w->hooks != NULL && w->hooks->interrupts != NULL ? (unsigned)*w->hooks->interrupts : 0;
    while (w->seen < presses) {
        w->seen++;
        if (w->hooks->close_on_interrupt) {
            error_set(e, ERR_CANCELED, "interrupted");
            client_disconnect(c);
            return false;
        }
        if (w->seen == 1) {
            (void)send_command(c, "USHER.KILL", e);
            if (c->redis == NULL) {
                return false;
            }
        } else if (w->seen == 2) {
            w->hooks->still_waiting(w->hooks->arg, w->seen);
        } else {
            error_set(e, ERR_CANCELED, "stopped waiting for %s; the request may still take effect",
                      client_address(c));
            client_disconnect(c);
            client_next_address(c);
            return false;
        }
    }
    return true;
}

/* Waits until the connection has input, handling Ctrl-C in the meantime. Fails at the deadline. */
static int wait_readable(struct client *c, struct wait *w, struct error *e)
{
    while (true) {
        /* p[0] is the connection, and p[1] becomes readable when the user presses Ctrl-C. */
        struct pollfd p[2] = { { c->redis->fd, POLLIN, 0 },
                               { w->hooks != NULL ? w->hooks->wake_fd : -1, POLLIN, 0 } };
        int n = poll(p, 2, 100); /* Wake every 100 ms to check the deadline. */
        if (n < 0 && errno != EINTR) {
            return error_set(e, ERR_IO, "%s: %s", client_address(c), strerror(errno));
        }
        /* Ctrl-C wakes poll() through a pipe. Empty that pipe, so that the next poll() waits. */
        if (n > 0 && p[1].revents != 0) {
            char drain[64];
            (void)!read(p[1].fd, drain, sizeof drain);
        }
        if (!handle_interrupts(c, w, e)) {
            return ERR_IO;
        }
        if (n > 0 && p[0].revents != 0) {
            return 0;
        }
        if (w->deadline_ms != 0 && client_now_ms() > w->deadline_ms) {
            return error_set(e, ERR_UNKNOWN, "%s is not responding", client_address(c));
        }
    }
}

/* Waits for the next reply to the current request. Returns NULL and sets `e` on failure. A timeout
 * leaves the connection open. A read error or a protocol error closes the connection. */
static redisReply *next_reply(struct client *c, struct wait *w, struct error *e)
{
    while (true) {
        void *reply = NULL;
        if (redisGetReplyFromReader(c->redis, &reply) != REDIS_OK) {
            (void)fail_connection_lost(c, e);
            return NULL;
        }
        if (reply == NULL) {
            if (wait_readable(c, w, e) != 0) {
                return NULL;
            }
            if (redisBufferRead(c->redis) != REDIS_OK) {
                (void)fail_connection_lost(c, e);
                return NULL;
            }
            if (w->silence_ms != 0) {
                w->deadline_ms = client_now_ms() + w->silence_ms;
            }
        } else if (consume_background_reply(c, reply)) {
            freeReplyObject(reply); /* The reply belonged to an earlier request. */
        } else {
            return reply;
        }
    }
}

/* ---- Sessions and statements ---- */

/* Connects and opens a session if necessary. If the node accepts the connection but does not
 * respond in time, the next attempt uses the next address. */
static int open_session(struct client *c, uint64_t wait_ms, struct error *e)
{
    (void)client_poll(c, false); /* Detects a lost connection. */
    int code = c->redis != NULL ? 0 : client_connect_any(c, e);
    if (code != 0 || c->session) {
        return code;
    }
    struct wait w = { .deadline_ms = client_now_ms() + wait_ms };
    code = send_command(c, "USHER.SESSION", e);
    redisReply *r = code == 0 ? next_reply(c, &w, e) : NULL;
    if (r == NULL) {
        client_disconnect(c);
        client_next_address(c);
        return e->code != 0 ? e->code : ERR_IO;
    }
    code = r->type == REDIS_REPLY_ERROR ? client_parse_error(r->str, r->len, e) : 0;
    freeReplyObject(r);
    c->session = code == 0;
    c->sessions += code == 0 ? 1 : 0;
    return code;
}

int client_session(struct client *c, struct error *e) { return open_session(c, SESSION_MS, e); }

unsigned client_sessions(const struct client *c) { return c->sessions; }

/* If `r` is a "resume" message, saves its text in c->resume and returns true. That text holds the
 * arguments with which a command such as `watch` can continue on another node. Returns false for
 * any other message. */
static bool store_resume_args(struct client *c, struct wait *w, const redisReply *r)
{
    if (!span_is(reply_text(r, 0), "resume")) {
        return false;
    }
    struct span words = reply_text(r, 1);
    buf_clear(&c->resume);
    buf_put(&c->resume, words.data, words.len);
    /* A healthy node sends "resume" messages periodically. From now on, a long silence therefore
     * means that the node has failed. */
    w->silence_ms = CLIENT_LIVE_SILENCE_MS;
    w->deadline_ms = client_now_ms() + CLIENT_LIVE_SILENCE_MS;
    return true;
}

/* Passes the output of a console line or a script to the hooks until the node sends "done", and
 * returns the status in that message. Returns -1 if the connection was lost or the user stopped
 * waiting. */
static int read_stream(struct client *c, const struct client_hooks *hooks, struct error *e,
                       struct buf *traceback)
{
    enum { STILL_RUNNING = -2 };
    struct wait w = { .hooks = hooks };
    while (true) {
        redisReply *r = next_reply(c, &w, e);
        int status = STILL_RUNNING;
        if (r == NULL) {
            if (e->code == ERR_UNKNOWN) { /* The node was silent for too long. */
                e->code = ERR_IO;
                client_disconnect(c);
            }
            return -1;
        }
        if (r->type == REDIS_REPLY_ERROR) {
            client_parse_error(r->str, r->len, e);
            status = 1;
        } else if (span_is(reply_text(r, 0), "done")) {
            /* The message is ["done", status, error text, traceback]. */
            struct span error_text = reply_text(r, 2), trace = reply_text(r, 3);
            status = reply_exit_status(r, 1);
            if (error_text.len > 0) {
                client_parse_error(error_text.data, error_text.len, e);
            }
            buf_put(traceback, trace.data, trace.len);
        } else if (r->elements > 1 && !store_resume_args(c, &w, r)) {
            hooks->output(hooks->arg, reply_text(r, 0), reply_text(r, 1), reply_text(r, 2));
        }
        freeReplyObject(r);
        if (status != STILL_RUNNING) {
            return status;
        }
    }
}

static bool user_interrupted(const struct client_hooks *hooks)
{
    return hooks->interrupts != NULL && *hooks->interrupts > 0;
}

/* Shows the error and the address that will be tried next, as a progress message. */
static void report_retry(const struct client *c, const struct client_hooks *hooks,
                         const struct error *e)
{
    char text[ERROR_MESSAGE_BYTES + 128];
    (void)snprintf(text, sizeof text, "%s; trying %s", e->message, client_address(c));
    hooks->output(hooks->arg, span_of("progress"), span_of(text), SPAN_EMPTY);
}

/* Returns true if a streaming command (watch, monitor) failed with `code` because its node is
 * stopping or unreachable. The caller can then continue the command on another node. */
static bool stream_lost_its_node(struct client *c, const struct client_hooks *hooks, int code)
{
    /* An empty `resume` means that this is not a streaming command, so it cannot be continued. */
    if (c->resume.len == 0 || user_interrupted(hooks)) {
        return false;
    }
    /* Decide by the error code alone, unless it is ERR_UNKNOWN and the connection is still open. */
    if (code != ERR_UNKNOWN || c->redis == NULL) {
        return code == ERR_NOTREADY || client_is_connection_error(code);
    }
    /* A stopping node and the `kill` command both end a statement with ERR_UNKNOWN. A PING tells
     * the two apart, because it fails if the node has closed the connection. */
    struct error e;
    struct wait w = { .deadline_ms = client_now_ms() + QUICK_REPLY_MS };
    redisReply *r = send_command(c, "PING", &e) == 0 ? next_reply(c, &w, &e) : NULL;
    bool closed = r == NULL;
    freeReplyObject(r);
    return closed;
}

static int resume_console_line(struct client *c, const struct client_hooks *hooks, struct error *e);

/* Changes `e` to report that a console line may or may not have run. */
static void report_line_unknown(struct error *e)
{
    (void)client_outcome_unknown(e);
    error_hint(e, "check whether it took effect before you run it again");
}

/* The flag "again" tells the next node that a resent line may already have run. */
int client_line(struct client *c, struct span line, const struct client_hooks *hooks,
                struct error *e, struct buf *traceback)
{
    char id[CLIENT_ID_BYTES];
    uint64_t deadline = client_now_ms() + c->timeout_ms;
    bool sent = false;
    client_make_id(id);
    buf_clear(&c->resume);
    while (true) {
        error_clear(e);
        if (client_session(c, e) == 0) {
            const char *argv[] = { "USHER.LINE", line.data, id, "again" };
            const size_t lens[] = { strlen("USHER.LINE"), line.len, strlen(id), strlen("again") };
            /* The fourth argument, "again", is included only when resending. */
            int status = send_args(c, sent ? 4 : 3, argv, lens, e) == 0
                             ? read_stream(c, hooks, e, traceback)
                             : -1;
            if (status != 0 && stream_lost_its_node(c, hooks, e->code)) {
                return resume_console_line(c, hooks, e);
            }
            if (status != -1) {
                if (sent && client_is_inconclusive(e->code)) {
                    report_line_unknown(e);
                }
                return status;
            }
            /* No result arrived. After a connection error, retry on the next node. */
            sent = true;
            if (!client_is_connection_error(e->code) || user_interrupted(hooks)) {
                return -1;
            }
            client_next_address(c);
            report_retry(c, hooks, e);
        } else if (!sent || !client_is_connection_error(e->code) || user_interrupted(hooks)) {
            /* No session could be opened. The retries serve only to get the result of a command
             * that may already have run. If the command was never sent, it cannot have run, so
             * report the error at once. Also stop on Ctrl-C or on a non-connection error. */
            return -1;
        }
        if (client_now_ms() + CLIENT_RETRY_MS >= deadline) {
            report_line_unknown(e);
            return -1;
        }
        client_pause_ms(CLIENT_RETRY_MS);
    }
}

int client_run(struct client *c, const struct client_script *script,
               const struct client_hooks *hooks, struct error *e, struct buf *traceback)
{
    error_clear(e);
    if (client_session(c, e) != 0) {
        return -1;
    }
    /* The request is USHER.RUN NAME TEXT ARG..., or USHER.SCRIPT MODE MODULES NAME TEXT ARG... At
     * most 5 words therefore precede the script's arguments. */
    const char **texts = mem_must_alloc((script->args_count + 5) * sizeof *texts);
    size_t *lens = mem_must_alloc((script->args_count + 5) * sizeof *lens), n = 1;
    texts[0] = "USHER.RUN";
    /* Use USHER.SCRIPT only when its options are needed, because older nodes reject it. */
    if (script->dry_run || script->modules.len > 0) {
        texts[0] = "USHER.SCRIPT";
        texts[1] = script->dry_run ? "dry-run" : "live";
        lens[1] = strlen(texts[1]);
        texts[2] = script->modules.len > 0 ? script->modules.data : "";
        lens[2] = script->modules.len;
        n = 3;
    }
    lens[0] = strlen(texts[0]);
    texts[n] = script->name.data;
    lens[n++] = script->name.len;
    texts[n] = script->text.data;
    lens[n++] = script->text.len;
    for (size_t i = 0; i < script->args_count; i++) {
        texts[n] = script->args[i].data;
        lens[n++] = script->args[i].len;
    }
    int status = send_args(c, n, texts, lens, e) == 0 ? read_stream(c, hooks, e, traceback) : -1;
    mem_free(texts);
    mem_free(lens);
    return status;
}

/* ---- Single commands with streamed output ---- */

/* Waits for a command's response and appends it to `json`. Output that arrives before the response
 * is passed to the hooks. Sets *is_node_command if the command runs only on the connected node, in
 * which case an error response must not be retried. Returns ERR_IO if the connection was lost. */
static int read_response(struct client *c, const struct client_hooks *hooks, bool *is_node_command,
                         struct buf *json, struct error *e)
{
    struct wait w = { .hooks = hooks, .silence_ms = SILENCE_MS };
    w.deadline_ms = client_now_ms() + SILENCE_MS;
    while (true) {
        redisReply *r = next_reply(c, &w, e);
        if (r == NULL) {
            /* ERR_UNKNOWN means a timeout. Treat the timeout as a lost connection, so that another
             * node is tried. */
            if (e->code == ERR_UNKNOWN) {
                e->code = ERR_IO;
                client_disconnect(c);
            }
            return e->code;
        }
        int code = -1; /* It stays negative for output that precedes the response. */
        if (r->type == REDIS_REPLY_ERROR) {
            code = client_parse_error(r->str, r->len, e);
        } else if (r->type == REDIS_REPLY_ARRAY && store_resume_args(c, &w, r)) {
            /* A streaming command has sent the arguments for resuming it on another node. */
            *is_node_command = true;
        } else if (r->type == REDIS_REPLY_ARRAY) {
            *is_node_command = *is_node_command || span_is(reply_text(r, 0), NODE_COMMAND);
            /* Remove the timeout for a node command, which can be silent for any length of time.
             * A streaming command (c->resume is set) keeps the timeout, because the node sends
             * messages periodically. */
            if (*is_node_command && c->resume.len == 0) {
                w.silence_ms = 0;
                w.deadline_ms = 0;
            }
            hooks->output(hooks->arg, reply_text(r, 0), reply_text(r, 1), reply_text(r, 2));
        } else {
            buf_put(json, r->str, r->str != NULL ? r->len : 0);
            code = 0;
        }
        freeReplyObject(r);
        if (code >= 0) {
            return code;
        }
    }
}

/* Reports why a command is being retried, once the retries have lasted for REPORT_RETRY_MS. The
 * buffer `reported` holds the previous message, so that the same message is not shown twice. */
static void report_waiting(const struct client_hooks *hooks, uint64_t started,
                           const struct error *e, char reported[ERROR_MESSAGE_BYTES])
{
    char text[ERROR_MESSAGE_BYTES + ERROR_HINT_BYTES + 64];
    if (client_now_ms() - started < REPORT_RETRY_MS || strcmp(reported, e->message) == 0) {
        return;
    }
    (void)snprintf(reported, ERROR_MESSAGE_BYTES, "%s", e->message);
    (void)snprintf(text, sizeof text, "still retrying: %s%s%s", e->message,
                   e->hint[0] != 0 ? "; " : "", e->hint);
    hooks->output(hooks->arg, span_of("progress"), span_of(text), SPAN_EMPTY);
}

/* Builds a USHER.CALL request from the text in `from`, which has one argument per line, and returns
 * the argument count. The caller frees the arrays *texts and *lens. The strings point into
 * `from`. */
static size_t resume_args(const struct buf *from, const char ***texts, size_t **lens)
{
    struct span left = buf_span(from);
    size_t total = 1;
    /* The arrays need one element for the command name USHER.CALL, and one for each line. The
     * number of bytes is an upper bound on the number of lines. */
    *texts = mem_must_alloc((left.len + 2) * sizeof **texts);
    *lens = mem_must_alloc((left.len + 2) * sizeof **lens);
    (*texts)[0] = "USHER.CALL";
    (*lens)[0] = strlen("USHER.CALL");
    while (left.len > 0) {
        const char *end = memchr(left.data, '\n', left.len);
        size_t len = end != NULL ? (size_t)(end - left.data) : left.len;
        (*texts)[total] = left.data;
        (*lens)[total++] = len;
        size_t len_with_newline = len + (end != NULL);
        left.data += len_with_newline;
        left.len -= len_with_newline;
    }
    return total;
}

/* Restarts a streaming command such as `watch` on the current connection, after its previous node
 * failed. The arguments are in c->resume, and come from that node's last "resume" message. */
static int resume_once(struct client *c, const struct client_hooks *hooks, struct buf *json,
                       struct error *e)
{
    const char **texts;
    size_t *lens;
    bool is_node_command = false;
    /* Move the saved arguments out of c->resume, so that it can receive updated arguments from the
     * new node. */
    struct buf saved = c->resume;
    size_t total = resume_args(&saved, &texts, &lens);
    buf_init(&c->resume);
    int code = send_args(c, total, texts, lens, e);
    code = code == 0 ? read_response(c, hooks, &is_node_command, json, e) : code;
    /* If the node sent no new arguments for resuming the stream, keep the previous ones. */
    if (c->resume.len == 0) {
        buf_free(&c->resume);
        c->resume = saved;
    } else {
        buf_free(&saved);
    }
    mem_free(texts);
    mem_free(lens);
    return code;
}

/* Continues a streaming command such as `watch` on the next node that responds, and switches nodes
 * again after each failure. Gives up if no node is usable within the client's timeout. */
static int resume_live_command(struct client *c, const struct client_hooks *hooks, struct buf *json,
                               struct error *e)
{
    uint64_t started = client_now_ms();
    int code = ERR_IO;
    while (!user_interrupted(hooks) && client_now_ms() - started < c->timeout_ms) {
        client_next_address(c);
        report_retry(c, hooks, e);
        client_pause_ms(CLIENT_RETRY_MS);
        error_clear(e);
        uint64_t tried = client_now_ms();
        code = client_connect_any(c, e);
        code = code == 0 ? resume_once(c, hooks, json, e) : code;
        if (!client_is_connection_error(code) && !client_should_retry(code, started)) {
            return code;
        }
        /* Restart the timeout if the stream worked for a while before it failed. The threshold is
         * the interval at which a healthy node sends "resume" messages. */
        if (client_now_ms() - tried > CLIENT_LIVE_SILENCE_MS / 3) {
            started = client_now_ms();
        }
    }
    return code;
}

/* Switches to another node to continue a streaming command, such as `watch`, that the user typed in
 * the console. Ctrl-C cancels the resumed command by closing the connection. Returns 0, or -1 on an
 * error. */
static int resume_console_line(struct client *c, const struct client_hooks *hooks, struct error *e)
{
    struct client_hooks closing_hooks = *hooks;
    struct buf json = BUF_INIT;
    closing_hooks.close_on_interrupt = true;
    int code = resume_live_command(c, &closing_hooks, &json, e);
    if (code == 0) {
        hooks->output(hooks->arg, span_of("value"), buf_span(&json), SPAN_EMPTY);
    }
    buf_free(&json);
    return code == 0 ? 0 : -1;
}

/* USHER.AGAIN tells the next node that a resent command may already have run. */
int client_stream(struct client *c, size_t argc, const struct span *argv,
                  const struct client_hooks *hooks, struct buf *json, struct error *e)
{
    char id[CLIENT_ID_BYTES];
    const char **texts;
    size_t *lens;
    client_make_id(id);
    size_t total = client_request_args(argc, argv, id, &texts, &lens);
    /* Free index 0 for USHER.CALL or USHER.AGAIN. Both arrays have a spare element for this. */
    memmove(texts + 1, texts, total * sizeof *texts);
    memmove(lens + 1, lens, total * sizeof *lens);
    bool may_have_run = false, is_node_command = false;
    char reported[ERROR_MESSAGE_BYTES] = ""; /* The last reason for retrying that the user saw. */
    uint64_t started = client_now_ms(), deadline = started + c->timeout_ms;
    int code;
    buf_clear(&c->resume);
    while (true) {
        error_clear(e);
        (void)client_poll(c, false);
        code = c->redis != NULL ? 0 : client_connect_any(c, e);
        if (code == 0) {
            texts[0] = may_have_run ? "USHER.AGAIN" : "USHER.CALL";
            lens[0] = strlen(texts[0]);
            code = send_args(c, total + 1, texts, lens, e);
            if (code == 0) {
                code = read_response(c, hooks, &is_node_command, json, e);
            }
            may_have_run = may_have_run || code == ERR_IO || code == ERR_UNKNOWN;
        }
        if (stream_lost_its_node(c, hooks, code)) {
            code = resume_live_command(c, hooks, json, e);
            break;
        }
        bool retryable = client_is_connection_error(code) ||
                         (!is_node_command && client_should_retry(code, started));
        if (code == 0 || !retryable || user_interrupted(hooks) ||
            client_now_ms() + CLIENT_RETRY_MS >= deadline) {
            break;
        }
        if (client_is_connection_error(code)) {
            client_next_address(c);
        } else {
            report_waiting(hooks, started, e, reported);
        }
        client_pause_ms(CLIENT_RETRY_MS);
    }
    /* Report an unknown outcome if an earlier attempt may have run and no retry got a result. Skip
     * this for a streaming command such as `watch`, which has a non-empty c->resume. */
    if (may_have_run && client_is_inconclusive(code) && c->resume.len == 0) {
        code = client_outcome_unknown(e);
        if (is_node_command) {
            error_hint(e, "check whether it took effect before you run it again");
        } else {
            client_hint_retry(e, total + 1, texts, lens);
        }
    }
    mem_free(texts);
    mem_free(lens);
    return code;
}

/* ---- Between statements ---- */

int client_fd(const struct client *c) { return c->redis != NULL ? c->redis->fd : -1; }

bool client_reconnect(struct client *c, struct error *e)
{
    error_clear(e);
    return open_session(c, QUICK_REPLY_MS, e) == 0;
}

bool client_poll(struct client *c, bool ask)
{
    struct error e;
    while (c->redis != NULL) {
        void *reply = NULL;
        if (redisGetReplyFromReader(c->redis, &reply) != REDIS_OK) {
            (void)fail_connection_lost(c, &e);
        } else if (reply != NULL) {
            (void)consume_background_reply(c, reply);
            freeReplyObject(reply);
        } else {
            struct pollfd p = { c->redis->fd, POLLIN, 0 };
            if (poll(&p, 1, 0) <= 0) {
                break;
            }
            if (redisBufferRead(c->redis) != REDIS_OK) {
                (void)fail_connection_lost(c, &e);
            }
        }
    }
    /* Request the status only if no reply is pending. `prompts` counts the unanswered status
     * requests, and `stale_streams` counts the requests that timed out. */
    if (c->redis != NULL && ask && c->prompts == 0 && c->stale_streams == 0) {
        c->prompt_ms = client_now_ms();
        c->prompts = send_command(c, "USHER.PROMPT", &e) == 0 ? 1 : 0;
    }
    return c->redis != NULL;
}

struct span client_prompt(const struct client *c)
{
    return span_make(c->prompt.data != NULL ? (const char *)c->prompt.data : "", c->prompt.len);
}

uint64_t client_prompt_wait_ms(const struct client *c)
{
    return c->prompts > 0 ? client_now_ms() - c->prompt_ms : 0;
}

int client_complete(struct client *c, struct span line, struct buf *json, struct error *e)
{
    const char *argv[] = { "USHER.COMPLETE", line.data };
    const size_t lens[] = { strlen("USHER.COMPLETE"), line.len };
    struct wait w = { .deadline_ms = client_now_ms() + QUICK_REPLY_MS };
    error_clear(e);
    if (!client_poll(c, false) || !c->session) {
        return error_set(e, ERR_IO, "not connected");
    }
    int code = send_args(c, 2, argv, lens, e);
    while (code == 0) {
        redisReply *r = next_reply(c, &w, e);
        if (r == NULL) {
            if (c->redis != NULL) { /* Still connected, so this was a timeout. */
                c->stale_streams++;
                struct error ignored = { 0 }; /* `e` must keep the timeout error. */
                (void)send_command(c, "USHER.KILL", &ignored);
            }
            return e->code;
        }
        bool done = is_last_reply(r);
        if (r->type == REDIS_REPLY_ERROR) {
            code = client_parse_error(r->str, r->len, e);
        } else if (span_is(reply_text(r, 0), "value")) {
            buf_clear(json);
            buf_put(json, reply_text(r, 1).data, reply_text(r, 1).len);
        }
        freeReplyObject(r);
        if (done) {
            break;
        }
    }
    return code;
}

int client_definitions(struct client *c, struct span word, struct buf *json, struct error *e)
{
    struct wait w = { .deadline_ms = client_now_ms() + QUICK_REPLY_MS };
    error_clear(e);
    if (!client_poll(c, false)) {
        return error_set(e, ERR_IO, "not connected");
    }
    redisReply *r = send_args(c, 1, &word.data, &word.len, e) == 0 ? next_reply(c, &w, e) : NULL;
    if (r == NULL) {
        /* Disconnect, so that a late reply cannot be mistaken for the reply to the next request. */
        client_disconnect(c);
        return e->code;
    }
    int code = 0;
    if (r->type == REDIS_REPLY_STRING) {
        buf_put(json, r->str, r->len);
    } else {
        code = error_set(e, ERR_INTERNAL, "the node did not send its command definitions");
    }
    freeReplyObject(r);
    return code;
}
