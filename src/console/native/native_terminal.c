/* The terminal, the standard streams and Ctrl-C. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "console/native/native.h"
#include "console/terminal/terminal_io.h"

static FILE *check_file(lua_State *L)
{
    return ((luaL_Stream *)luaL_checkudata(L, 1, LUA_FILEHANDLE))->f;
}

static int is_terminal(lua_State *L)
{
    lua_pushboolean(L, isatty(fileno(check_file(L))) == 1);
    return 1;
}

static int terminal_size(lua_State *L)
{
    struct winsize size;
    bool known = ioctl(fileno(check_file(L)), TIOCGWINSZ, &size) == 0;
    lua_pushinteger(L, known && size.ws_col > 0 ? size.ws_col : luaL_optinteger(L, 2, 80));
    lua_pushinteger(L, known && size.ws_row > 0 ? size.ws_row : 24);
    return 2;
}

static int flush(lua_State *L)
{
    output_flush(check_file(L));
    return 0;
}

static int ignore_output_errors(lua_State *L)
{
    (void)L;
    output_optional();
    return 0;
}

static int take_output(lua_State *L)
{
    int results = native_push_file(L, fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0));
    (void)dup2(STDERR_FILENO, STDOUT_FILENO);
    return results;
}

/* ---- Single keys ---- */

static int terminal_mode(lua_State *L)
{
    struct termios *mode = lua_newuserdatauv(L, sizeof *mode, 0);
    if (tcgetattr(STDIN_FILENO, mode) != 0) {
        return 0;
    }
    lua_pushboolean(L, (mode->c_lflag & ECHO) != 0);
    return 2;
}

static int restore_terminal(lua_State *L)
{
    if (lua_isuserdata(L, 1)) {
        (void)tcsetattr(STDIN_FILENO, TCSADRAIN, lua_touserdata(L, 1));
    }
    return 0;
}

static int disable_echo(lua_State *L)
{
    struct termios mode;
    if (tcgetattr(STDIN_FILENO, &mode) == 0) {
        mode.c_lflag &= (tcflag_t) ~(ICANON | ECHO);
        mode.c_lflag |= ISIG;
        mode.c_iflag = lua_toboolean(L, 2) ? mode.c_iflag & (tcflag_t)~ICRNL : mode.c_iflag | ICRNL;
        if (lua_toboolean(L, 1)) {
            mode.c_cc[VINTR] = _POSIX_VDISABLE;
        }
        /* A read waits for at least one byte, without a timeout. */
        mode.c_cc[VMIN] = 1;
        mode.c_cc[VTIME] = 0;
        (void)tcsetattr(STDIN_FILENO, TCSADRAIN, &mode);
    }
    return 0;
}

static int read_byte(lua_State *L)
{
    char byte;
    struct pollfd p[3] = { { STDIN_FILENO, POLLIN, 0 },
                           { interrupt_fd(), POLLIN, 0 },
                           { (int)luaL_optinteger(L, 2, -1), POLLIN, 0 } };
    (void)poll(p, 3, (int)luaL_checkinteger(L, 1));
    if (p[0].revents == 0 || interrupt_count() > 0) {
        return 0;
    }
    ssize_t n = read(STDIN_FILENO, &byte, 1);
    if (n < 0 && (errno == EINTR || errno == EAGAIN)) {
        return 0;
    }
    lua_pushlstring(L, &byte, n > 0 ? 1 : 0);
    return 1;
}

static int read_available(lua_State *L)
{
    luaL_Buffer b;
    struct pollfd p[2] = { { fileno(check_file(L)), POLLIN, 0 }, { interrupt_fd(), POLLIN, 0 } };
    size_t bytes = (size_t)luaL_checkinteger(L, 2);
    const int wait_ms = (int)luaL_optinteger(L, 3, -1);
    char *data = luaL_buffinitsize(L, &b, bytes);
    ssize_t n = -1;
    do {
        if (interrupt_count() > 0) {
            errno = EINTR;
            break;
        }
        errno = EAGAIN;
        const int ready = poll(p, 2, wait_ms);
        if (ready == 0) {
            return 0;
        }
        n = ready > 0 && p[0].revents != 0 ? read(p[0].fd, data, bytes) : -1;
    } while (n < 0 && (errno == EINTR || errno == EAGAIN));
    if (n < 0) {
        return luaL_fileresult(L, 0, NULL);
    }
    luaL_pushresultsize(&b, (size_t)n);
    return 1;
}

/* ---- Ctrl-C ---- */

static int release_interrupts(lua_State *L)
{
    bool *caught = lua_touserdata(L, 1);
    if (*caught) {
        interrupt_release();
    }
    *caught = false;
    return 0;
}

static int catch_interrupts(lua_State *L)
{
    bool guard = lua_toboolean(L, 1), with_termination = lua_toboolean(L, 2);
    bool *caught =
        native_new_object(L, sizeof *caught, "usher.interrupts", NULL, release_interrupts);
    *caught = interrupt_catch(guard);
    if (!*caught) {
        return luaL_fileresult(L, false, "cannot create a pipe");
    }
    interrupt_clear();
    if (with_termination) {
        interrupt_on_termination();
    }
    return 1;
}

static int clear_interrupts(lua_State *L)
{
    (void)L;
    interrupt_clear();
    return 0;
}

static int count_interrupts(lua_State *L)
{
    lua_pushinteger(L, interrupt_count());
    return 1;
}

static int was_interrupted(lua_State *L)
{
    lua_pushboolean(L, interrupt_count() > 0);
    return 1;
}

const luaL_Reg native_terminal_functions[] = {
    { "is_terminal", is_terminal },
    { "terminal_size", terminal_size },
    { "flush", flush },
    { "ignore_output_errors", ignore_output_errors },
    { "take_output", take_output },
    { "open_terminal", native_open_terminal },
    { "catch_interrupts", catch_interrupts },
    { "clear_interrupts", clear_interrupts },
    { "was_interrupted", was_interrupted },
    { "terminal_mode", terminal_mode },
    { "restore_terminal", restore_terminal },
    { "disable_echo", disable_echo },
    { "read_byte", read_byte },
    { "read_available", read_available },
    { "interrupt_count", count_interrupts },
    { NULL, NULL },
};
