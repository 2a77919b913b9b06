/* Runs the load of `usher bench` over HTTP. Each keep-alive connection has one booking in flight,
 * and every seat is booked once.
 *
 *     bench_http PORT [CLIENTS] [SECONDS] [tls]
 *
 * It creates its own events on the local node at PORT, books for the given time, and prints the
 * rate and latency as JSON. It does not remove the events. */
#include <sys/epoll.h>

#include "base/mem.h"
#include "http_client.h"

#define CLIENTS_MAX     1024
#define ROWS            200
#define SEATS_PER_ROW   100
#define SEATS_PER_EVENT (ROWS * SEATS_PER_ROW)
#define PER_SECOND_MAX  100000
#define LATENCIES_MAX   4000000

static struct {
    unsigned port, run;
    uint64_t booked, refused;
    struct buf out; /* The request that is being built. */
    uint64_t *latency_ns;
} b;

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

static void post(struct http_client *c, const char *command, const char *body, size_t len)
{
    buf_clear(&b.out);
    buf_printf(&b.out,
               "POST /v1/%s HTTP/1.1\r\nHost: localhost:%u\r\nContent-Type: application/json\r\n"
               "Content-Length: %zu\r\n\r\n",
               command, b.port, len);
    buf_put(&b.out, body, len);
    send_request(c, &b.out);
}

static void must(struct http_client *c, const char *command, const struct buf *body)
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

static void make_events(struct http_client *c, unsigned seconds)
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

static void book(struct http_client *c, uint64_t number)
{
    char body[200];
    unsigned place = (unsigned)(number % SEATS_PER_EVENT);
    int n = snprintf(body, sizeof body,
                     "{\"event\":\"http-%u-%u\",\"customer\":\"u%u\",\"seats\":[\"R%u-%u\"]}",
                     b.run, (unsigned)(number / SEATS_PER_EVENT), (unsigned)number,
                     place / SEATS_PER_ROW + 1, place % SEATS_PER_ROW + 1);
    post(c, "book", body, (size_t)n);
}

/* Runs the load and returns its duration in seconds. */
static double run(struct http_client *clients, unsigned count, unsigned seconds)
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
            struct http_client *c = ready[i].data.ptr;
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
    struct http_client *all = mem_must_alloc(clients * sizeof *all);
    b.latency_ns = mem_must_alloc(LATENCIES_MAX * sizeof *b.latency_ns);
    b.run = (unsigned)getpid();
    for (unsigned i = 0; i < clients; i++) {
        all[i] = (struct http_client){ .fd = dial(b.port), .in = BUF_INIT };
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
