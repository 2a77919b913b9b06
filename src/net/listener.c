/* Accepts connections on the node's addresses, detects their protocol and passes them to the
 * matching server.
 *
 *   accept4 -> check the source address -> wait for the first bytes (SO_RCVLOWAT) -> peek
 *           -> peer link | RESP | HTTP | TLS (detection repeats inside it) | close
 *
 * A new socket is only polled, never read, so its descriptor can be passed on with no bytes
 * consumed. Until its protocol is known, a connection is "pending" and costs one small struct. A
 * pending connection is closed after SILENT_MS, or earlier if SILENT_MAX newer ones arrive. Real
 * clients send their first bytes immediately, so a flood of idle connections only evicts other idle
 * connections.
 *
 * Failure handling:
 * - Some file descriptors are reserved for the log and snapshots. When the other descriptors run
 *   out, the listener closes idle HTTP connections, shop visitors' event streams and pending
 *   connections, oldest first. If there is nothing to close, new clients get an error, but other
 *   nodes can still connect.
 * - When no descriptor is left, the listener closes its spare descriptor, then accepts and closes
 *   the connection. Otherwise the listening socket would report that connection forever.
 * - When there are too many connections, or a remote client connects to a loopback-only node, the
 *   client gets a one-line error and is disconnected.
 *
 * Invariant: the list `pending` holds every pending connection in arrival order. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <unistd.h>

#include "base/address.h"
#include "base/assert.h"
#include "base/mem.h"
#include "net/listener_impl.h"

#define SWEEP_MS              1000
#define JUST_ARRIVED_MS       1000
/* How long after the start browsers wait for the public certificate. It is below SILENT_MS. */
#define CERTIFICATE_SWEEPS    20
/* Maximum number of connections accepted per event loop iteration, so that a flood of them cannot
 * stall the loop. */
#define ACCEPTS_PER_ITERATION 64

/* Frees a closing listener and calls its callback, once all its handles and servers have closed. */
static void listener_free_when_closed(struct listener *l)
{
    if (!l->closing || l->handles > 0 || !l->resp_closed || !l->http_closed || !l->tls_closed) {
        return;
    }
    void (*cb)(void *) = l->cb;
    void *arg = l->arg;
    if (l->spare_fd >= 0) {
        (void)close(l->spare_fd);
    }
    mem_free(l);
    if (cb != NULL) {
        cb(arg);
    }
}

/* Passes a connection to the server for its protocol, once libuv has closed the poll handle that
 * detected the protocol. During shutdown, closes the connection instead. */
static void on_pending_closed(uv_handle_t *h)
{
    struct pending_conn *conn = h->data;
    struct listener *l = conn->l;
    if (l->closing) {
        (void)close(conn->fd);
    } else {
        listener_dispatch(l, conn);
    }
    l->handles--;
    mem_free(conn);
    listener_free_when_closed(l);
}

void listener_finish_detection(struct pending_conn *conn, enum sniff protocol)
{
    struct listener *l = conn->l;
    if (conn->closing) {
        return;
    }
    conn->closing = true;
    conn->protocol = protocol;
    DEQUE_UNLINK(&l->pending, conn);
    l->pending_count--;
    uv_close((uv_handle_t *)&conn->poll, on_pending_closed);
}

static void on_readable(uv_poll_t *h, int status, int events)
{
    struct pending_conn *conn = h->data;
    char bytes[SNIFF_BYTES_MAX];
    size_t need = 0;
    ssize_t n = status < 0 ? -1 : recv(conn->fd, bytes, sizeof bytes, MSG_PEEK | MSG_DONTWAIT);
    if (n < 0 && (errno == EAGAIN || errno == EINTR) && status == 0) {
        return;
    }
    if (n <= 0) {
        /* SNIFF_MORE here means that no protocol was detected, so the connection is closed. */
        listener_finish_detection(conn, SNIFF_MORE);
        return;
    }
    enum sniff protocol = sniff(bytes, (size_t)n, &need);
    if (conn->peer.redirected || (conn->web && protocol != SNIFF_TLS)) {
        /* Treat all plaintext on the web port as HTTP. The HTTP server rejects it if it is
         * malformed. */
        protocol = SNIFF_HTTP;
    }
    if (conn->web && protocol == SNIFF_TLS && conn->l->certificate_sweeps > 0 &&
        !tls_has_public(conn->l->o.tls)) {
        /* The node is still loading it, and a browser would warn about the cluster's own. */
        (void)uv_poll_stop(h);
        return;
    }
    if (protocol == SNIFF_MORE) {
        int min_bytes = (int)need;
        /* The peeked bytes stay in the socket, so they would trigger this callback again
         * immediately. SO_RCVLOWAT prevents that until `need` bytes have arrived. Waiting is
         * impossible if the client has closed its side or the option cannot be set. In that case,
         * treat the connection as RESP. */
        bool ended = (events & UV_DISCONNECT) != 0;
        if (ended ||
            setsockopt(conn->fd, SOL_SOCKET, SO_RCVLOWAT, &min_bytes, sizeof min_bytes) != 0) {
            listener_finish_detection(conn, SNIFF_RESP);
        }
        return;
    }
    int min_bytes = 1; /* Restore the socket's default. */
    (void)setsockopt(conn->fd, SOL_SOCKET, SO_RCVLOWAT, &min_bytes, sizeof min_bytes);
    listener_finish_detection(conn, protocol);
}

/* ---- Accepting ------------------------------------------------------------------------ */

/* Returns true for an address in 127.0.0.0/8, also in its IPv4-mapped form, and for ::1. */
static bool listener_is_loopback(const struct sockaddr_storage *a)
{
    if (a->ss_family == AF_INET) {
        const struct sockaddr_in *in = (const void *)a;
        return (ntohl(in->sin_addr.s_addr) >> 24) == 127;
    }
    const struct sockaddr_in6 *in6 = (const void *)a;
    const struct in6_addr *ip = &in6->sin6_addr;
    /* In an IPv4-mapped address, the IPv4 address starts at byte 12. */
    return a->ss_family == AF_INET6 &&
           (IN6_IS_ADDR_LOOPBACK(ip) || (IN6_IS_ADDR_V4MAPPED(ip) && ip->s6_addr[12] == 127));
}

/* Converts a socket address to a struct http_peer, which stores every address in IPv6 form. */
static struct http_peer peer_of(const struct sockaddr_storage *a)
{
    /* An IPv4 address is stored as ::ffff:a.b.c.d, in the last 4 of the 16 bytes. */
    struct http_peer peer = { .local = listener_is_loopback(a),
                              .address = { [10] = 0xff, [11] = 0xff } };
    if (a->ss_family == AF_INET) {
        memcpy(peer.address + 12, &((const struct sockaddr_in *)(const void *)a)->sin_addr, 4);
    } else if (a->ss_family == AF_INET6) {
        memcpy(peer.address, &((const struct sockaddr_in6 *)(const void *)a)->sin6_addr, 16);
    }
    return peer;
}

/* Makes room for a new connection if file descriptors are running low, or if too many connections
 * are pending (their protocol is still unknown). It usually closes the oldest pending connection,
 * but may instead close an established HTTP connection or abort the setup of a TLS connection.
 * Returns false if room was needed but there was nothing to close. */
static bool evict_pending_if_needed(struct listener *l, bool low_on_fds)
{
    const struct pending_conn *oldest = l->pending.first;
    /* Avoid closing a pending connection that has just arrived, because its client is probably
     * about to send a request. If no older connection is pending, try to free a file descriptor by
     * closing an established HTTP connection. */
    if (low_on_fds && l->pending_count < SILENT_MAX && l->http != NULL &&
        (oldest == NULL || uv_now(l->o.loop) < oldest->since_ms + JUST_ARRIVED_MS) &&
        http_evict(l->http)) {
        return true;
    }
    if (low_on_fds) {
        listener_warn_low_fds(l);
    }
    if (low_on_fds || l->pending_count >= SILENT_MAX) {
        if (l->pending.first == NULL) {
            /* There is no pending connection to close. Close an unfinished TLS connection. */
            return l->o.tls != NULL && tls_drop_oldest(l->o.tls);
        }
        listener_finish_detection(l->pending.first, SNIFF_MORE); /* Closes the connection. */
    }
    return true;
}

/* Returns true if the client is on this machine: it uses a loopback address, or its source address
 * equals the address it connected to. */
static bool is_same_machine(int fd, const struct http_peer *from)
{
    struct sockaddr_storage own = { 0 };
    socklen_t len = sizeof own;
    if (from->local || getsockname(fd, (struct sockaddr *)&own, &len) != 0) {
        return from->local;
    }
    struct http_peer to = peer_of(&own);
    return memcmp(to.address, from->address, sizeof to.address) == 0;
}

/* Starts polling an accepted socket for its first bytes. `web` is true for the HTTP port. The
 * socket is closed on failure. */
static void start_protocol_detection(struct listener *l, int fd, bool web, struct http_peer peer)
{
    struct pending_conn *conn = mem_zalloc(sizeof *conn);
    if (conn == NULL) {
        (void)close(fd);
        return;
    }
    if (uv_poll_init(l->o.loop, &conn->poll, fd) != 0) {
        mem_free(conn);
        (void)close(fd);
        return;
    }
    l->handles++;
    conn->l = l;
    conn->fd = fd;
    conn->web = web;
    conn->peer = peer;
    conn->same_machine = is_same_machine(fd, &peer);
    conn->poll.data = conn;
    conn->since_ms = uv_now(l->o.loop);
    DEQUE_APPEND(&l->pending, conn);
    l->pending_count++;
    if (uv_poll_start(&conn->poll, UV_READABLE | UV_DISCONNECT, on_readable) != 0) {
        listener_finish_detection(conn, SNIFF_MORE); /* Closes the connection. */
    }
}

/* Accepts and immediately closes one connection when file descriptors have run out. The listener's
 * spare descriptor is released briefly to make the accept possible. */
static void shed_connection(struct listener *l, int listening)
{
    listener_warn_low_fds(l);
    if (l->spare_fd >= 0) {
        (void)close(l->spare_fd);
        int fd = accept4(listening, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (fd >= 0) {
            (void)close(fd);
        }
        l->spare_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    }
}

/* Enables TCP keepalive, so that a client that has vanished is detected after two minutes instead
 * of the default two hours. Until it is detected, the client's connection and its pending requests
 * stay open. */
static void enable_keepalive(int fd)
{
    int on = 1, idle_s = 60, interval_s = 15, probes = 4;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof interval_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof probes);
    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}

/* Starts protocol detection for a new connection, or rejects the connection. Returns false if the
 * caller should stop accepting connections until the next event loop iteration. */
static bool accept_one(const struct socket *s, int fd, const struct sockaddr_storage *from)
{
    struct listener *l = s->l;
    static const char local_only[] =
        "this node accepts only local connections; add `users` and a `secret` to its profile";
    size_t reserved = 0, free_fds = listener_count_free_fds(fd, &reserved);
    /* `reserved` is the number of descriptors that clients cannot use. This connection might come
     * from another node, so allow it to use half of that reserve. */
    bool low_on_fds = free_fds < reserved / 2;
    if (l->o.loopback_only && !listener_is_loopback(from)) {
        if (log_allowed(&l->remote_warning, uv_now(l->o.loop), 10000)) {
            log_warn("rejected a connection from another machine because the profile has neither "
                     "`users` nor `secret`");
        }
        listener_reject_remote(fd, s->web, local_only);
        return true;
    }
    if (!evict_pending_if_needed(l, low_on_fds)) {
        listener_reject_low_fds(fd, s->web);
        return true;
    }
    enable_keepalive(fd);
    struct http_peer peer = peer_of(from);
    peer.redirected = s->redirects;
    start_protocol_detection(l, fd, s->web, peer);
    /* If descriptors are low, another connection was closed above. The caller must then pause,
     * because libuv releases that connection's descriptor later. */
    return !low_on_fds;
}

static void listener_on_connection(uv_poll_t *h, int status, int events)
{
    struct socket *s = h->data;
    (void)events;
    for (int i = 0; status == 0 && i < ACCEPTS_PER_ITERATION; i++) {
        struct sockaddr_storage from = { 0 };
        socklen_t len = sizeof from;
        int fd = accept4(s->fd, (struct sockaddr *)&from, &len, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (fd >= 0) {
            if (!accept_one(s, fd, &from)) {
                return;
            }
        } else if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS) {
            shed_connection(s->l, s->fd); /* Descriptors or memory have run out. */
            return;
        } else if (errno != EINTR && errno != ECONNABORTED) {
            return; /* Usually EAGAIN: no more connections are waiting. */
        }
    }
}

static void on_sweep(uv_timer_t *t)
{
    struct listener *l = t->data;
    uint64_t now = uv_now(l->o.loop);
    if (l->certificate_sweeps > 0) {
        l->certificate_sweeps--;
        for (struct pending_conn *conn = l->pending.first; conn != NULL; conn = conn->newer) {
            (void)uv_poll_start(&conn->poll, UV_READABLE | UV_DISCONNECT, on_readable);
        }
    }
    while (l->pending.first != NULL && now - l->pending.first->since_ms >= SILENT_MS) {
        listener_finish_detection(l->pending.first, SNIFF_MORE); /* Closes the connection. */
    }
}

/* ---- Binding --------------------------------------------------------------------------------- */

#define BACKLOG 512

/* Starts listening on one resolved address. `web` is true for the HTTP port. Returns 0 or an errno
 * value. */
static int bind_one(struct listener *l, const struct addrinfo *ai, bool web)
{
    int on = 1;
    struct socket *s = &l->sockets[l->sockets_count];
    s->fd = socket(ai->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (s->fd < 0) {
        return errno;
    }
    (void)setsockopt(s->fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (ai->ai_family == AF_INET6) {
        (void)setsockopt(s->fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
    }
    bool failed = bind(s->fd, ai->ai_addr, ai->ai_addrlen) != 0 || listen(s->fd, BACKLOG) != 0;
    int rc = failed ? errno : 0;
    if (rc == 0) {
        int uv_error = uv_poll_init(l->o.loop, &s->poll, s->fd);
        rc = uv_error != 0 ? -uv_error : 0; /* libuv returns negated errno values. */
    }
    if (rc != 0) {
        (void)close(s->fd);
        return rc;
    }
    s->l = l;
    s->web = web;
    s->poll.data = s;
    l->handles++;
    l->sockets_count++;
    int uv_error = uv_poll_start(&s->poll, UV_READABLE, listener_on_connection);
    return uv_error != 0 ? -uv_error : 0;
}

/* Returns true if the error only means that this machine lacks the address family. That is
 * acceptable as long as another address works. */
static bool is_unsupported_family(int rc)
{
    return rc == EAFNOSUPPORT || rc == EADDRNOTAVAIL || rc == EPROTONOSUPPORT;
}

/* Resolves the addresses to bind for a host. The host `*` means every address of this machine. */
static int resolve_host(const char *host, const char *port, struct addrinfo **list)
{
    struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE };
    const char *fallback = address_fallback(host);
    int rc = getaddrinfo(strcmp(host, "*") == 0 ? NULL : host, port, &hints, list);
    /* A machine without /etc/hosts cannot resolve localhost, so retry with its numeric address.
     * `fallback` is NULL if the host is not localhost. */
    return rc != 0 && fallback != NULL ? getaddrinfo(fallback, port, &hints, list) : rc;
}

/* Returns true if `host` is a name, other than localhost, that resolves only to loopback addresses.
 * For example, Debian maps the machine's own name to 127.0.1.1 in /etc/hosts. If the node listened
 * only there, other nodes could never connect. */
static bool resolves_only_to_loopback(const char *host, const struct addrinfo *list)
{
    struct in6_addr literal;
    /* Return false for a numeric address and for localhost. address_fallback() returns a non-NULL
     * value only for localhost. */
    if (inet_pton(AF_INET, host, &literal) == 1 || inet_pton(AF_INET6, host, &literal) == 1 ||
        address_fallback(host) != NULL) {
        return false;
    }
    for (const struct addrinfo *ai = list; ai != NULL; ai = ai->ai_next) {
        struct sockaddr_storage a = { 0 };
        memcpy(&a, ai->ai_addr, ai->ai_addrlen);
        if (!listener_is_loopback(&a)) {
            return false;
        }
    }
    return list != NULL;
}

/* Listens on every IP address that the host in `address` resolves to. `web` is true for the HTTP
 * port. An address is skipped if this machine lacks its IP version, but at least one address must
 * work. */
static int listener_bind(struct listener *l, const char *address, bool web, struct error *e)
{
    char host[ADDRESS_BYTES_MAX + 1], port[ADDRESS_PORT_BYTES];
    struct addrinfo *list = NULL;
    size_t sockets_before = l->sockets_count;
    int last_error = 0;
    if (address_split(address, host, sizeof host, port) == 0) {
        return error_set(e, ERR_BADARG, "%s is not an address of the form host:port", address);
    }
    int rc = resolve_host(host, port, &list);
    if (rc != 0) {
        return error_set(e, ERR_BADARG, "cannot listen on %s: %s", address, gai_strerror(rc));
    }
    /* Other nodes must be able to reach the main port. If the host name resolves only to loopback
     * addresses, listen on all of this machine's addresses instead. */
    if (!web && !l->o.loopback_only && resolves_only_to_loopback(host, list)) {
        struct addrinfo *all_addresses = NULL;
        log_info("%s resolves to a loopback address on this machine; listening on all addresses so "
                 "that other nodes can connect",
                 host);
        if (resolve_host("*", port, &all_addresses) == 0) {
            freeaddrinfo(list);
            list = all_addresses;
        }
    }
    rc = 0;
    for (struct addrinfo *ai = list; ai != NULL && l->sockets_count < SOCKETS_MAX && rc == 0;
         ai = ai->ai_next) {
        int error = bind_one(l, ai, web);
        last_error = error != 0 ? error : last_error;
        rc = error != 0 && !is_unsupported_family(error) ? error : 0;
    }
    freeaddrinfo(list);
    if (rc == EADDRINUSE) {
        (void)error_set(e, ERR_CONFLICT, "port %s of %s is in use", port, host);
        error_hint(e, "is this node already running? `ss -ltnp` shows which process uses the port");
        return e->code;
    }
    if (rc != 0 || l->sockets_count == sockets_before) {
        const int failure = rc != 0 ? rc : last_error;
        (void)error_set(e, ERR_BADARG, "cannot listen on %s: %s", address, strerror(failure));
        if (failure == EADDRNOTAVAIL) {
            error_hint(e, "if this machine has a new address, put it into the profile, and run "
                          "`usher change-addresses OLD=NEW`");
        }
        return ERR_BADARG;
    }
    return 0;
}

/* ---- Startup and shutdown -------------------------------------------------------------------- */

static void on_sweep_timer_closed(uv_handle_t *h)
{
    struct listener *l = h->data;
    l->handles--;
    listener_free_when_closed(l);
}

static void on_socket_closed(uv_handle_t *h)
{
    struct socket *s = h->data;
    (void)close(s->fd);
    s->l->handles--;
    listener_free_when_closed(s->l);
}

static void on_resp_closed(void *arg)
{
    struct listener *l = arg;
    l->resp_closed = true;
    listener_free_when_closed(l);
}

void listener_stop_accepting(struct listener *l)
{
    for (size_t i = 0; i < l->sockets_count; i++) {
        uv_close((uv_handle_t *)&l->sockets[i].poll, on_socket_closed);
    }
    l->sockets_count = 0;
    while (l->pending.first != NULL) {
        listener_finish_detection(l->pending.first, SNIFF_MORE); /* Closes the connection. */
    }
}

static void on_http_closed(void *arg)
{
    struct listener *l = arg;
    l->http_closed = true;
    listener_free_when_closed(l);
}

static void on_tls_closed(void *arg)
{
    struct listener *l = arg;
    l->tls_closed = true;
    listener_free_when_closed(l);
}

static void on_drained(void *arg)
{
    struct listener *l = arg;
    if (--l->draining == 0 && !l->closing) {
        l->drained(l->drain_arg);
    }
}

void listener_drain(struct listener *l, void (*cb)(void *arg), void *arg)
{
    l->drained = cb;
    l->drain_arg = arg;
    l->draining = l->http != NULL ? 2 : 1; /* The number of servers to wait for. */
    if (l->http != NULL) {
        http_drain(l->http, on_drained, l);
    }
    /* This may call cb immediately, and cb may close the listener. */
    resp_drain(l->resp, on_drained, l);
}

void listener_close(struct listener *l, void (*cb)(void *arg), void *arg)
{
    ASSERT(!l->closing);
    l->closing = true;
    l->cb = cb;
    l->arg = arg;
    listener_stop_accepting(l);
    uv_close((uv_handle_t *)&l->sweep, on_sweep_timer_closed);
    if (l->resp != NULL) {
        resp_close(l->resp, on_resp_closed, l);
    } else {
        l->resp_closed = true;
    }
    if (l->http != NULL) {
        http_close(l->http, on_http_closed, l);
    } else {
        l->http_closed = true;
    }
    if (l->o.tls != NULL) {
        tls_close(l->o.tls, on_tls_closed, l);
    } else {
        l->tls_closed = true;
    }
}

static int start_http(struct listener *l, struct error *e)
{
    const struct http_options ho = { .env = l->o.tls != NULL ? tls_env(l->o.tls) : l->o.env,
                                     .service = l->o.service,
                                     .access = l->o.access,
                                     .scripts = l->o.scripts,
                                     .metrics = l->o.metrics,
                                     .resp = l->resp,
                                     .names = l->o.web_names,
                                     .origins = l->o.web_origins,
                                     .others = l->o.peer_web_addresses,
                                     .web = l->o.web };
    int rc = http_new(&ho, &l->http, e);
    rc = rc != 0 ? rc : listener_bind(l, l->o.web_address, true, e);
    if (rc == ERR_CONFLICT) {
        error_hint(e,
                   "another program is using it; set `web.listen` in the profile to a free port");
    }
    return rc;
}

static int start_redirect(struct listener *l, struct error *e)
{
    size_t first = l->sockets_count;
    int rc = listener_bind(l, l->o.redirect_address, true, e);
    for (size_t i = first; i < l->sockets_count; i++) {
        l->sockets[i].redirects = true;
    }
    if (rc != 0) {
        error_hint(e, "`acme` needs this port; make it available, or forward port 80 to another "
                      "`acme.http_port`");
    }
    return rc;
}

int listener_start(const struct listener_options *o, struct listener **out, struct error *e)
{
    struct listener *l = mem_zalloc(sizeof *l);
    if (l == NULL) {
        return error_set(e, ERR_NOMEM, "listener: out of memory");
    }
    l->o = *o;
    l->spare_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    (void)uv_timer_init(o->loop, &l->sweep);
    l->sweep.data = l;
    l->handles = 1; /* The timer is the first libuv handle. */
    struct resp_options ro = { .loop = o->loop,
                               .env = o->env,
                               .service = o->service,
                               .scripts = o->scripts,
                               .access = o->access };
    int rc = resp_new(&ro, &l->resp, e);
    if (rc == 0) {
        rc = listener_bind(l, l->o.address, false, e); /* The main address, not the web one. */
    }
    if (rc == 0 && o->web_address != NULL) {
        rc = start_http(l, e);
    }
    if (rc == 0 && o->redirect_address != NULL) {
        rc = start_redirect(l, e); /* Only a profile with `acme` has this port. */
        l->certificate_sweeps = o->tls != NULL ? CERTIFICATE_SWEEPS : 0;
    }
    if (rc != 0) {
        listener_close(l, NULL, NULL); /* The event loop frees the listener later. */
        return rc;
    }
    (void)uv_timer_start(&l->sweep, on_sweep, SWEEP_MS, SWEEP_MS);
    *out = l;
    return 0;
}

size_t listener_reload(struct listener *l, const struct config_guest_limits *limits)
{
    return resp_reload(l->resp) + (l->http != NULL ? http_reload(l->http, limits) : 0);
}

void listener_set_cluster(struct listener *l, struct cluster *c) { l->o.cluster = c; }
