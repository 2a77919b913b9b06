/* Starts and stops the HTTP server, and checks every connection for timeouts once per second. */
#include "base/assert.h"
#include "base/mem.h"
#include "base/program.h"
#include "net/http/http_routes.h"

#define LOG_MODULE "http"
#include "base/log.h"

#define SWEEP_MS 1000

size_t http_connections(const struct http *h) { return h->count; }

static void on_sweep(void *arg)
{
    struct http *h = arg;
    uint64_t now = h->o.env->ops->mono_ms(h->o.env);
    for (struct http_conn *c = h->conns; c != NULL; c = c->next) {
        if (!c->closing) {
            http_conn_sweep(c, now);
        }
    }
    paging_drop(h, now);
    h->o.env->ops->timer_start(h->sweep, SWEEP_MS);
}

static void on_exchange_cleanup(struct http_exchange *x)
{
    http_batch_free(x);
    http_stream_free(x);
    http_work_detach(x);
    plugin_release(x);
    if (x->visit != NULL) {
        this_program.http->release(x);
    }
}

static void close_additions(struct http *h)
{
    if (h->added != NULL) {
        this_program.http->close(h);
    }
}

static void free_server(struct http *h)
{
    void (*cb)(void *) = h->cb;
    void *arg = h->arg;
    exchanges_free_spare(h);
    capacity_free(h);
    http_streams_free(h);
    close_additions(h);
    limiter_free(h->limiter);
    mem_free(h->proxies);
    buf_free(&h->route_text);
    response_cache_free(&h->openapi);
    mem_free(h);
    if (cb != NULL) {
        cb(arg);
    }
}

/* Runs after a connection or a background job has ended. Completes http_drain() or http_close() if
 * nothing is left to wait for. */
static void on_end(void *arg)
{
    struct http *h = arg;
    if (h->count > 0) {
        return;
    }
    if (h->drained != NULL) {
        void (*cb)(void *) = h->drained;
        h->drained = NULL;
        cb(h->drain_arg); /* cb may call http_close(), which schedules this function again. */
    } else if (h->closing && h->login_jobs.first == NULL && h->jobs_running == 0) {
        free_server(h);
    }
}

static void set_guest_limits(struct http *h, const struct config_guest_limits *limits)
{
    h->guest_limits = *limits;
    limiter_set_limits(h->limiter, (uint64_t[QUOTAS_COUNT]){
                                       [QUOTA_CHANGES] = limits->changes,
                                       [QUOTA_HOLDS] = limits->holds,
                                       [QUOTA_SEATS] = limits->seats,
                                       [QUOTA_CODES] = limits->codes,
                                       [QUOTA_STREAMS] = limits->streams,
                                       [QUOTA_BOOKED] = limits->booked,
                                       [QUOTA_MAILS] = limits->mails,
                                   });
}

int http_new(const struct http_options *o, struct http **out, struct error *e)
{
    struct proxies *proxies = NULL;
    int rc = proxies_new(o->web, &proxies, e);
    if (rc != 0) {
        return rc;
    }
    uint64_t seed;
    o->env->ops->random(o->env, &seed, sizeof seed);
    struct limiter *limiter = limiter_new(seed);
    struct http *h = limiter != NULL ? mem_zalloc(sizeof *h) : NULL;
    if (h != NULL) {
        h->o = *o;
        h->proxies = proxies;
        h->limiter = limiter;
        h->sweep = o->env->ops->timer_new(o->env, on_sweep, h);
    }
    if (h == NULL || h->sweep == NULL ||
        (this_program.http != NULL && !this_program.http->open(h)) || !capacity_new(h)) {
        if (h != NULL && h->sweep != NULL) {
            close_additions(h);
            o->env->ops->timer_free(h->sweep);
        }
        mem_free(h);
        mem_free(proxies);
        limiter_free(limiter);
        return error_set(e, ERR_NOMEM, "http: out of memory");
    }
    if (o->web != NULL) {
        set_guest_limits(h, &o->web->guest_limits);
    }
    h->openapi.slots = 2; /* Versions 3.1 and 3.2. */
    h->exchange_cleanup = on_exchange_cleanup;
    h->end = (struct env_defer){ .cb = on_end, .arg = h };
    o->env->ops->timer_start(h->sweep, SWEEP_MS);
    *out = h;
    return 0;
}

static bool has_retired_stream(const struct http_conn *c)
{
    for (const struct http_exchange *x = c->pipeline.first; x != NULL; x = x->next) {
        if ((x->stream != NULL || x->route_streams) &&
            access_is_retired(c->server->o.access, &x->user)) {
            return true;
        }
    }
    return false;
}

size_t http_reload(struct http *h, const struct config_guest_limits *limits)
{
    size_t closed = 0;
    set_guest_limits(h, limits);
    for (struct http_conn *c = h->conns; c != NULL; c = c->next) {
        if (!c->closing && has_retired_stream(c)) {
            http_conn_kill(c);
            closed++;
        }
    }
    return closed;
}

void http_drain(struct http *h, void (*cb)(void *arg), void *arg)
{
    h->draining = true;
    h->drained = cb;
    h->drain_arg = arg;
    for (struct http_conn *c = h->conns; c != NULL; c = c->next) {
        http_conn_stop(c);
    }
    h->o.env->ops->defer(h->o.env, &h->end);
}

void http_close(struct http *h, void (*cb)(void *arg), void *arg)
{
    ASSERT(!h->closing);
    h->closing = true;
    h->drained = NULL;
    h->cb = cb;
    h->arg = arg;
    h->o.env->ops->timer_free(h->sweep);
    /* Free all cached pages, by passing a current time at which all have expired. */
    paging_drop(h, UINT64_MAX);
    for (struct http_conn *c = h->conns; c != NULL; c = c->next) {
        http_conn_kill(c);
    }
    h->o.env->ops->defer(h->o.env, &h->end);
}
