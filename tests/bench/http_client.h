/* A blocking HTTP client for loads on loopback. Any error ends the program. */
#ifndef USHER_BENCH_HTTP_CLIENT_H
#define USHER_BENCH_HTTP_CLIENT_H

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/buf.h"

struct http_client {
    int fd;
    SSL *tls;      /* NULL without TLS. */
    struct buf in; /* The response to the latest request. A NUL follows it once it is complete. */
    uint64_t started_ns;
};

static inline uint64_t now_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static inline void give_up(const char *what)
{
    perror(what);
    exit(1);
}

static inline int dial(unsigned port)
{
    struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons((uint16_t)port) };
    int one = 1, fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    if (fd < 0 || connect(fd, (struct sockaddr *)&a, sizeof a) != 0) {
        give_up("connect");
    }
    return fd;
}

static inline int by_value(const void *x, const void *y)
{
    uint64_t one = *(const uint64_t *)x, other = *(const uint64_t *)y;
    return one < other ? -1 : one > other;
}

static inline void send_request(struct http_client *c, const struct buf *text)
{
    buf_clear(&c->in);
    c->started_ns = now_ns();
    for (size_t at = 0; at < text->len;) {
        ssize_t n = c->tls != NULL ? SSL_write(c->tls, text->data + at, (int)(text->len - at))
                                   : write(c->fd, text->data + at, text->len - at);
        if (n <= 0) {
            give_up("write");
        }
        at += (size_t)n;
    }
}

/* Reads the available data. Returns the HTTP status once the response is complete, and 0 before
 * that. */
static inline int read_response(struct http_client *c)
{
    static const char length[] = "Content-Length: ";
    char bytes[16384];
    ssize_t n =
        c->tls != NULL ? SSL_read(c->tls, bytes, sizeof bytes) : read(c->fd, bytes, sizeof bytes);
    if (n <= 0) {
        give_up("read");
    }
    buf_put(&c->in, bytes, (size_t)n);
    const char *text = (const char *)c->in.data;
    const char *body = memmem(text, c->in.len, "\r\n\r\n", 4);
    const char *field = memmem(text, c->in.len, length, sizeof length - 1);
    if (body == NULL || field == NULL ||
        c->in.len < (size_t)(body - text) + 4 + strtoul(field + sizeof length - 1, NULL, 10)) {
        return 0;
    }
    int status = (int)strtol(text + sizeof "HTTP/1.1", NULL, 10);
    buf_put_u8(&c->in, 0);
    return status;
}

#endif
