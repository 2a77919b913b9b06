/* Writes diagnostics to stderr, one line per message, in this format:
 *
 *     2026-11-23T22:19:04.123Z info cluster: text
 *
 * Logging is thread-safe, because each line is a single write. Control characters become spaces.
 * Pass untrusted text through %s, and never log a customer ID, an order ID, or a secret such as an
 * access code. */
#ifndef USHER_BASE_LOG_H
#define USHER_BASE_LOG_H

#include <stdbool.h>
#include <stdint.h>

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARN, LOG_ERROR, LOG_NONE };

void log_set_level(enum log_level level); /* The default is LOG_INFO. */
/* A sink is a callback that receives log lines in place of stderr, in tests and in the simulator.
 * Setting the sink to NULL restores stderr. */
typedef void (*log_sink_cb)(void *arg, enum log_level level, const char *module, const char *text);
void log_set_sink(log_sink_cb cb, void *arg);

/* Declares that the console shows a prompt on the same terminal as stderr. Each log line then
 * erases the prompt first. log_shared_lines() counts how often that has happened, so that the
 * console knows when to redraw the prompt. */
void log_share_terminal(bool on);
unsigned log_shared_lines(void);

/* Prefixes each line with its priority for the systemd journal, `<3>` to `<7>` (sd-daemon(3)). */
void log_mark_priority(bool on);

void log_write(enum log_level level, const char *module, const char *fmt, ...)
    __attribute__((format(printf, 3, 4), cold));

/* A file sets its module name by defining LOG_MODULE before it includes this header. */
#ifndef LOG_MODULE
#define LOG_MODULE "usher"
#endif
#define log_debug(...) log_write(LOG_DEBUG, LOG_MODULE, __VA_ARGS__)
#define log_info(...)  log_write(LOG_INFO, LOG_MODULE, __VA_ARGS__)
#define log_warn(...)  log_write(LOG_WARN, LOG_MODULE, __VA_ARGS__)
#define log_error(...) log_write(LOG_ERROR, LOG_MODULE, __VA_ARGS__)

/* The state for rate-limiting a repeated log line. log_allowed() returns true at most once per
 * `every_ms`. Keep one struct per call site. */
struct log_limit {
    uint64_t next_ms;
};
bool log_allowed(struct log_limit *l, uint64_t now_ms, uint64_t every_ms);

#endif
