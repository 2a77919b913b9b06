/* Measures a sale with many watchers. It opens STREAMS event streams on a local node, and then
 * CLIENTS book SEATS seats of the event.
 *
 *     bench_streams WEB_PORT PORT RUN STREAMS CLIENTS SEATS
 *
 * It prints the booking rate and the delay from a commit to the last stream, as JSON. The commit
 * time is taken from a RESP subscriber, which is notified in the same event loop iteration. The
 * event is bench-RUN-1, with the same seats as the events of `usher bench`. */
#include <arpa/inet.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "console/programs/bench/bench_load.h"

#define PATIENCE_S  120
#define ENTRIES_MAX ((uint64_t)2 * BENCH_SEATS_PER_EVENT)

struct stream {
    int fd;
    char line[32]; /* The start of the line that is being read. */
    size_t line_len;
    uint64_t id, known; /* The IDs of the current message and of the last complete one. */
};

static struct {
    int poll_fd;
    size_t count;
    struct stream *streams;
    struct bench_load load;
    uint64_t bytes;
    uint64_t first;        /* The last log index before the sale, or 0 until the sale starts. */
    _Atomic uint64_t last; /* The index of the last booking, or 0 until it has committed. */
    /* Indexed by the log index minus `first`. */
    uint64_t committed_ns[ENTRIES_MAX], delivered_ns[ENTRIES_MAX];
} all;

static _Noreturn void die(const char *what)
{
    fprintf(stderr, "bench_streams: %s (%s)\n", what, strerror(errno));
    exit(1);
}

static int dial(const char *port)
{
    struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(port)) };
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (fd < 0 || connect(fd, (struct sockaddr *)&a, sizeof a) != 0) {
        die("no connection");
    }
    return fd;
}

static size_t entry_of(uint64_t index)
{
    if (index - all.first >= ENTRIES_MAX) {
        die("somebody else writes to this cluster");
    }
    return index - all.first;
}

/* ---- Streams ---- */

static void open_stream(struct stream *s, const char *port)
{
    struct epoll_event on = { .events = EPOLLIN, .data.ptr = s };
    s->fd = dial(port);
    if (dprintf(s->fd, "GET /v1/events/bench-%s-1/stream HTTP/1.1\r\nHost: localhost\r\n\r\n",
                all.load.run) < 0 ||
        epoll_ctl(all.poll_fd, EPOLL_CTL_ADD, s->fd, &on) != 0) {
        die("no stream");
    }
}

/* Handles a complete line. A message may contain the whole state, so it counts as delivering all
 * entries up to its ID. */
static void end_line(struct stream *s, uint64_t now)
{
    s->line[s->line_len] = 0;
    if (strncmp(s->line, "id: ", 4) == 0) {
        s->id = strtoull(s->line + 4, NULL, 10);
    } else if (s->line_len == 0) {
        for (uint64_t i = s->id; all.first != 0 && i > s->known && i > all.first; i--) {
            all.delivered_ns[entry_of(i)] = now;
        }
        s->known = s->id;
    }
    s->line_len = 0;
}

static void read_stream(struct stream *s)
{
    static char bytes[256 * 1024];
    ssize_t n = read(s->fd, bytes, sizeof bytes);
    if (n <= 0) {
        die("a stream ended");
    }
    uint64_t now = bench_now_ns();
    all.bytes += (size_t)n;
    for (const char *p = bytes, *end = bytes + n; p < end;) {
        const char *lf = memchr(p, '\n', (size_t)(end - p));
        size_t len = (size_t)((lf != NULL ? lf : end) - p), room = sizeof s->line - 1 - s->line_len;
        memcpy(s->line + s->line_len, p, len < room ? len : room);
        s->line_len += len < room ? len : room;
        p += len + (lf != NULL);
        if (lf != NULL) {
            end_line(s, now);
        }
    }
}

static void read_streams(void)
{
    struct epoll_event events[512];
    int n = epoll_wait(all.poll_fd, events, 512, 100);
    for (int i = 0; i < n; i++) {
        read_stream(events[i].data.ptr);
    }
}

static void wait_known(uint64_t index)
{
    for (size_t i = 0; i < all.count; i++) {
        while (all.streams[i].known < index) {
            read_streams();
        }
    }
}

/* ---- The sale ---- */

static FILE *subscribe(const char *port)
{
    int fd = dial(port);
    FILE *in = fdopen(fd, "r");
    if (in == NULL || dprintf(fd, "SUBSCRIBE event:bench-%s-1\r\n", all.load.run) < 0 ||
        fgetc(in) != '*') {
        die("no subscription");
    }
    return in;
}

static void *note_commits(void *subscription)
{
    char *line = NULL;
    size_t cap = 0;
    uint64_t index = 0;
    for (uint64_t seats = 0; seats < all.load.requests;) {
        if (getline(&line, &cap, subscription) < 0) {
            die("the subscription ended");
        }
        const char *at = strstr(line, "\"index\":");
        if (at != NULL) {
            index = strtoull(at + strlen("\"index\":"), NULL, 10);
            all.committed_ns[entry_of(index)] = bench_now_ns();
        }
        while (at != NULL && (at = strstr(at + 1, "\"seat\":")) != NULL) {
            seats++;
        }
    }
    free(line);
    all.last = index;
    return NULL;
}

static void *book_seats(void *port)
{
    char address[64];
    struct error e;
    error_clear(&e);
    snprintf(address, sizeof address, "localhost:%s", (const char *)port);
    if (bench_load_connect(&all.load, address, &e) != 0 || bench_load_run(&all.load, &e) != 0) {
        die(e.message);
    }
    if (all.load.failed + all.load.rejected > 0) {
        die("not all seats were booked");
    }
    return NULL;
}

static void print_report(void)
{
    static struct histogram took;
    const struct bench_load *l = &all.load;
    for (size_t i = 0; i < ENTRIES_MAX; i++) {
        uint64_t from = all.committed_ns[i], to = all.delivered_ns[i];
        if (from != 0) {
            histogram_add(&took, to > from ? to - from : 0);
        }
    }
    printf("{\"streams\":%zu,\"clients\":%zu,\"per_second\":%.0f,\"p50_us\":%.0f,\"p99_us\":%.0f,"
           "\"told_mb\":%.0f,\"all_told_p50_ms\":%.1f,\"all_told_p99_ms\":%.1f}\n",
           all.count, l->clients, (double)l->requests * 1e9 / (double)(l->end_ns - l->begin_ns),
           histogram_us(&l->latency, 0.5), histogram_us(&l->latency, 0.99), (double)all.bytes / 1e6,
           histogram_us(&took, 0.5) / 1e3, histogram_us(&took, 0.99) / 1e3);
}

int main(int argc, char **argv)
{
    if (argc != 7 || atoi(argv[4]) < 1) {
        fprintf(stderr, "usage: bench_streams WEB_PORT PORT RUN STREAMS CLIENTS SEATS\n");
        return 2;
    }
    alarm(PATIENCE_S);
    all.count = strtoul(argv[4], NULL, 10);
    all.load = (struct bench_load){ .mode = BENCH_BOOK,
                                    .verb = { span_of("BOOK") },
                                    .run = argv[3],
                                    .clients = strtoul(argv[5], NULL, 10),
                                    .pipeline = 1,
                                    .batch = 1,
                                    .requests = strtoul(argv[6], NULL, 10),
                                    .seconds = PATIENCE_S };
    struct rlimit files;
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    all.poll_fd = epoll_create1(EPOLL_CLOEXEC);
    all.streams = calloc(all.count, sizeof *all.streams);
    for (size_t i = 0; i < all.count; i++) {
        open_stream(&all.streams[i], argv[1]);
    }
    wait_known(1);
    all.first = all.streams[0].known;
    pthread_t subscriber, clients;
    if (pthread_create(&subscriber, NULL, note_commits, subscribe(argv[2])) != 0 ||
        pthread_create(&clients, NULL, book_seats, argv[2]) != 0) {
        die("no thread");
    }
    while (all.last == 0) {
        read_streams();
    }
    wait_known(all.last);
    pthread_join(subscriber, NULL);
    pthread_join(clients, NULL);
    print_report();
    return 0;
}
