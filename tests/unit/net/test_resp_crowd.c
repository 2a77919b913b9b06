/* Tests many connections that are served in the same event loop iteration: with io_uring, without
 * it, and when the kernel denies it. */
#include <liburing.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "raftio/env_uv/socket_calls.h"
#include "resp_world.h"

#define CLIENTS (2 * SOCKET_CALLS_MAX + 7)

struct client {
    int fd; /* -1 after the client has closed. */
    struct buf request, want, got;
    size_t sent;
};

/* Builds a unique request and its expected response. For every sixteenth client, they are larger
 * than a socket buffer. */
static void prepare(struct client *c, int number)
{
    int len = number % 16 == 5 ? 500000 : 10 + number * 61;
    buf_printf(&c->want, "$%d\r\n", len);
    for (int i = 0; i < len; i++) {
        buf_put_u8(&c->want, (uint8_t)(number + i % 251));
    }
    buf_put_str(&c->want, "\r\n");
    buf_put_str(&c->request, "*2\r\n$4\r\nECHO\r\n");
    buf_put(&c->request, c->want.data, c->want.len);
    buf_put_str(&c->request, "QUIT\r\n");
    buf_put_str(&c->want, "+OK\r\n");
}

/* Sends and reads as much as possible. If `leaves` is true, the client closes without waiting for
 * its response. */
static void client_step(struct client *c, bool leaves)
{
    char piece[65536];
    ssize_t n = send(c->fd, c->request.data + c->sent, c->request.len - c->sent, MSG_NOSIGNAL);
    c->sent += n > 0 ? (size_t)n : 0;
    while ((n = read(c->fd, piece, sizeof piece)) > 0) {
        buf_put(&c->got, piece, (size_t)n);
    }
    assert_true(n == 0 || errno == EAGAIN);
    if (n == 0 || (leaves && c->sent == c->request.len)) {
        assert_true(leaves || span_eq(buf_span(&c->got), buf_span(&c->want)));
        (void)close(c->fd);
        c->fd = -1;
    }
}

static void test_each_client_gets_its_response(void **state)
{
    (void)state;
    struct resp_world w;
    struct client clients[CLIENTS] = { 0 };
    world_start(&w, false);
    for (int i = 0; i < CLIENTS; i++) {
        clients[i].fd = world_connect(&w);
        prepare(&clients[i], i);
    }
    world_deadline(&w, 60000);
    for (bool any = true; any || resp_connections(w.resp) > 0;) {
        any = false;
        for (int i = 0; i < CLIENTS; i++) {
            if (clients[i].fd >= 0) {
                client_step(&clients[i], i % 7 == 0);
                any = true;
            }
        }
        (void)uv_run(&w.loop, UV_RUN_NOWAIT);
        assert_false(w.late);
    }
    for (int i = 0; i < CLIENTS; i++) {
        buf_free(&clients[i].request);
        buf_free(&clients[i].want);
        buf_free(&clients[i].got);
    }
    world_stop(&w);
}

/* Batched socket calls never block, even on blocking sockets. */
static void test_socket_calls_never_block(void **state)
{
    (void)state;
    static char bytes[65536];
    struct socket_ring *ring = socket_ring_new();
    struct socket_call calls[3];
    int pairs[3][2];
    for (int i = 0; i < 3; i++) {
        assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pairs[i]), 0);
        calls[i] = (struct socket_call){ pairs[i][0], bytes, sizeof bytes, 0 };
    }
    assert_int_equal(write(pairs[1][1], "abc", 3), 3);
    assert_int_equal(shutdown(pairs[2][1], SHUT_RDWR), 0);
    socket_calls_run(ring, SOCKET_RECV, calls, 3);
    assert_true(calls[0].result == -EAGAIN && calls[1].result == 3 && calls[2].result == 0);
    do {
        socket_calls_run(ring, SOCKET_SEND, calls, 3);
    } while (calls[0].result > 0);
    assert_true(calls[0].result == -EAGAIN && calls[2].result == -EPIPE);
    for (int i = 0; i < 6; i++) {
        (void)close(pairs[i / 2][i % 2]);
    }
    socket_ring_free(ring);
}

/* Installs a seccomp filter for one system call, as a container would. It lasts until the process
 * exits. */
static bool add_filter(unsigned call, unsigned outcome)
{
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, outcome),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = { sizeof filter / sizeof filter[0], filter };
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

static void forbid(unsigned call, unsigned outcome)
{
    if (uv_version() >= 0x012d00 /* libuv 1.45 uses io_uring itself */ ||
        !add_filter(call, outcome)) {
        skip();
    }
}

/* If the kernel supports io_uring, no separate send or receive calls are made. This runs in a child
 * process, because a seccomp filter cannot be removed. */
static void test_ring_is_used(void **state)
{
    struct io_uring probe;
    int status = -1;
    if (getenv("USHER_IO_URING") != NULL || prctl(PR_GET_SECCOMP) < 0 ||
        io_uring_queue_init(1, &probe, IORING_SETUP_SUBMIT_ALL) != 0) {
        skip();
    }
    io_uring_queue_exit(&probe);
    pid_t child = fork();
    if (child == 0) {
        bool set = add_filter(SYS_recvfrom, SECCOMP_RET_KILL_PROCESS) &&
                   add_filter(SYS_sendto, SECCOMP_RET_KILL_PROCESS);
        test_socket_calls_never_block(state);
        _exit(!set);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void test_ring_submit_fails(void **state)
{
    forbid(SYS_io_uring_enter, SECCOMP_RET_ERRNO | EAGAIN);
    test_each_client_gets_its_response(state);
}

static void test_ring_setup_denied(void **state)
{
    forbid(SYS_io_uring_setup, SECCOMP_RET_ERRNO | EPERM);
    test_each_client_gets_its_response(state);
    test_socket_calls_never_block(state);
}

static void test_ring_disabled(void **state)
{
    forbid(SYS_io_uring_setup, SECCOMP_RET_KILL_PROCESS);
    assert_int_equal(setenv("USHER_IO_URING", "0", 1), 0);
    test_each_client_gets_its_response(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_client_gets_its_response),
        cmocka_unit_test(test_socket_calls_never_block),
        cmocka_unit_test(test_ring_is_used),
        cmocka_unit_test(test_ring_submit_fails),
        cmocka_unit_test(test_ring_setup_denied),
        cmocka_unit_test(test_ring_disabled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
