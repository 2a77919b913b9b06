/* Handles errors on standard output. A response that cannot be written makes the process fail.
 *
 * The process ignores SIGPIPE, so that a lost connection to a node does not kill it. As a side
 * effect, a write to a closed output pipe fails with EPIPE. This file then restores the default
 * action of SIGPIPE and raises the signal, so that the process exits as other Unix tools do. */
#include "console/terminal/terminal_io.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "console/console.h"
#include "console/terminal/render.h"

static bool errors_ignored;

void output_open(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        /* open() returns the lowest free descriptor. All descriptors below `fd` are open by now, so
         * open() returns `fd` if `fd` is closed. */
        if (fcntl(fd, F_GETFD) < 0) {
            /* Open /dev/null read-only, except for standard error. Writes to a closed standard
             * output then still fail, so the program can report the lost output. */
            (void)open("/dev/null", fd == STDERR_FILENO ? O_WRONLY : O_RDONLY);
        }
    }
}

void output_optional(void) { errors_ignored = true; }

/* Ends the process after writing to standard output has failed with the errno value `why`. */
static void exit_on_write_error(int why)
{
    struct error e;
    if (why == EPIPE) {
        (void)signal(SIGPIPE, SIG_DFL);
        (void)raise(SIGPIPE);
    }
    (void)error_set(&e, why == ENOSPC ? ERR_NOSPACE : ERR_IO, "the output could not be written: %s",
                    strerror(why));
    error_hint(&e, "the command may have taken effect, so check before you run it again");
    render_error(&e, SPAN_EMPTY);
    _exit(EXIT_FAILED);
}

void output_flush(FILE *out)
{
    int why = fflush(out) != 0 ? errno : 0;
    if (why == 0 && ferror(out) != 0) {
        why = EIO; /* An earlier write failed, and its errno is lost. */
    }
    if (why != 0 && !errors_ignored) {
        exit_on_write_error(why);
    }
}

int output_finish(int status)
{
    output_flush(stdout);
    return status;
}
