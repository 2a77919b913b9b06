/* Keeps a connection's requests in order, so that their responses are sent in the same order
 * (invariant N1 in conn.h). Freed requests are pooled together with their buffers, so a busy node
 * does not allocate for each request. */
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "net/resp/conn.h"

#define SPARE_MAX       8192
#define SPARE_BYTES_MAX 4096 /* Larger buffers are freed instead of pooled. */

struct resp_request *request_new(struct resp *r)
{
    struct resp_request *x = r->spare;
    if (x != NULL) {
        r->spare = x->next;
        r->spare_count--;
    } else {
        x = mem_zalloc(sizeof *x);
        if (x == NULL) {
            return NULL;
        }
    }
    x->next = NULL;
    x->conn = NULL;
    x->argc = 0;
    x->state = REQUEST_DONE;
    x->part = x->push = x->write = false;
    x->request.impl = NULL;
    x->request.output = NULL;
    return x;
}

void request_free(struct resp *r, struct resp_request *x)
{
    if (r->closing || r->spare_count >= SPARE_MAX) {
        buf_free(&x->words);
        buf_free(&x->answer);
        mem_free(x->argv);
        mem_free(x);
        return;
    }
    x->state = REQUEST_DONE;
    x->conn = NULL;
    buf_recycle(&x->words, SPARE_BYTES_MAX);
    buf_recycle(&x->answer, SPARE_BYTES_MAX);
    if (x->argv_cap * sizeof *x->argv > SPARE_BYTES_MAX) {
        mem_free(x->argv);
        x->argv = NULL;
        x->argv_cap = 0;
    }
    x->next = r->spare;
    r->spare = x;
    r->spare_count++;
}

void requests_free(struct resp *r, struct resp_request *list)
{
    while (list != NULL) {
        struct resp_request *x = list;
        list = x->next;
        request_free(r, x);
    }
}

void request_swap_words(struct resp_request *a, struct resp_request *b)
{
    struct resp_request old = *a;
    a->argv = b->argv;
    a->argc = b->argc;
    a->argv_cap = b->argv_cap;
    a->words = b->words;
    b->argv = old.argv;
    b->argc = old.argc;
    b->argv_cap = old.argv_cap;
    b->words = old.words;
}

void request_append(struct resp_conn *c, struct resp_request *x)
{
    x->conn = c;
    x->next = NULL;
    if (c->tail != NULL) {
        c->tail->next = x;
    } else {
        c->head = x;
    }
    c->tail = x;
    c->owed++;
    c->appended++;
    x->counted = x->words.len;
    c->owed_bytes += x->counted;
}

struct buf *answer_out(struct resp_request *x)
{
    return x->conn->head == x ? &x->conn->out : &x->answer;
}

void answer_done(struct resp_request *x)
{
    struct resp_conn *c = x->conn;
    x->state = REQUEST_DONE;
    if (x->part) {
        c->parts_open--;
    }
    if (c->head == x) {
        answers_collect(c); /* This frees x. */
    }
    resp_conn_touch(c);
}

void answers_collect(struct resp_conn *c)
{
    while (c->head != NULL) {
        struct resp_request *x = c->head;
        if (x->answer.failed) {
            c->out.failed = true;
        }
        buf_put(&c->out, x->answer.data, x->answer.len);
        if (x->push) {
            c->pushed_behind -= x->answer.len;
            c->pushed_out += x->answer.len;
        }
        buf_clear(&x->answer);
        if (x->state != REQUEST_DONE) {
            return;
        }
        c->head = x->next;
        if (c->head == NULL) {
            c->tail = NULL;
        }
        ASSERT(c->owed > 0);
        c->owed--;
        c->collected++;
        c->owed_bytes -= x->counted;
        request_free(c->server, x);
    }
}
