/* Shows long responses page by page on a terminal. A line that wraps is counted as one line, so
 * a page with long lines may scroll a little. */
#include "console/terminal/terminal_io.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

enum { KEY_CTRL_C = 3, KEY_CTRL_D = 4, KEY_ESCAPE = 27 };

/* The terminal escape sequences that the pager's prompt uses. */
#define REVERSE_VIDEO "\33[7m"
#define NORMAL_VIDEO  "\33[0m"
#define ERASE_LINE    "\r\33[K"

/* Returns the terminal's height. Returns 24 if the height is unknown or is less than 3 lines, which
 * is too small for paging. */
static int screen_lines(FILE *out)
{
    struct winsize size;
    if (ioctl(fileno(out), TIOCGWINSZ, &size) != 0 || size.ws_row < 3) {
        return 24;
    }
    return size.ws_row;
}

static size_t count_lines(struct span text)
{
    size_t n = 1;
    for (size_t i = 0; i < text.len; i++) {
        n += text.data[i] == '\n';
    }
    return n;
}

/* Returns the offset after the next `lines` lines, starting at `at`. */
static size_t skip_lines(struct span text, size_t at, size_t lines)
{
    while (lines > 0 && at < text.len) {
        const char *end = memchr(text.data + at, '\n', text.len - at);
        at = end != NULL ? (size_t)(end - text.data) + 1 : text.len;
        lines--;
    }
    return at;
}

/* Waits for a key and returns it. Returns 'q' on Ctrl-C, at the end of input, or on an error. */
static char read_key(void)
{
    while (true) {
        char key;
        struct pollfd p[2] = { { STDIN_FILENO, POLLIN, 0 }, { interrupt_fd(), POLLIN, 0 } };
        int n = poll(p, 2, -1);
        if (interrupt_count() > 0 || (n < 0 && errno != EINTR)) {
            return 'q';
        }
        if (n > 0 && p[0].revents != 0) {
            return read(STDIN_FILENO, &key, 1) == 1 ? key : 'q';
        }
    }
}

/* Shows the pager's prompt and waits for a key. Returns how many more lines to show: 1 for Enter or
 * j, 0 for a key that quits, and a page for any other key. */
static size_t ask_for_more(FILE *out, size_t shown, size_t lines, int screen, bool color)
{
    char text[80];
    struct winsize size;
    int n = snprintf(text, sizeof text,
                     "-- %zu of %zu lines: Space: next page, Enter: next line, q: quit --", shown,
                     lines);
    if (ioctl(fileno(out), TIOCGWINSZ, &size) == 0 && n >= size.ws_col) {
        (void)snprintf(text, sizeof text, "-- more (q: quit) --");
    }
    (void)fprintf(out, "%s%s%s", color ? REVERSE_VIDEO : "", text, color ? NORMAL_VIDEO : "");
    (void)fflush(out);
    char key = read_key();
    (void)fputs(ERASE_LINE, out);
    if (key == '\n' || key == '\r' || key == 'j') {
        return 1;
    }
    bool quits =
        key == 'q' || key == 'Q' || key == KEY_CTRL_C || key == KEY_CTRL_D || key == KEY_ESCAPE;
    /* A page leaves two lines of the screen for the prompt and the previous page's last line. */
    return quits ? 0 : (size_t)screen - 2;
}

bool pager_show(FILE *out, struct span text, bool color)
{
    int screen_height = screen_lines(out);
    size_t lines = count_lines(text);
    struct termios old, raw;
    if (lines < (size_t)screen_height || isatty(STDIN_FILENO) != 1 ||
        tcgetattr(STDIN_FILENO, &old) != 0) {
        return false;
    }
    raw = old;
    raw.c_lflag &= (tcflag_t) ~(ICANON | ECHO);
    raw.c_cc[VMIN] = 1;
    raw.c_cc[VTIME] = 0;
    (void)tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
    size_t at = 0, shown = 0, next_lines = (size_t)screen_height - 1;
    while (next_lines > 0 && at < text.len) {
        size_t end = skip_lines(text, at, next_lines);
        (void)fwrite(text.data + at, 1, end - at, out);
        size_t remaining = lines - shown;
        shown += next_lines < remaining ? next_lines : remaining;
        at = end;
        next_lines = at < text.len ? ask_for_more(out, shown, lines, screen_height, color) : 0;
    }
    if (at == text.len && text.len > 0 && text.data[text.len - 1] != '\n') {
        (void)fputc('\n', out);
    }
    (void)tcsetattr(STDIN_FILENO, TCSADRAIN, &old);
    return true;
}
