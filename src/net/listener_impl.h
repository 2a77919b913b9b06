/* Private declarations shared by listener.c and listener_dispatch.c. */
#ifndef USHER_NET_LISTENER_IMPL_H
#define USHER_NET_LISTENER_IMPL_H

#include <sys/socket.h>

#include "base/limits.h"
#include "net/http/http.h"
#include "net/listener.h"
#include "net/resp/resp.h"
#include "net/sniff.h"
#include "net/tls/tls.h"

#define LOG_MODULE "net"
#include "base/list.h"
#include "base/log.h"

#define SOCKETS_MAX 12

/* An accepted connection whose protocol is not known yet. */
struct pending_conn {
    struct pending_conn *older, *newer;
    struct listener *l;
    uv_poll_t poll;
    int fd;
    uint64_t since_ms;
    enum sniff protocol;
    bool web;          /* True if the client connected to the web (HTTP) port. */
    bool same_machine; /* True if the client is on this machine, whichever address it used. */
    struct http_peer peer;
    bool closing;
};

struct socket {
    struct listener *l;
    uv_poll_t poll;
    int fd;
    bool web, redirects;
};

struct listener {
    struct listener_options o;
    struct resp *resp;
    struct http *http; /* NULL if the node has no web (HTTP) port. */
    struct socket sockets[SOCKETS_MAX];
    size_t sockets_count;
    DEQUE(struct pending_conn) pending;
    size_t pending_count;
    uv_timer_t sweep;
    unsigned certificate_sweeps; /* How many more sweeps wait for the public certificate. */
    int spare_fd;
    unsigned handles; /* Number of libuv handles that are not closed yet. */
    bool closing, resp_closed, http_closed, tls_closed;
    unsigned draining; /* Number of servers (RESP, HTTP) still finishing their requests. */
    void (*drained)(void *arg);
    void *drain_arg;
    void (*cb)(void *arg);
    void *arg;
    struct log_limit low_fds_warning, remote_warning, plain;
};

/* listener.c */
/* Ends protocol detection for a connection. Once libuv has released the descriptor, the connection
 * is passed to the server for `protocol`. If `protocol` is SNIFF_MORE (no protocol was recognized),
 * the connection is closed instead. */
void listener_finish_detection(struct pending_conn *conn, enum sniff protocol);

/* listener_dispatch.c */
/* Passes the connection to the server for its protocol, or rejects and closes it. */
void listener_dispatch(struct listener *l, const struct pending_conn *conn);
/* Sends a permission error to a new connection and closes it. The error is HTTP 403 if `web` is
 * true, and a RESP error otherwise. */
void listener_reject_remote(int fd, bool web, const char *text);
void listener_reject_low_fds(int fd, bool web);
/* Logs that file descriptors are running out, at most once every 10 seconds. */
void listener_warn_low_fds(struct listener *l);
/* Estimates the number of free file descriptors from the lowest unused descriptor number. Sets
 * `*reserved` to the number of descriptors that clients may not use. `fd` is any open
 * descriptor. */
size_t listener_count_free_fds(int fd, size_t *reserved);

#endif
