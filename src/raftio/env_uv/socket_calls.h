/* send() or recv() on many sockets by one system call (io_uring). Where the kernel does not offer
 * that (before Linux 5.18, in most containers) or $USHER_IO_URING is 0, they are made one by one,
 * with the same results. */
#ifndef USHER_RAFTIO_SOCKET_CALLS_H
#define USHER_RAFTIO_SOCKET_CALLS_H

#include <stddef.h>
#include <sys/socket.h>

#define SOCKET_CALLS_MAX  64
#define SOCKET_SEND_FLAGS (MSG_DONTWAIT | MSG_NOSIGNAL)

enum socket_verb { SOCKET_SEND, SOCKET_RECV };

struct socket_call {
    int fd;
    void *data;     /* the caller's */
    size_t len;     /* bytes, below 2 GiB */
    ssize_t result; /* bytes, or -errno; -EAGAIN: not now */
};

struct socket_ring;

struct socket_ring *socket_ring_new(void); /* NULL: out of memory */
void socket_ring_free(struct socket_ring *r);
/* Makes up to SOCKET_CALLS_MAX calls, each on another socket. None waits, and all have their result
 * when it returns. */
void socket_calls_run(struct socket_ring *r, enum socket_verb verb, struct socket_call *calls,
                      size_t count);

#endif
