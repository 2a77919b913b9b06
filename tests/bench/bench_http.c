/* Runs the load of `usher bench` over HTTP. Each keep-alive connection has one booking in flight,
 * and every seat is booked once.
 *
 *     bench_http PORT [CLIENTS] [SECONDS] [tls]
 *
 * It creates its own events on the local node at PORT, books for the given time, and prints the
 * rate and latency as JSON. It does not remove the events. */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/mem.h"

#define CLIENTS_MAX     1024
#define ROWS            200
#define SEATS_PER_ROW   100
#define SEATS_PER_EVENT (ROWS * SEATS_PER_ROW)
#define PER_SECOND_MAX  100000
#define LATENCIES_MAX   4000000

struct booker {
    int fd;
    SSL *tls; /* NULL without TLS. */
    struct buf in;
    uint64_t started_ns;
};

static struct {
    unsigned port, run;
    uint64_t booked, refused;
    struct buf out; /* The request that is being built. */
    uint64_t *latency_ns;
} b;

static uint64_t now_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static void give_up(const char *what)
{
    perror(what);
    exit(1);
}

static int dial(void)
{
    struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons((uint16_t)b.port) };
    int one = 1, fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    if (fd < 0 || connect(fd, (struct sockaddr *)&a, sizeof a) != 0) {
        give_up("connect");
    }
    return fd;
}

/* Performs the TLS handshake. The benchmark started the node itself, so it does not verify the
 * certificate. */
static SSL *tls_handshake(int fd)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL *tls = context != NULL ? SSL_new(context) : NULL;
    SSL_CTX_free(context);
    if (tls == NULL || SSL_set_fd(tls, fd) != 1 || SSL_connect(tls) != 1) {
        give_up("TLS");
    }
    return tls;
}

static void post(struct booker *c, const char *command, const char *body, size_t len)
{
    buf_clear(&b.out);
    buf_printf(&b.out,
               "POST /v1/%s HTTP/1.1\r\nHost: localhost:%u\r\nContent-Type: application/json\r\n"
               "Content-Length: %zu\r\n\r\n",
               command, b.port, len);
    buf_put(&b.out, body, len);
    c->started_ns = now_ns();
    for (size_t at = 0; at < b.out.len;) {
        ssize_t n = c->tls != NULL ? SSL_write(c->tls, b.out.data + at, (int)(b.out.len - at))
                                   : write(c->fd, b.out.data + at, b.out.len - at);
        if (n <= 0) {
            give_up("write");
        }
        at += (size_t)n;
    }
}

/* Reads the available data. Returns the HTTP status once the response is complete, and 0 before
 * that. */
static int read_response(struct booker *c)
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
    if (body == NULL || field == NULL) {
        return 0;
    }
    size_t whole = (size_t)(body - text) + 4 + strtoul(field + sizeof length - 1, NULL, 10);
    if (c->in.len < whole) {
        return 0;
    }
    int status = (int)strtol(text + sizeof "HTTP/1.1", NULL, 10);
    buf_clear(&c->in);
    return status;
}

static void must(struct booker *c, const char *command, const struct buf *body)
{
    int status = 0;
    post(c, command, (const char *)body->data, body->len);
    while (status == 0) {
        status = read_response(c);
    }
    if (status != 200) {
        (void)fprintf(stderr, "%s: status %d\n", command, status);
        exit(1);
    }
}

static void make_events(struct booker *c, unsigned seconds)
{
    struct buf body = BUF_INIT;
    buf_printf(&body, "{\"id\":\"http-%u\",\"plan\":[", b.run);
    for (int row = 1; row <= ROWS; row++) {
        buf_printf(&body, "%s{\"row\":\"R%d-\",\"seats\":%d}", row > 1 ? "," : "", row,
                   SEATS_PER_ROW);
    }
    buf_put_str(&body, "]}");
    must(c, "add-chart", &body);
    for (unsigned i = 0; i <= seconds * (PER_SECOND_MAX / SEATS_PER_EVENT); i++) {
        buf_clear(&body);
        buf_printf(&body, "{\"id\":\"http-%u-%u\",\"chart\":\"http-%u\"}", b.run, i, b.run);
        must(c, "add-event", &body);
    }
    buf_free(&body);
}

static void book(struct booker *c, uint64_t number)
{
    char body[200];
    unsigned place = (unsigned)(number % SEATS_PER_EVENT);
    int n = snprintf(body, sizeof body,
                     "{\"event\":\"http-%u-%u\",\"customer\":\"u%u\",\"seats\":[\"R%u-%u\"]}",
                     b.run, (unsigned)(number / SEATS_PER_EVENT), (unsigned)number,
                     place / SEATS_PER_ROW + 1, place % SEATS_PER_ROW + 1);
    post(c, "book", body, (size_t)n);
}

static int by_value(const void *x, const void *y)
{
    uint64_t one = *(const uint64_t *)x, other = *(const uint64_t *)y;
    return one < other ? -1 : one > other;
}

/* Runs the load and returns its duration in seconds. */
static double run(struct booker *clients, unsigned count, unsigned seconds)
{
    int epoll = epoll_create1(EPOLL_CLOEXEC);
    uint64_t sent = 0, begin = now_ns(), end = begin + seconds * 1000000000ull, now = begin;
    unsigned waiting = count;
    for (unsigned i = 0; i < count; i++) {
        struct epoll_event event = { .events = EPOLLIN, .data.ptr = &clients[i] };
        (void)epoll_ctl(epoll, EPOLL_CTL_ADD, clients[i].fd, &event);
        book(&clients[i], sent++);
    }
    while (waiting > 0) {
        struct epoll_event ready[64];
        int n = epoll_wait(epoll, ready, 64, 10000);
        if (n <= 0) {
            give_up("no answer");
        }
        for (int i = 0; i < n; i++) {
            struct booker *c = ready[i].data.ptr;
            int status = read_response(c);
            if (status == 0) {
                continue;
            }
            now = now_ns();
            b.refused += status != 200;
            b.latency_ns[b.booked++] = now - c->started_ns;
            if (now < end && b.booked + count < LATENCIES_MAX) {
                book(c, sent++);
            } else {
                waiting--;
            }
        }
    }
    (void)close(epoll);
    return (double)(now - begin) / 1e9;
}

int main(int argc, char **argv)
{
    b.port = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 0;
    unsigned clients = argc > 2 ? (unsigned)strtoul(argv[2], NULL, 10) : 64;
    unsigned seconds = argc > 3 ? (unsigned)strtoul(argv[3], NULL, 10) : 4;
    if (b.port == 0 || clients == 0 || clients > CLIENTS_MAX || seconds == 0) {
        (void)fputs("usage: bench_http PORT [CLIENTS] [SECONDS] [tls]\n", stderr);
        return 2;
    }
    struct booker *all = mem_must_alloc(clients * sizeof *all);
    b.latency_ns = mem_must_alloc(LATENCIES_MAX * sizeof *b.latency_ns);
    b.run = (unsigned)getpid();
    for (unsigned i = 0; i < clients; i++) {
        all[i] = (struct booker){ .fd = dial(), .in = BUF_INIT };
        all[i].tls = argc > 4 ? tls_handshake(all[i].fd) : NULL;
    }
    make_events(&all[0], seconds);
    double took = run(all, clients, seconds);
    qsort(b.latency_ns, b.booked, sizeof *b.latency_ns, by_value);
    (void)printf("{\"mode\":\"http\",\"clients\":%u,\"requests\":%llu,\"refused\":%llu,"
                 "\"seconds\":%.3f,\"per_second\":%.0f,\"p50_us\":%.1f,\"p99_us\":%.1f}\n",
                 clients, (unsigned long long)b.booked, (unsigned long long)b.refused, took,
                 (double)b.booked / took, (double)b.latency_ns[b.booked / 2] / 1000,
                 (double)b.latency_ns[b.booked / 100 * 99] / 1000);
    for (unsigned i = 0; i < clients; i++) {
        SSL_free(all[i].tls);
        (void)close(all[i].fd);
        buf_free(&all[i].in);
    }
    mem_free(all);
    mem_free(b.latency_ns);
    buf_free(&b.out);
    return 0;
}
