/* Prints errors, and handles errors on standard output. A response that cannot be written makes the
 * process fail.
 *
 * The process ignores SIGPIPE, so that a lost connection to a node does not kill it. As a side
 * effect, a write to a closed output pipe fails with EPIPE. This file then restores the default
 * action of SIGPIPE and raises the signal, so that the process exits as other Unix tools do. */
#include "console/terminal/terminal_io.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "console/console.h"

/* The terminal escape sequence that moves to the start of the line and erases the line. */
#define ERASE_LINE "\r\33[K"

static bool errors_ignored;

static int utf8_length(const char *text, size_t len)
{
    int n = 0;
    for (size_t i = 0; i < len; i++) {
        n += ((unsigned char)text[i] & 0xC0) != 0x80; /* Skip continuation bytes (10xxxxxx). */
    }
    return n;
}

/* Prints a message on stderr, wrapped at spaces to fit `width` columns. */
static void print_wrapped(const char *text, int width)
{
    int column = 0;
    while (*text != 0) {
        size_t len = strcspn(text, " \n");
        int word_width = utf8_length(text, len);
        int end_on_same_line = column + 1 + word_width; /* The 1 is the space before the word. */
        bool wraps = column > 0 && end_on_same_line > width;
        if (column > 0) {
            (void)fputc(wraps ? '\n' : ' ', stderr);
        }
        column = wraps || column == 0 ? word_width : end_on_same_line;
        (void)fwrite(text, 1, len, stderr);
        text += len;
        if (*text == '\n') {
            (void)fputc('\n', stderr);
            column = 0;
        }
        text += *text != 0;
    }
    (void)fputc('\n', stderr);
}

void output_error(const struct error *e)
{
    char line[ERROR_MESSAGE_BYTES + ERROR_HINT_BYTES + 32];
    struct winsize size;
    (void)error_format(e, line, sizeof line);
    if (isatty(STDERR_FILENO) == 1 && ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0) {
        const char *term = getenv("TERM");
        int columns = size.ws_col > 0 ? size.ws_col : 80;
        if (term != NULL && strcmp(term, "dumb") == 0) {
            (void)fprintf(stderr, "\r%*s\r", columns - 1, "");
        } else {
            (void)fputs(ERASE_LINE, stderr);
        }
        print_wrapped(line, columns);
    } else {
        (void)fprintf(stderr, "%s\n", line);
    }
}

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
    output_error(&e);
    _exit(EXIT_FAILED);
}

void output_flush(FILE *out)
{
    int why = fflush(out) != 0 ? errno : 0;
    if (why == 0 && ferror(out) != 0) {
        /* An earlier write failed, and its errno is lost. poll() tells whether the reader left. */
        struct pollfd reader = { .fd = fileno(out) };
        bool has_left = poll(&reader, 1, 0) == 1 && (reader.revents & (POLLERR | POLLHUP)) != 0;
        why = has_left ? EPIPE : EIO;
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
