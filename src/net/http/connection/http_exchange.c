/* Keeps a connection's exchanges in order, so that responses are sent in the order of the requests.
 * Freed exchanges are pooled together with their buffers, so a busy node does not allocate for each
 * request. */
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "net/http/connection/http_conn.h"
#include "net/http/reading/named_arguments.h"

#define SPARE_MAX       1024
#define SPARE_BYTES_MAX 4096 /* Larger buffers are freed instead of pooled. */

void http_conn_schedule_flush(struct http_conn *c)
{
    if (!c->closing) {
        c->server->o.env->ops->defer(c->server->o.env, &c->flush);
    }
}

struct http_exchange *exchange_new(struct http_conn *c)
{
    struct http *h = c->server;
    struct http_exchange *x = h->spare;
    if (x != NULL) {
        h->spare = x->next;
        h->spare_count--;
    } else {
        x = mem_zalloc(sizeof *x);
    }
    if (x != NULL) {
        x->next = NULL;
        x->conn = c;
        x->cache = CACHE_NONE;
        x->submitted = x->done = x->has_retry_after = x->cut_off = x->metrics_only = false;
        x->by_cookie = x->refuses_cursor = false;
        x->credential[0] = 0;
        x->request.impl = NULL;
    }
    return x;
}

static void destroy(struct http_exchange *x)
{
    http_request_free(&x->in);
    arg_list_free(&x->args);
    buf_free(&x->path_id);
    buf_free(&x->headers);
    buf_free(&x->response);
    mem_free(x);
}

/* Records that this exchange now uses `bytes` of memory, and updates the totals of its connection
 * and the server. If the usage has shrunk, the unsigned difference wraps around, so adding it still
 * gives the right total. */
static void set_held_bytes(struct http_exchange *x, size_t bytes)
{
    x->conn->bytes += bytes - x->held;
    x->conn->server->held += bytes - x->held;
    x->held = bytes;
}

void exchange_update_size(struct http_exchange *x)
{
    set_held_bytes(x, x->in.head.len + x->in.body.len);
}

void exchange_free(struct http_exchange *x)
{
    struct http *h = x->conn->server;
    set_held_bytes(x, 0);
    h->exchange_cleanup(x);
    if (x->submitted) {
        service_cancel(h->o.service, &x->request);
    }
    if (h->closing || h->spare_count >= SPARE_MAX) {
        destroy(x);
        return;
    }
    buf_recycle(&x->in.head, SPARE_BYTES_MAX);
    buf_recycle(&x->in.body, SPARE_BYTES_MAX);
    buf_recycle(&x->path_id, SPARE_BYTES_MAX);
    buf_recycle(&x->args.bytes, SPARE_BYTES_MAX);
    buf_recycle(&x->args.spans, SPARE_BYTES_MAX);
    buf_recycle(&x->headers, SPARE_BYTES_MAX);
    buf_recycle(&x->response, SPARE_BYTES_MAX);
    arg_list_clear(&x->args);
    x->next = h->spare;
    h->spare = x;
    h->spare_count++;
}

void exchanges_free_spare(struct http *h)
{
    while (h->spare != NULL) {
        struct http_exchange *x = h->spare;
        h->spare = x->next;
        destroy(x);
    }
}

void exchange_queue(struct http_exchange *x)
{
    struct http_conn *c = x->conn;
    QUEUE_PUSH(&c->pipeline, x, next);
    c->exchanges++;
}

void exchange_rejected(struct http_conn *c, bool must_close)
{
    c->reading = NULL;
    c->request_start_ms = 0;
    c->ending = c->ending || must_close;
}

struct buf *exchange_out(struct http_exchange *x)
{
    return x->conn->pipeline.first == x ? &x->conn->out : &x->response;
}

void exchange_done(struct http_exchange *x)
{
    struct http_conn *c = x->conn;
    x->done = true;
    if (c->pipeline.first == x) {
        exchanges_collect(c); /* This frees x. */
    }
    http_conn_schedule_flush(c);
}

void exchange_cut_off(struct http_exchange *x)
{
    x->cut_off = true;
    http_conn_schedule_flush(x->conn);
}

void exchanges_collect(struct http_conn *c)
{
    while (c->pipeline.first != NULL) {
        struct http_exchange *x = c->pipeline.first;
        /* `failed` means that a buffer ran out of memory. The connection is then closed later. */
        c->out.failed = c->out.failed || x->response.failed;
        buf_put(&c->out, x->response.data, x->response.len);
        buf_clear(&x->response);
        if (!x->done) {
            return;
        }
        QUEUE_POP(&c->pipeline, next);
        ASSERT(c->exchanges > 0);
        c->exchanges--;
        exchange_free(x);
    }
}

void respond_failure(struct http_exchange *x, const struct answer *a)
{
    bool has_key = http_request_field(&x->in, "idempotency-key", 0).data != NULL;
    respond_problem(x, problem_status(a->error, has_key), a->error, a->fields);
}

void respond_buf(struct http_exchange *x, int status, const char *type, struct buf *body)
{
    struct buf taken = *body; /* `body` may belong to `x`, which the response frees. */
    buf_init(body);
    x->conn->out.failed = x->conn->out.failed || taken.failed;
    respond(x, status, type, buf_span(&taken));
    buf_free(&taken);
}

static void on_service_result(struct request *r, const struct answer *a)
{
    struct http_exchange *x = r->arg;
    x->submitted = false;
    if (a->code != 0 && x->only_success) {
        respond_failure(x, a);
    } else {
        x->on_result(x, a);
    }
}

/* `argv` is NULL if memory has run out. */
static void submit(struct http_exchange *x, const struct span *argv, size_t argc,
                   exchange_result_fn on_result, bool only_success)
{
    static const struct error no_memory = { .code = ERR_NOMEM,
                                            .message = "out of memory",
                                            .hint = "try again" };
    struct http_conn *c = x->conn;
    x->on_result = on_result;
    x->only_success = only_success;
    x->submitted = true;
    x->request = (struct request){
        .argv = argv,
        .argc = argc,
        .user = x->user,
        .cb = on_service_result,
        .arg = x,
        .client = c->id,
        .seen_index = &c->seen_index,
    };
    if (argv != NULL) {
        service_submit(c->server->o.service, &x->request);
    } else {
        on_service_result(&x->request, &(struct answer){ .code = ERR_NOMEM, .error = &no_memory });
    }
}

void exchange_submit(struct http_exchange *x, exchange_result_fn on_result)
{
    submit(x, arg_list_spans(&x->args), x->args.count, on_result, false);
}

void exchange_run(struct http_exchange *x, exchange_result_fn on_success)
{
    submit(x, arg_list_spans(&x->args), x->args.count, on_success, true);
}

void exchange_look_up(struct http_exchange *x, const char *command, struct span id,
                      exchange_result_fn on_success)
{
    x->look_up[0] = span_of(command);
    x->look_up[1] = span_of("--"); /* Ends the options, in case the ID looks like one. */
    x->look_up[2] = id;
    submit(x, x->look_up, 3, on_success, true);
}

/* ---- Background jobs ------------------------------------------------------------------------- */

/* A background job does slow work for a response, such as reading a file or compressing a large
 * text. The request may be freed before its job finishes. The server waits for all jobs before it
 * closes. */

static void run_work(struct env_job *job)
{
    struct http_work *w = job->arg;
    w->run(w);
}

/* Calls the completion callback of a background job and frees the job. The callback gets a NULL
 * exchange if the exchange was freed while the job ran. */
static void on_work_done(struct env_job *job)
{
    struct http_work *w = job->arg;
    struct http *h = w->server;
    struct http_exchange *x = w->exchange;
    if (x != NULL) {
        x->work = NULL;
    }
    w->done(w, x);
    buf_free(&w->in);
    buf_free(&w->out);
    buf_free(&w->compressed);
    mem_free(w);
    h->jobs_running--;
    h->o.env->ops->defer(h->o.env, &h->end); /* A shutdown may be waiting for this job. */
}

struct http_work *http_work_new(struct http_exchange *x, http_work_fn work, http_work_done_fn done)
{
    struct http_work *w = mem_zalloc(sizeof *w);
    if (w == NULL) {
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
        return NULL;
    }
    w->job = (struct env_job){ .run = run_work, .done = on_work_done, .arg = w };
    w->server = x->conn->server;
    w->exchange = x;
    w->run = work;
    w->done = done;
    x->work = w;
    return w;
}

void http_work_start(struct http_work *w)
{
    w->server->jobs_running++;
    w->server->o.env->ops->job(w->server->o.env, &w->job);
}

void http_work_detach(struct http_exchange *x)
{
    if (x->work != NULL) {
        x->work->exchange = NULL;
        x->work = NULL;
    }
}
