/* Formats log lines and writes them to stderr or to a sink. */
#include "base/log.h"

#include <poll.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/safe_text.h"

#define TERMINAL_WAIT_MS 50

static _Atomic unsigned dropped_lines;
static _Atomic int log_level = LOG_INFO;
static log_sink_cb log_sink;
static void *log_sink_arg;
static _Atomic bool terminal_has_prompt;
static _Atomic unsigned prompt_erase_count;
static _Atomic bool add_journal_priority;

void log_set_level(enum log_level level) { atomic_store(&log_level, (int)level); }

void log_set_sink(log_sink_cb cb, void *arg)
{
    log_sink = cb;
    log_sink_arg = arg;
}

void log_share_terminal(bool on)
{
    atomic_store(&terminal_has_prompt, on && isatty(STDERR_FILENO) == 1);
}

void log_mark_priority(bool on) { atomic_store(&add_journal_priority, on); }

unsigned log_shared_lines(void) { return atomic_load(&prompt_erase_count); }

static const char *const level_names[] = { "debug", "info", "warn", "error", "none" };

static const char *const priorities[] = { "<7>", "<6>", "<4>", "<3>", "" };

/* Writes the current UTC time in ISO 8601 format, with milliseconds, and returns its length. */
static size_t put_time(char *out, size_t cap)
{
    struct timespec now;
    struct tm tm;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    (void)gmtime_r(&now.tv_sec, &tm);
    size_t n = strftime(out, cap, "%Y-%m-%dT%H:%M:%S", &tm);
    int more = snprintf(out + n, cap - n, ".%03dZ", (int)(now.tv_nsec / 1000000));
    return n + (more > 0 ? (size_t)more : 0);
}

/* Tells whether stderr is a terminal that takes no output, as after Ctrl-S. A write would then
 * block the node. Only the first such line waits. */
static bool is_terminal_held(void)
{
    struct pollfd out = { .fd = STDERR_FILENO, .events = POLLOUT };
    const int wait_ms = atomic_load(&dropped_lines) == 0 ? TERMINAL_WAIT_MS : 0;
    return isatty(STDERR_FILENO) == 1 && poll(&out, 1, wait_ms) != 1;
}

void log_write(enum log_level level, const char *module, const char *fmt, ...)
{
    if ((int)level < atomic_load(&log_level)) {
        return;
    }
    char text[1024];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    text[safe_text(text, strlen(text), ' ', "")] = 0;
    if (log_sink != NULL) {
        log_sink(log_sink_arg, level, module, text);
        return;
    }
    if (is_terminal_held()) {
        atomic_fetch_add(&dropped_lines, 1);
        return;
    }
    const unsigned dropped = atomic_exchange(&dropped_lines, 0);
    /* `line` starts with the terminal codes that erase the console's prompt. The next text is
     * written at offset `n`. If there is no prompt, that text overwrites the codes. */
    char line[1280] = "\r\33[K";
    bool erase_prompt = atomic_load(&terminal_has_prompt);
    size_t n = erase_prompt ? strlen(line) : 0;
    if (atomic_load(&add_journal_priority)) {
        memcpy(line + n, priorities[level], strlen(priorities[level]));
        n += strlen(priorities[level]);
    }
    n += put_time(line + n, sizeof line - n);
    char gap[80] = "";
    if (dropped > 0) {
        (void)snprintf(gap, sizeof gap, " (%u lines were dropped while the terminal was held)",
                       dropped);
    }
    int more = snprintf(line + n, sizeof line - n, " %s %s: %s%s\n", level_names[level], module,
                        text, gap);
    if (more > 0) {
        n += (size_t)more < sizeof line - n ? (size_t)more : sizeof line - n - 1;
        ssize_t ignored = write(STDERR_FILENO, line, n);
        (void)ignored;
    }
    atomic_fetch_add(&prompt_erase_count, erase_prompt);
}

bool log_allowed(struct log_limit *l, uint64_t now_ms, uint64_t every_ms)
{
    if (now_ms < l->next_ms) {
        return false;
    }
    l->next_ms = now_ms + every_ms;
    return true;
}
