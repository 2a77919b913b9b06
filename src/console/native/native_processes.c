/* Child processes, the clock and the user of this process. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <spawn.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/own_files.h"
#include "base/text.h"
#include "console/console.h"
#include "console/native/native.h"

/* Waits until the child has ended, and returns its exit status. */
static int wait_for(pid_t child)
{
    int status = 0;
    while (waitpid(child, &status, 0) < 0) {
        if (errno != EINTR) {
            return EXIT_FAILED;
        }
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_FAILED;
}

/* Uses posix_spawn(), because fork() would copy the memory of a node in this process. */
static int run_usher(lua_State *L)
{
    posix_spawn_file_actions_t actions;
    pid_t child;
    const luaL_Stream *output = luaL_testudata(L, 2, LUA_FILEHANDLE);
    luaL_argcheck(L, output == NULL || output->closef != NULL, 2, "the file is closed");
    bool is_redirected = lua_toboolean(L, 2), no_input = lua_toboolean(L, 3);
    char **argv = native_texts(L, 1);
    (void)fflush(stdout);
    (void)posix_spawn_file_actions_init(&actions);
    if (is_redirected) {
        FILE *file = output != NULL ? output->f : stderr;
        (void)fflush(file);
        (void)posix_spawn_file_actions_adddup2(&actions, fileno(file), STDOUT_FILENO);
    }
    if (no_input) {
        (void)posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    }
    int rc = posix_spawn(&child, own_command(), &actions, NULL, argv, environ);
    (void)posix_spawn_file_actions_destroy(&actions);
    if (rc != 0) {
        (void)fprintf(stderr, "usher: cannot start a child process: %s\n", strerror(rc));
    }
    lua_pushinteger(L, rc == 0 ? wait_for(child) : EXIT_FAILED);
    return 1;
}

/* A process in the background may take the terminal only while it blocks SIGTTOU. */
static void give_terminal(pid_t group)
{
    sigset_t blocked, before;
    (void)sigemptyset(&blocked);
    (void)sigaddset(&blocked, SIGTTOU);
    (void)pthread_sigmask(SIG_BLOCK, &blocked, &before);
    (void)tcsetpgrp(STDIN_FILENO, group);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
}

/* An editor suspends its whole process group, which must not include a node. */
static int run_apart(lua_State *L)
{
    posix_spawnattr_t attributes;
    pid_t child;
    int status = -1;
    char **argv = native_texts(L, 1);
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
    int rc = posix_spawn(&child, argv[0], NULL, &attributes, argv, environ);
    (void)posix_spawnattr_destroy(&attributes);
    if (rc == 0) {
        give_terminal(child);
        do {
            (void)kill(-child, SIGCONT);
            rc = waitpid(child, &status, WUNTRACED);
        } while (rc < 0 ? errno == EINTR : WIFSTOPPED(status));
        give_terminal(getpgrp());
    }
    lua_pushboolean(L, status == 0);
    return 1;
}

/* Makes the descriptor `fd` refer to the file at `path`, if that can be opened. */
static void redirect(int fd, const char *path, int flags)
{
    int file = open(path, flags | O_CLOEXEC, 0644);
    if (file >= 0) {
        (void)dup2(file, fd);
        (void)close(file);
    }
}

static int start_usher(lua_State *L)
{
    const char *log = luaL_checkstring(L, 2), *variable = luaL_checkstring(L, 3);
    char **argv = native_texts(L, 1);
    const pid_t parent = getpid(), child = fork();
    if (child == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
        if (getppid() != parent) { /* It has ended before that call. */
            _exit(1);
        }
        (void)setpgid(0, 0); /* Ctrl-C must not reach the child. */
        redirect(STDIN_FILENO, "/dev/null", O_RDONLY);
        redirect(STDOUT_FILENO, log, O_WRONLY | O_CREAT | O_APPEND);
        redirect(STDERR_FILENO, log, O_WRONLY | O_CREAT | O_APPEND);
        (void)setenv(variable, "1", 1);
        (void)execv(own_command(), argv);
        (void)fprintf(stderr, "usher: cannot start a child process: %s\n", strerror(errno));
        _exit(127); /* Shells use this status for a command that they cannot find. */
    }
    if (child < 0) {
        return luaL_fileresult(L, false, NULL);
    }
    lua_pushinteger(L, child);
    return 1;
}

static pid_t check_child(lua_State *L)
{
    lua_Integer child = luaL_checkinteger(L, 1);
    luaL_argcheck(L, child > 0, 1, "process ID expected");
    return (pid_t)child;
}

static int has_exited(lua_State *L)
{
    int status = -1;
    lua_pushboolean(L, waitpid(check_child(L), &status, WNOHANG) != 0);
    lua_pushboolean(L, status == 0);
    return 2;
}

static int stop_child(lua_State *L)
{
    (void)kill(check_child(L), lua_toboolean(L, 2) ? SIGKILL : SIGTERM);
    return 0;
}

/* ---- A copy of this process ---- */

/* Sends its argument to the descriptor in its upvalue, and exits. */
static int reply(lua_State *L)
{
    struct span text = native_span(L, 1);
    FILE *out = fdopen((int)lua_tointeger(L, lua_upvalueindex(1)), "w");
    bool sent = out != NULL && fwrite(text.data, 1, text.len, out) == text.len && fclose(out) == 0;
    _exit(sent ? EXIT_DONE : EXIT_FAILED);
}

static int in_child(lua_State *L)
{
    struct buf text = BUF_INIT;
    char part[16384];
    int ends[2];
    luaL_checktype(L, 1, LUA_TFUNCTION);
    lua_settop(L, 1);
    (void)fflush(NULL);
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return luaL_error(L, "cannot create a pipe: %s", strerror(errno));
    }
    pid_t child = fork();
    int fork_errno = errno;
    if (child == 0) {
        (void)close(ends[0]);
        redirect(STDIN_FILENO, "/dev/null", O_RDONLY);
        redirect(STDOUT_FILENO, "/dev/null", O_WRONLY);
        lua_pushinteger(L, ends[1]);
        lua_pushcclosure(L, reply, 1);
        if (lua_pcall(L, 1, 0, 0) != LUA_OK) {
            (void)fprintf(stderr, "usher: %s\n", luaL_tolstring(L, -1, NULL));
        }
        _exit(EXIT_FAILED);
    }
    (void)close(ends[1]);
    for (ssize_t n; (n = read(ends[0], part, sizeof part)) > 0 || (n < 0 && errno == EINTR);) {
        buf_put(&text, part, n > 0 ? (size_t)n : 0);
    }
    (void)close(ends[0]);
    /* If fork() failed, the pipe had no writer, so the loop above ended at once. */
    if (child < 0) {
        return luaL_error(L, "cannot start a child process: %s", strerror(fork_errno));
    }
    bool has_reply = wait_for(child) == EXIT_DONE && text.len > 0;
    (void)native_result(L, 0, &text, NULL);
    return has_reply ? 1 : 0;
}

/* ---- This process ---- */

/* The lock is an abstract Unix socket, whose name is a NUL byte followed by text. */
static int try_lock(lua_State *L)
{
    struct sockaddr_un name = { .sun_family = AF_UNIX };
    (void)snprintf(name.sun_path + 1, sizeof name.sun_path - 1, "%s", luaL_checkstring(L, 1));
    size_t len = offsetof(struct sockaddr_un, sun_path) + 1 + strlen(name.sun_path + 1);
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && bind(fd, (struct sockaddr *)&name, (socklen_t)len) != 0 && errno == EADDRINUSE) {
        (void)close(fd);
        lua_pushboolean(L, false);
        return 1;
    }
    return native_push_file(L, fd);
}

static int now_ms(lua_State *L)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    lua_pushnumber(L, (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6);
    return 1;
}

static int sleep_ms(lua_State *L)
{
    (void)poll(NULL, 0, (int)luaL_checkinteger(L, 1));
    return 0;
}

static int user_name(lua_State *L)
{
    const struct passwd *p = getpwuid(geteuid());
    lua_pushstring(L, p != NULL && text_is_id(span_of(p->pw_name)) ? p->pw_name : "somebody");
    return 1;
}

const luaL_Reg native_process_functions[] = {
    { "run_usher", run_usher },
    { "start_usher", start_usher },
    { "has_exited", has_exited },
    { "stop_child", stop_child },
    { "in_child", in_child },
    { "try_lock", try_lock },
    { "now_ms", now_ms },
    { "sleep_ms", sleep_ms },
    { "user_name", user_name },
    { "run_apart", run_apart },
    { NULL, NULL },
};
