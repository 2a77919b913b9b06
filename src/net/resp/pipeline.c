/* Keeps a connection's requests in order, so that their responses are sent in the same order
 * (invariant N1 in conn.h). Freed requests are pooled together with their buffers, so a busy node
 * does not allocate for each request. */
#include "base/assert.h"
#include "base/mem.h"
#include "net/resp/conn.h"

#define SPARE_MAX       8192
#define SPARE_BYTES_MAX 4096 /* Larger buffers are freed instead of pooled. */

struct resp_request *request_new(struct resp *r)
{
    struct resp_request *req = r->spare;
    if (req != NULL) {
        r->spare = req->next;
        r->spare_count--;
    } else {
        req = mem_zalloc(sizeof *req);
        if (req == NULL) {
            return NULL;
        }
    }
    req->next = NULL;
    req->conn = NULL;
    req->argc = 0;
    req->state = REQUEST_DONE;
    req->part = req->push = req->write = false;
    req->request.impl = NULL;
    req->request.output = NULL;
    return req;
}

void request_free(struct resp *r, struct resp_request *req)
{
    if (r->closing || r->spare_count >= SPARE_MAX) {
        buf_free(&req->arg_bytes);
        buf_free(&req->response);
        mem_free(req->argv);
        mem_free(req);
        return;
    }
    req->state = REQUEST_DONE;
    req->conn = NULL;
    buf_recycle(&req->arg_bytes, SPARE_BYTES_MAX);
    buf_recycle(&req->response, SPARE_BYTES_MAX);
    if (req->argv_cap * sizeof *req->argv > SPARE_BYTES_MAX) {
        mem_free(req->argv);
        req->argv = NULL;
        req->argv_cap = 0;
    }
    req->next = r->spare;
    r->spare = req;
    r->spare_count++;
}

void requests_free(struct resp *r, struct resp_request *list)
{
    while (list != NULL) {
        struct resp_request *req = list;
        list = req->next;
        request_free(r, req);
    }
}

void request_swap_args(struct resp_request *a, struct resp_request *b)
{
    struct resp_request old = *a;
    a->argv = b->argv;
    a->argc = b->argc;
    a->argv_cap = b->argv_cap;
    a->arg_bytes = b->arg_bytes;
    b->argv = old.argv;
    b->argc = old.argc;
    b->argv_cap = old.argv_cap;
    b->arg_bytes = old.arg_bytes;
}

void request_append(struct resp_conn *c, struct resp_request *req)
{
    if (c->postponed.len > 0) {
        push_write_postponed(c);
    }
    req->conn = c;
    QUEUE_PUSH(&c->requests, req, next);
    c->pending++;
    c->appended++;
    req->counted = req->arg_bytes.len;
    c->pending_bytes += req->counted;
}

struct buf *resp_output(struct resp_request *req)
{
    return req->conn->requests.first == req ? &req->conn->out : &req->response;
}

void resp_complete(struct resp_request *req)
{
    struct resp_conn *c = req->conn;
    req->state = REQUEST_DONE;
    /* `part` is true for one of the commands inside an EXEC or BATCH. */
    if (req->part) {
        c->parts_running--;
    }
    if (c->requests.first == req) {
        resp_collect_responses(c); /* This frees req. */
    }
    resp_conn_schedule_flush(c);
}

void resp_collect_responses(struct resp_conn *c)
{
    while (c->requests.first != NULL) {
        struct resp_request *req = c->requests.first;
        if (req->response.failed) {
            c->out.failed = true;
        }
        buf_put(&c->out, req->response.data, req->response.len);
        /* The bytes of a pub/sub message now count as buffered output instead of as queued. */
        if (req->push) {
            c->pushed_queued -= req->response.len;
            c->pushed_out += req->response.len;
        }
        buf_clear(&req->response);
        if (req->state != REQUEST_DONE) {
            return;
        }
        QUEUE_POP(&c->requests, next);
        ASSERT(c->pending > 0);
        c->pending--;
        c->collected++;
        c->pending_bytes -= req->counted;
        request_free(c->server, req);
    }
}
