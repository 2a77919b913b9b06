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

void parts_begin(struct resp_conn *c, struct resp_request *req, struct resp_request *list,
                 size_t count)
{
    bool header_is_only_output = c->requests.first == req && c->out.len == 0 && count > 0;
    put_array(resp_output(req), count);
    /* If the array header is the only pending output, set lone_header_len. The connection then
     * delays the header until the first array element is ready. */
    c->lone_header_len = header_is_only_output ? c->out.len : c->lone_header_len;
    resp_complete(req);
    while (list != NULL) {
        struct resp_request *part = list;
        list = part->next;
        part->part = true;
        /* argc is 0 if the request could not be parsed. Such a request already has its error
         * response, so it is not run. */
        part->state = part->argc > 0 ? REQUEST_DEFERRED : REQUEST_DONE;
        request_append(c, part);
        if (c->next_part == NULL && part->state == REQUEST_DEFERRED) {
            c->next_part = part;
        }
    }
    parts_run(c);
    resp_conn_schedule_flush(c);
}

/* Returns true if the request is allowed inside an EXEC or BATCH. Otherwise responds with an error
 * and returns false. `v` is the command if the RESP server implements it itself, or NULL for a
 * command from the registry. Registry commands are always allowed. The others need the flag
 * VERB_QUEUED, which marks commands that return one immediate response. */
static bool may_be_part(struct resp_request *req, const struct resp_verb *v)
{
    if (v == NULL || (v->flags & VERB_QUEUED) != 0) {
        return true;
    }
    verb_fail(req, ERR_BADARG, "send it separately", "%s is not allowed in a batch", v->name);
    return false;
}

/* Returns true if the request runs a command that changes the replicated state. `v` is non-NULL
 * for a protocol-level command such as PING, which never counts as a write. */
static bool is_write(const struct resp_conn *c, const struct resp_request *req,
                     const struct resp_verb *v)
{
    const struct command_def *def =
        v == NULL ? registry_find(service_registry(c->server->o.service), req->argv[0]) : NULL;
    /* READ_NONE marks a command that writes. */
    return def != NULL && def->kind == COMMAND_TRANSACTION && def->read == READ_NONE;
}

void parts_run(struct resp_conn *c)
{
    while (c->next_part != NULL && !c->closing) {
        struct resp_request *req = c->next_part;
        const struct resp_verb *v = verb_find(c, req);
        bool write = is_write(c, req, v);
        /* A write can start while other writes are running. In every other case, wait for the
         * running commands to finish. */
        if (c->parts_running > 0 && !(write && c->parts_write)) {
            return; /* This function is called again when the running commands have completed. */
        }
        do {
            c->next_part = c->next_part->next;
        } while (c->next_part != NULL && c->next_part->state != REQUEST_DEFERRED);
        c->parts_running++;
        c->parts_write = write;
        /* If the request is not allowed here, may_be_part() completes it with an error. */
        if (may_be_part(req, v)) {
            verb_run(c, req, v); /* This may free req. */
        }
    }
}

/* ---- BATCH --------------------------------------------------------------------------- */

/* Adds the JSON string or integer that was just scanned to the request as an argument. */
static int add_value(struct resp_request *req, struct json_scan *s, enum json_token t,
                     struct error *e)
{
    char number[24];
    struct span arg = s->text;
    if (t == JSON_INT) {
        int n = snprintf(number, sizeof number, "%" PRId64, s->integer);
        arg = span_make(number, (size_t)n);
    } else if (t != JSON_STRING) {
        return error_set(e, ERR_BADARG, "a request must be a list of strings and integers");
    }
    return request_add_arg(req, arg)
               ? 0
               : error_set(e, ERR_TOOBIG, "a request can have at most %d arguments",
                           REQUEST_ARGS_MAX);
}

/* Parses a request given as a JSON array, such as `["hold","1","ann","A1"]`. With this form, the
 * client does not have to follow the quoting rules of inline commands. */
static int parse_list(struct resp_request *req, struct span text, struct error *e)
{
    struct json_scan s;
    int rc = 0;
    json_scan_init(&s, text);
    (void)json_next(&s); /* Skip the opening bracket, which the caller has already checked. */
    for (enum json_token token = json_next(&s); rc == 0 && token != JSON_LIST_END;
         token = json_next(&s)) {
        if (token == JSON_FAILED) {
            rc = s.error.code;
            *e = s.error;
        } else {
            rc = add_value(req, &s, token, e);
        }
    }
    if (rc == 0 && json_next(&s) != JSON_DONE) {
        *e = s.error;
        rc = e->code;
    }
    json_scan_free(&s);
    return rc;
}

/* Parses one request of a BATCH, which is a JSON array or an inline command. */
static int parse_request(struct resp_request *req, struct span text, struct error *e)
{
    int rc = 0;
    if (text.len > 0 && text.data[0] == '[') {
        rc = parse_list(req, text, e);
    } else if (!parse_line(req, text.data, text.data + text.len)) {
        rc = error_set(e, ERR_BADARG, "unbalanced quotes or too many arguments");
    }
    if (rc == 0 && req->argc == 0) {
        rc = error_set(e, ERR_BADARG, "the request is empty");
    }
    return rc;
}

void batch_verb(struct resp_conn *c, struct resp_request *req)
{
    size_t count = req->argc - 1;
    struct resp_request *list = NULL, **end = &list;
    for (size_t i = 0; i < count; i++, end = &(*end)->next) {
        *end = request_new(c->server);
        if (*end == NULL) {
            requests_free(c->server, list);
            verb_fail(req, ERR_NOMEM, "try again", "out of memory; nothing was done");
            return;
        }
    }
    /* Parse all requests of the batch now, because their text belongs to `req`, which parts_begin()
     * may free. */
    struct error e;
    const struct span *text = req->argv + 1;
    for (struct resp_request *part = list; part != NULL; part = part->next, text++) {
        error_clear(&e);
        if (parse_request(part, *text, &e) != 0) {
            error_hint(&e, "give each request as a line or a JSON list: BATCH 'hold 1 ann A1' "
                           "'[\"hold\",\"1\",\"bob\",\"A2\"]'");
            part->argc = 0; /* Tells parts_begin() not to run this request. */
            buf_clear(&part->arg_bytes);
            put_error(&part->response, &e);
        }
        request_resolve_args(part);
    }
    parts_begin(c, req, list, count);
}
