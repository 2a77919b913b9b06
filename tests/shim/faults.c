/* A library that specs preload into a node to inject disk, resolver, clock and network faults.
 *
 * $USHER_FAULTS names a file with one fault per line:
 *
 *     OP ERRNO PART        OP (write, sync, allocate or read) fails with ERRNO (EIO or ENOSPC)
 *                          on files whose path contains PART, such as "log-" or "/".
 *     OP HANG PART         OP waits until the line is removed.
 *     delay MS PART        Each write takes this much longer.
 *     space BYTES PART     statvfs() reports this much free space.
 *     inodes COUNT PART    statvfs() reports this many free inodes, of a million.
 *     clock SECONDS wall   This much more time has passed, as if the machine had been suspended.
 *     clock SECONDS step   Only the machine's clock is ahead by this much, as if it had been set.
 *     clock SECONDS timers Timers fire as if this much more time had passed. The last
 *                          such value stays, and must not shrink.
 *     clock MS cpu         Each reading of the thread's CPU clock takes this long and adds 2 ms to
 *                          it, as if the thread got little of a busy machine.
 *     link EPERM PART      Creating a hard link to the file fails.
 *     resolve NONE NAME    The host name is unknown.
 *     resolve SILENT NAME  The lookup hangs until the line is removed, and then fails.
 *     resolve IP NAME      The host name has this address, or the two in IP,IP.
 *     dns PORT NAME        Queries for the records of names that contain NAME go to this port of
 *                          127.0.0.1, and not to the machine's resolver.
 *     bind FOREIGN any     Binding fails, as if every address were another machine's.
 *     send DROP :PORT:     Data sent on outgoing connections to this port is silently lost.
 *                          Incoming data still arrives.
 *
 * The file is read at every call, so a spec can change the faults while the node runs. If the file
 * is missing or empty, the library has no effect. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <libaio.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <resolv.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

/* The C library also exports these functions under their 64-bit names, which the headers do not
 * declare here. */
ssize_t pwrite64(int fd, const void *data, size_t len, off_t at);
ssize_t pread64(int fd, void *data, size_t len, off_t at);
int posix_fallocate64(int fd, off_t at, off_t len);
int statvfs64(const char *path, struct statvfs64 *out);

static void *next_of(const char *name)
{
    void *f = dlsym(RTLD_NEXT, name);
    if (f == NULL) {
        abort();
    }
    return f;
}

/* Declares `f` as the C library's own function. POSIX allows this cast, although ISO C does not. */
#define NEXT(type, name)                                                                           \
    type f;                                                                                        \
    *(void **)(void *)&f = next_of(name)

static void read_faults(char *out, size_t cap)
{
    const char *path = getenv("USHER_FAULTS");
    out[0] = 0;
    long fd = path == NULL ? -1 : syscall(SYS_openat, AT_FDCWD, path, O_RDONLY | O_CLOEXEC, 0);
    if (fd < 0) {
        return;
    }
    long n = syscall(SYS_read, (int)fd, out, cap - 1);
    out[n > 0 ? n : 0] = 0;
    (void)syscall(SYS_close, (int)fd);
}

/* Copies the value of the first fault line that matches the operation and the path, or "" if none
 * does. */
static void find(const char *op, const char *path, char *value, size_t cap)
{
    char text[2048], *save = NULL;
    read_faults(text, sizeof text);
    value[0] = 0;
    for (char *line = strtok_r(text, "\n", &save); line != NULL;
         line = strtok_r(NULL, "\n", &save)) {
        char what[32], how[32], part[256];
        if (sscanf(line, "%31s %31s %255s", what, how, part) == 3 && strcmp(what, op) == 0 &&
            strstr(path, part) != NULL) {
            (void)snprintf(value, cap, "%s", how);
            return;
        }
    }
}

/* Returns the errno to inject for this operation and file descriptor, or 0. */
static int fault(const char *op, int fd)
{
    char link[64], path[4096], value[32];
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t n = readlink(link, path, sizeof path - 1);
    if (n <= 0 || path[0] != '/') {
        return 0; /* This is a socket or a pipe. */
    }
    path[n] = 0;
    if (strcmp(op, "write") == 0) {
        find("delay", path, value, sizeof value);
        if (value[0] != 0) {
            (void)poll(NULL, 0, (int)strtol(value, NULL, 10));
        }
    }
    find(op, path, value, sizeof value);
    while (strcmp(value, "HANG") == 0) {
        (void)poll(NULL, 0, 10);
        find(op, path, value, sizeof value);
    }
    return value[0] == 0 ? 0 : strcmp(value, "ENOSPC") == 0 ? ENOSPC : EIO;
}

#define FAIL_WITH(op, fd)                                                                          \
    do {                                                                                           \
        int err = fault(op, fd);                                                                   \
        if (err != 0) {                                                                            \
            errno = err;                                                                           \
            return -1;                                                                             \
        }                                                                                          \
    } while (0)

typedef ssize_t (*pwrite_fn)(int, const void *, size_t, off_t);
typedef ssize_t (*pread_fn)(int, void *, size_t, off_t);
typedef int (*sync_fn)(int);
typedef int (*allocate_fn)(int, off_t, off_t);

ssize_t pwrite(int fd, const void *data, size_t len, off_t at)
{
    FAIL_WITH("write", fd);
    NEXT(pwrite_fn, "pwrite");
    return f(fd, data, len, at);
}

ssize_t pwrite64(int fd, const void *data, size_t len, off_t at)
{
    FAIL_WITH("write", fd);
    NEXT(pwrite_fn, "pwrite64");
    return f(fd, data, len, at);
}

ssize_t pread(int fd, void *data, size_t len, off_t at)
{
    FAIL_WITH("read", fd);
    NEXT(pread_fn, "pread");
    return f(fd, data, len, at);
}

ssize_t pread64(int fd, void *data, size_t len, off_t at)
{
    FAIL_WITH("read", fd);
    NEXT(pread_fn, "pread64");
    return f(fd, data, len, at);
}

/* Returns true if data sent on this socket must be dropped. Nodes send only on connections that
 * they opened, so the remote port identifies the receiver. */
static bool is_cut(int fd)
{
    struct sockaddr_storage to = { 0 };
    socklen_t len = sizeof to;
    char port[16], value[32];
    if (getpeername(fd, (struct sockaddr *)&to, &len) != 0 ||
        (to.ss_family != AF_INET && to.ss_family != AF_INET6)) {
        return false;
    }
    in_port_t number = to.ss_family == AF_INET ? ((struct sockaddr_in *)&to)->sin_port
                                               : ((struct sockaddr_in6 *)&to)->sin6_port;
    (void)snprintf(port, sizeof port, ":%u:", ntohs(number));
    find("send", port, value, sizeof value);
    return strcmp(value, "DROP") == 0;
}

ssize_t sendmsg(int fd, const struct msghdr *m, int flags)
{
    typedef ssize_t (*sendmsg_fn)(int, const struct msghdr *, int);
    NEXT(sendmsg_fn, "sendmsg");
    ssize_t len = 0;
    for (size_t i = 0; i < m->msg_iovlen; i++) {
        len += (ssize_t)m->msg_iov[i].iov_len;
    }
    return is_cut(fd) ? len : f(fd, m, flags);
}

int link(const char *from, const char *to)
{
    typedef int (*link_fn)(const char *, const char *);
    NEXT(link_fn, "link");
    char value[32];
    find("link", to, value, sizeof value);
    if (value[0] != 0) {
        errno = EPERM; /* File systems without hard links report this. */
        return -1;
    }
    return f(from, to);
}

int fdatasync(int fd)
{
    FAIL_WITH("sync", fd);
    NEXT(sync_fn, "fdatasync");
    return f(fd);
}

int fsync(int fd)
{
    FAIL_WITH("sync", fd);
    NEXT(sync_fn, "fsync");
    return f(fd);
}

/* Injects a fault into an asynchronous durable write. The write has happened, but is reported as
 * failed. */
int io_getevents(io_context_t ctx, long min, long max, struct io_event *events,
                 struct timespec *timeout)
{
    typedef int (*getevents_fn)(io_context_t, long, long, struct io_event *, struct timespec *);
    NEXT(getevents_fn, "io_getevents");
    int n = f(ctx, min, max, events, timeout);
    for (int i = 0; i < n; i++) {
        int fd = events[i].obj->aio_fildes, err = fault("write", fd);
        if (err == 0 && (events[i].obj->aio_rw_flags & RWF_DSYNC) != 0) {
            err = fault("sync", fd);
        }
        if (err != 0) {
            events[i].res = (unsigned long)-(long)err;
        }
    }
    return n;
}

int posix_fallocate(int fd, off_t at, off_t len)
{
    int err = fault("allocate", fd);
    NEXT(allocate_fn, "posix_fallocate");
    return err != 0 ? err : f(fd, at, len);
}

int posix_fallocate64(int fd, off_t at, off_t len)
{
    int err = fault("allocate", fd);
    NEXT(allocate_fn, "posix_fallocate64");
    return err != 0 ? err : f(fd, at, len);
}

int statvfs(const char *path, struct statvfs *out)
{
    typedef int (*statvfs_fn)(const char *, struct statvfs *);
    char value[32];
    NEXT(statvfs_fn, "statvfs");
    int rc = f(path, out);
    find("space", path, value, sizeof value);
    if (rc == 0 && value[0] != 0) {
        out->f_bavail = strtoul(value, NULL, 10) / out->f_frsize;
    }
    find("inodes", path, value, sizeof value);
    if (rc == 0 && value[0] != 0) {
        out->f_files = 1000000;
        out->f_favail = strtoul(value, NULL, 10);
    }
    return rc;
}

/* Uses the system call directly, because the sanitizers read the clock before dlsym() works. */
static int kernel_clock(clockid_t clock, struct timespec *out)
{
    return (int)syscall(SYS_clock_gettime, clock, out);
}

/* Another preloaded library, such as libfaketime, may set the clock for the whole test. Sanitizers
 * read the clock before dlsym() works, so they get the kernel's until then. */
static int (*next_clock)(clockid_t, struct timespec *) = kernel_clock;

__attribute__((constructor)) static void find_next_clock(void)
{
    *(void **)(void *)&next_clock = next_of("clock_gettime");
}

int clock_gettime(clockid_t clock, struct timespec *out)
{
    /* Updated with the wall clock, because the monotonic one is read too often to read a file. */
    static _Atomic long timers_s;
    int rc = next_clock(clock, out);
    if (rc == 0 && (clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE)) {
        out->tv_sec += timers_s;
    } else if (rc == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_BOOTTIME)) {
        char value[32];
        find("clock", "wall", value, sizeof value);
        out->tv_sec += strtol(value, NULL, 10);
        if (clock == CLOCK_REALTIME) {
            find("clock", "step", value, sizeof value);
            out->tv_sec += strtol(value, NULL, 10);
            find("clock", "timers", value, sizeof value);
            if (value[0] != 0) {
                timers_s = strtol(value, NULL, 10);
            }
        }
    } else if (rc == 0 && clock == CLOCK_THREAD_CPUTIME_ID) {
        static _Thread_local long long added_ns;
        char value[32];
        find("clock", "cpu", value, sizeof value);
        if (value[0] != 0) {
            (void)poll(NULL, 0, (int)strtol(value, NULL, 10));
            added_ns += 2000000;
        }
        long long ns = out->tv_nsec + added_ns;
        *out = (struct timespec){ out->tv_sec + ns / 1000000000, ns % 1000000000 };
    }
    return rc;
}

int res_nquery(res_state state, const char *name, int class, int type, unsigned char *answer,
               int size)
{
    typedef int (*query_fn)(res_state, const char *, int, int, unsigned char *, int);
    char port[32];
    NEXT(query_fn, "res_nquery");
    find("dns", name, port, sizeof port);
    if (port[0] != 0) {
        state->nscount = 1;
        state->nsaddr_list[0] =
            (struct sockaddr_in){ .sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)strtol(port, NULL, 10)),
                                  .sin_addr = { htonl(INADDR_LOOPBACK) } };
    }
    return f(state, name, class, type, answer, size);
}

int bind(int fd, __CONST_SOCKADDR_ARG address, socklen_t len)
{
    typedef int (*bind_fn)(int, __CONST_SOCKADDR_ARG, socklen_t);
    char value[32];
    NEXT(bind_fn, "bind");
    find("bind", "any", value, sizeof value);
    if (value[0] != 0) {
        errno = EADDRNOTAVAIL;
        return -1;
    }
    return f(fd, address, len);
}

int getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                struct addrinfo **list)
{
    typedef int (*getaddrinfo_fn)(const char *, const char *, const struct addrinfo *,
                                  struct addrinfo **);
    char value[32];
    NEXT(getaddrinfo_fn, "getaddrinfo");
    find("resolve", host != NULL ? host : "", value, sizeof value);
    bool silent = strcmp(value, "SILENT") == 0;
    while (strcmp(value, "SILENT") == 0) {
        (void)poll(NULL, 0, 20);
        find("resolve", host != NULL ? host : "", value, sizeof value);
    }
    if (silent || strcmp(value, "NONE") == 0) {
        return EAI_NONAME;
    }
    char *second = strchr(value, ',');
    if (second != NULL) {
        *second++ = 0;
    }
    int rc = f(value[0] != 0 ? value : host, port, hints, list);
    if (rc == 0 && second != NULL && (*list)->ai_next == NULL) {
        (void)f(second, port, hints, &(*list)->ai_next); /* glibc frees each element by itself. */
    }
    return rc;
}
