/* Runs a list of requests ("parts") and returns their responses as one array. It is used by EXEC
 * and by BATCH:
 *
 *   BATCH REQUEST...    each REQUEST is an inline command or a JSON array of arguments
 *
 * The response of the EXEC or BATCH itself is only the array header. Each part is queued after it
 * as a separate request, so its response or error automatically becomes the next array element.
 *
 * Parts run in order. Consecutive writes are submitted together, because the service preserves
 * their order. Any other part waits for all earlier parts to complete, and later parts wait for
 * it. */
#include <inttypes.h>
#include <stdio.h>

#include "base/json_read.h"
#include "net/resp/verbs.h"

void parts_begin(struct resp_conn *c, struct resp_request *x, struct resp_request *list,
                 size_t count)
{
    bool alone = c->head == x && c->out.len == 0 && count > 0;
    put_array(answer_out(x), count);
    c->lone_head = alone ? c->out.len : c->lone_head;
    answer_done(x);
    while (list != NULL) {
        struct resp_request *part = list;
        list = part->next;
        part->part = true;
        /* A part without arguments failed to parse and already has its error response. */
        part->state = part->argc > 0 ? REQUEST_HELD : REQUEST_DONE;
        request_append(c, part);
        if (c->held == NULL && part->state == REQUEST_HELD) {
            c->held = part;
        }
    }
    parts_run(c);
    resp_conn_touch(c);
}

/* Returns true if the request may be part of an EXEC or BATCH, and otherwise responds with an
 * error. A verb qualifies only if it returns one immediate response. */
static bool may_be_part(struct resp_request *x, const struct resp_verb *v)
{
    if (v == NULL || (v->flags & VERB_QUEUED) != 0) {
        return true;
    }
    verb_fail(x, ERR_BADARG, "send it by itself", "%s cannot stand among others", v->name);
    return false;
}

static bool is_write(const struct resp_conn *c, const struct resp_request *x,
                     const struct resp_verb *v)
{
    const struct command_def *def =
        v == NULL ? registry_find(service_registry(c->server->o.service), x->argv[0]) : NULL;
    return def != NULL && def->kind == COMMAND_TRANSACTION && def->read == READ_NONE;
}

void parts_run(struct resp_conn *c)
{
    while (c->held != NULL && !c->closing) {
        struct resp_request *x = c->held;
        const struct resp_verb *v = verb_find(c, x);
        bool write = is_write(c, x, v);
        if (c->parts_open > 0 && !(write && c->parts_write)) {
            return; /* This function runs again when the earlier parts complete. */
        }
        do {
            c->held = c->held->next;
        } while (c->held != NULL && c->held->state != REQUEST_HELD);
        c->parts_open++;
        c->parts_write = write;
        if (may_be_part(x, v)) {
            verb_run(c, x, v); /* This may free x. */
        }
    }
}

/* ---- BATCH --------------------------------------------------------------------------- */

static int add_value(struct resp_request *x, struct json_scan *s, enum json_token t,
                     struct error *e)
{
    char number[24];
    struct span word = s->text;
    if (t == JSON_INT) {
        int n = snprintf(number, sizeof number, "%" PRId64, s->integer);
        word = span_make(number, (size_t)n);
    } else if (t != JSON_STRING) {
        return error_set(e, ERR_BADARG, "a request is a list of texts and whole numbers");
    }
    return request_add_word(x, word)
               ? 0
               : error_set(e, ERR_TOOBIG, "a request has at most %d words", REQUEST_ARGS_MAX);
}

/* Parses a request given as a JSON array, such as `["hold","1","ann","A1"]`. This form needs no
 * inline quoting. */
static int parse_list(struct resp_request *x, struct span text, struct error *e)
{
    struct json_scan s;
    int rc = 0;
    json_scan_init(&s, text);
    (void)json_next(&s); /* Skip the opening bracket, which the caller has already checked. */
    for (enum json_token t = json_next(&s); rc == 0 && t != JSON_LIST_END; t = json_next(&s)) {
        rc = t == JSON_FAILED ? s.error.code : add_value(x, &s, t, e);
        if (t == JSON_FAILED) {
            *e = s.error;
        }
    }
    if (rc == 0 && json_next(&s) != JSON_DONE) {
        *e = s.error;
        rc = e->code;
    }
    json_scan_free(&s);
    return rc;
}

static int parse_request(struct resp_request *x, struct span text, struct error *e)
{
    int rc = 0;
    if (text.len > 0 && text.data[0] == '[') {
        rc = parse_list(x, text, e);
    } else if (!parse_line(x, text.data, text.data + text.len)) {
        rc = error_set(e, ERR_BADARG, "unbalanced quotes, or too many words");
    }
    if (rc == 0 && x->argc == 0) {
        rc = error_set(e, ERR_BADARG, "the request is empty");
    }
    return rc;
}

void batch_verb(struct resp_conn *c, struct resp_request *x)
{
    size_t count = x->argc - 1;
    struct resp_request *list = NULL, **end = &list;
    for (size_t i = 0; i < count; i++, end = &(*end)->next) {
        *end = request_new(c->server);
        if (*end == NULL) {
            requests_free(c->server, list);
            verb_fail(x, ERR_NOMEM, "try again", "out of memory; nothing was done");
            return;
        }
    }
    /* Parse all parts now. Their text belongs to x, which parts_begin() may free. */
    struct error e;
    const struct span *text = x->argv + 1;
    for (struct resp_request *part = list; part != NULL; part = part->next, text++) {
        error_clear(&e);
        if (parse_request(part, *text, &e) != 0) {
            error_hint(&e, "a line, or a JSON list of words: BATCH 'hold 1 ann A1' "
                           "'[\"hold\",\"1\",\"bob\",\"A2\"]'");
            part->argc = 0;
            buf_clear(&part->words);
            put_error(&part->answer, &e);
        }
        request_words(part);
    }
    parts_begin(c, x, list, count);
}
