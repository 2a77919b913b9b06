/* Tests HTTP connections over socket pairs: ordering, framing, flow control, access control and
 * shutdown. */
#include "net/http/http.h"
#include "resp_world.h"

#include "base/limits.h"

struct fixture {
    struct resp_world w; /* Only its service and event loop are used here. */
    struct http *http;
    bool closed, drained;
};

/* Offset added to the monotonic clock, so that tests can skip ahead to a deadline. */
static uint64_t skew_ms;
static const struct env_ops *real_ops;
static struct env_ops skewed_ops;

static uint64_t skewed_ms(struct env *env) { return real_ops->mono_ms(env) + skew_ms; }

static const char *const names[] = { "tickets.example", NULL };
static const char *const origins[] = { "https://shop.example", NULL };

static struct fixture *fixture_new(bool users)
{
    struct fixture *f = mem_zalloc(sizeof *f);
    struct error e = { 0 };
    world_start(&f->w, users);
    skew_ms = 0;
    real_ops = f->w.env->ops;
    skewed_ops = *real_ops;
    skewed_ops.mono_ms = skewed_ms;
    f->w.env->ops = &skewed_ops;
    struct http_options o = { .env = f->w.env,
                              .service = f->w.service,
                              .access = f->w.access,
                              .names = names,
                              .origins = origins };
    assert_int_equal(http_new(&o, &f->http, &e), 0);
    return f;
}

static int setup(void **state)
{
    *state = fixture_new(false);
    return 0;
}

static int setup_users(void **state)
{
    *state = fixture_new(true);
    return 0;
}

static void on_closed(void *arg) { ((struct fixture *)arg)->closed = true; }
static void on_drained(void *arg) { ((struct fixture *)arg)->drained = true; }

static int teardown(void **state)
{
    struct fixture *f = *state;
    http_close(f->http, on_closed, f);
    while (!f->closed) {
        (void)uv_run(&f->w.loop, UV_RUN_ONCE);
    }
    f->w.env->ops = real_ops;
    world_stop(&f->w);
    mem_free(f);
    assert_int_equal(mem_test_live(), 0);
    return 0;
}

static int dial(struct fixture *f, bool local)
{
    int fds[2];
    struct error e = { 0 };
    struct env_stream *stream;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds), 0);
    assert_int_equal(env_uv_adopt(f->w.env, fds[0], &stream, &e), 0);
    http_accept(f->http, stream, &(struct http_peer){ .local = local });
    return fds[1];
}

/* Sends `text` on a new connection and returns all output. The caller frees it. */
static char *exchange(struct fixture *f, bool local, const char *text)
{
    struct buf out = BUF_INIT;
    int fd = dial(f, local);
    world_write(&f->w, fd, text, strlen(text));
    (void)shutdown(fd, SHUT_WR);
    assert_true(world_read(&f->w, fd, &out, SIZE_MAX));
    (void)close(fd);
    buf_put_u8(&out, 0);
    return (char *)out.data;
}

static void expect(struct fixture *f, bool local, const char *text, const char *const *wanted)
{
    char *got = exchange(f, local, text), *at = got;
    for (; *wanted != NULL; wanted++) {
        char *found = strstr(at, *wanted);
        if (found == NULL) {
            fail_msg("%s\n-- got\n%s\n-- wanted\n%s", text, got, *wanted);
        }
        at = found + strlen(*wanted);
    }
    mem_free(got);
}
#define EXPECT(f, text, ...) expect(f, true, text, (const char *const[]){ __VA_ARGS__, NULL })
#define EXPECT_REMOTE(f, text, ...)                                                                \
    expect(f, false, text, (const char *const[]){ __VA_ARGS__, NULL })

#define HOST                   "Host: localhost:8000\r\n"
#define HEAD(path, more)       "POST " path " HTTP/1.1\r\n" HOST "Content-Type: application/json\r\n" more
#define EMPTY_POST(path, more) HEAD(path, more "Content-Length: 0\r\n\r\n")
#define TELL(word)                                                                                 \
    HEAD("/v1/tell", "Transfer-Encoding: chunked\r\n\r\n")                                         \
    "b\r\n{\"words\":[\"\r\n"                                                                      \
    "1\r\n" word "\r\n3\r\n\"]}\r\n0\r\n\r\n"

/* Returns a POST request with a JSON body. The text is valid until the next call. */
static const char *post(const char *path, const char *json)
{
    static char text[1000];
    (void)snprintf(text, sizeof text, HEAD("%s", "Content-Length: %zu\r\n\r\n%s"), path,
                   strlen(json), json);
    return text;
}

/* Pipelined requests get their responses in order, even if a later one completes first. A
 * half-closed client still gets all of them. */
static void test_responses_keep_request_order(void **state)
{
    struct fixture *f = *state;
    struct buf out = BUF_INIT;
    EXPECT(f, TELL("a") TELL("b") TELL("c"), "200 OK", "[\"a\"]", "200 OK", "[\"b\"]", "200 OK",
           "[\"c\"]");
    int fd = dial(f, true);
    const char *late = HEAD("/v1/tell", "Content-Length: 19\r\n\r\n{\"words\":[\"later\"]}");
    world_write(&f->w, fd, late, strlen(late));
    world_write(&f->w, fd, TELL("b"), strlen(TELL("b")));
    for (int i = 0; i < 20; i++) {
        world_step(&f->w);
    }
    assert_int_equal(f->w.kept_count, 1);
    assert_int_equal(recv(fd, &(char){ 0 }, 1, MSG_DONTWAIT), -1);
    world_respond(&f->w, f->w.kept[--f->w.kept_count]);
    (void)shutdown(fd, SHUT_WR);
    assert_true(world_read(&f->w, fd, &out, SIZE_MAX));
    buf_put_u8(&out, 0);
    char *first = strstr((char *)out.data, "[\"later\"]");
    assert_true(first != NULL && strstr(first, "[\"b\"]") != NULL);
    buf_free(&out);
    (void)close(fd);
}

/* Nothing is parsed after a malformed request, but earlier requests get their responses. */
static void test_stops_after_malformed_request(void **state)
{
    struct fixture *f = *state;
    EXPECT(f, TELL("a") "GET / HTTP/1.1\r\n\r\n" TELL("b"), "[\"a\"]", "400 Bad Request",
           "application/problem+json", "Connection: close", "\"status\":400");
    char *got = exchange(f, true, "GET / HTTP/1.1\r\n\r\n" TELL("b"));
    assert_null(strstr(got, "[\"b\"]"));
    mem_free(got);
    EXPECT(f, HEAD("/v1/tell", "Content-Length: 99999999\r\n\r\n"), "413 Content Too Large",
           "Connection: close");
    EXPECT(f, HEAD("/v1/tell", "Content-Length: 5\r\n\r\n{}"), "400 ", "is incomplete");
    EXPECT(f, HEAD("/v1/tell", "Expect: 100-continue\r\nContent-Length: 99999999\r\n\r\n"),
           "HTTP/1.1 413 ");
    EXPECT(f, HEAD("/v1/tell", "Connection: close\r\nContent-Length: 0\r\n\r\n") TELL("b"),
           "Connection: close\r\n", "[]");
}

/* A client that sends Expect gets "100 Continue" when the server is ready for the body. */
static void test_sends_100_continue(void **state)
{
    struct fixture *f = *state;
    struct buf out = BUF_INIT;
    int fd = dial(f, true);
    const char *head = HEAD("/v1/tell", "Expect: 100-continue\r\nContent-Length: 2\r\n\r\n");
    world_write(&f->w, fd, head, strlen(head));
    assert_false(world_read(&f->w, fd, &out, 25));
    assert_memory_equal(out.data, "HTTP/1.1 100 Continue\r\n\r\n", 25);
    world_write(&f->w, fd, "{}", 2);
    assert_false(world_read(&f->w, fd, &out, 40));
    assert_memory_equal(out.data + 25, "HTTP/1.1 200 OK", 15);
    (void)close(fd);
    buf_free(&out);
}

/* A client that keeps sending after its request was rejected gets the response, not a TCP reset. */
static void test_rejected_upload_gets_response(void **state)
{
    struct fixture *f = *state;
    struct buf out = BUF_INIT;
    static char body[256 * 1024];
    int fd = dial(f, true);
    const char *head = HEAD("/v1/tell", "Content-Length: 99999999\r\n\r\n");
    world_write(&f->w, fd, head, strlen(head));
    for (int i = 0; i < 8; i++) {
        world_write(&f->w, fd, body, sizeof body);
    }
    assert_true(world_read(&f->w, fd, &out, SIZE_MAX));
    assert_memory_equal(out.data, "HTTP/1.1 413 ", 13);
    buf_free(&out);
    (void)close(fd);
}

/* Named arguments are converted, and errors name the invalid argument. */
static void test_named_arguments(void **state)
{
    struct fixture *f = *state;
    EXPECT(f, post("/v1/tell", "{\"words\":[\"a b\",7,true,\"--x\",1.50]}"),
           "[\"--\",\"a b\",\"7\",\"true\",\"--x\",\"1.50\"]");
    EXPECT(f, post("/v1/tell", "{\"word\":[]}"), "400 ", "tell has no argument 'word'",
           "did you mean 'words'?");
    EXPECT(f, post("/v1/tell", "[]"), "400 ", "a JSON object");
    EXPECT(f, post("/v1/tell", "{\"w"), "400 ", "JSON");
    EXPECT(f, post("/v1/tell", "\xef\xbb\xbf{\"words\":[\"a\"]}"), "200 ", "[\"a\"]");
    EXPECT(f, post("/v1/tell", "\xff\xfe{"), "400 ", "UTF-16");
    EXPECT(f, EMPTY_POST("/v1/tel", ""), "404 ", "unknown command 'tel'", "did you mean 'tell'?");
    EXPECT(f, EMPTY_POST("/v1/te%6Cl", ""), "200 ");
    EXPECT(f, EMPTY_POST("/v1/te%6", ""), "404 ");
    EXPECT(f, EMPTY_POST("/v2/tell", ""), "404 ");
    EXPECT(f, "GET /v1/tell HTTP/1.1\r\n" HOST "\r\n", "405 ", "Allow: POST, OPTIONS");
    EXPECT(f, "OPTIONS /v1/events HTTP/1.1\r\n" HOST "\r\n", "204 ", "Allow: GET, HEAD, POST");
    EXPECT(f, EMPTY_POST("/v1/tell", "Idempotency-Key: a\tb\r\n"), "400 ", "Idempotency-Key");
    EXPECT(f, EMPTY_POST("/v1/tell", "Idempotency-Key: a\r\nIdempotency-Key: b\r\n"), "400 ");
    EXPECT(f, EMPTY_POST("/v1/tell", "Idempotency-Key: \"a\\\"b\"\r\n"),
           "[\"--request\",\"a\\\"b\"]");
}

/* Pages from other origins and local proxies do not get admin access. */
static void test_proxies_and_other_origins_are_not_admin(void **state)
{
    struct fixture *f = *state;
    EXPECT(f, EMPTY_POST("/v1/manage", ""), "200 ");
    EXPECT(f, EMPTY_POST("/v1/manage", "Sec-Fetch-Site: same-origin\r\n"), "200 ");
    EXPECT(f, EMPTY_POST("/v1/manage", "Sec-Fetch-Site: none\r\n"), "200 ");
    EXPECT(f, EMPTY_POST("/v1/manage", "Origin: http://localhost:8000\r\n"), "200 ");
    EXPECT_REMOTE(f, EMPTY_POST("/v1/manage", ""), "401 ", "NOAUTH");
    static const char *const untrusted[] = {
        "Sec-Fetch-Site: cross-site\r\n",
        "Sec-Fetch-Site: same-site\r\n",
        "Origin: http://localhost:9000\r\n",
        "Origin: null\r\n",
        "Origin: http://evil.example\r\n",
        "Sec-Fetch-Site: cross-site\r\nOrigin: https://shop.example\r\n",
    };
    for (size_t i = 0; i < sizeof untrusted / sizeof *untrusted; i++) {
        char text[400];
        (void)snprintf(text, sizeof text, HEAD("/v1/manage", "Content-Length: 0\r\n%s\r\n"),
                       untrusted[i]);
        EXPECT(f, text, "HTTP/1.1 40", "\"code\":\"NO");
    }
    EXPECT(f, EMPTY_POST("/v1/manage", "Forwarded: for=10.0.0.1\r\n"), "421 ");
    EXPECT(f, EMPTY_POST("/v1/manage", "X-Forwarded-For: 127.0.0.1\r\n"), "421 ");
    EXPECT(f, EMPTY_POST("/v1/tell", "Via: 1.1 proxy\r\n"), "421 ");
    EXPECT(f, "POST /v1/tell HTTP/1.1\r\n" HOST "Content-Length: 0\r\n\r\n", "415 ");
    EXPECT(f,
           "POST /v1/tell HTTP/1.1\r\n" HOST
           "Content-Type: text/plain\r\nContent-Length: 2\r\n\r\n{}",
           "415 ");
    EXPECT(f,
           "POST /v1/tell HTTP/1.1\r\n" HOST
           "Content-Type: application/json; charset=utf-8\r\nContent-Length: 2\r\n\r\n{}",
           "200 ");
}

static void test_rejects_unknown_hosts(void **state)
{
    struct fixture *f = *state;
    static const char *const known[] = { "localhost", "127.0.0.1:8000",  "[::1]:8000",
                                         "10.1.2.3",  "Tickets.Example", "tickets.example:443" };
    static const char *const foreign[] = { "evil.example", "localhost.evil.example",
                                           "1.2.3.4.nip.io", "tickets.example.evil:80" };
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        char text[200];
        (void)snprintf(text, sizeof text, "OPTIONS * HTTP/1.1\r\nHost: %s\r\n\r\n", known[i]);
        EXPECT(f, text, "204 ");
    }
    for (size_t i = 0; i < sizeof foreign / sizeof *foreign; i++) {
        char text[200];
        (void)snprintf(text, sizeof text, "GET /v1/events HTTP/1.1\r\nHost: %s\r\n\r\n",
                       foreign[i]);
        EXPECT(f, text, "421 Misdirected Request", "web.names");
    }
}

/* Pages from an origin in `web.origins` may call the API, but that does not authenticate them. */
static void test_cors(void **state)
{
    struct fixture *f = *state;
    EXPECT(f,
           "OPTIONS /v1/tell HTTP/1.1\r\n" HOST "Origin: https://shop.example\r\n"
           "Access-Control-Request-Method: POST\r\n\r\n",
           "204 ", "Vary: Origin", "Access-Control-Allow-Origin: https://shop.example",
           "Access-Control-Allow-Headers: Authorization, Content-Type, Idempotency-Key");
    char *got = exchange(f, true,
                         "OPTIONS /v1/tell HTTP/1.1\r\n" HOST "Origin: https://evil.example\r\n"
                         "Access-Control-Request-Method: POST\r\n\r\n");
    assert_null(strstr(got, "Access-Control"));
    assert_non_null(strstr(got, "Vary: Origin"));
    mem_free(got);
    EXPECT(f,
           EMPTY_POST("/v1/tell", "Sec-Fetch-Site: cross-site\r\nOrigin: https://shop.example\r\n"),
           "200 ", "Access-Control-Allow-Origin: https://shop.example",
           "Access-Control-Expose-Headers: ETag, Link, Location, RateLimit, "
           "RateLimit-Policy, Retry-After, Usher-Changed-Since");
}

/* Basic authentication accepts plain and hashed passwords, and rejects wrong or malformed
 * credentials. */
static void test_basic_authentication(void **state)
{
    struct fixture *f = *state;
#define BASIC(text) "Authorization: Basic " text "\r\n"
    EXPECT(f, EMPTY_POST("/v1/manage", ""), "401 ");
    EXPECT(f, EMPTY_POST("/v1/manage", BASIC("cm9vdDpzZWNyZXQ=")), "200 "); /* root:secret */
    EXPECT(f, EMPTY_POST("/v1/manage", "Authorization: basic  cm9vdDpzZWNyZXQ=\r\n"), "200 ");
    EXPECT(f, EMPTY_POST("/v1/manage", BASIC("YXBwOnB3")), "403 "); /* app:pw, with client access */
    EXPECT(f, EMPTY_POST("/v1/manage", BASIC("c2xvdzpzbG93")),
           "200 "); /* slow:slow, a hashed password */
    EXPECT(f, EMPTY_POST("/v1/manage", BASIC("c2xvdzpzbG93")) EMPTY_POST("/v1/tell", ""), "200 ",
           "200 ");
    static const char *const wrong[] = { "cm9vdDp3cm9uZw==",
                                         "c2xvdzp3cm9uZw==",
                                         "bm9ib2R5Ong=",
                                         "cm9vdA==",
                                         "????",
                                         "cm9vdDpzZWNyZXQ",
                                         "" };
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        char text[300];
        (void)snprintf(text, sizeof text,
                       HEAD("/v1/tell", "Authorization: Basic %s\r\nContent-Length: 0\r\n\r\n"),
                       wrong[i]);
        EXPECT(f, text, "401 Unauthorized", "WWW-Authenticate: Basic", "NOAUTH");
    }
    /* This node has no cluster, so it cannot know whether the key exists. */
    EXPECT(f, EMPTY_POST("/v1/tell", "Authorization: Bearer usher_x\r\n"), "503 ", "NOTREADY");
}

/* An incomplete request head and an idle connection both time out. */
static void test_slow_and_idle_clients_time_out(void **state)
{
    struct fixture *f = *state;
    struct buf out = BUF_INIT;
    int slow = dial(f, true), idle = dial(f, true);
    world_write(&f->w, slow, "GET / HT", 8);
    world_step(&f->w);
    skew_ms = HTTP_HEAD_MS + 1;
    assert_true(world_read(&f->w, slow, &out, SIZE_MAX));
    assert_memory_equal(out.data, "HTTP/1.1 408 ", 13);
    (void)close(slow);
    buf_clear(&out);
    skew_ms = HTTP_IDLE_MS + 1;
    assert_true(world_read(&f->w, idle, &out, SIZE_MAX));
    assert_int_equal(out.len, 0);
    (void)close(idle);
    buf_free(&out);
}

/* The server stops reading from a client that does not read its responses, and no response is
 * lost. */
static void test_backpressure(void **state)
{
    struct fixture *f = *state;
    struct buf request = BUF_INIT, out = BUF_INIT;
    enum { COUNT = 400, BYTES = 20000 };
    buf_printf(&request, HEAD("/v1/tell", "Content-Length: %d\r\n\r\n"), BYTES + 14);
    buf_put_str(&request, "{\"words\":[\"");
    for (int i = 0; i < BYTES; i++) {
        buf_put_u8(&request, 'x');
    }
    buf_put_str(&request, "\"]}");
    int fd = dial(f, true);
    size_t sent = 0, all = request.len * COUNT;
    char bytes[65536];
    unsigned quiet = 0;
    while (quiet < 200) { /* Send until the node stops reading. */
        size_t at = sent % request.len;
        ssize_t n = sent < all ? send(fd, request.data + at, request.len - at, MSG_NOSIGNAL) : -1;
        quiet = n > 0 ? 0 : quiet + 1;
        sent += n > 0 ? (size_t)n : 0;
        world_step(&f->w);
    }
    assert_true(sent < all);
    world_deadline(&f->w, 20000);
    size_t got = 0, want = (size_t)COUNT * (BYTES + 4);
    while (got < want) {
        size_t at = sent % request.len;
        ssize_t n = sent < all ? send(fd, request.data + at, request.len - at, MSG_NOSIGNAL) : 0;
        sent += n > 0 ? (size_t)n : 0;
        n = read(fd, bytes, sizeof bytes);
        got += n > 0 ? (size_t)n : 0;
        world_step(&f->w);
        assert_false(f->w.late);
    }
    (void)close(fd);
    buf_free(&request);
    buf_free(&out);
}

/* Draining finishes the requests that were already read and starts no others. */
static void test_drain_finishes_started_requests(void **state)
{
    struct fixture *f = *state;
    struct buf out = BUF_INIT;
    int fd = dial(f, true), idle = dial(f, true);
    const char *late = HEAD("/v1/tell", "Content-Length: 19\r\n\r\n{\"words\":[\"later\"]}");
    world_write(&f->w, fd, late, strlen(late));
    while (f->w.kept_count == 0) {
        world_step(&f->w);
    }
    http_drain(f->http, on_drained, f);
    world_write(&f->w, fd, TELL("b"), strlen(TELL("b")));
    assert_true(world_read(&f->w, idle, &out, SIZE_MAX));
    assert_int_equal(out.len, 0);
    (void)close(idle);
    world_respond(&f->w, f->w.kept[--f->w.kept_count]);
    assert_true(world_read(&f->w, fd, &out, SIZE_MAX));
    buf_put_u8(&out, 0);
    assert_non_null(strstr((char *)out.data, "Connection: close"));
    assert_non_null(strstr((char *)out.data, "[\"later\"]"));
    assert_null(strstr((char *)out.data, "[\"b\"]"));
    (void)close(fd);
    while (!f->drained) {
        world_step(&f->w);
    }
    buf_free(&out);
}

static void close_now(void *arg)
{
    struct fixture *f = arg;
    http_close(f->http, on_closed, f);
}

/* The server can be closed from inside the drain callback, as happens when a node stops. */
static void test_close_when_drained(void **state)
{
    struct fixture *f = *state;
    int fd = dial(f, true);
    world_write(&f->w, fd, TELL("a"), strlen(TELL("a")));
    http_drain(f->http, close_now, f);
    (void)close(fd);
    while (!f->closed) {
        world_step(&f->w);
    }
    struct error e = { 0 };
    struct http_options o = { .env = f->w.env, .service = f->w.service };
    f->closed = false;
    assert_int_equal(http_new(&o, &f->http, &e), 0); /* The teardown needs a server to close. */
}

/* A connection is freed when its client disconnects during a request. */
static void test_disconnect_during_request(void **state)
{
    struct fixture *f = *state;
    int fd = dial(f, true);
    const char *late = HEAD("/v1/tell", "Content-Length: 19\r\n\r\n{\"words\":[\"later\"]}");
    world_write(&f->w, fd, late, strlen(late));
    while (f->w.kept_count == 0) {
        world_step(&f->w);
    }
    struct linger hard = { 1, 0 };
    (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &hard, sizeof hard);
    (void)close(fd);
    skew_ms = 2ull * STALLED_MS + HTTP_IDLE_MS;
    world_respond(&f->w, f->w.kept[--f->w.kept_count]);
    while (http_connections(f->http) > 0) {
        world_step(&f->w);
    }
}

/* Sends a request without a login, and returns true if the node rejects it because it is full. */
static bool is_turned_away(struct fixture *f)
{
    char *got = exchange(f, false, "GET /v1/events HTTP/1.1\r\n" HOST "\r\n");
    bool is_full = strstr(got, "\"full\":true") != NULL;
    mem_free(got);
    return is_full;
}

/* Makes one iteration of the event loop seem to take `ms`. It really sleeps for longer than the
 * timer that measures the lag, so that the timer fires. */
static void stall(struct fixture *f, uint64_t ms)
{
    skew_ms += ms;
    (void)usleep(30000);
    world_step(&f->w);
}

/* A single stall does not make the node full. An event loop that stays late does, until it has
 * recovered. */
static void test_lasting_lag_rejects_newcomers(void **state)
{
    struct fixture *f = *state;
    assert_false(is_turned_away(f));
    stall(f, 10000);
    assert_false(is_turned_away(f));
    for (int round = 0; !is_turned_away(f); round++) {
        assert_true(round < 20);
        for (int i = 0; i < 5; i++) {
            stall(f, 10000);
        }
    }
    EXPECT(f, "GET /livez HTTP/1.1\r\n" HOST "\r\n", "200 OK");
    for (int round = 0; is_turned_away(f); round++) {
        assert_true(round < 200);
        stall(f, 100);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_responses_keep_request_order, setup, teardown),
        cmocka_unit_test_setup_teardown(test_stops_after_malformed_request, setup, teardown),
        cmocka_unit_test_setup_teardown(test_sends_100_continue, setup, teardown),
        cmocka_unit_test_setup_teardown(test_rejected_upload_gets_response, setup, teardown),
        cmocka_unit_test_setup_teardown(test_named_arguments, setup, teardown),
        cmocka_unit_test_setup_teardown(test_proxies_and_other_origins_are_not_admin, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_rejects_unknown_hosts, setup, teardown),
        cmocka_unit_test_setup_teardown(test_cors, setup, teardown),
        cmocka_unit_test_setup_teardown(test_basic_authentication, setup_users, teardown),
        cmocka_unit_test_setup_teardown(test_slow_and_idle_clients_time_out, setup, teardown),
        cmocka_unit_test_setup_teardown(test_lasting_lag_rejects_newcomers, setup, teardown),
        cmocka_unit_test_setup_teardown(test_backpressure, setup, teardown),
        cmocka_unit_test_setup_teardown(test_drain_finishes_started_requests, setup, teardown),
        cmocka_unit_test_setup_teardown(test_close_when_drained, setup, teardown),
        cmocka_unit_test_setup_teardown(test_disconnect_during_request, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
