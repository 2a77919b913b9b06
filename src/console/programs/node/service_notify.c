/* Sends notifications to the service manager without blocking the event loop.
 *
 * If the manager's queue is full, a message stays pending and is retried on a timer: systemd would
 * wait forever for a lost READY=1. Only the newest message of each kind is kept. A message that
 * fails for any other reason is dropped. */
#include "console/programs/node/node_programs.h"

#include <errno.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

#include "base/log.h"
#include "cluster/cluster.h"

#define RETRY_MS      50
#define MESSAGE_BYTES 640

/* The kinds of notification to the service manager, in the order in which pending ones are sent. */
enum notice {
    NOTICE_STARTED,
    NOTICE_ROLE,
    NOTICE_RELOADING,
    NOTICE_RELOADED,
    NOTICE_STOPPING,
    NOTICES
};

/* The state of the systemd notifications. It is static, so its libuv handles stay valid until the
 * node closes them together with its event loop. */
static struct {
    struct node *node;
    const char *address;
    uv_signal_t hangup, terminate, interrupt;
    uv_timer_t retry;
    char pending[NOTICES][MESSAGE_BYTES]; /* The unsent message of each kind, or "". */
} notify;

void notify_mark_log(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    struct stat s;
    char stderr_id[64];
    /* systemd sets $JOURNAL_STREAM to the "DEVICE:INODE" of the journal's stream. */
    if (stream != NULL && fstat(STDERR_FILENO, &s) == 0) {
        (void)snprintf(stderr_id, sizeof stderr_id, "%llu:%llu", (unsigned long long)s.st_dev,
                       (unsigned long long)s.st_ino);
        log_mark_priority(strcmp(stderr_id, stream) == 0);
    }
}

/* Sends one datagram and returns 0 or an errno value. $NOTIFY_SOCKET is a path, or `@name` for an
 * abstract socket. */
static int send_message(const char *text)
{
    const char *path = getenv("NOTIFY_SOCKET");
    struct sockaddr_un name = { .sun_family = AF_UNIX };
    size_t len = path != NULL ? strlen(path) : 0;
    /* A valid name has at least one character after its leading '/' or '@'. */
    if (len < 2 || len >= sizeof name.sun_path) {
        return EINVAL;
    }
    memcpy(name.sun_path, path, len);
    if (path[0] == '@') {
        name.sun_path[0] = 0;
    }
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return errno;
    }
    socklen_t address_len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len);
    ssize_t sent =
        sendto(fd, text, strlen(text), MSG_NOSIGNAL, (struct sockaddr *)&name, address_len);
    int code = sent < 0 ? errno : 0;
    (void)close(fd);
    return code;
}

static bool is_temporary(int code)
{
    return code == EAGAIN || code == EINTR || code == ENOBUFS || code == ENOMEM || code == EMFILE ||
           code == ENFILE;
}

/* Sends the pending notifications in order. If one fails temporarily, stops there and starts the
 * retry timer. A notification that was sent, or that failed permanently, is cleared. */
static void send_pending(uv_timer_t *retry)
{
    for (int i = 0; i < NOTICES; i++) {
        if (notify.pending[i][0] != 0 && is_temporary(send_message(notify.pending[i]))) {
            (void)uv_timer_start(retry, send_pending, RETRY_MS, 0);
            return;
        }
        notify.pending[i][0] = 0;
    }
}

/* Sends a notification to the service manager, replacing a pending one of the same kind. */
static void post(enum notice kind, const char *text)
{
    (void)snprintf(notify.pending[kind], MESSAGE_BYTES, "%s", text);
    send_pending(&notify.retry);
}

static void on_role(void *arg, int role, const char *leader, uint64_t term)
{
    char text[MESSAGE_BYTES];
    (void)arg, (void)term;
    (void)snprintf(text, sizeof text, "STATUS=%s: %s%s%s", notify.address, cluster_role_name(role),
                   leader[0] != 0 ? ", leader is " : "", leader);
    post(NOTICE_ROLE, text);
}

static const struct service_events events = { .role = on_role };

/* Reports a reload to the service manager after SIGHUP. The node keeps serving while it reloads its
 * scripts, so it is reported as ready again immediately. */
static void on_hangup(uv_signal_t *handle, int number)
{
    struct timespec now;
    char text[64];
    (void)handle, (void)number;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    (void)snprintf(text, sizeof text, "RELOADING=1\nMONOTONIC_USEC=%llu",
                   (unsigned long long)now.tv_sec * 1000000 +
                       (unsigned long long)now.tv_nsec / 1000);
    post(NOTICE_RELOADING, text);
    post(NOTICE_RELOADED, "READY=1");
}

static void on_terminate(uv_signal_t *handle, int number)
{
    (void)handle, (void)number;
    post(NOTICE_STOPPING, "STOPPING=1\nSTATUS=transferring leadership and finishing open requests");
}

/* Installs a signal handler that does not keep the event loop alive. */
static void listen_for(uv_signal_t *handle, uv_signal_cb cb, int number)
{
    (void)uv_signal_init(node_loop(notify.node), handle);
    (void)uv_signal_start(handle, cb, number);
    uv_unref((uv_handle_t *)handle);
}

void notify_serve(struct node *node, const char *address)
{
    if (getenv("NOTIFY_SOCKET") == NULL) {
        return;
    }
    notify.node = node;
    notify.address = address;
    (void)uv_timer_init(node_loop(node), &notify.retry);
    uv_unref((uv_handle_t *)&notify.retry);
    listen_for(&notify.hangup, on_hangup, SIGHUP);
    listen_for(&notify.terminate, on_terminate, SIGTERM);
    listen_for(&notify.interrupt, on_terminate, SIGINT);
    service_listen(node_service(node), &events, NULL);
    post(NOTICE_STARTED, "READY=1\nSTATUS=waiting for the other nodes");
}
