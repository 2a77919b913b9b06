/* See wire_socket.h. With many clients most of a booking is two system calls, so the sockets of a
 * turn are read together and written together (socket_calls.h). libuv only tells which are ready.
 *
 *   readable -> `readers` -> when the loop has told of all: one recv -> resp_conn_read()
 *   wire_write() -> `writers` -> when all connections are flushed: one send -> resp_conn_written()
 *                                what a socket does not take: when it is writable
 *
 * Invariants
 *   W1 a connection is in each list once at most, and in none once it is closing
 *   W2 while it is `writing`, it is in `writers` or waits until its socket is writable */
#include "net/resp/wire_socket.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/mem.h"
#include "net/resp/socket_calls.h"
#include "raftio/stages.h"

#define READ_BYTES_MAX ((size_t)64 * 1024)
#define SEND_BYTES_MAX ((size_t)1 << 30)
/* Of one connection in one turn: the others must not starve. */
#define READS_MAX      32

struct conn_list {
    size_t count;
    struct resp_conn *conns[SOCKET_CALLS_MAX];
};

struct resp_sockets {
    struct env *env;
    struct socket_ring *ring;
    struct conn_list readers, writers;
    uv_check_t read; /* no deferred call: the service's turn shall find the requests there */
    struct env_defer write;
    char in[4 * READ_BYTES_MAX]; /* shared among the readers, and consumed at once */
};

/* False: it was not there. */
static bool list_remove(struct conn_list *l, const struct resp_conn *c)
{
    for (size_t i = 0; i < l->count; i++) {
        if (l->conns[i] == c) {
            l->conns[i] = l->conns[--l->count];
            return true;
        }
    }
    return false;
}

/* ---- Reading -------------------------------------------------------------------------------- */

/* True: more may be there, and is wanted. */
static bool take_read(struct resp_conn *c, const struct socket_call *call)
{
    if (c->closing) { /* by what another one has sent */
        return false;
    }
    if (call->result > 0) {
        resp_conn_read(c, call->data, (size_t)call->result);
    } else if (call->result == 0) {
        resp_conn_ended(c);
    } else if (call->result != -EAGAIN) {
        resp_conn_kill(c);
    }
    return call->result == (ssize_t)call->len && c->reading && !c->closing;
}

static void read_all(struct resp_sockets *all)
{
    struct conn_list list = all->readers;
    struct socket_call calls[SOCKET_CALLS_MAX];
    all->readers.count = 0;
    (void)uv_check_stop(&all->read);
    if (list.count == 0) {
        return;
    }
    size_t share = sizeof all->in / list.count;
    share = share < READ_BYTES_MAX ? share : READ_BYTES_MAX;
    for (size_t i = 0; i < list.count; i++) {
        list.conns[i]->socket.readable = false;
        calls[i] = (struct socket_call){ list.conns[i]->socket.fd, all->in + i * share, share, 0 };
    }
    socket_calls_run(all->ring, SOCKET_RECV, calls, list.count);
    for (size_t i = 0; i < list.count; i++) {
        for (int reads = 1; take_read(list.conns[i], &calls[i]) && reads < READS_MAX; reads++) {
            socket_calls_run(all->ring, SOCKET_RECV, &calls[i], 1);
        }
    }
}

static void on_polled(uv_check_t *h) { read_all(h->data); }

static void add_reader(struct resp_conn *c)
{
    struct resp_sockets *all = c->server->sockets;
    c->socket.readable = true;
    all->readers.conns[all->readers.count++] = c;
    (void)uv_check_start(&all->read, on_polled);
    if (all->readers.count == SOCKET_CALLS_MAX) {
        read_all(all);
    }
}

/* ---- Writing -------------------------------------------------------------------------------- */

static void swap_buffers(struct resp_conn *c)
{
    struct buf out = c->out;
    c->out = c->sending;
    c->sending = out;
}

static struct socket_call send_call(const struct resp_conn *c)
{
    size_t left = c->sending.len - c->sending_at;
    return (struct socket_call){ c->socket.fd, c->sending.data + c->sending_at,
                                 left < SEND_BYTES_MAX ? left : SEND_BYTES_MAX, 0 };
}

static struct socket_call send_alone(const struct resp_conn *c)
{
    struct socket_call call = send_call(c);
    socket_calls_run(c->server->sockets->ring, SOCKET_SEND, &call, 1);
    return call;
}

static void take_sent(struct resp_conn *c, ssize_t result)
{
    if (c->closing) {
        return;
    }
    c->sending_at += result > 0 ? (size_t)result : 0;
    c->socket.full = c->sending_at < c->sending.len;
    if ((result < 0 && result != -EAGAIN) || !socket_watch(c)) {
        resp_conn_written(c, false);
    } else if (c->socket.full) {
        resp_conn_touch(c); /* which counts what waits */
    } else {
        c->sending_at = 0;
        buf_recycle(&c->sending, OUT_BYTES_SOFT);
        if (c->out.len == 0 && !c->out.failed) { /* one buffer is enough, and stays warm */
            swap_buffers(c);
        }
        resp_conn_written(c, true);
    }
}

static void write_all(void *sockets)
{
    struct resp_sockets *all = sockets;
    struct conn_list list = all->writers;
    struct socket_call calls[SOCKET_CALLS_MAX];
    enum stage before = stage_enter(STAGE_ANSWER);
    all->writers.count = 0;
    for (size_t i = 0; i < list.count; i++) {
        calls[i] = send_call(list.conns[i]);
    }
    socket_calls_run(all->ring, SOCKET_SEND, calls, list.count);
    for (size_t i = 0; i < list.count; i++) {
        take_sent(list.conns[i], calls[i].result);
    }
    stage_leave(before);
}

void socket_write(struct resp_conn *c)
{
    struct resp_sockets *all = c->server->sockets;
    swap_buffers(c);
    c->writing = true;
    all->writers.conns[all->writers.count++] = c;
    all->env->ops->defer(all->env, &all->write);
    if (all->writers.count == SOCKET_CALLS_MAX) {
        write_all(all);
    }
}

/* ---- Life ----------------------------------------------------------------------------------- */

static void on_ready(uv_poll_t *h, int status, int events)
{
    struct resp_conn *c = h->data;
    if (status < 0) { /* what has come before the error is read, and then the calls fail */
        events = c->socket.events;
        (void)uv_poll_start(h, events, on_ready);
    }
    if ((events & UV_WRITABLE) != 0 && c->socket.full) {
        take_sent(c, send_alone(c).result);
    }
    if ((events & UV_READABLE) != 0 && !c->socket.readable && !c->closing) {
        add_reader(c);
    }
}

bool socket_watch(struct resp_conn *c)
{
    int events = (c->reading ? UV_READABLE : 0) | (c->socket.full ? UV_WRITABLE : 0);
    if (c->closing || events == c->socket.events) {
        return true;
    }
    if (!c->reading && list_remove(&c->server->sockets->readers, c)) {
        c->socket.readable = false;
    }
    c->socket.events = events;
    return (events != 0 ? uv_poll_start(&c->socket.poll, events, on_ready)
                        : uv_poll_stop(&c->socket.poll)) == 0;
}

/* A client that vanished without a word is known after two minutes, not after the two hours that
 * are usual: it holds a connection, and a hold may wait for it. */
static void keep_alive(int fd)
{
    int on = 1, idle_s = 60, pause_s = 15, times = 4;
    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &pause_s, sizeof pause_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &times, sizeof times);
}

int wire_open(struct resp_conn *c, int fd)
{
    keep_alive(fd);
    c->socket.fd = fd;
    c->socket.poll.data = c;
    return uv_poll_init(c->server->o.loop, &c->socket.poll, fd);
}

static void on_socket_closed(uv_handle_t *h) { resp_conn_gone(h->data); }

void socket_close(struct resp_conn *c)
{
    struct resp_sockets *all = c->server->sockets;
    (void)list_remove(&all->readers, c);
    if (list_remove(&all->writers, c)) {
        (void)send_alone(c); /* answers that were written get their one try */
    }
    uv_close((uv_handle_t *)&c->socket.poll, on_socket_closed);
    (void)close(c->socket.fd);
}

struct resp_sockets *sockets_new(uv_loop_t *loop, struct env *env)
{
    struct resp_sockets *all = mem_zalloc(sizeof *all);
    if (all == NULL || (all->ring = socket_ring_new()) == NULL) {
        mem_free(all);
        return NULL;
    }
    all->env = env;
    all->write = (struct env_defer){ .cb = write_all, .arg = all, .late = true };
    (void)uv_check_init(loop, &all->read);
    all->read.data = all;
    return all;
}

static void on_sockets_closed(uv_handle_t *h)
{
    struct resp_sockets *all = h->data;
    socket_ring_free(all->ring);
    mem_free(all);
}

void sockets_close(struct resp_sockets *all)
{
    all->env->ops->undefer(all->env, &all->write);
    uv_close((uv_handle_t *)&all->read, on_sockets_closed);
}
