/* Tests pausing and half-closing streams of the libuv env. */
#include "env_fixture.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

/* A stream of the env and the plain socket at its other end. */
struct wire {
    struct env_stream *s;
    int fd;
    struct buf got;
    bool full, ended, closed;
    void (*then)(struct wire *w); /* Called after each data callback. */
    struct wire *other;
};

static void on_data(void *arg, const uint8_t *bytes, size_t len)
{
    struct wire *w = arg;
    buf_put(&w->got, bytes, len);
    w->full = w->got.len >= 3;
    if (w->then != NULL) {
        w->then(w);
    }
}

static void on_ended(void *arg) { ((struct wire *)arg)->ended = true; }

static void on_closed(void *arg, int status)
{
    assert_int_equal(status, 0);
    ((struct wire *)arg)->closed = true;
}

static const struct env_stream_events events = {
    .data = on_data,
    .closed = on_closed,
    .ended = on_ended,
};

static void wire_open(struct fixture *f, struct wire *w)
{
    int fds[2];
    struct error e = { 0 };
    *w = (struct wire){ .fd = -1 };
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds), 0);
    w->fd = fds[0];
    assert_int_equal(env_uv_adopt(f->env, fds[1], &w->s, &e), 0);
    ops->stream_start(w->s, &events, w);
}

static void wire_close(struct fixture *f, struct wire *w)
{
    ops->stream_close(w->s);
    loop_run_until(f, &w->closed);
    (void)close(w->fd);
    buf_free(&w->got);
}

static void run_iterations(struct fixture *f)
{
    for (int i = 0; i < 5; i++) {
        (void)uv_run(&f->loop, UV_RUN_NOWAIT);
    }
}

/* A paused stream delivers no data and loses none. */
static void test_pause_loses_no_data(void **state)
{
    struct fixture *f = *state;
    struct wire w;
    wire_open(f, &w);
    ops->stream_pause(w.s, true);
    ops->stream_pause(w.s, true);
    assert_int_equal(write(w.fd, "one", 3), 3);
    run_iterations(f);
    assert_int_equal(w.got.len, 0);
    ops->stream_pause(w.s, false);
    loop_run_until(f, &w.full);
    assert_memory_equal(w.got.data, "one", 3);
    wire_close(f, &w);
}

/* A peer that has half-closed its connection can still receive a response. */
static void test_responds_after_peer_half_closes(void **state)
{
    struct fixture *f = *state;
    struct wire w;
    struct buf answer = BUF_INIT;
    char got[8];
    wire_open(f, &w);
    assert_int_equal(write(w.fd, "ask", 3), 3);
    assert_int_equal(shutdown(w.fd, SHUT_WR), 0);
    loop_run_until(f, &w.ended);
    assert_int_equal(w.got.len, 3);
    assert_false(w.closed);
    ops->stream_pause(w.s, true); /* Pausing after the end of input is harmless. */
    ops->stream_pause(w.s, false);
    buf_put_str(&answer, "yes");
    ops->stream_write(w.s, &answer);
    run_iterations(f);
    assert_int_equal(read(w.fd, got, sizeof got), 3);
    wire_close(f, &w);
}

/* stream_finish() sends the end of file after the queued data, and the stream can still be read. */
static void test_finish_sends_eof_after_data(void **state)
{
    struct fixture *f = *state;
    struct wire w;
    struct buf last = BUF_INIT, late = BUF_INIT;
    char got[8];
    wire_open(f, &w);
    buf_put_str(&last, "bye");
    ops->stream_write(w.s, &last);
    ops->stream_finish(w.s);
    buf_put_str(&late, "late");
    ops->stream_write(w.s, &late);
    assert_null(late.data);
    run_iterations(f);
    assert_int_equal(read(w.fd, got, sizeof got), 3);
    assert_int_equal(read(w.fd, got, sizeof got), 0);
    assert_int_equal(write(w.fd, "two", 3), 3);
    loop_run_until(f, &w.full);
    wire_close(f, &w);
}

/* The end of file is still sent if the data was pushed before stream_finish(). */
static void test_finish_and_push(void **state)
{
    struct wire w;
    struct buf last = BUF_INIT;
    char got[8];
    wire_open(*state, &w);
    buf_put_str(&last, "bye");
    ops->stream_write(w.s, &last);
    ops->stream_push(w.s);
    ops->stream_finish(w.s);
    run_iterations(*state);
    assert_int_equal(recv(w.fd, got, sizeof got, MSG_DONTWAIT), 3);
    assert_int_equal(recv(w.fd, got, sizeof got, MSG_DONTWAIT), 0);
    wire_close(*state, &w);
}

static void pause_other(struct wire *w) { ops->stream_pause(w->other->s, true); }
static void close_other(struct wire *w) { ops->stream_close(w->other->s); }

/* Makes two streams readable in the same batch, so that the first one's callback runs `then` on the
 * second. Returns the second stream. */
static struct wire *read_together(struct fixture *f, struct wire w[2], void (*then)(struct wire *w))
{
    for (int i = 0; i < 2; i++) {
        wire_open(f, &w[i]);
        w[i].then = then;
        w[i].other = &w[1 - i];
        assert_int_equal(write(w[i].fd, "one", 3), 3);
    }
    run_iterations(f);
    assert_int_equal(w[0].got.len + w[1].got.len, 3);
    return w[0].full ? &w[1] : &w[0];
}

/* Data that was read before another stream's callback paused the stream is delivered on resume,
 * before any newer data. */
static void test_paused_by_another_streams_callback(void **state)
{
    for (size_t newer = 0; newer <= 3; newer += 3) {
        struct wire w[2], *second = read_together(*state, w, pause_other);
        assert_int_equal(write(second->fd, "two", newer), newer);
        ops->stream_pause(second->s, false);
        run_iterations(*state);
        assert_int_equal(second->got.len, 3 + newer);
        assert_memory_equal(second->got.data, "onetwo", 3 + newer);
        wire_close(*state, &w[0]);
        wire_close(*state, &w[1]);
    }
}

static void test_closed_by_another_streams_callback(void **state)
{
    struct wire w[2], *second = read_together(*state, w, close_other);
    assert_true(second->closed);
    (void)close(second->fd);
    wire_close(*state, second->other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_pause_loses_no_data, loop_setup, loop_teardown),
        cmocka_unit_test_setup_teardown(test_responds_after_peer_half_closes, loop_setup,
                                        loop_teardown),
        cmocka_unit_test_setup_teardown(test_finish_sends_eof_after_data, loop_setup,
                                        loop_teardown),
        cmocka_unit_test_setup_teardown(test_finish_and_push, loop_setup, loop_teardown),
        cmocka_unit_test_setup_teardown(test_paused_by_another_streams_callback, loop_setup,
                                        loop_teardown),
        cmocka_unit_test_setup_teardown(test_closed_by_another_streams_callback, loop_setup,
                                        loop_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
