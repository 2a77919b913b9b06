/* Many requests whose answers are the elements of one array: of an EXEC, and of
 *
 *   BATCH REQUEST...    each a line as people type it, or a JSON list of words
 *
 * The array's head is the answer of the EXEC or BATCH itself; each part is a request of its own
 * behind it, so its answer comes to its place by itself, an error among them.
 *
 * Parts run in order. Writes are handed over together, for the service keeps their order;
 * whatever else there is waits for the answers of those before it, and those behind wait for it. */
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
        part->state = part->argc > 0 ? REQUEST_HELD : REQUEST_DONE; /* answered already */
        request_append(c, part);
        if (c->held == NULL && part->state == REQUEST_HELD) {
            c->held = part;
        }
    }
    parts_run(c);
    resp_conn_touch(c);
}

/* Only verbs with one answer that comes at once have a place in an array. */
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
            return; /* the answer of those before it leads here again */
        }
        do {
            c->held = c->held->next;
        } while (c->held != NULL && c->held->state != REQUEST_HELD);
        c->parts_open++;
        c->parts_write = write;
        if (may_be_part(x, v)) {
            verb_run(c, x, v); /* x may be free behind this */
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

/* `["hold","1","ann","A1"]`: no word needs quotes of ours. */
static int parse_list(struct resp_request *x, struct span text, struct error *e)
{
    struct json_scan s;
    int rc = 0;
    json_scan_init(&s, text);
    (void)json_next(&s); /* the list begins: its first byte is known */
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
    /* The words are of x, which may go with the array's head. */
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
