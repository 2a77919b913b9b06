/* Opens outgoing TCP connections for the libuv env. The host name is resolved off the event loop.
 * Then each address is tried in turn with its own timeout, so that an unreachable IPv6 address does
 * not hide a working IPv4 address. */
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <unistd.h>

#define LOG_MODULE "net"
#include "base/address.h"
#include "base/assert.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "raftio/env_uv/env_uv_impl.h"

struct connecting {
    struct env_uv *u;
    env_connect_cb cb; /* The caller's callback. It is set to NULL once it has been called. */
    void *arg;
    uv_getaddrinfo_t lookup;
    /* Limits the duration of the name lookup or of the current connection attempt. env_uv_connect()
     * also uses this timer, with a delay of 0, to report its own errors from the event loop. */
    uv_timer_t timer;
    struct addrinfo *addresses,
        *next_address;         /* The resolved addresses, and the next one to try. */
    struct env_stream *stream; /* Stream of the current attempt. */
    int status;                /* Error code of the last failure. */
    bool resolving;
    char address[256], host[256], port[ADDRESS_PORT_BYTES];
    bool tried_fallback; /* The host name from address_fallback() has been tried. */
};

/* Frees c, unless a libuv request or handle still points to it. */
static void connect_release(struct connecting *c);

static void connect_timer_closed(uv_handle_t *h)
{
    struct connecting *c = h->data;
    c->timer.data = NULL; /* Tells connect_release() that the timer has closed. */
    connect_release(c);
}

/* Frees a connection request once its name lookup has finished and its timer has closed. */
static void connect_release(struct connecting *c)
{
    /* timer.data is set to NULL once the timer has closed. */
    if (c->resolving || c->timer.data != NULL) {
        return;
    }
    if (c->addresses != NULL) {
        uv_freeaddrinfo(c->addresses);
    }
    mem_free(c);
}

/* Calls the connect callback with the outcome, unless it has already been called. */
static void connect_report(struct connecting *c, int status, struct env_stream *s)
{
    env_connect_cb cb = c->cb;
    if (cb == NULL) {
        return;
    }
    c->cb = NULL;
    uv_close((uv_handle_t *)&c->timer, connect_timer_closed);
    cb(c->arg, status, s);
}

static void connect_next(struct connecting *c);

/* Records why connecting to one address failed, and closes that socket. `rc` is a libuv error. */
static void attempt_failed(struct connecting *c, int rc)
{
    log_debug("connect to %s: %s", c->address, uv_strerror(rc));
    c->status = rc == UV_ENOMEM ? ERR_NOMEM : ERR_IO;
    if (c->stream != NULL) {
        /* The stream was never started, so it is freed without a callback. */
        env_uv_stream_close_with(c->stream, 0);
        c->stream = NULL;
    }
}

/* Passes the new connection to the caller's callback if a non-blocking connect() has succeeded, and
 * otherwise tries the next address. */
static void attempt_done(uv_poll_t *h, int status, int events)
{
    struct env_stream *s = h->data;
    struct connecting *c = s->arg;
    int error = 0;
    socklen_t len = sizeof error;
    (void)events;
    (void)uv_poll_stop(h);
    if (getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &error, &len) != 0) {
        error = errno;
    }
    if (error == 0 && status == 0) {
        connect_report(c, 0, s);
        return;
    }
    attempt_failed(c, error != 0 ? -error : status);
    connect_next(c);
}

/* Starts a non-blocking connect to one address. Returns 0 or a libuv error code. */
static int attempt_start(struct connecting *c, const struct addrinfo *a)
{
    int fd = socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -errno;
    }
    int rc = env_uv_stream_new(c->u, fd, &c->stream);
    if (rc != 0) {
        (void)close(fd);
        return rc;
    }
    c->stream->outgoing = true;
    c->stream->arg = c;
    /* After EINPROGRESS or EINTR, the kernel continues to connect in the background. */
    if (connect(fd, a->ai_addr, a->ai_addrlen) != 0 && errno != EINPROGRESS && errno != EINTR) {
        return -errno;
    }
    return uv_poll_start(&c->stream->poll, UV_WRITABLE, attempt_done);
}

/* Called when the timer of a connection request expires. If a connection attempt is in progress,
 * that attempt has timed out, and the next address is tried. Otherwise the request fails, because
 * the address is invalid, or the name lookup could not be started or has timed out. */
static void connect_expired(uv_timer_t *t)
{
    struct connecting *c = t->data;
    if (c->stream != NULL) {
        attempt_failed(c, UV_ETIMEDOUT);
        connect_next(c);
        return;
    }
    /* c->status is still 0 if the name lookup has timed out. */
    connect_report(c, c->status != 0 ? c->status : ERR_IO, NULL);
}

/* Starts or restarts the request's timer, so that connect_expired() runs in `after_ms`
 * milliseconds. */
static void start_timeout(struct connecting *c, uint64_t after_ms)
{
    uv_update_time(c->u->loop);
    int rc = uv_timer_start(&c->timer, connect_expired, after_ms, 0);
    ASSERT(rc == 0);
}

/* Tries the next address, or reports the last failure if no address is left. */
static void connect_next(struct connecting *c)
{
    while (c->next_address != NULL) {
        struct addrinfo *a = c->next_address;
        c->next_address = a->ai_next;
        int rc = attempt_start(c, a);
        if (rc == 0) {
            start_timeout(c, CONNECT_TIMEOUT_MS);
            return;
        }
        attempt_failed(c, rc);
    }
    connect_report(c, c->status, NULL);
}

static void lookup_done(uv_getaddrinfo_t *req, int rc, struct addrinfo *res);

/* Starts resolving the host name. Returns 0 or a libuv error. */
static int start_lookup(struct connecting *c, const char *host)
{
    struct addrinfo hints = { .ai_family = AF_UNSPEC,
                              .ai_socktype = SOCK_STREAM,
                              .ai_flags = AI_NUMERICSERV };
    c->lookup.data = c;
    int rc = uv_getaddrinfo(c->u->loop, &c->lookup, lookup_done, host, c->port, &hints);
    c->resolving = rc == 0;
    return rc;
}

/* Starts connecting to the resolved addresses. If the lookup failed and address_fallback() knows an
 * alternative for the host name, it looks up the alternative instead. */
static void lookup_done(uv_getaddrinfo_t *req, int rc, struct addrinfo *res)
{
    struct connecting *c = req->data;
    c->resolving = false;
    c->addresses = res;
    if (c->cb == NULL) { /* The request has already timed out. */
        connect_release(c);
        return;
    }
    const char *fallback_host = c->tried_fallback ? NULL : address_fallback(c->host);
    if (rc != 0 && fallback_host != NULL) {
        c->tried_fallback = true;
        rc = start_lookup(c, fallback_host);
        if (rc == 0) {
            return;
        }
    }
    if (rc != 0) {
        log_debug("cannot resolve %s: %s", c->address, uv_strerror(rc));
        connect_report(c, ERR_NOTFOUND, NULL);
        return;
    }
    c->next_address = res;
    c->status = ERR_NOTFOUND; /* This is the result if there is no address to try. */
    connect_next(c);
}

void env_uv_connect(struct env *env, const char *address, env_connect_cb cb, void *arg)
{
    struct env_uv *u = (struct env_uv *)env;
    struct connecting *c = mem_must_alloc(sizeof *c);
    *c = (struct connecting){ .u = u, .cb = cb, .arg = arg };
    int rc = uv_timer_init(u->loop, &c->timer);
    ASSERT(rc == 0);
    c->timer.data = c;
    (void)snprintf(c->address, sizeof c->address, "%s", address);

    if (address_split(address, c->host, sizeof c->host, c->port) == 0) {
        c->status = ERR_BADARG;
        /* The address is invalid. Report the error through a timer with no delay, because the
         * callback must not run inside this call. */
        start_timeout(c, 0);
        return;
    }
    rc = start_lookup(c, c->host);
    if (rc != 0) {
        log_debug("cannot resolve %s: %s", c->address, uv_strerror(rc));
        c->status = ERR_NOTFOUND;
        start_timeout(c, 0);
        return;
    }
    start_timeout(c, LOOKUP_TIMEOUT_MS);
}
