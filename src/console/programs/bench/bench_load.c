/* Generates the load for `usher bench` on one thread, using epoll and raw RESP. Each connection
 * keeps `pipeline` requests in flight. The modes are:
 *   book   sends BOOK EVENT CUSTOMER SEAT, once for each seat
 *   hold   does the same with HOLD
 *   hot    makes all clients compete for ten seats, so nearly all requests are rejected
 *   seats  reads the seat map of one event
 * If `batch` is above 1, that many requests are sent as one BATCH.
 *
 * The run always ends. Sending stops when the time limit (`seconds`) or the request limit
 * (`requests`) is reached, and the wait for the remaining responses has a timeout. */
#include "console/programs/bench/bench_load.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

#include "base/json.h"
#include "base/mem.h"
#include "console/client/client.h"

#define READ_BYTES          (256 * 1024)
#define RESPONSE_TIMEOUT_NS 10000000000u

/* Moves the terminal's cursor to the start of the line, and erases the line. */
#define ERASE_LINE "\r\33[K"

struct bench_connection {
    /* The hiredis context is used only to connect and log in. Afterwards, the benchmark reads and
     * writes its socket directly. */
    redisContext *redis;
    struct buf out;    /* Requests waiting to be sent. */
    size_t out_at;     /* Number of bytes of `out` already sent. */
    struct buf in;     /* Bytes of an incomplete reply. */
    uint64_t *started; /* A ring buffer with the start time (ns) of each pending request. */
    /* `head` is the position of the oldest pending request in the ring buffer `started`. `count` is
     * the number of pending requests. */
    size_t head, count;
    bool blocked; /* True while waiting for the socket to become writable. */
};

uint64_t bench_now_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

/* ---- Requests ---- */

static size_t in_flight_max(const struct bench_load *b) { return b->pipeline * b->batch; }

static void put_bulk(struct buf *out, const char *text, size_t len)
{
    buf_put_u8(out, '$');
    json_put_int(out, (int64_t)len);
    buf_put(out, "\r\n", 2);
    buf_put(out, text, len);
    buf_put(out, "\r\n", 2);
}

static void put_resp_array(struct buf *out, const struct span *words, size_t count)
{
    buf_put_u8(out, '*');
    json_put_int(out, (int64_t)count);
    buf_put(out, "\r\n", 2);
    for (size_t i = 0; i < count; i++) {
        put_bulk(out, words[i].data, words[i].len);
    }
}

/* Appends one request of a BATCH, as one RESP bulk string of space-separated arguments. */
static void put_batch_element(struct buf *out, const struct span *words, size_t count)
{
    size_t len = count - 1;
    for (size_t i = 0; i < count; i++) {
        len += words[i].len;
    }
    buf_put_u8(out, '$');
    json_put_int(out, (int64_t)len);
    buf_put(out, "\r\n", 2);
    for (size_t i = 0; i < count; i++) {
        buf_put(out, " ", i > 0 ? 1 : 0);
        buf_put(out, words[i].data, words[i].len);
    }
    buf_put(out, "\r\n", 2);
}

/* Writes `prefix` and the decimal number `n` at `at`, and returns a pointer past the last digit.
 * Avoids printf to save CPU time, because the nodes may run on the same machine. */
static char *put_number(char *at, char prefix, uint64_t n)
{
    char digits[20];
    size_t len = 0;
    do {
        digits[len++] = (char)('0' + n % 10);
        n /= 10;
    } while (n != 0);
    *at++ = prefix;
    while (len > 0) {
        *at++ = digits[--len];
    }
    return at;
}

static struct span span_between(const char *from, const char *to)
{
    return span_make(from, (size_t)(to - from));
}

/* Appends the next benchmark request to a connection's output, and records its start time. */
static void put_request(struct bench_load *b, struct bench_connection *c, uint64_t now)
{
    char event[64], seat[48], customer[32];
    uint64_t request_number = b->sent++;
    /* In BENCH_HOT mode, all requests compete for 10 seats. Otherwise each has its own seat. */
    uint64_t seat_index = b->mode == BENCH_HOT ? request_number % 10 : request_number;
    uint64_t seat_in_event = seat_index % BENCH_SEATS_PER_EVENT;
    struct span words[BENCH_VERB_WORDS + 3];
    size_t count = 0;
    for (; count < BENCH_VERB_WORDS && b->verb[count].len > 0; count++) {
        words[count] = b->verb[count];
    }
    /* The arguments are the event "bench-RUN-1" and, for a booking, a customer such as "u7" and a
     * seat such as "R1-8". put_number() writes a character and a number, and returns the end. */
    char *run_end = stpcpy(stpcpy(event, "bench-"), b->run);
    char *event_end = put_number(run_end, '-', seat_index / BENCH_SEATS_PER_EVENT + 1);
    if (b->mode != BENCH_VERB) {
        words[count++] = span_between(event, event_end);
    }
    if (b->mode != BENCH_VERB && b->mode != BENCH_SEATS) { /* The others book or hold a seat. */
        char *row_end = put_number(seat, 'R', seat_in_event / BENCH_SEATS_PER_ROW + 1);
        char *customer_end = put_number(customer, 'u', request_number);
        words[count++] = span_between(customer, customer_end);
        char *seat_end = put_number(row_end, '-', seat_in_event % BENCH_SEATS_PER_ROW + 1);
        words[count++] = span_between(seat, seat_end);
    }
    (b->batch > 1 ? put_batch_element : put_resp_array)(&c->out, words, count);
    c->started[(c->head + c->count) % in_flight_max(b)] = now;
    c->count++;
}

/* Adds requests to a connection until its pipeline is full or the run is over. */
static void fill_pipeline(struct bench_load *b, struct bench_connection *c)
{
    uint64_t now = bench_now_ns();
    while (c->count + b->batch <= in_flight_max(b) && b->sent < b->requests && now < b->end_ns) {
        uint64_t left = b->requests - b->sent;
        size_t count = b->batch < left ? b->batch : (size_t)left;
        if (b->batch > 1) {
            buf_printf(&c->out, "*%zu\r\n$5\r\nBATCH\r\n", count + 1);
        }
        for (size_t i = 0; i < count; i++) {
            put_request(b, c, now);
        }
    }
}

/* Sends as much as the socket accepts, and polls for writability only while data remains. Returns
 * -1 if the connection failed. */
static int flush_out(int poll_fd, struct bench_connection *c)
{
    while (c->out_at < c->out.len) {
        ssize_t n = write(c->redis->fd, c->out.data + c->out_at, c->out.len - c->out_at);
        if (n < 0 && errno != EAGAIN) {
            return -1;
        }
        if (n < 0) {
            break;
        }
        c->out_at += (size_t)n;
    }
    bool blocked = c->out_at < c->out.len;
    if (!blocked) {
        buf_clear(&c->out);
        c->out_at = 0;
    }
    if (blocked != c->blocked) {
        struct epoll_event on = { .events = EPOLLIN | (blocked ? (uint32_t)EPOLLOUT : 0),
                                  .data.ptr = c };
        (void)epoll_ctl(poll_fd, EPOLL_CTL_MOD, c->redis->fd, &on);
        c->blocked = blocked;
    }
    return 0;
}

/* ---- Replies ---- */

/* Returns the length of the first RESP reply in p[0..len), or 0 if it is incomplete. */
static size_t reply_length(const uint8_t *p, size_t len)
{
    const uint8_t *end = memchr(p, '\n', len);
    if (end == NULL) {
        return 0;
    }
    size_t line = (size_t)(end - p) + 1;
    /* A bulk string is "$LENGTH\r\nBODY\r\n". Any other reply here is a single line. */
    if (p[0] != '$') {
        return line;
    }
    size_t body = 0;
    for (const uint8_t *d = p + 1; d < end && *d >= '0' && *d <= '9'; d++) {
        body = body * 10 + (size_t)(*d - '0');
    }
    size_t total = line + body + 2; /* The header line, the body and its CRLF. */
    return total <= len ? total : 0;
}

/* Records the latency and the outcome of a connection's oldest pending request. `p` points to the
 * unparsed reply. */
static void count_reply(struct bench_load *b, struct bench_connection *c, const uint8_t *p,
                        size_t len, uint64_t now)
{
    if (p[0] == '*') {
        /* This is the array header of a BATCH response. The replies follow it one by one. */
        return;
    }
    uint64_t latency_ns = now - c->started[c->head];
    c->head = (c->head + 1) % in_flight_max(b);
    c->count--;
    histogram_add(&b->latency, latency_ns);
    if (p[0] != '-') { /* In RESP, only an error starts with "-". */
        return;
    }
    /* TAKEN means that the seat is not available. That is a normal rejection, not a failure. */
    if (len > 6 && memcmp(p, "-TAKEN", 6) == 0) {
        b->rejected++;
        return;
    }
    if (b->failed++ == 0) {
        (void)snprintf(b->first_failure, sizeof b->first_failure, "%.*s", (int)(len - 3),
                       (const char *)p + 1);
    }
}

/* Reads from a connection and counts each complete reply. Returns -1 if the connection has
 * failed. */
static int read_replies(struct bench_load *b, struct bench_connection *c)
{
    if (!buf_reserve(&c->in, READ_BYTES)) {
        return -1;
    }
    ssize_t n = read(c->redis->fd, c->in.data + c->in.len, c->in.cap - c->in.len);
    if (n <= 0) {
        return n < 0 && errno == EAGAIN ? 0 : -1;
    }
    c->in.len += (size_t)n;
    uint64_t now = bench_now_ns();
    size_t at = 0, used;
    while (c->count > 0 && at < c->in.len &&
           (used = reply_length(c->in.data + at, c->in.len - at)) > 0) {
        count_reply(b, c, c->in.data + at, used, now);
        at += used;
    }
    memmove(c->in.data, c->in.data + at, c->in.len - at);
    c->in.len -= at;
    return 0;
}

/* ---- The run ---- */

/* Updates the progress line once a second. `next_ns` is the time of the next update. */
static void show_progress(const struct bench_load *b, uint64_t *next_ns)
{
    uint64_t now = bench_now_ns();
    if (!b->progress || now < *next_ns) {
        return;
    }
    *next_ns += 1000000000u;
    double seconds = (double)(now - b->begin_ns) / 1e9;
    (void)fprintf(stderr, ERASE_LINE "%.0f s: %llu responses, %.0f/s, p99 %.0f us", seconds,
                  (unsigned long long)b->latency.count, (double)b->latency.count / seconds,
                  histogram_us(&b->latency, 0.99));
}

/* Serves the connections that are ready. Returns -1 if one has failed or responses are overdue. */
static int poll_once(struct bench_load *b)
{
    struct epoll_event events[256];
    int n = epoll_wait(b->poll_fd, events, 256, 1000);
    for (int i = 0; i < n; i++) {
        struct bench_connection *c = events[i].data.ptr;
        /* Any event other than "writable" (data, an error or a hangup) calls for a read. */
        if ((events[i].events & ~(uint32_t)EPOLLOUT) != 0 && read_replies(b, c) != 0) {
            return -1;
        }
        fill_pipeline(b, c);
        if (flush_out(b->poll_fd, c) != 0) {
            return -1;
        }
    }
    /* Give up if epoll_wait() timed out and the benchmark should have ended more than
     * RESPONSE_TIMEOUT_NS ago. */
    return n == 0 && bench_now_ns() > b->end_ns + RESPONSE_TIMEOUT_NS ? -1 : 0;
}

static bool has_outstanding(const struct bench_load *b)
{
    size_t n = 0;
    for (size_t i = 0; i < b->clients; i++) {
        n += b->connections[i].count;
    }
    return n > 0;
}

int bench_load_run(struct bench_load *b, struct error *e)
{
    b->begin_ns = bench_now_ns();
    /* During the run, `end_ns` is the time limit. Afterwards, it is the time when the run ended. */
    b->end_ns = b->begin_ns + b->seconds * 1000000000u;
    uint64_t next_progress_ns = b->begin_ns + 1000000000u;
    int broken = 0; /* Becomes nonzero if a connection fails or the responses time out. */
    for (size_t i = 0; broken == 0 && i < b->clients; i++) {
        fill_pipeline(b, &b->connections[i]);
        broken = flush_out(b->poll_fd, &b->connections[i]);
    }
    while (broken == 0 && has_outstanding(b)) {
        broken = poll_once(b);
        show_progress(b, &next_progress_ns);
    }
    b->end_ns = bench_now_ns();
    if (b->progress) {
        (void)fputs(ERASE_LINE, stderr);
    }
    return broken == 0
               ? 0
               : error_set(e, ERR_IO, "a connection was closed, or the responses timed out");
}

int bench_load_connect(struct bench_load *b, const char *address, struct error *e)
{
    b->poll_fd = epoll_create1(EPOLL_CLOEXEC);
    b->connections = mem_must_alloc(b->clients * sizeof *b->connections);
    memset(b->connections, 0, b->clients * sizeof *b->connections);
    for (size_t i = 0; i < b->clients; i++) {
        struct bench_connection *c = &b->connections[i];
        c->started = mem_must_alloc(in_flight_max(b) * sizeof *c->started);
        int code = client_dial(address, b->user, b->password, &c->redis, e);
        if (code != 0) {
            error_prefix(e, "client %zu", i + 1);
            return code;
        }
        struct epoll_event on = { .events = EPOLLIN, .data.ptr = c };
        if (fcntl(c->redis->fd, F_SETFL, fcntl(c->redis->fd, F_GETFL) | O_NONBLOCK) != 0 ||
            epoll_ctl(b->poll_fd, EPOLL_CTL_ADD, c->redis->fd, &on) != 0) {
            return error_set(e, ERR_IO, "client %zu: %s", i + 1, strerror(errno));
        }
    }
    return 0;
}

void bench_load_free(struct bench_load *b)
{
    for (size_t i = 0; b->connections != NULL && i < b->clients; i++) {
        struct bench_connection *c = &b->connections[i];
        if (c->redis != NULL) {
            redisFree(c->redis);
        }
        buf_free(&c->in);
        buf_free(&c->out);
        mem_free(c->started);
    }
    mem_free(b->connections);
    /* If `connections` is NULL, bench_load_connect() never ran, so `poll_fd` was never opened. */
    if (b->connections != NULL && b->poll_fd >= 0) {
        (void)close(b->poll_fd);
    }
}
