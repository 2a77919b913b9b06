/* Batches socket reads and writes with io_uring. Every call has the flag MSG_DONTWAIT, so the
 * kernel completes the call during submission. Between batches, the ring is therefore empty and
 * refers to no buffer or socket. */
#include "raftio/env_uv/socket_calls.h"

#include <errno.h>
#include <liburing.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"

#define LOG_MODULE "net"
#include "base/log.h"

/* A batch of fewer socket calls than this uses plain system calls, so a lightly loaded node never
 * sets up io_uring. */
#define RING_CALLS_MIN 3

struct socket_ring {
    /* RING_NONE means that io_uring is disabled or unavailable, and is not tried again. */
    enum { RING_UNTRIED, RING_OPEN, RING_NONE } state;
    struct io_uring uring;
};

struct socket_ring *socket_ring_new(void)
{
    struct socket_ring *r = mem_zalloc(sizeof *r);
    const char *setting = getenv("USHER_IO_URING");
    if (r != NULL && setting != NULL && strcmp(setting, "0") == 0) {
        r->state = RING_NONE;
    }
    return r;
}

/* Closes the io_uring instance if it is open. All later socket calls use plain system calls. */
static void close_ring(struct socket_ring *r)
{
    if (r->state == RING_OPEN) {
        io_uring_queue_exit(&r->uring);
    }
    r->state = RING_NONE;
}

void socket_ring_free(struct socket_ring *r)
{
    if (r != NULL) {
        close_ring(r);
        mem_free(r);
    }
}

/* Sets up io_uring on first use, and returns true if it is available. */
static bool open_ring(struct socket_ring *r)
{
    if (r->state == RING_UNTRIED) {
        int rc = io_uring_queue_init(SOCKET_CALLS_MAX, &r->uring, IORING_SETUP_SUBMIT_ALL);
        r->state = rc == 0 ? RING_OPEN : RING_NONE;
        if (rc != 0) {
            log_debug("io_uring is unavailable (error %d); using one system call per socket", -rc);
        }
    }
    return r->state == RING_OPEN;
}

/* Waits for one io_uring completion, and stores its result in the socket call. */
static void reap_completion(struct socket_ring *r)
{
    struct io_uring_cqe *done;
    int rc;
    do {
        rc = io_uring_wait_cqe(&r->uring, &done);
    } while (rc == -EINTR);
    ASSERT(rc == 0);
    ((struct socket_call *)io_uring_cqe_get_data(done))->result = done->res;
    io_uring_cqe_seen(&r->uring, done);
}

/* Submits the calls to the ring and collects their results. Returns how many calls, counted from
 * the first, the kernel accepted. */
static size_t run_in_ring(struct socket_ring *r, enum socket_verb verb, struct socket_call *calls,
                          size_t count)
{
    for (struct socket_call *c = calls; c < calls + count; c++) {
        struct io_uring_sqe *entry = io_uring_get_sqe(&r->uring);
        ASSERT(entry != NULL);
        if (verb == SOCKET_SEND) {
            io_uring_prep_send(entry, c->fd, c->data, c->len, SOCKET_SEND_FLAGS);
        } else {
            io_uring_prep_recv(entry, c->fd, c->data, c->len, MSG_DONTWAIT);
        }
        io_uring_sqe_set_data(entry, c);
    }
    int rc = io_uring_submit(&r->uring);
    size_t submitted = rc > 0 ? (size_t)rc : 0;
    for (size_t i = 0; i < submitted; i++) {
        reap_completion(r);
    }
    if (submitted < count) {
        /* The calls that the kernel did not accept are still queued in the ring. The caller will
         * retry them as plain system calls, so close the ring to keep them from running twice. */
        close_ring(r);
    }
    return submitted;
}

void socket_calls_run(struct socket_ring *r, enum socket_verb verb, struct socket_call *calls,
                      size_t count)
{
    ASSERT(count <= SOCKET_CALLS_MAX);
    /* Use io_uring if that is worthwhile and possible. The loop below makes the remaining calls. */
    size_t done = count >= RING_CALLS_MIN && open_ring(r) ? run_in_ring(r, verb, calls, count) : 0;
    for (struct socket_call *c = calls + done; c < calls + count; c++) {
        do {
            ssize_t n = verb == SOCKET_SEND ? send(c->fd, c->data, c->len, SOCKET_SEND_FLAGS)
                                            : recv(c->fd, c->data, c->len, MSG_DONTWAIT);
            c->result = n < 0 ? -errno : n;
        } while (c->result == -EINTR);
    }
}
