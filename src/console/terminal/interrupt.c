/* Catches Ctrl-C in client subcommands. The signal handler only increments a counter and writes a
 * byte to a non-blocking pipe, both of which are async-signal-safe. The pipe is needed because
 * another thread of a node may handle the signal while the console waits in poll(). */
#include "console/terminal/terminal_io.h"

#include <errno.h>
#include <fcntl.h>
#include <termios.h>
#include <unistd.h>

static volatile sig_atomic_t count;
static int wake_pipe[2] = { -1, -1 }; /* The read end and the write end. */
static struct sigaction old_int, old_stop, old_quit;
static bool guarded;
static cc_t old_suspend_key;

static void on_interrupt(int number)
{
    int saved = errno;
    (void)number;
    count = count + 1;
    (void)!write(wake_pipe[1], "", 1);
    errno = saved;
}

/* Returns the previous key. A pager stops itself at that key, and no shell would continue it. */
static cc_t set_suspend_key(cc_t key)
{
    struct termios mode;
    if (tcgetattr(STDIN_FILENO, &mode) != 0) {
        return key;
    }
    const cc_t previous = mode.c_cc[VSUSP];
    mode.c_cc[VSUSP] = key;
    (void)tcsetattr(STDIN_FILENO, TCSANOW, &mode);
    return previous;
}

bool interrupt_catch(bool guard)
{
    struct sigaction on = { .sa_handler = on_interrupt }, ignore = { .sa_handler = SIG_IGN };
    if (wake_pipe[0] < 0 && pipe2(wake_pipe, O_CLOEXEC | O_NONBLOCK) != 0) {
        return false;
    }
    count = 0;
    guarded = guard;
    (void)sigaction(SIGINT, &on, &old_int);
    if (guard) {
        (void)sigaction(SIGTSTP, &ignore, &old_stop);
        (void)sigaction(SIGQUIT, &ignore, &old_quit);
        old_suspend_key = set_suspend_key(_POSIX_VDISABLE);
    }
    return true;
}

void interrupt_on_termination(void)
{
    const struct sigaction on = { .sa_handler = on_interrupt };
    (void)sigaction(SIGTERM, &on, NULL);
}

void interrupt_release(void)
{
    (void)sigaction(SIGINT, &old_int, NULL);
    if (guarded) {
        (void)sigaction(SIGTSTP, &old_stop, NULL);
        (void)sigaction(SIGQUIT, &old_quit, NULL);
        (void)set_suspend_key(old_suspend_key);
    }
}

void interrupt_clear(void)
{
    char drain[64];
    while (read(wake_pipe[0], drain, sizeof drain) > 0) {
    }
    count = 0;
}

unsigned interrupt_count(void) { return (unsigned)count; }

int interrupt_fd(void) { return wake_pipe[0]; }
