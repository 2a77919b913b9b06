/* Passes a connection to the RESP server, the HTTP server or the cluster once its protocol is
 * known. A plain connection is passed as a descriptor. A TLS connection is passed as a stream,
 * after protocol detection on its first decrypted bytes. A rejected client gets an error in its own
 * protocol and is disconnected. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "net/listener_impl.h"
#include "raftio/env_uv/env_uv.h"

/* A client connection that is about to be accepted or rejected. */
struct new_client {
    int fd;                 /* The socket of a plain connection. */
    struct env_stream *tls; /* The stream of a TLS connection, or NULL for a plain one. */
    bool web;
    struct http_peer peer;
};

/* ---- Rejecting connections ------------------------------------------------------------------- */

/* Sends `text` and closes the connection. Unread input is discarded first, because otherwise the
 * kernel would send a TCP reset and the client would lose the text. */
static void send_and_close(const struct new_client *client, const char *text)
{
    if (client->tls != NULL) {
        tls_reject(client->tls, text);
        return;
    }
    char discarded[4096];
    /* Discard at most 16 buffers, so that a client that keeps sending cannot stall the node. */
    for (int i = 0; i < 16 && recv(client->fd, discarded, sizeof discarded, MSG_DONTWAIT) > 0;
         i++) {
    }
    ssize_t n = send(client->fd, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL);
    (void)n;
    (void)shutdown(client->fd, SHUT_WR);
    (void)close(client->fd);
}

/* Sends a plain-text HTTP error response with the body `text`, and closes the connection. `status`
 * is a string such as "403 Forbidden". Extra header lines may be appended to `status`, each
 * preceded by CR LF. */
static void send_http_error(const struct new_client *client, const char *status, const char *text)
{
    char response[1024];
    (void)snprintf(response, sizeof response,
                   "HTTP/1.1 %s\r\nContent-Type: text/plain; charset=utf-8\r\n"
                   "Content-Length: %zu\r\nConnection: close\r\n\r\n%s\n",
                   status, strlen(text) + 1, text);
    send_and_close(client, response);
}

/* Handles an HTTP client that has connected to the RESP port: tells it the correct HTTP address,
 * and closes the connection. */
static void reject_misdirected_http(const struct listener *l, const struct new_client *client)
{
    char text[ADDRESS_BYTES_MAX + 100];
    if (l->http != NULL) {
        (void)snprintf(text, sizeof text, "HTTP is served at http%s://%s",
                       l->o.tls != NULL ? "s" : "", l->o.web_address);
        send_http_error(client, "421 Misdirected Request", text);
    } else {
        send_http_error(
            client, "501 Not Implemented",
            "this node does not serve HTTP; add web = { listen = \"localhost:8000\" } to its "
            "profile");
    }
}

void listener_reject_remote(int fd, bool web, const char *text)
{
    const struct new_client client = { .fd = fd };
    char line[400];
    (void)snprintf(line, sizeof line, "-NOPERM %s\r\n", text);
    if (web) {
        send_http_error(&client, "403 Forbidden", text);
    } else {
        send_and_close(&client, line);
    }
}

/* ---- Descriptors --------------------------------------------------------------- */

void listener_warn_low_fds(struct listener *l)
{
    if (log_allowed(&l->low_fds_warning, uv_now(l->o.loop), 10000)) {
        log_warn("rejecting connections because few file descriptors are left; raise `ulimit -n`");
    }
}

/* Rejects an HTTP client because the node cannot accept more connections. The Refresh header makes
 * a browser retry after 5 seconds. */
static void reject_http_full(const struct new_client *client)
{
    send_http_error(client, "503 Service Unavailable\r\nRetry-After: 5\r\nRefresh: 5",
                    "too many connections; try again");
}

static void reject_low_fds(const struct new_client *client)
{
    if (client->web) {
        reject_http_full(client);
        return;
    }
    send_and_close(client,
                   "-BUSY this node has few file descriptors left; close some connections, or "
                   "raise its `ulimit -n`\r\n");
}

void listener_reject_low_fds(int fd, bool web)
{
    reject_low_fds(&(struct new_client){ .fd = fd, .web = web });
}

/* Returns the process's limit on file descriptors. Sets *reserved to the number of descriptors that
 * clients may not use. */
static size_t get_fd_limit(size_t *reserved)
{
    struct rlimit limit;
    size_t fd_limit = SIZE_MAX;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < SIZE_MAX) {
        fd_limit = (size_t)limit.rlim_cur;
    }
    *reserved = fd_limit / 4 < DESCRIPTORS_KEPT ? fd_limit / 4 : DESCRIPTORS_KEPT;
    return fd_limit;
}

/* Returns how many HTTP connections can be open without running out of file descriptors. It starts
 * from the process's limit and subtracts:
 *   - one descriptor for each RESP connection,
 *   - the descriptors that are kept free (`reserved`),
 *   - the same number again for the node's open files and outgoing requests. */
static size_t count_http_fds(const struct listener *l)
{
    size_t reserved, fd_limit = get_fd_limit(&reserved);
    size_t others = 2 * reserved + resp_connections(l->resp);
    /* Allow at least `reserved` HTTP connections, however many RESP connections are open. Otherwise
     * RESP clients could lock out all HTTP clients. */
    return fd_limit > others + reserved ? fd_limit - others : reserved;
}

size_t listener_count_free_fds(int fd, size_t *reserved)
{
    size_t fd_limit = get_fd_limit(reserved);
    int lowest_unused = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (lowest_unused < 0) {
        return 0;
    }
    (void)close(lowest_unused);
    return fd_limit > (size_t)lowest_unused ? fd_limit - (size_t)lowest_unused : 0;
}

/* Returns true if enough file descriptors are left for another client. If descriptors are scarce,
 * tries to close an HTTP connection or the oldest connection whose protocol is still unknown. */
static bool has_fd_for_client(struct listener *l, const struct new_client *client)
{
    /* listener_count_free_fds() needs some open descriptor to duplicate. A TLS client's descriptor
     * is not available here, so use the listener's spare descriptor in that case. */
    int open_fd = client->tls != NULL ? l->spare_fd : client->fd;
    size_t reserved = 0, free_fds = listener_count_free_fds(open_fd, &reserved);
    /* At least `reserved` descriptors should stay free. If closing all connections whose protocol
     * is still unknown (`pending_count`) would not free enough, close an HTTP connection or reject
     * the client. */
    if (free_fds + l->pending_count < reserved) {
        if (l->http != NULL && http_evict(l->http)) {
            return true;
        }
        listener_warn_low_fds(l);
        return false;
    }
    if (free_fds < reserved && l->pending.first != NULL) {
        /* SNIFF_MORE means that no protocol was detected, so this call closes the connection. */
        listener_finish_detection(l->pending.first, SNIFF_MORE);
    }
    return true;
}

/* ---- Dispatching ----------------------------------------------------------------------------- */

/* Passes a connection from another node to the cluster. Closes the connection if the cluster has
 * not started yet. */
static void dispatch_to_cluster(struct listener *l, int fd)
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

static void dispatch_to_resp(struct listener *l, const struct new_client *client)
{
    struct env_stream *stream;
    struct error e;
    error_clear(&e);
    if (resp_connections(l->resp) >= CONNECTIONS_MAX) {
        send_and_close(client, "-BUSY too many connections; close some and try again\r\n");
        return;
    }
    if (!has_fd_for_client(l, client)) {
        reject_low_fds(client);
        return;
    }
    if (client->tls != NULL) {
        resp_accept(l->resp, tls_env(l->o.tls), client->tls);
    } else if (env_uv_adopt(l->o.env, client->fd, &stream, &e) == 0) {
        resp_accept(l->resp, l->o.env, stream);
    } else {
        (void)close(client->fd);
    }
}

static void dispatch_to_http(struct listener *l, const struct new_client *client)
{
    struct env_stream *stream = client->tls;
    struct error e;
    error_clear(&e);
    if (!has_fd_for_client(l, client) || !http_make_room(l->http, count_http_fds(l))) {
        reject_http_full(client);
        return;
    }
    if (stream == NULL && env_uv_adopt(l->o.env, client->fd, &stream, &e) != 0) {
        (void)close(client->fd);
        return;
    }
    /* If TLS is enabled, the HTTP server accesses every stream through the TLS layer (tls_env()).
     * An unencrypted stream must then be wrapped for that layer too. */
    if (client->tls == NULL && l->o.tls != NULL) {
        stream = tls_plain(l->o.tls, stream);
    }
    if (stream != NULL) {
        http_accept(l->http, stream, &client->peer);
    }
}

/* Passes a client to the HTTP server or the RESP server, depending on the port that it connected
 * to. An HTTP request on the RESP port is rejected. */
static void dispatch_client(struct listener *l, const struct new_client *client,
                            enum sniff protocol)
{
    if (client->web) {
        dispatch_to_http(l, client);
    } else if (protocol == SNIFF_HTTP) {
        reject_misdirected_http(l, client);
    } else {
        dispatch_to_resp(l, client);
    }
}

/* ---- TLS ------------------------------------------------------------------------- */

/* Detects the protocol inside a TLS connection and passes the connection on. Returns false if more
 * bytes are needed. */
static bool on_tls_first_bytes(void *arg, struct env_stream *s, struct tls_origin from,
                               const uint8_t *bytes, size_t len)
{
    struct listener *l = arg;
    struct new_client client = { .fd = -1, .tls = s, .web = from.web };
    size_t need = 0;
    enum sniff protocol = from.web ? SNIFF_HTTP : sniff(bytes, len, &need);
    if (protocol == SNIFF_MORE) {
        return false;
    }
    client.peer = (struct http_peer){ .local = from.local, .secure = true };
    memcpy(client.peer.address, from.address, sizeof from.address);
    if (protocol == SNIFF_PEER) {
        send_and_close(&client,
                       "-BADARG links between nodes use their own encryption, not TLS\r\n");
    } else {
        dispatch_client(l, &client, protocol);
    }
    return true;
}

/* Starts the TLS handshake on a connection, or rejects it if TLS is not enabled. */
static void dispatch_to_tls(struct listener *l, const struct pending_conn *conn)
{
    struct env_stream *stream;
    struct error e;
    struct tls_origin from = { .web = conn->web, .local = conn->peer.local };
    memcpy(from.address, conn->peer.address, sizeof from.address);
    if (l->o.tls == NULL) {
        send_and_close(&(struct new_client){ .fd = conn->fd },
                       "-BADARG TLS is not enabled on this node; connect without it, or add `tls` "
                       "to its profile\r\n");
    } else if (env_uv_adopt(l->o.env, conn->fd, &stream, &e) != 0) {
        (void)close(conn->fd);
    } else {
        tls_accept(l->o.tls, stream, from, on_tls_first_bytes, l);
    }
}

static bool allows_plaintext(const struct listener *l, const struct pending_conn *conn)
{
    return l->o.tls == NULL || l->o.plain == PLAIN_FROM_ALL || conn->peer.redirected ||
           (l->o.plain == PLAIN_FROM_HERE && conn->same_machine);
}

static void reject_plaintext(struct listener *l, const struct pending_conn *conn)
{
    char text[ADDRESS_BYTES_MAX + 100];
    if (conn->web || conn->protocol == SNIFF_HTTP) {
        (void)snprintf(text, sizeof text, "this node requires TLS; use https://%s",
                       l->o.web_address != NULL ? l->o.web_address : l->o.address);
        send_http_error(&(struct new_client){ .fd = conn->fd }, "403 Forbidden", text);
    } else {
        send_and_close(&(struct new_client){ .fd = conn->fd },
                       "-NOPERM this node requires TLS; use rediss:// or redis-cli --tls\r\n");
    }
}

void listener_dispatch(struct listener *l, const struct pending_conn *conn)
{
    const struct new_client client = { .fd = conn->fd, .web = conn->web, .peer = conn->peer };
    switch (conn->protocol) {
    case SNIFF_MORE: (void)close(conn->fd); break; /* Detection was abandoned. */
    case SNIFF_PEER: dispatch_to_cluster(l, conn->fd); break;
    case SNIFF_TLS: dispatch_to_tls(l, conn); break;
    case SNIFF_HTTP:
    case SNIFF_RESP:
        if (allows_plaintext(l, conn)) {
            dispatch_client(l, &client, conn->protocol);
        } else {
            reject_plaintext(l, conn);
        }
        break;
    }
}
