/* Requests one path from a local node as fast as it responds, with one request in flight on each
 * keep-alive connection.
 *
 *     bench_get PORT PATH CLIENTS SECONDS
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

#define CLIENTS_MAX 256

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

static void send_request(const struct client *c, const char *request)
{
    require(write(c->fd, request, strlen(request)) == (ssize_t)strlen(request), "cannot send");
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
    char request[512];
    require(argc == 5, "usage: bench_get PORT PATH CLIENTS SECONDS");
    size_t count = strtoul(argv[3], NULL, 10);
    require(count >= 1 && count <= CLIENTS_MAX, "CLIENTS must be 1 to 256");
    (void)snprintf(request, sizeof request,
                   "GET %s HTTP/1.1\r\nHost: localhost\r\nUser-Agent: bench\r\nAccept: */*\r\n\r\n",
                   argv[2]);
    int poller = epoll_create1(EPOLL_CLOEXEC);
    for (size_t i = 0; i < count; i++) {
        struct epoll_event event = { .events = EPOLLIN, .data.ptr = &clients[i] };
        clients[i].fd = connect_to((unsigned)strtoul(argv[1], NULL, 10));
        require(epoll_ctl(poller, EPOLL_CTL_ADD, clients[i].fd, &event) == 0, "cannot poll");
        send_request(&clients[i], request);
    }
    unsigned long responses = 0;
    double start = now_s(), end = start + strtod(argv[4], NULL);
    while (now_s() < end) {
        int ready = epoll_wait(poller, events, CLIENTS_MAX, 100);
        for (int i = 0; i < ready; i++) {
            if (receive(events[i].data.ptr)) {
                responses++;
                send_request(events[i].data.ptr, request);
            }
        }
    }
    printf("{\"path\":\"%s\",\"requests\":%lu,\"per_second\":%.0f}\n", argv[2], responses,
           (double)responses / (now_s() - start));
    return 0;
}
