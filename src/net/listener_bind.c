/* Opens one listening socket for each IP address that a host name resolves to. */
#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "base/address.h"
#include "net/listener_impl.h"

#define BACKLOG 512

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
    int rc =
        bind(s->fd, ai->ai_addr, ai->ai_addrlen) != 0 || listen(s->fd, BACKLOG) != 0 ? errno : 0;
    if (rc == 0) {
        int uv = uv_poll_init(l->o.loop, &s->poll, s->fd);
        rc = uv != 0 ? -uv : 0;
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
    int uv = uv_poll_start(&s->poll, UV_READABLE, listener_on_connection);
    return uv != 0 ? -uv : 0;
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
    const char *other = address_fallback(host);
    int rc = getaddrinfo(strcmp(host, "*") == 0 ? NULL : host, port, &hints, list);
    return rc != 0 && other != NULL ? getaddrinfo(other, port, &hints, list) : rc;
}

/* Returns true if `host` is a name, other than localhost, that resolves only to loopback addresses.
 * Debian maps the machine's own name to 127.0.1.1 in /etc/hosts. Other nodes resolve that name to a
 * different address and could never connect. */
static bool resolves_only_to_loopback(const char *host, const struct addrinfo *list)
{
    struct in6_addr literal;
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

int listener_bind(struct listener *l, const char *address, bool web, struct error *e)
{
    char host[ADDRESS_BYTES_MAX + 1], port[ADDRESS_PORT_BYTES];
    struct addrinfo *list = NULL;
    size_t before = l->sockets_count;
    int last = 0;
    if (address_split(address, host, sizeof host, port) == 0) {
        return error_set(e, ERR_BADARG, "%s is not an address of the form host:port", address);
    }
    int rc = resolve_host(host, port, &list);
    if (rc != 0) {
        return error_set(e, ERR_BADARG, "cannot listen on %s: %s", address, gai_strerror(rc));
    }
    if (!web && !l->o.loopback_only && resolves_only_to_loopback(host, list)) {
        struct addrinfo *every = NULL;
        log_info("on this machine %s is a loopback address: listening on all addresses, so that "
                 "other nodes reach it",
                 host);
        if (resolve_host("*", port, &every) == 0) {
            freeaddrinfo(list);
            list = every;
        }
    }
    rc = 0;
    for (struct addrinfo *ai = list; ai != NULL && l->sockets_count < SOCKETS_MAX && rc == 0;
         ai = ai->ai_next) {
        int error = bind_one(l, ai, web);
        last = error != 0 ? error : last;
        rc = error != 0 && !is_unsupported_family(error) ? error : 0;
    }
    freeaddrinfo(list);
    if (rc == EADDRINUSE) {
        (void)error_set(e, ERR_CONFLICT, "port %s of %s is in use", port, host);
        error_hint(e, "is this node running already? `ss -ltnp` shows who listens");
        return e->code;
    }
    if (rc != 0 || l->sockets_count == before) {
        return error_set(e, ERR_BADARG, "cannot listen on %s: %s", address,
                         strerror(rc != 0 ? rc : last));
    }
    return 0;
}
