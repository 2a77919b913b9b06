/* Runs send() or recv() on many sockets with a single system call, using io_uring. If io_uring is
 * unavailable (before Linux 5.18, and in most containers) or $USHER_IO_URING is 0, the calls are
 * made one by one, with the same results. */
#ifndef USHER_RAFTIO_SOCKET_CALLS_H
#define USHER_RAFTIO_SOCKET_CALLS_H

#include <stddef.h>
#include <sys/socket.h>

#define SOCKET_CALLS_MAX  64
#define SOCKET_SEND_FLAGS (MSG_DONTWAIT | MSG_NOSIGNAL)

enum socket_verb { SOCKET_SEND, SOCKET_RECV };

struct socket_call {
    int fd;
    void *data;     /* Buffer owned by the caller. */
    size_t len;     /* Length of the buffer in bytes, less than 2 GiB. */
    ssize_t result; /* Bytes transferred, or -errno (-EAGAIN if the call would block). */
};

struct socket_ring;

/* Allocates the state for batching socket calls with io_uring. If the environment variable
 * USHER_IO_URING is 0, io_uring is never used. Returns NULL if memory runs out. */
struct socket_ring *socket_ring_new(void);
/* Closes the io_uring instance, if any, and frees `r`, which may be NULL. */
void socket_ring_free(struct socket_ring *r);
/* Makes up to SOCKET_CALLS_MAX non-blocking calls, each on a different socket. Every call has its
 * `result` set when this function returns. */
void socket_calls_run(struct socket_ring *r, enum socket_verb verb, struct socket_call *calls,
                      size_t count);

#endif
