/* Runs slow work for a response, such as reading a file or compressing a large text, on a
 * background thread. The exchange may be freed before the job finishes. The server waits for all
 * jobs before it closes. */
#include "base/mem.h"
#include "net/http/connection/http_conn.h"

static void run(struct env_job *job)
{
    struct http_work *w = job->arg;
    w->run(w);
}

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
    h->o.env->ops->defer(h->o.env, &h->end);
}

struct http_work *http_work_new(struct http_exchange *x, http_work_fn work, http_work_done_fn done)
{
    struct http_work *w = mem_zalloc(sizeof *w);
    if (w == NULL) {
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
        return NULL;
    }
    w->job = (struct env_job){ .run = run, .done = on_work_done, .arg = w };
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
