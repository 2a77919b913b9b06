/* Requests one path from a local node as fast as it responds, with one request in flight on each
 * keep-alive connection.
 *
 *     bench_get PORT PATH CLIENTS SECONDS [NODES [BODY]]
 *
 * With NODES, it acts as a proxy for that many nodes on consecutive ports, and forwards each
 * request from a new address. With BODY, it posts that JSON.
 *
 * It prints the number of responses and their rate as JSON, and fails if a status is not 200. */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

#define CLIENTS_MAX   256
#define FIRST_ADDRESS "10.100.100.100" /* All forwarded addresses have this length. */

struct client {
    int fd;
    size_t len;
    char in[256 * 1024];
};

static double now_s(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void require(bool ok, const char *what)
{
    if (!ok) {
        (void)fprintf(stderr, "bench_get: %s\n", what);
        exit(1);
    }
}

static int connect_to(unsigned port)
{
    struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons((uint16_t)port) };
    int one = 1, fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    require(fd >= 0 && connect(fd, (struct sockaddr *)&a, sizeof a) == 0, "cannot connect");
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    return fd;
}

struct request {
    char text[1024];
    char *address; /* The forwarded address within `text`, or NULL. */
    unsigned sent;
};

static void format_request(struct request *r, const char *path, bool forwarded, const char *body)
{
    char content[512] = "\r\n";
    if (body != NULL) {
        (void)snprintf(content, sizeof content,
                       "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n%s",
                       strlen(body), body);
    }
    (void)snprintf(r->text, sizeof r->text,
                   "%s %s HTTP/1.1\r\nHost: localhost\r\nUser-Agent: bench\r\nAccept: */*\r\n%s%s",
                   body != NULL ? "POST" : "GET", path,
                   forwarded ? "X-Forwarded-For: " FIRST_ADDRESS "\r\n" : "", content);
    r->address = forwarded ? strstr(r->text, FIRST_ADDRESS) : NULL;
}

static void send_request(const struct client *c, struct request *r)
{
    if (r->address != NULL) {
        char address[32];
        unsigned n = r->sent++;
        (void)snprintf(address, sizeof address, "10.%u.%u.%u", 100 + n / 10000 % 150,
                       100 + n / 100 % 100, 100 + n % 100);
        memcpy(r->address, address, sizeof FIRST_ADDRESS - 1);
    }
    require(write(c->fd, r->text, strlen(r->text)) == (ssize_t)strlen(r->text), "cannot send");
}

/* Reads what has arrived, and returns true if that completes a response. */
static bool receive(struct client *c)
{
    static const char length[] = "Content-Length: ";
    ssize_t n = read(c->fd, c->in + c->len, sizeof c->in - 1 - c->len);
    require(n > 0, "the node closed the connection, or its response is too large");
    c->len += (size_t)n;
    c->in[c->len] = 0;
    const char *end = strstr(c->in, "\r\n\r\n"), *field = strstr(c->in, length);
    if (end == NULL || field == NULL ||
        c->len < (size_t)(end + 4 - c->in) + strtoul(field + sizeof length - 1, NULL, 10)) {
        return false;
    }
    require(strncmp(c->in, "HTTP/1.1 200", 12) == 0, c->in);
    c->len = 0;
    return true;
}

int main(int argc, char **argv)
{
    static struct client clients[CLIENTS_MAX];
    struct epoll_event events[CLIENTS_MAX];
    static struct request request;
    require(argc >= 5 && argc <= 7, "usage: bench_get PORT PATH CLIENTS SECONDS [NODES [BODY]]");
    size_t count = strtoul(argv[3], NULL, 10);
    require(count >= 1 && count <= CLIENTS_MAX, "CLIENTS must be 1 to 256");
    size_t nodes = argc > 5 ? strtoul(argv[5], NULL, 10) : 1;
    require(nodes >= 1, "NODES must be at least 1");
    format_request(&request, argv[2], argc > 5, argc > 6 ? argv[6] : NULL);
    int poller = epoll_create1(EPOLL_CLOEXEC);
    for (size_t i = 0; i < count; i++) {
        struct epoll_event event = { .events = EPOLLIN, .data.ptr = &clients[i] };
        clients[i].fd = connect_to((unsigned)(strtoul(argv[1], NULL, 10) + i % nodes));
        require(epoll_ctl(poller, EPOLL_CTL_ADD, clients[i].fd, &event) == 0, "cannot poll");
        send_request(&clients[i], &request);
    }
    unsigned long responses = 0;
    double start = now_s(), end = start + strtod(argv[4], NULL);
    while (now_s() < end) {
        int ready = epoll_wait(poller, events, CLIENTS_MAX, 100);
        for (int i = 0; i < ready; i++) {
            if (receive(events[i].data.ptr)) {
                responses++;
                send_request(events[i].data.ptr, &request);
            }
        }
    }
    printf("{\"path\":\"%s\",\"requests\":%lu,\"per_second\":%.0f}\n", argv[2], responses,
           (double)responses / (now_s() - start));
    return 0;
}
