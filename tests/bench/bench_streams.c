/* Measures a sale with many watchers. It opens STREAMS map streams on a local node, and then
 * CLIENTS book the event's SEATS seats, one per request, for at most SECONDS.
 *
 *     bench_streams WEB_PORT PORT EVENT STREAMS CLIENTS SEATS SECONDS ordered|scattered
 *
 * An ordered sale books in chart order, as fast as possible. A scattered sale books in random
 * order, and is paced so that it sells out after SECONDS. The event has rows R1-, R2-, ... of 100
 * seats.
 *
 * The program prints the booking rate, and the delay from a booking's response until the last
 * stream has that booking, as JSON. It fails unless every stream ends with the right map.
 *
 * To leave the processor to the nodes, the program decodes nothing during the sale. It stores the
 * messages in a tree, in which streams that have received the same messages share a path. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/base64.h"
#include "console/programs/bench/bench_load.h"

#define PATIENCE_S 120
#define BOOKED     2
#define SAME       4

struct message {
    struct message *child, *sibling;
    uint64_t index;
    uint64_t last_ns; /* When the last stream on this path received the message. */
    size_t len;
    char text[];
};

struct stream {
    int fd;
    struct buf partial; /* The start of a message that has not arrived completely. */
    struct message *newest;
};

struct booking {
    uint64_t index, responded_ns;
};

static struct {
    const char *event;
    size_t streams_count, clients, seats;
    double seconds;
    bool scattered;
    int poll_fd;
    struct stream *streams;
    struct message *root;
    uint64_t bytes, messages;
    uint32_t *order; /* The seat numbers in the order of the sale. */
    struct booking *bookings;
    size_t sent, booked;
    uint64_t begin_ns, end_ns;
    uint64_t first;        /* The last log index before the sale. */
    _Atomic uint64_t last; /* The index of the last booking, or 0 until the sale has ended. */
} all;

static _Noreturn void die(const char *what)
{
    fprintf(stderr, "bench_streams: %s (%s)\n", what, strerror(errno));
    exit(1);
}

static void *must_alloc(size_t count, size_t size)
{
    void *p = calloc(count, size);
    if (p == NULL) {
        die("out of memory");
    }
    return p;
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

/* Returns the text after the first occurrence of `key`, or NULL. */
static const char *after(const char *text, const char *key)
{
    const char *at = strstr(text, key);
    return at != NULL ? at + strlen(key) : NULL;
}

/* ---- Streams ---- */

static void open_stream(struct stream *s, const char *port)
{
    struct epoll_event on = { .events = EPOLLIN, .data.ptr = s };
    s->fd = dial(port);
    s->newest = all.root;
    if (dprintf(s->fd,
                "GET /v1/events/%s/map/stream?heartbeat=true HTTP/1.1\r\nHost: localhost\r\n\r\n",
                all.event) < 0 ||
        epoll_ctl(all.poll_fd, EPOLL_CTL_ADD, s->fd, &on) != 0) {
        die("no stream");
    }
}

static void add_message(struct stream *s, const char *text, size_t len, uint64_t now)
{
    struct message *m = s->newest->child;
    while (m != NULL && (m->len != len || memcmp(m->text, text, len) != 0)) {
        m = m->sibling;
    }
    if (m == NULL) {
        m = must_alloc(1, sizeof *m + len + 1);
        *m = (struct message){ .sibling = s->newest->child, .len = len };
        memcpy(m->text, text, len);
        m->index = strtoull(m->text + strlen("id: "), NULL, 10);
        s->newest->child = m;
    }
    m->last_ns = now;
    s->newest = m;
    all.messages++;
}

/* Returns the position of the next blank line, or NULL. */
static const char *find_blank_line(const char *p, const char *end)
{
    while ((p = memchr(p, '\n', (size_t)(end - p))) != NULL && p + 1 < end) {
        if (*++p == '\n') {
            return p;
        }
    }
    return NULL;
}

static void read_stream(struct stream *s)
{
    static char bytes[1024 * 1024];
    size_t kept = s->partial.len;
    ssize_t n = recv(s->fd, bytes + kept, sizeof bytes - kept, 0);
    if (n <= 0) {
        die("a stream ended");
    }
    if (kept > 0) {
        memcpy(bytes, s->partial.data, kept);
    }
    uint64_t now = bench_now_ns();
    const char *p = bytes, *end = bytes + kept + n;
    for (const char *blank; (blank = find_blank_line(p, end)) != NULL; p = blank + 1) {
        if (strncmp(p, "id: ", 4) == 0) {
            add_message(s, p, (size_t)(blank - p), now);
        }
    }
    all.bytes += (size_t)n;
    buf_clear(&s->partial);
    buf_put(&s->partial, p, (size_t)(end - p));
}

/* Reads what has arrived. It then sleeps briefly, because waking this thread for every message
 * would add work to the node's system calls that a real network does not add. */
static void read_streams(void)
{
    struct epoll_event events[512];
    int n = epoll_wait(all.poll_fd, events, 512, 20);
    for (int i = 0; i < n; i++) {
        read_stream(events[i].data.ptr);
    }
    if (n < 512) {
        usleep(2000);
    }
}

static void wait_for_index(uint64_t index)
{
    for (size_t i = 0; i < all.streams_count; i++) {
        while (all.streams[i].newest->index < index) {
            read_streams();
        }
    }
}

/* ---- The sale ---- */

static void choose_order(void)
{
    unsigned seed = 1;
    all.order = must_alloc(all.seats, sizeof *all.order);
    for (uint32_t i = 0; i < all.seats; i++) {
        uint32_t other = all.scattered ? (uint32_t)rand_r(&seed) % (i + 1) : i;
        all.order[i] = all.order[other];
        all.order[other] = i;
    }
}

static void send_booking(int fd)
{
    char line[256];
    uint32_t seat = all.order[all.sent++];
    int len = snprintf(line, sizeof line, "BOOK %s u%u R%u-%u\r\n", all.event, seat,
                       seat / BENCH_SEATS_PER_ROW + 1, seat % BENCH_SEATS_PER_ROW + 1);
    if (send(fd, line, (size_t)len, 0) != len) {
        die("cannot send a booking");
    }
}

/* Reads a booking's response, which is small enough to arrive in one piece. */
static void read_booking(int fd)
{
    char text[4096];
    ssize_t n = recv(fd, text, sizeof text - 1, 0);
    text[n > 0 ? n : 0] = 0;
    const char *index = after(text, "\"index\":");
    if (index == NULL || text[0] != '$') {
        die(n > 0 ? text : "a connection ended");
    }
    all.bookings[all.booked++] = (struct booking){ strtoull(index, NULL, 10), bench_now_ns() };
}

/* Returns how many bookings may have been sent by now, and sets *over if no more will follow. */
static size_t bookings_due(bool *over)
{
    double part = (double)(bench_now_ns() - all.begin_ns) / 1e9 / all.seconds;
    *over = all.sent == all.seats || (!all.scattered && part >= 1);
    if (*over) {
        return all.sent;
    }
    return all.scattered && part < 1 ? (size_t)(part * (double)all.seats) : all.seats;
}

static void *sell(void *port)
{
    int poll_fd = epoll_create1(EPOLL_CLOEXEC), *idle = must_alloc(all.clients, sizeof *idle);
    size_t idle_count = 0;
    while (idle_count < all.clients) {
        int fd = idle[idle_count++] = dial(port);
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
        epoll_ctl(poll_fd, EPOLL_CTL_ADD, fd,
                  &(struct epoll_event){ .events = EPOLLIN, .data.fd = fd });
    }
    all.begin_ns = bench_now_ns();
    for (bool over = false; !over || all.booked < all.sent;) {
        for (size_t due = bookings_due(&over); idle_count > 0 && all.sent < due;) {
            send_booking(idle[--idle_count]);
        }
        struct epoll_event events[64];
        int n = epoll_wait(poll_fd, events, 64, 1);
        for (int i = 0; i < n; i++) {
            read_booking(events[i].data.fd);
            idle[idle_count++] = events[i].data.fd;
        }
    }
    all.end_ns = bench_now_ns();
    uint64_t last = 0;
    for (size_t i = 0; i < all.booked; i++) {
        last = all.bookings[i].index > last ? all.bookings[i].index : last;
    }
    all.last = last;
    free(idle);
    return NULL;
}

/* ---- Checking and reporting ---- */

/* Decodes the member `key` of a message into `bytes`. Returns false if there is no such member. */
static bool read_member(const struct message *m, const char *key, struct buf *bytes)
{
    const char *text = after(m->text, key);
    if (text != NULL && !base64_read(bytes, span_make(text, strcspn(text, "\"")))) {
        die("a message has invalid base64");
    }
    return text != NULL;
}

static void apply_message(const struct message *m, uint8_t *map)
{
    struct buf bytes = BUF_INIT;
    size_t seat = 0;
    if (read_member(m, "\"bits\":\"", &bytes)) {
        for (; seat < all.seats && seat / 4 < bytes.len; seat++) {
            map[seat] = bytes.data[seat / 4] >> seat % 4 * 2 & 3;
        }
    } else if (read_member(m, "\"runs\":\"", &bytes) || read_member(m, "\"changed\":\"", &bytes)) {
        struct reader r = { .p = bytes.data, .end = bytes.data + bytes.len };
        for (uint64_t run; (run = reader_varint(&r)) > 0 && seat + run / 8 <= all.seats;) {
            if (run % 8 != SAME) {
                memset(map + seat, (int)(run % 8), run / 8);
            }
            seat += run / 8;
        }
    }
    buf_free(&bytes);
    if (seat != all.seats) {
        die("a message does not cover all seats");
    }
}

/* Applies the messages below `m` to `before`, and checks that each path ends with `expected`. Also
 * sets delivered_ns[index - all.first] to the time at which the last stream reached `index`. */
static void check_paths(const struct message *m, const uint8_t *before, const uint8_t *expected,
                        uint64_t *delivered_ns)
{
    uint8_t *map = must_alloc(all.seats, 1);
    for (const struct message *next = m->child; next != NULL; next = next->sibling) {
        memcpy(map, before, all.seats);
        apply_message(next, map);
        if (next->index >= all.last && memcmp(map, expected, all.seats) != 0) {
            die("a stream ended with the wrong map");
        }
        for (uint64_t i = m->index > all.first ? m->index : all.first;
             i < next->index && i < all.last; i++) {
            uint64_t *at = &delivered_ns[i + 1 - all.first];
            *at = next->last_ns > *at ? next->last_ns : *at;
        }
        check_paths(next, map, expected, delivered_ns);
    }
    free(map);
}

static void check_and_report(void)
{
    static struct histogram delay;
    uint8_t *empty = must_alloc(all.seats, 1), *expected = must_alloc(all.seats, 1);
    uint64_t *delivered_ns = must_alloc(all.last - all.first + 1, sizeof *delivered_ns);
    for (size_t i = 0; i < all.booked; i++) {
        expected[all.order[i]] = BOOKED;
    }
    check_paths(all.root, empty, expected, delivered_ns);
    for (const struct booking *b = all.bookings; b < all.bookings + all.booked; b++) {
        uint64_t at = delivered_ns[b->index - all.first];
        histogram_add(&delay, at > b->responded_ns ? at - b->responded_ns : 0);
    }
    double seconds = (double)(all.end_ns - all.begin_ns) / 1e9;
    printf("{\"streams\":%zu,\"clients\":%zu,\"bookings\":%zu,\"seconds\":%.2f,\"per_second\":%.0f,"
           "\"messages\":%llu,\"mb\":%.1f,\"delay_p50_ms\":%.1f,\"delay_p99_ms\":%.1f}\n",
           all.streams_count, all.clients, all.booked, seconds, (double)all.booked / seconds,
           (unsigned long long)all.messages, (double)all.bytes / 1e6,
           histogram_us(&delay, 0.5) / 1e3, histogram_us(&delay, 0.99) / 1e3);
    free(empty);
    free(expected);
    free(delivered_ns);
}

int main(int argc, char **argv)
{
    if (argc != 9 || atoi(argv[4]) < 1 || atoi(argv[5]) < 1 || atoi(argv[6]) < 1) {
        fprintf(stderr, "usage: bench_streams WEB_PORT PORT EVENT STREAMS CLIENTS SEATS SECONDS "
                        "ordered|scattered\n");
        return 2;
    }
    alarm(PATIENCE_S);
    all.event = argv[3];
    all.streams_count = strtoul(argv[4], NULL, 10);
    all.clients = strtoul(argv[5], NULL, 10);
    all.seats = strtoul(argv[6], NULL, 10);
    all.seconds = strtod(argv[7], NULL);
    all.scattered = strcmp(argv[8], "scattered") == 0;
    struct rlimit files;
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    all.poll_fd = epoll_create1(EPOLL_CLOEXEC);
    all.root = must_alloc(1, sizeof *all.root);
    all.bookings = must_alloc(all.seats, sizeof *all.bookings);
    all.streams = must_alloc(all.streams_count, sizeof *all.streams);
    choose_order();
    for (size_t i = 0; i < all.streams_count; i++) {
        open_stream(&all.streams[i], argv[1]);
    }
    wait_for_index(1);
    all.first = all.streams[0].newest->index;
    pthread_t clients;
    if (pthread_create(&clients, NULL, sell, argv[2]) != 0) {
        die("no thread");
    }
    while (all.last == 0) {
        read_streams();
    }
    wait_for_index(all.last);
    pthread_join(clients, NULL);
    check_and_report();
    return 0;
}
