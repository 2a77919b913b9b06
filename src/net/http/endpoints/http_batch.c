/* Implements POST /v1/batch, which runs several commands. Each has its own result and its own
 * idempotency key. All are submitted in one event loop iteration, so that they can share a log
 * entry.
 *
 *   [{"command":"hold","arguments":{"event":"1",...},"key":"k1"}, ...]
 *   [{"status":200,"answer":{...}}, {"status":409,"problem":{...}}, ...]   in the same order
 *
 * A list that is malformed or too long is rejected as a whole, before any command starts. */
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/json_read.h"
#include "base/mem.h"
#include "base/text.h"
#include "net/http/connection/http_conn.h"
#include "net/http/reading/named_arguments.h"

struct batch_part {
    struct batch_job *job;
    struct request request; /* In use by the service while `submitted` is true. */
    struct arg_list args;
    struct buf response;
    /* The error in this command's arguments. Its code is 0 if they are valid. */
    struct error error;
    bool submitted, has_key;
};

struct batch_job {
    struct http_exchange *exchange;
    struct buf parts; /* An array of struct batch_part. */
    size_t count, remaining;
};

static struct batch_part *part_at(const struct batch_job *j, size_t i)
{
    return (struct batch_part *)(void *)j->parts.data + i;
}

void http_batch_free(struct http_exchange *x)
{
    struct batch_job *j = x->batch;
    x->batch = NULL;
    for (size_t i = 0; j != NULL && i < j->count; i++) {
        struct batch_part *p = part_at(j, i);
        if (p->submitted) {
            service_cancel(x->conn->server->o.service, &p->request);
        }
        arg_list_free(&p->args);
        buf_free(&p->response);
    }
    if (j != NULL) {
        buf_free(&j->parts);
        mem_free(j);
    }
}

/* ---- Responses ------------------------------------------------------------------------------- */

/* Counts one command of the batch as finished. After the last one, sends all results as a JSON
 * array. */
static void part_done(struct batch_job *j)
{
    struct http_exchange *x = j->exchange;
    struct buf all = BUF_INIT;
    if (--j->remaining > 0) {
        return;
    }
    buf_put_u8(&all, '[');
    for (size_t i = 0; i < j->count; i++) {
        struct buf *response = &part_at(j, i)->response;
        json_put_comma(&all);
        buf_put(&all, response->data, response->len);
        all.failed = all.failed || response->failed;
        buf_free(response);
    }
    buf_put_u8(&all, ']');
    respond_buf(x, 200, "application/json", &all); /* This may free x and the job. */
}

static void put_part_response(struct batch_part *p, const struct answer *a)
{
    int status = a->code == 0 ? 200 : problem_status(a->error, p->has_key);
    buf_printf(&p->response, "{\"status\":%d,", status);
    buf_put_str(&p->response, a->code == 0 ? "\"answer\":" : "\"problem\":");
    if (a->code == 0) {
        buf_put(&p->response, a->json.data, a->json.len);
    } else {
        put_problem(&p->response, status, a->error, a->fields);
    }
    buf_put_u8(&p->response, '}');
}

static void on_service_result(struct request *r, const struct answer *a)
{
    struct batch_part *p = r->arg;
    p->submitted = false;
    put_part_response(p, a);
    part_done(p->job);
}

static void submit_all(struct batch_job *j)
{
    struct http_conn *c = j->exchange->conn;
    /* A command may finish during service_submit(), and the last one to finish may free `j`. The
     * extra 1 prevents that inside the loop. The part_done() call after the loop subtracts the
     * 1. */
    j->remaining = j->count + 1;
    for (size_t i = 0; i < j->count; i++) {
        struct batch_part *p = part_at(j, i);
        const struct span *argv = arg_list_spans(&p->args);
        p->job = j;
        if (argv == NULL) {
            (void)error_set(&p->error, ERR_NOMEM, "out of memory");
        }
        if (p->error.code != 0) {
            const struct answer rejected = { .code = p->error.code, .error = &p->error };
            put_part_response(p, &rejected);
            j->remaining--;
            continue;
        }
        p->submitted = true;
        p->request = (struct request){
            .argv = argv,
            .argc = p->args.count,
            .user = j->exchange->user,
            .cb = on_service_result,
            .arg = p,
            .client = c->id,
            .seen_index = &c->seen_index,
        };
        service_submit(c->server->o.service, &p->request);
    }
    part_done(j);
}

/* ---- Reading ------------------------------------------------------------------------------ */

struct part_text {
    struct buf command, key;
    struct span arguments;
};

/* Parses the members of one {"command", "arguments", "key"} object. */
static int read_members(struct json_scan *s, struct part_text *t, struct error *e)
{
    while (true) {
        enum json_token token = json_next(s);
        if (token == JSON_OBJECT_END) {
            return 0;
        }
        if (token != JSON_KEY) {
            break;
        }
        bool is_command = span_is(s->text, "command"), is_key = span_is(s->text, "key");
        bool is_arguments = span_is(s->text, "arguments");
        const char *from = s->p;
        token = json_next(s);
        if ((is_command || is_key) && token == JSON_STRING) {
            struct buf *to = is_command ? &t->command : &t->key;
            buf_clear(to);
            buf_put(to, s->text.data, s->text.len);
        } else {
            /* json_skip() stores the JSON text of the "arguments" object in t->arguments. */
            bool stored_arguments =
                is_arguments && token == JSON_OBJECT && json_skip(s, token, from, &t->arguments);
            if (!stored_arguments) {
                break; /* The member is unknown, or its value is invalid. */
            }
        }
    }
    if (s->error.code != 0) {
        *e = s->error;
        return e->code;
    }
    return error_set(e, ERR_BADARG,
                     "each request must have the form {\"command\": string, \"arguments\": {...}, "
                     "\"key\": string}");
}

/* Adds one command to the batch. If the command has no idempotency key and `batch_key` is not
 * empty, its key becomes "BATCH_KEY.N", where N is its position, starting at 1. Invalid arguments
 * fail only this command, not the whole batch. */
static void add_part(struct batch_job *j, struct part_text *t, struct span batch_key)
{
    struct registry *registry = service_registry(j->exchange->conn->server->o.service);
    const struct command_def *def = registry_find(registry, buf_span(&t->command));
    struct batch_part p = { .has_key = batch_key.len > 0 || t->key.len > 0 };
    if (t->key.len == 0 && batch_key.len > 0) {
        buf_printf(&t->key, "%.*s.%zu", SPAN_ARG(batch_key), j->count + 1);
    }
    arg_list_add(&p.args, buf_span(&t->command));
    /* `def` is NULL if the command is unknown. Such a command is still submitted, and the service
     * rejects it. */
    if (def != NULL) {
        const struct named_arguments given = { .json = t->arguments,
                                               .request = buf_span(&t->key),
                                               .added_query = j->exchange->in.query };
        (void)named_arguments_put(def, &given, &p.args, &p.error);
    }
    buf_put(&j->parts, &p, sizeof p);
    if (j->parts.failed) {
        arg_list_free(&p.args);
    } else {
        j->count++;
    }
}

/* Parses the request body into the batch's commands. `key` is the idempotency key of the whole
 * request. */
static int read_list(struct batch_job *j, struct span json, struct span key, struct error *e)
{
    struct json_scan s;
    struct part_text t = { .command = BUF_INIT };
    json_scan_init(&s, json);
    enum json_token token = json_next(&s);
    int rc = 0;
    if (token != JSON_LIST && token != JSON_FAILED) {
        rc = error_set(e, ERR_BADARG, "a batch must be a JSON list of requests");
    }
    while (rc == 0 && token != JSON_FAILED && (token = json_next(&s)) == JSON_OBJECT) {
        buf_clear(&t.command);
        buf_clear(&t.key);
        t.arguments = SPAN_EMPTY;
        rc = read_members(&s, &t, e);
        if (rc == 0 && j->count == HTTP_BATCH_MAX) {
            rc = error_set(e, ERR_TOOBIG, "a batch can have at most %d requests", HTTP_BATCH_MAX);
        } else if (rc == 0) {
            add_part(j, &t, key);
        }
    }
    if (rc == 0 && (token != JSON_LIST_END || json_next(&s) != JSON_DONE)) {
        (void)error_set(e, ERR_BADARG, "a batch must be a JSON list of requests");
        *e = s.error.code != 0 ? s.error : *e;
        rc = e->code;
    }
    buf_free(&t.command);
    buf_free(&t.key);
    json_scan_free(&s);
    return rc == 0 && j->parts.failed ? error_set(e, ERR_NOMEM, "out of memory") : rc;
}

void http_batch_run(struct http_exchange *x)
{
    char key[ID_BYTES_MAX + 1];
    size_t key_len;
    struct error e;
    struct span body;
    if (!read_idempotency_key(x, key, &key_len) || !read_json_body(x, &body)) {
        return;
    }
    error_clear(&e);
    x->batch = mem_zalloc(sizeof *x->batch);
    if (x->batch == NULL) {
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
        return;
    }
    x->batch->exchange = x;
    if (read_list(x->batch, body, span_make(key, key_len), &e) != 0) {
        respond_problem(x, 0, &e, SPAN_EMPTY);
    } else {
        submit_all(x->batch);
    }
}
