/* Passes a connection to the RESP server, the HTTP server or the cluster once its protocol is
 * known. A plain connection is passed as a descriptor. A TLS connection is passed as a stream,
 * after protocol detection on its first decrypted bytes. A rejected client gets an error in its own
 * protocol and is disconnected. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "net/listener_impl.h"
#include "raftio/env_uv/env_uv.h"

/* A client connection that is about to be accepted or rejected. */
struct visitor {
    int fd;                 /* The socket of a plain connection. */
    struct env_stream *tls; /* The stream of a TLS connection, or NULL for a plain one. */
    bool web;
    struct http_peer peer;
};

/* ---- Rejecting connections ---- */

/* Sends `text` and closes the connection. Unread input is discarded first, because otherwise the
 * kernel would send a TCP reset and the client would lose the text. */
static void say_and_close(const struct visitor *v, const char *text)
{
    if (v->tls != NULL) {
        tls_refuse(v->tls, text);
        return;
    }
    char trash[4096];
    for (int i = 0; i < 16 && recv(v->fd, trash, sizeof trash, MSG_DONTWAIT) > 0; i++) {
    }
    ssize_t n = send(v->fd, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL);
    (void)n;
    (void)shutdown(v->fd, SHUT_WR);
    (void)close(v->fd);
}

/* Sends a plain-text HTTP error response and closes the connection. */
static void say_by_http(const struct visitor *v, const char *status, const char *text)
{
    char answer[1024];
    (void)snprintf(answer, sizeof answer,
                   "HTTP/1.1 %s\r\nContent-Type: text/plain; charset=utf-8\r\n"
                   "Content-Length: %zu\r\nConnection: close\r\n\r\n%s\n",
                   status, strlen(text) + 1, text);
    say_and_close(v, answer);
}

static void say_where_http_is(const struct listener *l, const struct visitor *v)
{
    char text[ADDRESS_BYTES_MAX + 100];
    if (l->http != NULL) {
        (void)snprintf(text, sizeof text, "HTTP is served at http%s://%s",
                       l->o.tls != NULL ? "s" : "", l->o.web_address);
        say_by_http(v, "421 Misdirected Request", text);
    } else {
        say_by_http(v, "501 Not Implemented",
                    "this node serves no HTTP; add web = { listen = \"localhost:8000\" } to its "
                    "profile");
    }
}

void listener_refuse_peer(int fd, bool web, const char *text)
{
    const struct visitor v = { .fd = fd };
    char line[400];
    (void)snprintf(line, sizeof line, "-NOPERM %s\r\n", text);
    if (web) {
        say_by_http(&v, "403 Forbidden", text);
    } else {
        say_and_close(&v, line);
    }
}

/* ---- Descriptors --------------------------------------------------------------- */

void listener_log_few(struct listener *l)
{
    if (log_allowed(&l->full, uv_now(l->o.loop), 10000)) {
        log_warn("few file descriptors are left: connections are refused (raise `ulimit -n`)");
    }
}

static void say_few(const struct visitor *v)
{
    say_and_close(v, "-BUSY this node has few file descriptors left; close some connections, or "
                     "raise its `ulimit -n`\r\n");
}

void listener_refuse_few(int fd) { say_few(&(struct visitor){ .fd = fd }); }

size_t listener_descriptors(int fd, size_t *kept)
{
    struct rlimit limit;
    size_t all = SIZE_MAX;
    int next = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < SIZE_MAX) {
        all = (size_t)limit.rlim_cur;
    }
    *kept = all / 4 < DESCRIPTORS_KEPT ? all / 4 : DESCRIPTORS_KEPT;
    if (next < 0) {
        return 0;
    }
    (void)close(next);
    return all > (size_t)next ? all - (size_t)next : 0;
}

/* Returns true if enough file descriptors are left for another client. Closes a pending connection
 * if that is needed to free one. */
static bool room_for_client(struct listener *l, const struct visitor *v)
{
    int any = v->tls != NULL ? l->spare_fd : v->fd;
    size_t kept = 0, left = listener_descriptors(any, &kept);
    if (left + l->silent_count < kept) {
        listener_log_few(l);
        return false;
    }
    if (left < kept && l->oldest != NULL) {
        listener_end_silence(l->oldest, SNIFF_MORE);
    }
    return true;
}

/* ---- Dispatching ---- */

static void pass_to_cluster(struct listener *l, int fd)
{
    struct env_stream *stream;
    struct error e;
    error_clear(&e);
    if (l->o.cluster == NULL || env_uv_adopt(l->o.env, fd, &stream, &e) != 0) {
        (void)close(fd);
        return;
    }
    cluster_accept(l->o.cluster, stream);
}

static void pass_to_resp(struct listener *l, const struct visitor *v)
{
    struct env_stream *stream;
    struct error e;
    error_clear(&e);
    if (resp_connections(l->resp) >= CONNECTIONS_MAX) {
        say_and_close(v, "-BUSY too many connections; close some and try again\r\n");
        return;
    }
    if (!room_for_client(l, v)) {
        say_few(v);
        return;
    }
    if (v->tls != NULL) {
        resp_accept(l->resp, tls_env(l->o.tls), v->tls);
    } else if (env_uv_adopt(l->o.env, v->fd, &stream, &e) == 0) {
        resp_accept(l->resp, l->o.env, stream);
    } else {
        (void)close(v->fd);
    }
}

static void pass_to_http(struct listener *l, const struct visitor *v)
{
    struct env_stream *stream = v->tls;
    struct error e;
    error_clear(&e);
    if (http_connections(l->http) >= CONNECTIONS_MAX || !room_for_client(l, v)) {
        say_by_http(v, "503 Service Unavailable", "too many connections; try again");
        return;
    }
    if (stream == NULL && env_uv_adopt(l->o.env, v->fd, &stream, &e) != 0) {
        (void)close(v->fd);
        return;
    }
    if (v->tls == NULL && l->o.tls != NULL) {
        stream = tls_plain(l->o.tls, stream);
    }
    if (stream != NULL) {
        http_accept(l->http, stream, &v->peer);
    }
}

static void pass_client(struct listener *l, const struct visitor *v, enum sniff verdict)
{
    if (v->web) {
        pass_to_http(l, v);
    } else if (verdict == SNIFF_HTTP) {
        say_where_http_is(l, v);
    } else {
        pass_to_resp(l, v);
    }
}

/* ---- TLS ------------------------------------------------------------------------- */

static bool on_tls_first(void *arg, struct env_stream *s, struct tls_origin from,
                         const uint8_t *bytes, size_t len)
{
    struct listener *l = arg;
    struct visitor v = { .fd = -1, .tls = s, .web = from.web };
    size_t need = 0;
    enum sniff verdict = from.web ? SNIFF_HTTP : sniff(bytes, len, &need);
    if (verdict == SNIFF_MORE) {
        return false;
    }
    v.peer = (struct http_peer){ .local = from.local, .secure = true };
    memcpy(v.peer.address, from.address, sizeof from.address);
    if (verdict == SNIFF_PEER) {
        say_and_close(&v, "-BADARG links between nodes have an encryption of their own\r\n");
    } else {
        pass_client(l, &v, verdict);
    }
    return true;
}

static void pass_to_tls(struct listener *l, const struct silent *x)
{
    struct env_stream *stream;
    struct error e;
    struct tls_origin from = { .web = x->web, .local = x->peer.local };
    memcpy(from.address, x->peer.address, sizeof from.address);
    if (l->o.tls == NULL) {
        say_and_close(&(struct visitor){ .fd = x->fd },
                      "-BADARG this node does not speak TLS; connect without it, or give its "
                      "profile `tls`\r\n");
    } else if (env_uv_adopt(l->o.env, x->fd, &stream, &e) != 0) {
        (void)close(x->fd);
    } else {
        tls_accept(l->o.tls, stream, from, on_tls_first, l);
    }
}

/* Returns true if this client may connect without TLS. */
static bool may_be_plain(const struct listener *l, const struct silent *x)
{
    return l->o.tls == NULL || l->o.plain == PLAIN_FROM_ALL ||
           (l->o.plain == PLAIN_FROM_HERE && x->here);
}

static void refuse_plain(struct listener *l, const struct silent *x)
{
    char text[ADDRESS_BYTES_MAX + 100];
    if (x->web || x->verdict == SNIFF_HTTP) {
        (void)snprintf(text, sizeof text, "HTTP is served with TLS only: https://%s",
                       l->o.web_address != NULL ? l->o.web_address : l->o.address);
        say_by_http(&(struct visitor){ .fd = x->fd }, "403 Forbidden", text);
    } else {
        say_and_close(&(struct visitor){ .fd = x->fd },
                      "-NOPERM this node is reached with TLS only: rediss://, redis-cli --tls\r\n");
    }
}

void listener_pass(struct listener *l, const struct silent *x)
{
    const struct visitor v = { .fd = x->fd, .web = x->web, .peer = x->peer };
    switch (x->verdict) {
    case SNIFF_MORE: (void)close(x->fd); break;
    case SNIFF_PEER: pass_to_cluster(l, x->fd); break;
    case SNIFF_TLS: pass_to_tls(l, x); break;
    case SNIFF_HTTP:
    case SNIFF_RESP:
        if (may_be_plain(l, x)) {
            pass_client(l, &v, x->verdict);
        } else {
            refuse_plain(l, x);
        }
        break;
    }
}
