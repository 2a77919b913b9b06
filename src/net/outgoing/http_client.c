/* Drives libcurl from the event loop. libcurl tells this module which sockets to watch and when its
 * next timeout is. When a socket is ready or the timeout expires, the event loop calls libcurl and
 * then collects the finished requests.
 *
 * Failures affect only their own request: a silent host causes a timeout, and an oversized response
 * aborts the transfer. libcurl resolves host names on its own threads. */
#include "net/outgoing/http_client.h"

#include <stdio.h>

#include "base/limits.h"
#include "base/list.h"
#include "base/mem.h"
#include "net/outgoing/http_transfer.h"

struct http_client {
    uv_loop_t *loop;
    struct env *env;
    const struct allowed_addresses *allowed;
    CURLM *multi;
    struct env_timer *timer;
    struct http_transfer *transfers;
    unsigned scripts; /* The number of open requests from scripts. */
    uint64_t next_id;
};

struct watched_socket {
    uv_poll_t poll;
    struct http_client *client;
    curl_socket_t socket;
    int events; /* The UV_READABLE and UV_WRITABLE bits that libcurl waits for. */
};

/* ---- Finishing requests ---------------------------------------------------------------------- */

/* Removes a transfer from the client and from libcurl, and frees it without calling its
 * callback. */
static void free_transfer(struct http_transfer *t)
{
    struct http_client *c = t->client;
    LIST_UNLINK(&c->transfers, t);
    /* Subtract 1 for a script's request. The node's own requests (t->own) were not counted. */
    c->scripts -= !t->own;
    (void)curl_multi_remove_handle(c->multi, t->easy);
    curl_easy_cleanup(t->easy);
    curl_url_cleanup(t->url);
    curl_slist_free_all(t->headers);
    buf_free(&t->head);
    buf_free(&t->body);
    mem_free(t);
}

/* Passes the result of a request to its callback, and frees the transfer. */
static void end_transfer(struct http_transfer *t, CURLcode rc)
{
    struct http_reply r;
    struct error e;
    transfer_result(t, rc, &r, &e);
    t->cb(t->arg, &r);
    free_transfer(t);
}

static void end_finished(struct http_client *c)
{
    int left;
    for (CURLMsg *m; (m = curl_multi_info_read(c->multi, &left)) != NULL;) {
        struct http_transfer *t = NULL;
        /* Copy the result, because `m` is freed together with its handle. */
        CURLcode rc = m->data.result;
        if (m->msg == CURLMSG_DONE &&
            curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, (char **)&t) == CURLE_OK) {
            end_transfer(t, rc);
        }
    }
}

/* ---- Sockets and the timer ------------------------------------------------------------------- */

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct watched_socket *w = poll->data;
    struct http_client *c = w->client;
    if (status < 0) {
        /* The socket has an error, such as a TCP reset, but may still hold a complete response.
         * Passing CURL_CSELECT_ERR would make libcurl discard that response. So report the socket
         * as readable and writable, and let libcurl find the error itself. */
        events = UV_READABLE | UV_WRITABLE;
        /* libuv stops polling after an error. Restart the polling, because libcurl may need several
         * calls before it finds the error. */
        (void)uv_poll_start(poll, w->events, on_poll);
    }
    int flags = ((events & UV_READABLE) != 0 ? CURL_CSELECT_IN : 0) |
                ((events & UV_WRITABLE) != 0 ? CURL_CSELECT_OUT : 0);
    int running;
    (void)curl_multi_socket_action(c->multi, w->socket, flags, &running);
    end_finished(c);
}

static void on_time(void *arg)
{
    struct http_client *c = arg;
    int running;
    (void)curl_multi_socket_action(c->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    end_finished(c);
}

/* Implements CURLMOPT_TIMERFUNCTION. A negative `after_ms` stops the timer. */
static int set_timer(CURLM *multi, long after_ms, void *arg)
{
    struct http_client *c = arg;
    (void)multi;
    if (after_ms < 0) {
        c->env->ops->timer_stop(c->timer);
    } else {
        c->env->ops->timer_start(c->timer, (uint64_t)after_ms);
    }
    return 0;
}

static void poll_closed(uv_handle_t *handle) { mem_free(handle->data); }

/* Creates the poll handle for one of libcurl's sockets. Returns NULL on failure. */
static struct watched_socket *watch_new(struct http_client *c, curl_socket_t s)
{
    struct watched_socket *w = mem_zalloc(sizeof *w);
    if (w == NULL || uv_poll_init_socket(c->loop, &w->poll, s) != 0) {
        mem_free(w);
        return NULL;
    }
    w->client = c;
    w->socket = s;
    w->poll.data = w;
    (void)curl_multi_assign(c->multi, s, w);
    return w;
}

/* Implements CURLMOPT_SOCKETFUNCTION by starting, changing or stopping the polling of a socket.
 * `watcher` is the socket's struct watched_socket, or NULL if the socket has none yet. */
static int watch_socket(CURL *easy, curl_socket_t s, int what, void *arg, void *watcher)
{
    struct http_client *c = arg;
    struct watched_socket *w = watcher;
    (void)easy;
    if (what == CURL_POLL_REMOVE) {
        if (w != NULL) {
            (void)uv_poll_stop(&w->poll);
            uv_close((uv_handle_t *)&w->poll, poll_closed);
            (void)curl_multi_assign(c->multi, s, NULL);
        }
        return 0;
    }
    w = w != NULL ? w : watch_new(c, s);
    if (w == NULL) {
        return -1; /* This makes libcurl abort all running transfers. */
    }
    w->events =
        (what != CURL_POLL_OUT ? UV_READABLE : 0) | (what != CURL_POLL_IN ? UV_WRITABLE : 0);
    return uv_poll_start(&w->poll, w->events, on_poll) == 0 ? 0 : -1;
}

/* ---- Starting requests ----------------------------------------------------------------------- */

/* Returns ERR_BUSY for a script's request if scripts already have too many open requests. Requests
 * from the node itself or from a plugin (call->own) are not limited. */
static int check_call(const struct http_client *c, const struct http_call *call, struct error *e)
{
    if (!call->own && c->scripts >= OUTGOING_CALLS_MAX) {
        (void)error_set(e, ERR_BUSY, "scripts already have %d open requests", OUTGOING_CALLS_MAX);
        error_hint(e, "wait for a response before sending another");
        return ERR_BUSY;
    }
    return 0;
}

/* Starts a transfer. Takes ownership of `url`, even on failure. `ca_file` is the file of trusted CA
 * certificates for this URL, or NULL. */
static int begin_transfer(struct http_client *c, const struct http_call *call, CURLU *url,
                          const char *ca_file, struct http_transfer **out, struct error *e)
{
    struct http_transfer *t = mem_zalloc(sizeof *t);
    if (t == NULL) {
        curl_url_cleanup(url);
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    t->client = c;
    t->url = url;
    t->own = call->own;
    t->cb = call->cb;
    t->arg = call->arg;
    t->id = ++c->next_id;
    (void)snprintf(t->name, sizeof t->name, "%s %s", call->method, call->url);
    LIST_PUSH(&c->transfers, t);
    /* Add 1 for a script's request. The node's own requests (t->own) are not counted. */
    c->scripts += !t->own;
    t->easy = curl_easy_init();
    int code = t->easy != NULL ? transfer_prepare(t, call, ca_file, e)
                               : error_set(e, ERR_NOMEM, "out of memory");
    if (code == 0) {
        code = curl_multi_add_handle(c->multi, t->easy) == CURLM_OK
                   ? 0
                   : error_set(e, ERR_INTERNAL, "%s: cannot start the request", t->name);
    }
    if (code != 0) {
        free_transfer(t);
        return code;
    }
    *out = t;
    return 0;
}

int http_client_call(struct http_client *c, const struct http_call *call, uint64_t *id,
                     struct error *e)
{
    CURLU *url = NULL;
    const char *ca_file = NULL;
    struct http_transfer *t = NULL;
    int code = check_call(c, call, e);
    code = code != 0 ? code : allowed_find(c->allowed, call->url, &url, &ca_file, e);
    code = code != 0 ? code : begin_transfer(c, call, url, ca_file, &t, e);
    if (t != NULL) {
        *id = t->id;
    }
    return code;
}

void http_client_cancel(struct http_client *c, uint64_t id)
{
    for (struct http_transfer *t = c->transfers; t != NULL; t = t->next) {
        if (t->id == id) {
            free_transfer(t);
            return;
        }
    }
}

int http_client_new(uv_loop_t *loop, struct env *env, const struct allowed_addresses *allowed,
                    struct http_client **out, struct error *e)
{
    struct http_client *c = mem_zalloc(sizeof *c);
    if (c == NULL || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        mem_free(c);
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    *c = (struct http_client){ .loop = loop, .env = env, .allowed = allowed };
    c->timer = env->ops->timer_new(env, on_time, c);
    c->multi = curl_multi_init();
    if (c->timer == NULL || c->multi == NULL) {
        http_client_free(c);
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    (void)curl_multi_setopt(c->multi, CURLMOPT_SOCKETFUNCTION, watch_socket);
    (void)curl_multi_setopt(c->multi, CURLMOPT_SOCKETDATA, c);
    (void)curl_multi_setopt(c->multi, CURLMOPT_TIMERFUNCTION, set_timer);
    (void)curl_multi_setopt(c->multi, CURLMOPT_TIMERDATA, c);
    (void)curl_multi_setopt(c->multi, CURLMOPT_MAXCONNECTS, (long)OUTGOING_IDLE_MAX);
    *out = c;
    return 0;
}

void http_client_free(struct http_client *c)
{
    if (c == NULL) {
        return;
    }
    struct error e;
    (void)error_set(&e, ERR_CANCELED, "the node is stopping");
    while (c->transfers != NULL) {
        struct http_transfer *t = c->transfers;
        t->cb(t->arg, &(struct http_reply){ .code = e.code, .error = &e, .reason = e.message });
        free_transfer(t);
    }
    if (c->multi != NULL) {
        (void)curl_multi_cleanup(c->multi);
    }
    if (c->timer != NULL) {
        c->env->ops->timer_free(c->timer);
    }
    curl_global_cleanup();
    mem_free(c);
}
