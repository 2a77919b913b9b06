/* Labels: slow */
/* Tests the RESP server. Valid requests get their responses in order. Invalid input gets one error
 * or closes the connection, and never causes a large allocation. */
#include <fcntl.h>
#include <netinet/in.h>

#include "base/limits.h"
#include "net/resp/conn.h"
#include "resp_world.h"

#define SIZED(s) s, sizeof(s) - 1

static void assert_begins(const struct buf *b, const char *text, size_t len)
{
    assert_true(b->len >= len);
    assert_memory_equal(b->data, text, len);
}

static int setup(void **state)
{
    struct resp_world *w = mem_zalloc(sizeof *w);
    world_start(w, false);
    *state = w;
    return 0;
}

static int setup_users(void **state)
{
    struct resp_world *w = mem_zalloc(sizeof *w);
    world_start(w, true);
    *state = w;
    return 0;
}

static int teardown(void **state)
{
    world_stop(*state);
    mem_free(*state);
    assert_int_equal(mem_test_live(), 0);
    return 0;
}

static void expect(struct resp_world *w, const char *in, size_t len, const char *out)
{
    struct buf got = world_exchange(w, in, len);
    assert_string_equal((char *)got.data, out);
    buf_free(&got);
}

/* The verbs that Redis clients send when they connect get the expected responses. */
static void test_connection_setup_verbs(void **state)
{
    struct resp_world *w = *state;
    expect(w, SIZED("*1\r\n$4\r\nPING\r\n"), "+PONG\r\n");
    expect(w, SIZED("*2\r\n$4\r\nping\r\n$2\r\nhi\r\n"), "$2\r\nhi\r\n");
    expect(w, SIZED("*2\r\n$4\r\nECHO\r\n$3\r\na\0b\r\n"), "$3\r\na");
    expect(w, SIZED("ECHO\r\n"),
           "-BADARG wrong number of arguments for 'echo' command; usage: ECHO TEXT\r\n");
    expect(w, SIZED("SELECT 0\r\nSELECT 1\r\n"),
           "+OK\r\n-BADARG only database 0 exists; use SELECT 0, or omit SELECT\r\n");
    expect(w, SIZED("CLIENT SETNAME me\r\nCLIENT GETNAME\r\nCLIENT SETINFO lib-name x\r\n"),
           "+OK\r\n$2\r\nme\r\n+OK\r\n");
    expect(w, SIZED("RESET\r\nCLIENT GETNAME\r\n"), "+RESET\r\n$-1\r\n");
    expect(w, SIZED("COMMAND COUNT\r\n"), ":24\r\n");
    expect(w, SIZED("QUIT\r\nPING\r\n"), "+OK\r\n");
    expect(w, SIZED("HELLO 4\r\n"),
           "-NOPROTO BADARG only protocol versions 2 and 3 are supported\r\n");
    struct buf hello = world_exchange(w, SIZED("HELLO 3 SETNAME x\r\nCLIENT GETNAME\r\n"));
    assert_non_null(strstr((char *)hello.data, "%7\r\n$6\r\nserver\r\n$5\r\nusher\r\n"));
    assert_non_null(strstr((char *)hello.data, "$5\r\nproto\r\n:3\r\n"));
    assert_non_null(strstr((char *)hello.data, "$1\r\nx\r\n"));
    buf_free(&hello);
    hello = world_exchange(w, SIZED("HELLO\r\n"));
    assert_memory_equal(hello.data, "*14\r\n", 5);
    buf_free(&hello);
    struct buf docs = world_exchange(w, SIZED("COMMAND DOCS tell nothing\r\nINFO\r\nCOMMAND\r\n"));
    assert_begins(&docs, SIZED("*2\r\n$4\r\ntell\r\n*8\r\n$7\r\nsummary\r\n"));
    assert_non_null(strstr((char *)docs.data, "since\r\n$0\r\n")); /* `tell` declares none. */
    assert_non_null(strstr((char *)docs.data, "server:usher\r\n"));
    buf_free(&docs);
}

/* Other commands go to the service. Results are bulk strings, and errors are single lines. */
static void test_commands_go_to_service(void **state)
{
    struct resp_world *w = *state;
    expect(w, SIZED("*3\r\n$4\r\nTELL\r\n$1\r\na\r\n$3\r\nb c\r\n"), "$11\r\n[\"a\",\"b c\"]\r\n");
    expect(w, SIZED("tell 'a b' \"c\\\"d\"\r\n"), "$14\r\n[\"a b\",\"c\\\"d\"]\r\n");
    struct buf got = world_exchange(w, SIZED("tel\r\n"));
    assert_begins(&got, SIZED("-NOTFOUND "));
    assert_non_null(strstr((char *)got.data, "tell"));
    buf_free(&got);
}

/* As in Redis, requests are queued, run in order and returned as one array, which may contain
 * errors. The connection is back to normal after EXEC, whatever its outcome. */
static void test_multi(void **state)
{
#define ABORTED "-EXECABORT Transaction discarded because of previous errors; nothing was done\r\n"
    struct resp_world *w = *state;
    expect(
        w,
        SIZED("MULTI\r\ntell a\r\nPING\r\nUSHER.CALL tell c\r\ntell wrong\r\nEXEC\r\ntell b\r\n"),
        "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n"
        "*4\r\n$5\r\n[\"a\"]\r\n+PONG\r\n$5\r\n[\"c\"]\r\n-TAKEN one?\?-two\r\n"
        "$5\r\n[\"b\"]\r\n");
    expect(w, SIZED("MULTI\r\nEXEC\r\n"), "+OK\r\n*0\r\n");
    expect(w, SIZED("MULTI\r\ntell a\r\nDISCARD\r\ntell b\r\n"),
           "+OK\r\n+QUEUED\r\n+OK\r\n$5\r\n[\"b\"]\r\n");
    expect(w, SIZED("MULTI\r\ntell a\r\nRESET\r\ntell b\r\n"),
           "+OK\r\n+QUEUED\r\n+RESET\r\n$5\r\n[\"b\"]\r\n");
    expect(w, SIZED("EXEC\r\nDISCARD\r\nMULTI\r\nMULTI\r\nWATCH event:1\r\n"),
           "-BADARG EXEC without MULTI; send MULTI first\r\n"
           "-BADARG DISCARD without MULTI; send MULTI first\r\n+OK\r\n"
           "-BADARG MULTI calls can not be nested; EXEC or DISCARD first\r\n"
           "-BADARG WATCH inside MULTI is not allowed; send it before MULTI\r\n");
    /* This node has no cluster. A WATCH that fails does not leave the EXEC unguarded. */
#define STARTING "-NOTREADY this node is starting; try again in a moment\r\n"
    expect(w, SIZED("WATCH event:1\r\nMULTI\r\ntell a\r\nEXEC\r\nUNWATCH\r\n"),
           STARTING "+OK\r\n+QUEUED\r\n" STARTING "+OK\r\n");
}

/* A request that cannot be queued fails immediately, and EXEC then runs nothing. The next MULTI is
 * unaffected. */
static void test_multi_aborted(void **state)
{
    static const char *const bad[] = { "nothing 1", "ECHO", "SUBSCRIBE event:1", "USHER.SESSION" };
    struct resp_world *w = *state;
    char in[200];
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        (void)snprintf(in, sizeof in, "MULTI\r\ntell a\r\n%s\r\nEXEC\r\nMULTI\r\nEXEC\r\n", bad[i]);
        struct buf got = world_exchange(w, in, strlen(in));
        assert_begins(&got, SIZED("+OK\r\n+QUEUED\r\n-"));
        assert_non_null(strstr((char *)got.data, ABORTED "+OK\r\n*0\r\n"));
        buf_free(&got);
    }
}

/* The EXEC array is complete and in order even if its first element completes last. A later request
 * waits for the whole array. */
static void test_multi_order(void **state)
{
    struct resp_world *w = *state;
    struct buf got = BUF_INIT;
    static const char want[] = "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n$9\r\n[\"later\"]\r\n"
                               "$5\r\n[\"b\"]\r\n+PONG\r\n";
    int fd = world_connect(w);
    world_write(w, fd, SIZED("MULTI\r\ntell later\r\ntell b\r\nEXEC\r\nPING\r\n"));
    (void)world_read(w, fd, &got, 27);
    assert_int_equal(w->kept_count, 1);
    world_respond(w, w->kept[0]);
    w->kept_count = 0;
    (void)world_read(w, fd, &got, sizeof want - 1);
    assert_int_equal(got.len, sizeof want - 1);
    assert_memory_equal(got.data, want, got.len);
    buf_free(&got);
    (void)close(fd);
}

/* Nothing leaks if a client disconnects between MULTI and EXEC, or in the middle of the array. */
static void test_disconnect_during_multi(void **state)
{
    struct resp_world *w = *state;
    int fd = world_connect(w);
    world_write(w, fd, SIZED("WATCH event:1\r\nMULTI\r\ntell a\r\n"));
    (void)close(fd);
    fd = world_connect(w);
    world_write(w, fd, SIZED("MULTI\r\ntell later\r\ntell b\r\nEXEC\r\n"));
    world_step(w);
    assert_int_equal(w->kept_count, 1);
    (void)close(fd);
    world_step(w);
}

/* The array header of a BATCH is not sent in a separate write. */
static void test_batch_header_is_not_sent_alone(void **state)
{
    struct resp_world *w = *state;
    struct buf got = BUF_INIT;
    char byte;
    int fd = world_connect(w);
    world_write(w, fd, SIZED("BATCH 'tell later'\r\n"));
    expect(w, SIZED("PING\r\n"), "+PONG\r\n"); /* This runs several event loop iterations. */
    assert_int_equal(w->kept_count, 1);
    assert_int_equal(read(fd, &byte, 1), -1);
    world_respond(w, w->kept[0]);
    w->kept_count = 0;
    (void)world_read(w, fd, &got, 1);
    assert_true(span_is(buf_span(&got), "*1\r\n$9\r\n[\"later\"]\r\n"));
    buf_free(&got);
    (void)close(fd);
}

/* Each request in a BATCH is an inline command or a JSON array, and each has its own response. */
static void test_batch(void **state)
{
    struct resp_world *w = *state;
    static const char *const args[] = { "BATCH",        "tell 'a'", "[\"tell\",\"b \\\"c\\\"\",7]",
                                        "tell 'x",      "",         "[\"tell\",{}]",
                                        "[\"tell\"] x", "PING",     "QUIT" };
    struct buf in = BUF_INIT;
    buf_printf(&in, "*%zu\r\n", sizeof args / sizeof args[0]);
    for (size_t i = 0; i < sizeof args / sizeof args[0]; i++) {
        buf_printf(&in, "$%zu\r\n%s\r\n", strlen(args[i]), args[i]);
    }
    buf_put_str(&in, "ECHO x\r\n");
    struct buf got = world_exchange(w, in.data, in.len);
    static const char *const want[] = {
        "*8\r\n$5\r\n[\"a\"]\r\n$15\r\n[\"b \\\"c\\\"\",\"7\"]\r\n",
        "-BADARG unbalanced quotes or too many arguments; give each request as a line",
        "-BADARG the request is empty; ",
        "-BADARG a request must be a list of strings and integers; ",
        "-BADARG ",
        "+PONG\r\n",
        "-BADARG QUIT is not allowed in a batch; send it separately\r\n$1\r\nx\r\n",
    };
    const char *at = (const char *)got.data;
    for (size_t i = 0; i < sizeof want / sizeof want[0]; i++) {
        if (strncmp(at, want[i], strlen(want[i])) != 0) {
            fail_msg("%zu: %s", i, at);
        }
        at = i == 0 || i == 5 ? at + strlen(want[i]) : strchr(at, '\n') + 1;
    }
    buf_free(&in);
    buf_free(&got);
}

/* Line breaks and control bytes in an error message cannot end the response early. */
static void test_error_stays_on_one_line(void **state)
{
    expect(*state, SIZED("tell wrong\r\nPING\r\n"), "-TAKEN one?\?-two\r\n+PONG\r\n");
}

/* Responses are sent in the order of the requests, however late the first one completes. */
static void test_responses_keep_request_order(void **state)
{
    struct resp_world *w = *state;
    struct buf got = BUF_INIT;
    int fd = world_connect(w);
    world_write(w, fd, SIZED("tell later\r\ntell b\r\nPING\r\ntell later\r\nECHO x\r\n"));
    world_deadline(w, 5000);
    while (w->kept_count < 2 && !w->late) {
        world_step(w);
    }
    assert_int_equal(w->kept_count, 2);
    char byte;
    assert_int_equal(read(fd, &byte, 1), -1); /* Nothing has been sent yet. */
    world_respond(w, w->kept[1]);
    world_respond(w, w->kept[0]);
    w->kept_count = 0;
    const char *want =
        "$9\r\n[\"later\"]\r\n$5\r\n[\"b\"]\r\n+PONG\r\n$9\r\n[\"later\"]\r\n$1\r\nx\r\n";
    (void)world_read(w, fd, &got, strlen(want));
    assert_memory_equal(got.data, want, strlen(want));
    buf_free(&got);
    (void)close(fd);
}

/* When a client disconnects, its requests are canceled and their late responses are discarded. */
static void test_disconnect_cancels_requests(void **state)
{
    struct resp_world *w = *state;
    int fd = world_connect(w);
    world_write(w, fd, SIZED("tell later\r\ntell later\r\n"));
    world_deadline(w, 5000);
    while (w->kept_count < 2 && !w->late) {
        world_step(w);
    }
    struct linger hard = { 1, 0 };
    (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &hard, sizeof hard);
    (void)close(fd);
    /* On a socket pair, the server sees only end of file. It detects the close when a write fails
     * with EPIPE. */
    world_respond(w, w->kept[0]);
    world_deadline(w, 5000);
    while (resp_connections(w->resp) > 0 && !w->late) {
        world_step(w);
    }
    assert_int_equal(resp_connections(w->resp), 0);
    assert_int_equal(w->canceled, 1);
    w->kept[0] = w->kept[1];
    w->kept_count = 1; /* world_stop() completes the remaining request. */
}

/* A request is parsed correctly when it arrives one byte at a time. */
static void test_one_byte_at_a_time(void **state)
{
    struct resp_world *w = *state;
    static const char in[] = "*2\r\n$4\r\ntell\r\n$2\r\nab\r\nPING\r\n*1\r\n$4\r\nPING\r\n";
    const char *want = "$6\r\n[\"ab\"]\r\n+PONG\r\n+PONG\r\n";
    struct buf got = BUF_INIT;
    int fd = world_connect(w);
    for (size_t i = 0; i < sizeof in - 1; i++) {
        world_write(w, fd, in + i, 1);
        world_step(w);
    }
    (void)world_read(w, fd, &got, strlen(want));
    assert_int_equal(got.len, strlen(want));
    assert_memory_equal(got.data, want, strlen(want));
    buf_free(&got);
    (void)close(fd);
}

/* Each malformed request gets one error line, and the connection is closed. */
static void test_rejects_malformed_requests(void **state)
{
    struct resp_world *w = *state;
    static const struct {
        const char *in;
        size_t len;
        const char *why; /* Text that the error must contain. */
    } cases[] = {
        { SIZED("*2147483648\r\n"), "4096 arguments" },
        { SIZED("*9999999\r\n"), "4096 arguments" },
        { SIZED("*99999999999999999999999999\r\n"), "length" },
        { SIZED("*abc\r\n"), "" },
        { SIZED("*1\r\n$-2\r\n"), "bytes" },
        { SIZED("*1\r\n$-1\r\n"), "bytes" },
        { SIZED("*1\r\n$536870913\r\n"), "bytes" },
        { SIZED("*01\r\n"), "length" },
        { SIZED("*1\r\n$04\r\nPING\r\n"), "length" },
        { SIZED("*1\r\n$99999999999999999999\r\n"), "" },
        { SIZED("*1\r\n$4\r\nPINGxx*1\r\n"), "CR LF" },
        { SIZED("*1\r\n$4 \r\nPING\r\n"), "" },
        { SIZED("*1\r\n:1\r\n"), "bulk strings" },
        { SIZED("*1\r\n+PING\r\n"), "bulk strings" },
        { SIZED("*1\r\n*1\r\n$4\r\nPING\r\n"), "bulk strings" },
        { SIZED("*2\r\n$4\r\nPING\r\n*1\r\n$1\r\nx\r\n"), "bulk strings" },
        { SIZED("*1\r\n!\r\n"), "" },
        { SIZED("*1\r\n$000000000000000000000000000000004\r\nPING\r\n"), "" },
        { SIZED("tell 'a\r\n"), "quotes" },
        { SIZED("tell \0\r\n"), "NUL" },
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buf got = world_exchange(w, cases[i].in, cases[i].len);
        const char *text = (const char *)got.data;
        if (strncmp(text, "-BADARG protocol error: ", 24) != 0 ||
            strstr(text, cases[i].why) == NULL || strchr(text, '\n') != text + got.len - 2) {
            fail_msg("case %zu: got %s", i, text);
        }
        buf_free(&got);
    }
}

/* After a protocol error, the server ends the connection without waiting for the client to close
 * it. */
static void test_error_closes(void **state)
{
    struct resp_world *w = *state;
    struct buf got = BUF_INIT;
    int fd = world_connect(w);
    world_write(w, fd, SIZED("PING\r\n*1\r\n$-2\r\nPING\r\n"));
    assert_true(world_read(w, fd, &got, SIZE_MAX));
    assert_begins(&got, SIZED("+PONG\r\n-BADARG protocol error"));
    assert_null(memmem(got.data + 7, got.len - 7, SIZED("PONG")));
    buf_free(&got);
    (void)close(fd);
}

/* An inline command is rejected if it is too long or has too many arguments. */
static void test_long_lines(void **state)
{
    struct resp_world *w = *state;
    size_t len = 65 * 1024 + 100;
    char *line = mem_alloc(len);
    memset(line, 'a', len);
    struct buf got = world_exchange(w, line, len);
    assert_non_null(strstr((char *)got.data, "the line is too long"));
    buf_free(&got);
    for (size_t i = 1; i < len; i += 2) {
        line[i] = ' ';
    }
    memcpy(line + 20000, "\r\n", 2);
    got = world_exchange(w, line, 20002);
    assert_non_null(strstr((char *)got.data, "too many arguments"));
    buf_free(&got);
    mem_free(line);
}

static void put_request_with_args(struct buf *in, int args)
{
    buf_printf(in, "*%d\r\n$4\r\ntell\r\n", args);
    for (int i = 1; i < args; i++) {
        buf_put_str(in, "$1\r\nx\r\n");
    }
}

/* The maximum number of arguments is accepted. One more is rejected, but the connection stays open,
 * because a client library would otherwise resend the request forever. */
static void test_argument_count_limit(void **state)
{
    struct resp_world *w = *state;
    struct buf in = BUF_INIT;
    put_request_with_args(&in, REQUEST_ARGS_MAX);
    struct buf got = world_exchange(w, in.data, in.len);
    assert_int_equal(got.data[0], '$');
    buf_free(&got);
    put_request_with_args(&in, REQUEST_ARGS_MAX + 1);
    buf_put_str(&in, "PING\r\n");
    got = world_exchange(w, in.data, in.len);
    const char *text = strstr((char *)got.data, "-TOOBIG ");
    assert_non_null(text);
    assert_string_equal(strchr(text, '\n'), "\n+PONG\r\n");
    buf_free(&got);
    buf_free(&in);
}

/* A request with too many bytes is rejected and skipped, and the connection stays open. */
static void test_byte_limit(void **state)
{
    struct resp_world *w = *state;
    struct buf in = BUF_INIT;
    buf_printf(&in, "*3\r\n$4\r\ntell\r\n$%d\r\n", REQUEST_BYTES_MAX);
    assert_true(buf_reserve(&in, REQUEST_BYTES_MAX));
    memset(in.data + in.len, 'x', REQUEST_BYTES_MAX);
    in.len += REQUEST_BYTES_MAX;
    buf_put_str(&in, "\r\n$1\r\nx\r\nPING\r\n");
    expect(w, (char *)in.data, in.len,
           "-TOOBIG a request can be at most 16 MiB; split it into smaller requests\r\n+PONG\r\n");
    buf_free(&in);
}

/* An empty request is ignored, as in Redis. */
static void test_ignores_empty_requests(void **state)
{
    expect(*state, SIZED("*0\r\n*-1\r\n\r\n*1\r\n$4\r\nPING\r\n"), "+PONG\r\n");
}

/* A client that keeps sending after a protocol error still receives the error. Closing a TCP socket
 * with unread input would send a reset instead. */
static void test_error_reaches_sending_client(void **state)
{
    struct resp_world *w = *state;
    struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    socklen_t len = sizeof at;
    int listening = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(listening, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(listening, 1), 0);
    assert_int_equal(getsockname(listening, (struct sockaddr *)&at, &len), 0);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
    int server = accept4(listening, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    world_accept(w, server);
    struct buf in = BUF_INIT, got = BUF_INIT;
    buf_put_str(&in, "*1\r\n$-2\r\n");
    for (int i = 0; i < 1000000; i++) {
        buf_put_str(&in, "more ");
    }
    world_write(w, fd, in.data, in.len); /* The client sends everything before it reads. */
    assert_true(world_read(w, fd, &got, SIZE_MAX));
    assert_begins(&got, SIZED("-BADARG protocol error: "));
    buf_free(&in);
    buf_free(&got);
    (void)close(fd);
    (void)close(listening);
}

/* Every request sent before a half-close gets its response, even if there are more than the
 * pipeline limit. */
static void test_half_closed_client_gets_responses(void **state)
{
    struct resp_world *w = *state;
    struct buf in = BUF_INIT;
    enum { REQUESTS = PIPELINE_REQUESTS_MAX + 500 };
    buf_put_str(&in, "tell later\r\n");
    for (int i = 0; i < REQUESTS; i++) {
        buf_put_str(&in, "PING\r\n");
    }
    struct buf got = BUF_INIT;
    int fd = world_connect(w);
    world_write(w, fd, in.data, in.len);
    (void)shutdown(fd, SHUT_WR);
    for (int i = 0; i < 10; i++) {
        world_step(w);
    }
    assert_int_equal(w->kept_count, 1);
    world_respond(w, w->kept[0]);
    w->kept_count = 0;
    assert_true(world_read(w, fd, &got, SIZE_MAX));
    assert_int_equal(got.len, 15 + REQUESTS * 7);
    buf_free(&in);
    buf_free(&got);
    (void)close(fd);
}

/* Appends `n` ECHO requests, each with an argument of `len` bytes. */
static void put_echoes(struct buf *in, int n, size_t len)
{
    static char word[100000];
    assert_true(len <= sizeof word);
    memset(word, 'w', len);
    for (int i = 0; i < n; i++) {
        buf_printf(in, "*2\r\n$4\r\nECHO\r\n$%zu\r\n", len);
        buf_put(in, word, len);
        buf_put_str(in, "\r\n");
    }
}

/* A client pipelines 100,000 requests without reading. The server stops reading, uses bounded
 * memory and responds to all of them once the client reads. */
static void test_flood_without_reading(void **state)
{
    struct resp_world *w = *state;
    enum { REQUESTS = 100000 };
    struct buf in = BUF_INIT, got = BUF_INIT;
    put_echoes(&in, REQUESTS, 900);
    int fd = world_connect(w);
    size_t sent = 0, stuck = 0;
    while (sent < in.len && stuck < 200) {
        ssize_t n = send(fd, in.data + sent, in.len - sent, MSG_NOSIGNAL);
        sent += n > 0 ? (size_t)n : 0;
        stuck = n > 0 ? 0 : stuck + 1;
        world_step(w);
    }
    assert_true(sent < in.len / 4); /* The server stopped reading long before the end. */
    while (sent < in.len || got.len < (size_t)REQUESTS * 908) {
        ssize_t n = sent < in.len ? send(fd, in.data + sent, in.len - sent, MSG_NOSIGNAL) : 0;
        sent += n > 0 ? (size_t)n : 0;
        char bytes[65536];
        n = read(fd, bytes, sizeof bytes);
        assert_true(n > 0 || errno == EAGAIN);
        if (n > 0) {
            buf_put(&got, bytes, (size_t)n);
        }
        world_step(w);
    }
    assert_int_equal(got.len, (size_t)REQUESTS * 908);
    assert_memory_equal(got.data + got.len - 908, "$900\r\nwww", 9);
    buf_free(&in);
    buf_free(&got);
    (void)close(fd);
}

/* Opens a connection and requests `n` responses of 100 kB each. Returns the socket. */
static int request_large_output(struct resp_world *w, int n)
{
    struct buf in = BUF_INIT;
    put_echoes(&in, n, 100000);
    int fd = world_connect(w);
    world_write(w, fd, in.data, in.len);
    buf_free(&in);
    return fd;
}

/* Many clients each leave a little output unread, and together they exceed the total limit (8 MiB
 * here). The client with the most unread output is disconnected first, and at least half of the
 * others get all of theirs. */
static void test_total_output_limit(void **state)
{
    struct resp_world *w = *state;
    enum { CLIENTS = 20 };
    int fds[CLIENTS], large = request_large_output(w, 9);
    size_t ended = 0;
    for (int i = 0; i < CLIENTS; i++) {
        fds[i] = request_large_output(w, 7);
    }
    struct buf got = BUF_INIT;
    assert_true(world_read(w, large, &got, 9 * 100011));
    assert_true(got.len < 9 * 100011);
    for (int i = 0; i < CLIENTS; i++) {
        buf_clear(&got);
        ended += world_read(w, fds[i], &got, 7 * 100011) ? 1 : 0;
        (void)close(fds[i]);
    }
    assert_in_range(ended, 1, CLIENTS / 2);
    world_step(w);
    assert_int_equal(resp_connections(w->resp), 0);
    struct buf again = world_exchange(w, "PING\r\n", 6);
    assert_string_equal((const char *)again.data, "+PONG\r\n");
    buf_free(&again);
    buf_free(&got);
    (void)close(large);
}

/* If users are configured, an unauthenticated client can run only public commands and send only
 * small requests. */
static void test_access_levels(void **state)
{
    struct resp_world *w = *state;
    struct buf got = world_exchange(w, SIZED("tell a\r\nmanage\r\nUSHER.SESSION\r\n"));
    assert_begins(&got, SIZED("$5\r\n[\"a\"]\r\n-NOAUTH "));
    buf_free(&got);
    got = world_exchange(w, SIZED("AUTH app pw\r\nmanage\r\n"));
    assert_begins(&got, SIZED("+OK\r\n-NOPERM `manage` needs access `admin`; user app"));
    buf_free(&got);
    expect(w, SIZED("AUTH root secret\r\nmanage x\r\n"), "+OK\r\n$5\r\n[\"x\"]\r\n");
    got = world_exchange(w, SIZED("HELLO 3 AUTH root secret\r\nmanage x\r\nRESET\r\nmanage x\r\n"));
    assert_non_null(strstr((char *)got.data, "$5\r\n[\"x\"]\r\n+RESET\r\n-NOAUTH"));
    buf_free(&got);
    got = world_exchange(w, SIZED("*2\r\n$4\r\nECHO\r\n$16381\r\n"));
    assert_begins(&got, SIZED("-TOOBIG a request before AUTH can be at most 16 KiB"));
    buf_free(&got);
}

/* A hashed password is checked in the background, and later pipelined requests wait for the
 * result. */
static void test_hashed_password(void **state)
{
    struct resp_world *w = *state;
    expect(w, SIZED("AUTH slow slow\r\nmanage x\r\n"), "+OK\r\n$5\r\n[\"x\"]\r\n");
    expect(w, SIZED("AUTH slow slow\r\nmanage x\r\n"), "+OK\r\n$5\r\n[\"x\"]\r\n");
    struct buf got = world_exchange(w, SIZED("AUTH slow wrong\r\nmanage x\r\n"));
    assert_begins(&got, SIZED("-NOAUTH wrong user name or password"));
    assert_non_null(strstr((char *)got.data, "\n-NOAUTH `manage`"));
    buf_free(&got);
    int fd = world_connect(w); /* This client disconnects while its password is being checked. */
    world_write(w, fd, SIZED("AUTH slow again\r\n"));
    (void)close(fd);
}

/* A HELLO with a wrong password changes neither the protocol nor the client name. */
static void test_failed_hello_changes_nothing(void **state)
{
    struct resp_world *w = *state;
    static const char *const wrong[] = { "root", "slow" };
    for (size_t i = 0; i < 2; i++) {
        char in[100];
        (void)snprintf(in, sizeof in, "HELLO 3 AUTH %s no SETNAME me\r\nCLIENT GETNAME\r\n",
                       wrong[i]);
        struct buf got = world_exchange(w, in, strlen(in));
        assert_begins(&got, SIZED("-NOAUTH "));
        assert_string_equal(strchr((char *)got.data, '\n'), "\n$-1\r\n");
        buf_free(&got);
    }
}

/* Without users, AUTH fails with Redis's error text, which client libraries recognize. */
static void test_auth_without_users(void **state)
{
    struct resp_world *w = *state;
    struct buf got = world_exchange(w, SIZED("AUTH pw\r\nAUTH default pw\r\nHELLO 3 AUTH a b\r\n"));
    assert_non_null(
        strstr((char *)got.data, "called without any password configured for the default user"));
    assert_non_null(strstr((char *)got.data, "\n+OK\r\n%7\r\n"));
    buf_free(&got);
}

/* The connection is closed after a few wrong passwords. RESET does not allow more attempts. */
static void test_wrong_passwords_close_connection(void **state)
{
    struct resp_world *w = *state;
    struct buf in = BUF_INIT;
    for (int i = 0; i < 100; i++) {
        buf_printf(&in, "AUTH root guess%d\r\nRESET\r\n", i);
    }
    struct buf got = world_exchange(w, in.data, in.len);
    size_t lines = 0;
    for (size_t i = 0; i < got.len; i++) {
        lines += got.data[i] == '\n';
    }
    assert_int_equal(lines, AUTH_FAILURES_MAX * 2 - 1);
    buf_free(&got);
    buf_free(&in);
}

/* Subscriptions are confirmed and counted, and an invalid channel name is rejected. */
static void test_subscribe(void **state)
{
    struct resp_world *w = *state;
    struct buf got = BUF_INIT;
    static const char in[] = "SUBSCRIBE event:1 event:2\r\nSUBSCRIBE event:1\r\nECHO x\r\nPING\r\n"
                             "UNSUBSCRIBE event:1\r\nUNSUBSCRIBE\r\nUNSUBSCRIBE\r\nECHO x\r\n";
    static const char want[] = "*3\r\n$9\r\nsubscribe\r\n$7\r\nevent:1\r\n:1\r\n"
                               "*3\r\n$9\r\nsubscribe\r\n$7\r\nevent:2\r\n:2\r\n"
                               "*3\r\n$9\r\nsubscribe\r\n$7\r\nevent:1\r\n:2\r\n"
                               "-BADARG a subscribed connection allows only (UN)SUBSCRIBE, PING, "
                               "RESET and QUIT; UNSUBSCRIBE first, or use RESP3 (HELLO 3)\r\n"
                               "*2\r\n$4\r\npong\r\n$0\r\n\r\n"
                               "*3\r\n$11\r\nunsubscribe\r\n$7\r\nevent:1\r\n:1\r\n"
                               "*3\r\n$11\r\nunsubscribe\r\n$7\r\nevent:2\r\n:0\r\n"
                               "*3\r\n$11\r\nunsubscribe\r\n$-1\r\n:0\r\n"
                               "$1\r\nx\r\n";
    int fd = world_connect(w);
    world_write(w, fd, SIZED(in));
    (void)world_read(w, fd, &got, sizeof want - 1);
    assert_int_equal(got.len, sizeof want - 1);
    assert_memory_equal(got.data, want, got.len);
    buf_free(&got);
    (void)close(fd);
    got = world_exchange(w, SIZED("SUBSCRIBE seats\r\n"));
    assert_begins(&got, SIZED("-BADARG there is no such channel"));
    buf_free(&got);
}

/* ---- Timeouts: these tests backdate the connection's timestamps instead of waiting ---- */

/* Waits for two of the server's once-per-second sweeps. Returns true if the connection is still
 * open. */
static bool survives_sweeps(struct resp_world *w)
{
    world_deadline(w, 2500);
    while (!w->late && resp_connections(w->resp) > 0) {
        (void)uv_run(&w->loop, UV_RUN_ONCE);
    }
    return resp_connections(w->resp) > 0;
}

/* A client that reads a long response slowly stays connected. One that stops reading is
 * disconnected. */
static void test_slow_reader(void **state)
{
    struct resp_world *w = *state;
    struct buf in = BUF_INIT, got = BUF_INIT;
    int fd = world_connect(w);
    buf_printf(&in, "*2\r\n$4\r\nTELL\r\n$4000000\r\n");
    for (int i = 0; i < 400000; i++) {
        buf_put_str(&in, "0123456789");
    }
    buf_put_str(&in, "\r\n");
    world_write(w, fd, in.data, in.len);
    (void)world_read(w, fd, &got, 500000);
    struct resp_conn *c = w->resp->conns;
    assert_true(c->writing);
    uint64_t long_ago = uv_now(&w->loop) - STALLED_MS;
    c->stalled_ms = long_ago;
    (void)world_read(w, fd, &got, 1500000);
    assert_true(survives_sweeps(w));
    assert_true(c->stalled_ms > long_ago);
    c->stalled_ms = long_ago;
    assert_false(survives_sweeps(w));
    buf_free(&got);
    buf_free(&in);
    (void)close(fd);
}

/* An incomplete request gets a timeout error before the connection is closed. */
static void test_incomplete_request_times_out(void **state)
{
    struct resp_world *w = *state;
    struct buf got = BUF_INIT;
    int fd = world_connect(w);
    world_write(w, fd, SIZED("*2\r\n$4\r\nPI"));
    struct resp_conn *c = w->resp->conns;
    assert_true(c->partial_ms != 0);
    c->partial_ms = uv_now(&w->loop) - PARTIAL_MS;
    assert_true(world_read(w, fd, &got, SIZE_MAX));
    assert_begins(&got,
                  SIZED("-BADARG protocol error: timed out waiting for the rest of the request"));
    buf_free(&got);
    (void)close(fd);
}

/* If users are configured, an idle unauthenticated connection is closed. */
static void test_idle_unauthenticated_client_times_out(void **state)
{
    struct resp_world *w = *state;
    struct buf got = BUF_INIT;
    int fd = world_connect(w);
    struct resp_conn *c = w->resp->conns;
    c->last_request_ms = uv_now(&w->loop) - UNAUTHENTICATED_MS;
    world_write(w, fd, SIZED("PING\r\n"));
    (void)world_read(w, fd, &got, 7);
    assert_true(survives_sweeps(w));
    c->last_request_ms = uv_now(&w->loop) - UNAUTHENTICATED_MS;
    assert_false(survives_sweeps(w));
    buf_free(&got);
    (void)close(fd);
}

int main(void)
{
#define WITH(test, up) cmocka_unit_test_setup_teardown(test, up, teardown)
    const struct CMUnitTest tests[] = {
        WITH(test_connection_setup_verbs, setup),
        WITH(test_commands_go_to_service, setup),
        WITH(test_multi, setup),
        WITH(test_multi_aborted, setup),
        WITH(test_multi_order, setup),
        WITH(test_disconnect_during_multi, setup),
        WITH(test_batch, setup),
        WITH(test_batch_header_is_not_sent_alone, setup),
        WITH(test_error_stays_on_one_line, setup),
        WITH(test_responses_keep_request_order, setup),
        WITH(test_disconnect_cancels_requests, setup),
        WITH(test_one_byte_at_a_time, setup),
        WITH(test_rejects_malformed_requests, setup),
        WITH(test_error_closes, setup),
        WITH(test_long_lines, setup),
        WITH(test_argument_count_limit, setup),
        WITH(test_byte_limit, setup),
        WITH(test_ignores_empty_requests, setup),
        WITH(test_error_reaches_sending_client, setup),
        WITH(test_half_closed_client_gets_responses, setup),
        WITH(test_flood_without_reading, setup),
        WITH(test_total_output_limit, setup),
        WITH(test_access_levels, setup_users),
        WITH(test_hashed_password, setup_users),
        WITH(test_failed_hello_changes_nothing, setup_users),
        WITH(test_auth_without_users, setup),
        WITH(test_wrong_passwords_close_connection, setup_users),
        WITH(test_subscribe, setup),
        WITH(test_slow_reader, setup),
        WITH(test_idle_unauthenticated_client_times_out, setup_users),
        WITH(test_incomplete_request_times_out, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
